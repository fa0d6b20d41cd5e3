using System.Text;
using Ha.Hocon;

namespace Ha.Tests.Hocon;

/// <summary>A file system that does not answer, as a mount whose server is gone: whoever opens a pipe that nobody
/// writes to waits in the same way.</summary>
public sealed class StatWithTimeoutTests : IDisposable
{
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(2);

    private readonly string _folder = Directory.CreateTempSubdirectory("ha-silent-").FullName;

    private string Silent => Path.Combine(_folder, "more.conf");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_place_that_does_not_answer_costs_one_wait_and_is_asked_again_when_it_does()
    {
        RegularFileTests.PipeAt(Silent);
        Assert.False(StatWithTimeout.Try(Silent, () => File.ReadAllText(Silent), out _, s_soon));

        // While that look is under way nobody waits for another, however long he may.
        Assert.False(StatWithTimeout.Try(Silent, () => "never asked", out _, Timeout.InfiniteTimeSpan));
        Assert.True(StatWithTimeout.Try(_folder, () => "another place", out var other));
        Assert.Equal("another place", other);
        RegularFileTests.EndPipe(Silent);
        var text = "";
        Eventually.True(
            () => StatWithTimeout.Try(Silent, () => "it is back", out text));
        Assert.Equal("it is back", text);
    }

    [Fact]
    public void What_goes_wrong_in_time_comes_back_as_it_is() => Assert.Throws<FileNotFoundException>(
        () => StatWithTimeout.Try(Silent, () => File.ReadAllText(Silent), out _));

    [Fact]
    public void An_include_that_does_not_answer_is_one_error_with_its_place_and_path()
    {
        RegularFileTests.PipeAt(Silent);
        var opened = new List<string>();
        var files = new DirectoryHoconFiles(_folder)
        {
            Limit = s_soon,
            Open = path =>
            {
                opened.Add(Path.GetFileName(path));
                return path == Silent ? new RegularFile(File.ReadAllBytes(path), 0, default) : null;
            },
        };

        // What would come after it, in this file and the next, may hang as well: it is not asked.
        var document = HoconDocument.ParseAll(
            [
                ("a.conf", Encoding.UTF8.GetBytes("x = 1\ninclude \"more\"\ninclude \"other.conf\"\ny = ${inside}")),
                ("conf.d/b.conf", Encoding.UTF8.GetBytes("include \"third.conf\"")),
            ],
            files);
        RegularFileTests.EndPipe(Silent);
        Assert.Equal(
            $"error a.conf:2:9: the included file 'more' cannot be read because {Silent} {StatWithTimeout.NoAnswer}; keep included files on a local disk",
            Assert.Single(document.Diagnostics).ToString());
        Assert.Equal(["more.json", "more.conf"], opened);
    }
}
