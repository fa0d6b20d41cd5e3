using System.Diagnostics;
using Ha.Hocon;

namespace Ha.Tests.Hocon;

/// <summary>A file that somebody else's text names: nobody waits for it, and it has its limit.</summary>
public sealed class RegularFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ha-file-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>A named pipe that nobody writes to: whoever opens it plainly waits for ever.</summary>
    public static string PipeAt(string path)
    {
        using var made = Process.Start("mkfifo", path);
        made.WaitForExit();
        Assert.Equal(0, made.ExitCode);
        return path;
    }

    /// <summary>Whoever waits for the pipe reads its end.</summary>
    internal static void EndPipe(string path) =>
        new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite).Dispose();

    [Fact]
    public void What_is_no_file_is_refused_at_once()
    {
        Assert.Equal("is a pipe, not a file", RegularFile.Read(PipeAt(Path.Combine(_folder, "pipe")), 100, out _));
        Assert.Equal("is a directory, not a file", RegularFile.Read(_folder, 100, out _));
        Assert.Equal("is a device, not a file", RegularFile.Read("/dev/zero", 100, out _));
        Assert.StartsWith("cannot be read: ", RegularFile.Read(Path.Combine(_folder, "none"), 100, out _), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "")]
    [InlineData(100, "")]
    [InlineData(101, "is larger than the limit of 100 bytes")]
    [InlineData(100_000, "is larger than the limit of 100 bytes")]
    public void A_file_is_read_up_to_its_limit(int length, string error)
    {
        var path = Path.Combine(_folder, "file");
        var bytes = new byte[length];
        Random.Shared.NextBytes(bytes);
        File.WriteAllBytes(path, bytes);
        Assert.Equal(error, RegularFile.Read(path, 100, out var file));
        Assert.Equal(error.Length == 0 ? bytes : null, file?.Bytes);
    }

    [Fact]
    public void A_file_whose_length_is_a_lie_is_read_whole() =>
        Assert.Equal("", RegularFile.Read("/proc/self/status", 100_000, out var file) + (file!.Bytes.Length > 100 ? "" : "short"));

    [Fact]
    public void An_include_that_is_a_pipe_is_one_error()
    {
        PipeAt(Path.Combine(_folder, "more.conf"));
        var document = HoconDocument.ParseAll(
            [("a.conf", "include required(\"more.conf\")"u8.ToArray())], new DirectoryHoconFiles(_folder));
        Assert.Contains("is a readable regular file", Assert.Single(document.Diagnostics).Message, StringComparison.Ordinal);
    }
}
