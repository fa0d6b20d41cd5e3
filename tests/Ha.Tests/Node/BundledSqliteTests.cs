using Microsoft.Data.Sqlite;

namespace Ha.Tests.Node;

public sealed class BundledSqliteTests
{
    [Fact]
    public void Sqlite_has_the_fix_for_corruption_at_a_WAL_reset()
    {
        using var connection = new SqliteConnection("Data Source=:memory:");
        connection.Open();
        Assert.True(Version.Parse(connection.ServerVersion) >= new Version(3, 51, 3), connection.ServerVersion);
    }
}
