using System.Text;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Daemon.Events;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>`ha history` and `ha rollback`.</summary>
public sealed class RevisionCommandTests : IAsyncLifetime
{
    private static readonly string s_next = TestNode.Configuration.Replace("interval = 10s", "interval = 20s", StringComparison.Ordinal);

    private TestNode _node = null!;

    public async Task InitializeAsync()
    {
        _node = await TestNode.Start();
        var path = Path.Combine(_node.Folder, "cluster.conf");
        await File.WriteAllTextAsync(path, s_next);
        var (code, _, error) = await CommandLine.Run(
            _node, "apply", path, "--no-agents", "--yes", "--reason", "it's \"slow\"\n\e[31m; DROP");
        Assert.True(code == ExitCode.Ok, error);
    }

    public Task DisposeAsync() => _node.DisposeAsync().AsTask();

    [Fact]
    public async Task Who_made_each_when_from_where_and_why()
    {
        var (code, text, _) = await CommandLine.Run(_node, "history");
        var lines = text.Split('\n');
        Assert.Equal(ExitCode.Ok, code);
        Assert.Matches(@"^REV    APPLIED               USER +NODE  REASON$", lines[0]);
        Assert.Matches(@"^2 \*    1970-01-01 00:00:00Z  \S+ +n1    it's ""slow""\\u000a\\u001b\[31m; DROP$", lines[1]);
        Assert.Matches(@"^1      1970-01-01 00:00:00Z  - +-$", lines[2]);
    }

    [Theory]
    [InlineData("2", "Revision 1 → 2", "2 changed.")]
    [InlineData("2 1", "Revision 2 → 1", "2 changed.")]
    [InlineData("2 2", "Revision 2 → 2", "No difference.")]
    public async Task What_a_revision_changed_and_how_two_differ(string revisions, string first, string last)
    {
        var (code, text, _) = await CommandLine.Run(_node, ["history", .. revisions.Split(' ')]);
        Assert.Equal(ExitCode.Ok, code);
        Assert.StartsWith(first, text, StringComparison.Ordinal);
        Assert.EndsWith($"{last}\n", text, StringComparison.Ordinal);
        Assert.Equal(last[0] == '2', text.Contains("20s", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_earlier_one_becomes_current_again_as_a_new_revision()
    {
        var before = _node.View.Cib;
        var (code, text, _) = await CommandLine.Run(_node, "rollback", "1", "--dry-run");
        Assert.Equal(ExitCode.Ok, code);
        Assert.StartsWith("Revision 2 → 3\n", text, StringComparison.Ordinal);
        Assert.Contains("20s", text, StringComparison.Ordinal);
        Assert.Equal(before, _node.View.Cib);

        (code, _, _) = await CommandLine.Run(_node, "rollback", "1", "--yes");
        Assert.Equal(ExitCode.Ok, code);
        Assert.Equal((3, TestNode.Configuration), (_node.View.Cib.Revision, _node.View.Cib.SourceText));
        Assert.Equal("rollback to revision 1", Assert.IsType<CibChange.SetConfiguration>(_node.Proposed[^1].Change).Reason);
        (_, text, _) = await CommandLine.Run(_node, "history", "1", "3");
        Assert.EndsWith("No difference.\n", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("history", "9")]
    [InlineData("rollback", "9")]
    [InlineData("rollback", "0")]
    public async Task One_that_is_not_there_is_told_once(string command, string revision)
    {
        var (code, text, error) = await CommandLine.Run(_node, command, revision);
        Assert.Equal((ExitCode.NoSuchObject, ""), (code, text));
        Assert.Matches(@"^ha: n1 has no configuration revision '\d'\. Run 'ha history' to list the available revisions\.\n$", error);
    }

    [Fact]
    public void Each_configuration_is_kept_as_it_was_even_if_several_come_at_once()
    {
        var log = new RevisionLog();
        var cib = CibChanges.Apply(_node.View.Cib, new CibChange.ReportNode("n2", "i2.4", [], 0, 1)).Cib;
        var changes = new List<CommittedChange>();
        foreach (var text in (string[])["first", "refused", "second"])
        {
            var change = new CibChange.SetConfiguration(cib.Configuration, text, null, text);
            cib = text == "refused" ? cib : CibChanges.Apply(cib, change).Cib;
            changes.Add(new CommittedChange(3, 9, "i2-p7", "ana", change, text == "refused" ? "no" : ""));
        }

        log.Add(_node.View with { Cib = cib }, changes.ToValueList(), DateTimeOffset.UnixEpoch);
        Assert.Equal(
            [(3, "n2", "first"), (4, "n2", "second")],
            log.After(2).Select(item => ((int)item.Number, item.From, RevisionLog.Unpack(item)!.SourceText)));
    }

    [Fact]
    public void A_revision_of_an_earlier_epoch_is_fetched_from_a_node_that_has_its_time()
    {
        var change = new CibChange.SetConfiguration(_node.View.Cib.Configuration, "old", null, "");
        var cib = CibChanges.Apply(_node.View.Cib, new CibChange.ReportNode("n2", "i2.4", [], 0, 1)).Cib;
        var log = new RevisionLog();
        log.Add(
            _node.View with { Cib = CibChanges.Apply(cib, change).Cib },
            [new CommittedChange(2, 9, "i2-p7", "ana", change, "")], DateTimeOffset.UnixEpoch);
        var gap = Assert.Single(HistoryBackfill.GapsInRevisions(2, [.. log.After(2)]));
        Assert.Equal((2, 4), (gap.Above, gap.Below));
    }

    [Fact]
    public async Task A_password_is_not_shown()
    {
        var secret = TestNode.Configuration.Replace("agent = fence_lab,", "agent = fence_lab, params { passwd = hunter2 },", StringComparison.Ordinal);
        var path = Path.Combine(_node.Folder, "secret.conf");
        await File.WriteAllTextAsync(path, secret, Encoding.UTF8);
        await CommandLine.Run(_node, "apply", path, "--no-agents", "--yes");
        var (_, text, _) = await CommandLine.Run(_node, "history", "3");
        Assert.Contains("*****", text, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", text, StringComparison.Ordinal);
    }
}
