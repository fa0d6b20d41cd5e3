using Ha.Databases.Data;
using Ha.Postgres.Data;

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
    public void The_old_data_is_kept_and_the_WAL_and_tablespaces_stay_in_their_directories(bool isAgain)
    {
        // The data folder is a link, as where it is on a disk of its own.
        Directory.CreateDirectory($"{_root}/disk");
        Directory.CreateSymbolicLink(Data, $"{_root}/disk");
        Write("disk/PG_VERSION", "15");
        Write("disk/base/1", "old");
        Write("disk/server.key", "this host's");
        Write("log/000000010000000000000001", "old");
        Write("space/PG_15_1/5/1", "old");
        Write("space/PG_14_1/5/1", "another server's");
        Directory.CreateSymbolicLink($"{Data}/pg_wal", $"{_root}/log");
        Directory.CreateDirectory($"{Data}/pg_tblspc");
        Directory.CreateSymbolicLink($"{Data}/pg_tblspc/7", $"{_root}/space");

        var copy = DataCopy.Begin(Data, [$"{_root}/space"]);
        Assert.Equal([$"--waldir={_root}/log/ha-new", $"--tablespace-mapping={_root}/space={_root}/space/ha-new"], copy.Arguments);
        Make();
        if (isAgain)
        {
            // The daemon was killed after it had begun to move the old data aside.
            Directory.Move(copy.StagingPath, $"{Data}/ha-complete");
            Write("disk/.ha-kept-as", "first");
            Directory.CreateDirectory($"{_root}/disk.ha-kept/first");
            File.Move($"{Data}/PG_VERSION", $"{_root}/disk.ha-kept/first/PG_VERSION");
            copy = DataCopy.Begin(Data, [$"{_root}/space"]);
            Assert.True(copy.IsComplete);
        }

        copy.PutInPlace(isAgain ? "second" : "first");

        // The old data is complete, and its links lead to its own WAL and tablespace.
        var kept = Assert.Single(KeptData.List(Data));
        Assert.Equal($"{_root}/disk.ha-kept/first", kept);
        foreach (var name in (string[])["base/1", "pg_wal/000000010000000000000001", "pg_tblspc/7/PG_15_1/5/1"])
        {
            Assert.Equal("old", File.ReadAllText($"{kept}/{name}"));
        }

        Assert.Equal("this host's", File.ReadAllText($"{Data}/server.key"));
        Assert.Equal(
            ["PG_VERSION", "base", "pg_tblspc", "pg_wal", "server.key"], Directory.GetFileSystemEntries(Data).Select(Path.GetFileName).Order(StringComparer.Ordinal));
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
        Assert.Contains("but is not empty: it contains '15'", error.Message, StringComparison.Ordinal);
        Assert.True(File.Exists($"{Data}/15/main/PG_VERSION"));
    }

    // As pg_basebackup leaves it.
    private void Make()
    {
        Write("disk/ha-new/PG_VERSION", "15");
        Write("disk/ha-new/base/1", "new");
        Write("disk/ha-new/server.key", "the primary's");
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
