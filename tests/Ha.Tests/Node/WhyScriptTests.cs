using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Text;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Tests.Policy;
using Ha.Tests.Tidy;

namespace Ha.Tests.Node;

/// <summary>One script for each cause: a cluster file, commands that lead to a state in which this is truly the cause,
/// and the first line of what `ha why` then says, with the commands that it advises below; four dashes between them.
/// A file is named by the code that the reply must have. HA_WRITE_SCRIPTS=1 writes what came instead of comparing.
/// </summary>
public sealed class WhyScriptTests
{
    private const string Divider = "\n----\n";

    // The codes of which issue and notes speak; this many of them must each have a script.
    private const int LeastCodes = 25;

    private static readonly string[] s_required =
    [
        "target-stopped", "disabled-by-stop-all", "unmanaged", "maintenance-cluster", "maintenance-node",
        "maintenance-resource", "node-offline", "node-unclean", "node-pending", "node-drained", "node-shutting-down",
        "no-quorum-stop", "no-quorum-freeze", "no-quorum-demote", "location", "opt-in-no-rule", "stickiness",
        "colocation-with", "anti-colocation", "group-predecessor", "tie-broken", "waits-for", "partner-cannot-start",
        "waits-for-fencing", "waits-for-probe", "start-failed-here", "threshold-reached", "stop-failed-blocked",
        "monitor-failed", "op-timeout", "active-on-several-nodes", "agent-missing", "binary-missing", "not-permitted",
        "bad-config", "running-now",
    ];

    private static string Folder => Path.Combine(SourceTree.Root, "tests/Ha.Tests/Node/why");

    public static IEnumerable<object[]> Names => Directory.EnumerateFiles(Folder, "*.txt")
        .Select(path => Path.GetFileNameWithoutExtension(path))
        .Order(StringComparer.Ordinal)
        .Select(name => new object[] { name });

    [Theory]
    [MemberData(nameof(Names))]
    public void The_first_line_names_the_true_cause(string name)
    {
        var path = Path.Combine(Folder, $"{name}.txt");
        var parts = File.ReadAllText(path).Split(Divider);
        Assert.Equal(3, parts.Length);

        var (why, line) = Play(parts[0], parts[1].Split('\n', StringSplitOptions.RemoveEmptyEntries));
        if (Environment.GetEnvironmentVariable("HA_WRITE_SCRIPTS") == "1")
        {
            File.WriteAllText(path, $"{parts[0]}{Divider}{parts[1]}{Divider}{line}\n");
            return;
        }

        Assert.Equal(parts[2].TrimEnd('\n'), line);
        line = line.Split('\n')[0];
        var code = name.Split('+')[0];
        if (code == "as-wanted")
        {
            Assert.DoesNotContain(why.Causes, cause => cause.Code.Length == 0);
            Assert.EndsWith("as configured.", line, StringComparison.Ordinal);
            return;
        }

        Assert.Equal(code, why.Causes[0].Code);
        Assert.Contains(why.Causes[0].Text, line, StringComparison.Ordinal);
        Assert.DoesNotContain($"[{code}]", WhyText.Of(why), StringComparison.Ordinal);
        Assert.Contains($"[{code}]", WhyText.Verbose(why), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("start-failed-here", "no port")]
    [InlineData("start-failed-here+there", "no port")]
    [InlineData("host-unfit", "there is no interface eth7")]
    [InlineData("group-predecessor+missing", "must run with a")]
    [InlineData("colocation-with+failed", "must run with b")]
    [InlineData("node-drained", "drained")]
    [InlineData("node-shutting-down", "shutting down")]
    [InlineData("location", "constraint l1")]
    [InlineData("location", "constraint l2")]
    public void A_cause_is_printed_once(string name, string cause)
    {
        var text = WhyText.Of(Play(name));
        Assert.True(text.Split(cause).Length == 2, text);
        Assert.DoesNotContain($"{name.Split('+')[0]}:", text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_reply_keeps_the_cause_of_each_node() => Assert.Equal(
        ["n1", "n2"],
        Play("start-failed-here").Causes.Where(cause => cause.Code == Cause.StartFailed).Select(cause => cause.Node));

    [Theory]
    [InlineData("start-failed-here", "n1 and n2")]
    [InlineData("start-failed-here+there", "n1")]
    [InlineData("op-timeout", "n1 and n2")]
    [InlineData("on-fail-stop", "n1")]
    public void A_failed_unit_leads_to_its_journal(string name, string nodes) =>
        Assert.Equal($"ha logs a     run on {nodes} to see why the unit failed", Play(name).Next[0]);

    [Theory]
    [InlineData("agent-missing")]
    [InlineData("active-on-several-nodes")]
    [InlineData("as-wanted")]
    public void A_unit_that_has_not_failed_leads_to_no_journal(string name) =>
        Assert.DoesNotContain(Play(name).Next, next => next.StartsWith("ha logs", StringComparison.Ordinal));

    [Theory]
    [InlineData("on-fail-standby", "ha cleanup a --node n1")]
    [InlineData("start-failed-here+there", "ha cleanup a --node n1")]
    [InlineData("node-drained+there", "ha node undrain n2")]
    public void The_advice_lifts_the_ban_on_the_node(string name, string command) =>
        Assert.StartsWith(command, Play(name).Next[^1], StringComparison.Ordinal);

    [Theory]
    [InlineData(1, "the node is drained", "n1 is drained")]
    [InlineData(2, "the node is pending because it is slow", "n1 and n2 are pending")]
    [InlineData(5, "the node is offline", "all 5 nodes are offline")]
    [InlineData(3, "it failed", "it cannot run on n1, n2 or n3 because it failed")]
    [InlineData(4, "it failed", "it cannot run on n1 or 3 other nodes because it failed")]
    [InlineData(5, "it failed", "it cannot run on any of the 5 nodes because it failed")]
    public void A_ban_names_its_nodes_together(int count, string text, string expected) => Assert.Equal(
        expected, CauseText.OfBan([.. Enumerable.Range(1, count).Select(number => $"n{number}")], text, 5));

    [Fact]
    public void Enough_causes_have_a_script()
    {
        var told = Names.Select(name => ((string)name[0]).Split('+')[0]).ToHashSet(StringComparer.Ordinal);
        Assert.DoesNotContain(s_required, code => !told.Contains(code));
        Assert.True(s_required.Length >= LeastCodes);
    }

    [Fact]
    public void A_name_that_nobody_has_gets_no_answer() =>
        Assert.Null(WhyView.Of(View(new PolicyWorld(0), null), PolicyEngine.Plan(Cib.Empty, 0), "nobody", null, []));

    private static WhyReply Play(string name)
    {
        var parts = File.ReadAllText(Path.Combine(Folder, $"{name}.txt")).Split(Divider);
        return Play(parts[0], parts[1].Split('\n', StringSplitOptions.RemoveEmptyEntries)).Why;
    }

    private static (WhyReply Why, string FirstLine) Play(string configuration, string[] commands)
    {
        var world = new PolicyWorld(0);
        Assert.Equal("ok", world.Do("cluster", configuration));
        EpochState? epoch = null;
        foreach (var command in commands[..^1])
        {
            epoch = command switch
            {
                "minority" => new EpochState.Inactive("no quorum", IsQuorate: false, TimeSpan.Zero),
                "forming" => new EpochState.Inactive("The nodes are agreeing on the new membership and synchronizing the cluster state (CIB).", IsQuorate: true, TimeSpan.Zero) { HasVotes = true },
                _ => epoch,
            };
            if (command is not ("minority" or "forming"))
            {
                world.Do(command, "");
            }
        }

        var question = commands[^1].Split(' ');
        Assert.Equal("why", question[0]);
        var why = WhyView.Of(
            View(world, epoch), PolicyEngine.Plan(world.Cib, world.Now), question[1],
            question.Length == 4 ? question[3] : null, []);
        Assert.NotNull(why);
        return (why, string.Join("\n  ", why.Next.Prepend(WhyText.Of(why).Split('\n')[0])));
    }

    private static ReplicaView View(PolicyWorld world, EpochState? epoch) => new(
        "n1", world.Cib, epoch ?? new EpochState.Active(1, ["n1"], "n1"), 0, ["n1"]);
}
