using Ha.Databases.Server;

namespace Ha.Tests.Database;

public sealed class LogFileTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory();

    private string Log => $"{_directory}/log";

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void A_log_above_the_limit_is_emptied_in_place_and_its_end_is_kept()
    {
        Assert.False(LogFile.Rotate(Log, 8));
        File.WriteAllText(Log, "one\ntwo\n");
        File.SetUnixFileMode(Log, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        Assert.False(LogFile.Rotate(Log, 8));

        File.AppendAllText(Log, "six\n");
        using var open = new FileStream(Log, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        Assert.True(LogFile.Rotate(Log, 8));
        Assert.Equal((0, "two\nsix\n"), (open.Length, File.ReadAllText($"{Log}.1")));
        Assert.Equal(File.GetUnixFileMode(Log), File.GetUnixFileMode($"{Log}.1"));

        File.AppendAllText(Log, "new\n");
        Assert.Equal(["new"], LogFile.LastLines(Log, from: 8));
    }

    [Fact]
    public void A_log_that_cannot_be_copied_is_kept()
    {
        File.WriteAllText(Log, "one\ntwo\n");
        Directory.CreateDirectory($"{Log}.1");
        Assert.False(LogFile.Rotate(Log, 4));
        Assert.Equal("one\ntwo\n", File.ReadAllText(Log));
    }
}
