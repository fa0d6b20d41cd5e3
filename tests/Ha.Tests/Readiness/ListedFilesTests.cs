using Ha.Resources.Readiness;

namespace Ha.Tests.Readiness;

/// <summary>What a node publishes about the entries of <c>same-files</c>.</summary>
public sealed class ListedFilesTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("ha-same").FullName;

    public ListedFilesTests()
    {
        Directory.CreateDirectory($"{_root}/conf.d/sub");
        File.WriteAllText($"{_root}/conf.d/a.conf", "1");
        File.WriteAllText($"{_root}/linked", "1");
        File.CreateSymbolicLink($"{_root}/conf.d/link", "../linked");
        File.CreateSymbolicLink($"{_root}/conf.d/loop", "..");
        File.CreateSymbolicLink($"{_root}/conf.d/dangling", "nowhere");
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("conf.d", "conf.d/a.conf", true), InlineData("conf.d/", "conf.d/sub/.new", true)]
    [InlineData("conf.d", "linked", true), InlineData("conf.d", "other", false)]
    [InlineData("conf.d/*.conf", "conf.d/b.conf", true), InlineData("conf.d/?.conf", "conf.d/a.conf", true)]
    [InlineData("conf.d/*.conf", "conf.d/a.bak", false), InlineData("conf.d/*.conf", "conf.d/.b.conf", false)]
    public void A_directory_or_pattern_changes_with_its_files(string listed, string written, bool changes)
    {
        var before = Lines(listed);
        Assert.Matches("^[0-9a-f]{6} [^ ]+\n$", before);
        File.WriteAllText($"{_root}/{written}", "2");
        Assert.Equal(changes, Lines(listed) != before);
    }

    [Theory, InlineData("none"), InlineData("none/*"), InlineData("conf.d/*.ini"), InlineData("conf.d/dangling")]
    public void What_does_not_exist_is_missing(string listed) => Assert.Equal($"missing /{listed}\n", Lines(listed));

    [Fact]
    public void What_exceeds_a_limit_is_reported_as_not_compared()
    {
        using (var large = File.Create($"{_root}/conf.d/large"))
        {
            large.SetLength(FileDigests.MaxFileBytes + 1);
        }

        Assert.Matches("^[0-9a-f]{6} /conf.d/large\n- /conf.d/large is compared only by its size", Lines("conf.d/large"));
        Assert.Equal("- /conf.d is not compared, because it has more than 256 MB\n", Lines("conf.d"));
        foreach (var number in Enumerable.Range(0, ListedFiles.MaxEntries + 1))
        {
            File.WriteAllText($"{_root}/conf.d/sub/{number}", "");
        }

        Assert.Equal("- /conf.d/sub is not compared, because it has more than 1000 files\n", Lines("conf.d/sub"));
    }

    [Fact]
    public void What_cannot_be_read_is_not_called_missing()
    {
        File.CreateSymbolicLink($"{_root}/self", "self");
        Assert.Equal("- /self is not compared, because it cannot be read\n", Lines("self"));
        Assert.StartsWith("- /dev/null is not compared", ListedFiles.LinesOf("/dev/null", new()), StringComparison.Ordinal);
    }

    private string Lines(string listed) =>
        ListedFiles.LinesOf($"{_root}/{listed}", new()).Replace(_root, "", StringComparison.Ordinal);
}
