using Ha.Postgres;

namespace Ha.Tests.Database;

/// <summary>A fresh copy takes the place of the data, wherever the data, its log and its tablespaces are.</summary>
public sealed class DataCopyTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("ha-copy").FullName;

    private string Data => $"{_root}/data";

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Log_and_tablespaces_stay_where_they_are(bool isAgain)
    {
        // The data folder is a link, as where it is on a disk of its own.
        Directory.CreateDirectory($"{_root}/disk");
        Directory.CreateSymbolicLink(Data, $"{_root}/disk");
        Write("disk/PG_VERSION", "15");
        Write("disk/base/1", "old");
        Write("log/000000010000000000000001", "old");
        Write("space/PG_15_1/5/1", "old");
        Write("space/PG_14_1/5/1", "another server's");
        Directory.CreateSymbolicLink($"{Data}/pg_wal", $"{_root}/log");

        var copy = DataCopy.Begin(Data, [$"{_root}/space"]);
        Assert.Equal([$"--waldir={_root}/log/ha-new", $"--tablespace-mapping={_root}/space={_root}/space/ha-new"], copy.Arguments);
        Make();
        if (isAgain)
        {
            // Ended in the middle, when the old data was gone already.
            Directory.Move(copy.StagingPath, $"{Data}/ha-complete");
            File.Delete($"{Data}/PG_VERSION");
            Directory.Delete($"{Data}/base", recursive: true);
            copy = DataCopy.Begin(Data, [$"{_root}/space"]);
            Assert.True(copy.IsComplete);
        }

        copy.PutInPlace();
        Assert.Equal(
            ["PG_VERSION", "base", "pg_tblspc", "pg_wal"], Directory.GetFileSystemEntries(Data).Select(Path.GetFileName).Order(StringComparer.Ordinal));
        Assert.Equal("new", File.ReadAllText($"{_root}/disk/base/1"));
        Assert.Equal("new", File.ReadAllText($"{Data}/pg_tblspc/7/PG_15_1/5/1"));
        Assert.Equal("another server's", File.ReadAllText($"{_root}/space/PG_14_1/5/1"));
        Assert.Equal($"{_root}/space", new FileInfo($"{Data}/pg_tblspc/7").LinkTarget);
        Assert.Equal($"{_root}/log", new FileInfo($"{Data}/pg_wal").LinkTarget);
        Assert.Equal([$"{_root}/log/000000020000000000000002"], Directory.GetFileSystemEntries($"{_root}/log"));
        Assert.Equal(2, Directory.GetFileSystemEntries($"{_root}/space").Length);
    }

    [Fact]
    public void A_folder_with_something_else_in_it_is_left_alone()
    {
        Write("data/15/main/PG_VERSION", "15");
        var error = Assert.Throws<IOException>(() => DataCopy.Begin(Data, []));
        Assert.Contains("is no data folder, and it is not empty (15)", error.Message, StringComparison.Ordinal);
        Assert.True(File.Exists($"{Data}/15/main/PG_VERSION"));
    }

    // As pg_basebackup leaves it.
    private void Make()
    {
        Write("disk/ha-new/PG_VERSION", "15");
        Write("disk/ha-new/base/1", "new");
        Write("log/ha-new/000000020000000000000002", "new");
        Write("space/ha-new/PG_15_1/5/1", "new");
        Directory.CreateDirectory($"{Data}/ha-new/pg_tblspc");
        Directory.CreateSymbolicLink($"{Data}/ha-new/pg_tblspc/7", $"{_root}/space/ha-new");
        Directory.CreateSymbolicLink($"{Data}/ha-new/pg_wal", $"{_root}/log/ha-new");
    }

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{_root}/{name}")!);
        File.WriteAllText($"{_root}/{name}", text);
    }
}
