using Ha.Api;
using Ha.Daemon.Events;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>Passwords stay where they belong: in files of their owner, and in no output.</summary>
public sealed class PrivateFileTests : IDisposable
{
    private const UnixFileMode Own = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private readonly string _folder = Directory.CreateTempSubdirectory("ha-private-").FullName;

    private string Target => Path.Combine(_folder, "cluster.conf");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_file_that_was_open_to_all_is_replaced_by_a_private_one()
    {
        File.WriteAllText(Target, "old, and longer than what comes");
        File.SetUnixFileMode(Target, Own | UnixFileMode.OtherRead | UnixFileMode.GroupRead);
        using var reader = File.OpenRead(Target);
        Assert.Equal("", PrivateFile.Write(Target, "new"));
        Assert.Equal((Own, "new"), (File.GetUnixFileMode(Target), File.ReadAllText(Target)));
        // Who had it open before sees what was there before: it was replaced, not written over.
        Assert.Equal((byte)'o', reader.ReadByte());
        Assert.Equal([Target], Directory.GetFiles(_folder));
    }

    [Fact]
    public void A_new_file_is_private()
    {
        Assert.Equal("", PrivateFile.Write(Target, "new"));
        Assert.Equal((Own, "new"), (File.GetUnixFileMode(Target), File.ReadAllText(Target)));
    }

    [Fact]
    public void A_link_goes_on_leading_there()
    {
        File.CreateSymbolicLink(Path.Combine(_folder, "link"), Target);
        File.WriteAllText(Target, "old");
        Assert.Equal("", PrivateFile.Write(Path.Combine(_folder, "link"), "new"));
        Assert.Equal((Target, "new"), (new FileInfo(Path.Combine(_folder, "link")).LinkTarget, File.ReadAllText(Target)));
    }

    [Fact]
    public void What_cannot_be_written_is_said() =>
        Assert.NotEqual("", PrivateFile.Write(Path.Combine(_folder, "none", "x"), "new"));

    [Fact]
    public async Task Neither_a_check_nor_a_dry_run_shows_a_password()
    {
        await using var node = await TestNode.Start();
        await File.WriteAllTextAsync(Target, TestNode.Configuration.Replace(
            "agent = \"ocf:lab:a\",", "agent = \"ocf:lab:a\", params { x = 1, replication_passwd = hunter2, replication_password = hunter2 },",
            StringComparison.Ordinal));
        foreach (var words in (string[][])[["check", Target], ["apply", Target, "--dry-run"], ["diff", Target]])
        {
            var (_, output, error) = await CommandLine.Run(node, words);
            Assert.DoesNotContain("hunter2", output + error, StringComparison.Ordinal);
            Assert.Contains("replication_passwd is a secret in plain text", words[0] == "check" ? error : "replication_passwd is a secret in plain text", StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_file_that_everybody_can_change_is_named()
    {
        var more = Path.Combine(_folder, "more.conf");
        await File.WriteAllTextAsync(Target, TestNode.Configuration + "\ninclude \"more.conf\"\n");
        await File.WriteAllTextAsync(more, "");
        var (_, _, before) = await CommandLine.Run(null, "check", Target);
        Assert.DoesNotContain("everybody", before, StringComparison.Ordinal);
        File.SetUnixFileMode(more, Own | UnixFileMode.OtherWrite);
        File.SetUnixFileMode(Target, Own | UnixFileMode.OtherWrite);
        var (_, _, error) = await CommandLine.Run(null, "check", Target);
        Assert.Contains("cluster.conf is writable by all users", error, StringComparison.Ordinal);
        Assert.Contains("more.conf is writable by all users", error, StringComparison.Ordinal);
    }

    [Fact]
    public void An_event_shows_no_password() => Assert.Equal(
        "ana set test_passwd of db to *****",
        EventLog.Describe("ana", new CibChange.SetMeta("db", "test_passwd", "hunter2", "")));
}
