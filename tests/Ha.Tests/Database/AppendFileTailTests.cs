using System.Text;
using Ha.Redis;

namespace Ha.Tests.Database;

/// <summary>What is cut off the append-only files before Redis or Valkey starts.</summary>
public sealed class AppendFileTailTests : IDisposable
{
    private const string Set = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2\r\n\0\0\r\n";
    private const string Unsummed = "REDIS0009\u00FF\0\0\0\0\0\0\0\0";
    private const string Summed = "REDIS0009\u00FFabcdef\0\0";

    private readonly string _directory = Directory.CreateTempSubdirectory("ha-aof-").FullName;

    [Theory]
    [InlineData("", 0)]
    [InlineData("", 44)]
    [InlineData(Set, 0)]
    [InlineData(Set, 1)]
    [InlineData(Set + Set, 44)]
    [InlineData(Set, 65_536)]
    [InlineData(Set, 200_000)]
    [InlineData(Set + "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$9\r\n\u00FFa", 44)]
    [InlineData(Set + "\0\0\0\0" + Set, 0)]
    [InlineData(Unsummed, 0)]
    [InlineData(Unsummed, 44)]
    [InlineData(Summed, 0)]
    [InlineData(Summed + Set, 44)]
    public void Only_zeros_after_the_data_are_cut_off_a_single_file(string data, int zeros)
    {
        Write("appendonly.aof", data + new string('\0', zeros));

        Assert.Equal(Math.Sign(zeros), AppendFileTail.CutZeros(_directory, new RedisConfig([])).Count);

        Assert.Equal(data, Read("appendonly.aof"));
        Assert.Equal(new string('\0', zeros), string.Concat(Directory.GetFiles(_directory, "ha-cut-*").Select(Read)));
        Assert.Empty(AppendFileTail.CutZeros(_directory, new RedisConfig([])));
    }

    [Theory]
    [InlineData(Set, Set + "\0\0", Set, Set)]
    [InlineData(Set + "\0\0", "\0", Set, "")]
    [InlineData(Set + "\0\0", Set + "\0", Set + "\0\0", Set)]
    [InlineData("", "", "", "")]
    public void Of_several_files_only_those_with_no_later_command_are_cut(
        string older, string newer, string olderAfter, string newerAfter)
    {
        Directory.CreateDirectory(Path.Combine(_directory, "log"));
        Write("log/a b.manifest", "file \"a b.1.base.rdb\" seq 1 type b\nfile \"a b.9.incr.aof\" seq 9 type i\nfile \"a b.10.incr.aof\" seq 10 type i startoffset 5\n");
        Write("log/a b.1.base.rdb", Unsummed);
        Write("log/a b.9.incr.aof", older);
        Write("log/a b.10.incr.aof", newer);

        AppendFileTail.CutZeros(_directory, new RedisConfig([["appenddirname", "log"], ["appendfilename", "a b"]]));

        Assert.Equal(
            (Unsummed, olderAfter, newerAfter),
            (Read("log/a b.1.base.rdb"), Read("log/a b.9.incr.aof"), Read("log/a b.10.incr.aof")));
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private void Write(string name, string text) =>
        File.WriteAllBytes(Path.Combine(_directory, name), Encoding.Latin1.GetBytes(text));

    private string Read(string name) => Encoding.Latin1.GetString(File.ReadAllBytes(Path.Combine(_directory, name)));
}
