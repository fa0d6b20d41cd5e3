using Ha.Actors.Messaging;
using Ha.Cli.Commands.Takeover;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Takeover;

/// <summary>A takeover is not ready if the cluster would lose a failover that it has under Pacemaker.</summary>
public sealed class FailoverCheckTests
{
    private const string Unfenced = "cluster.properties.fencing-enabled = false\n";
    private const string Fenced = "fencing.power.agent = fence_lab\n";
    private const string Watchdog = "cluster.properties.fencing-watchdog-timeout = 20s\n";
    private const string Policy = "cluster.properties.no-quorum-policy = ";
    private const string Device = "device.model=net,device.votes=1";

    // The columns are the nodes' votes, corosync's quorum section, the file, the verdict, and a part of the findings.
    [Theory]
    [InlineData("1", "", Unfenced, "ready", "^$")]
    [InlineData("1 1", "two_node=1", Fenced, "ready", "^$")]
    [InlineData("1 1 1", "", Fenced, "ready", "^$")]
    [InlineData("1 1 1", "", Unfenced, "ready", "^$")]
    [InlineData("1 1 1 1", "", Unfenced, "ready", "^$")]
    [InlineData("1 1", "two_node=1", Unfenced, "changes-needed", "If n1 or n2 fails, Pacemaker continues.*fencing is disabled")]
    [InlineData("1 1", "two_node=1", Unfenced + Policy + "ignore", "changes-needed", "fencing is disabled")]
    [InlineData("1 1", "two_node=1", Unfenced + Policy + "freeze", "changes-needed", "fencing is disabled")]
    [InlineData("1 1", "two_node=1", Unfenced + Policy + "demote", "changes-needed", "fencing is disabled")]
    [InlineData("1 1", "two_node=0", Fenced + Policy + "ignore", "changes-needed", "corosync would have no quorum")]
    [InlineData("1 1", "", Unfenced + Policy + "ignore", "changes-needed", "corosync would have no quorum")]
    [InlineData("1 1", "", Fenced + Policy + "stop", "ready", "If n1 or n2 fails.*neither")]
    [InlineData("1 1", "", Fenced + Policy + "freeze", "ready", "neither")]
    [InlineData("1 1", "", Fenced + Policy + "demote", "ready", "neither")]
    [InlineData("1 1", "", Fenced + Policy + "suicide", "ready", "neither")]
    [InlineData("1 1 1", "", Fenced + Policy + "ignore", "ready", "If n1 and n2 fail one after another")]
    [InlineData("1 1", Device, Unfenced, "changes-needed", "If n1 or n2 fails.*fencing is disabled")]
    [InlineData("1 1", Device, Fenced, "ready", "^$")]
    [InlineData("1 1 1 1", Device, Fenced, "ready", "^$")]
    [InlineData("1 1 1 1", Device, Unfenced, "changes-needed", "If n1 and n2 fail.*fencing is disabled")]
    [InlineData("1 1 1", "device.model=net", Fenced, "changes-needed", "fewer than half")]
    [InlineData("1 1", "auto_tie_breaker=1", Unfenced, "changes-needed", "If n2 fails, Pacemaker continues")]
    [InlineData("1 1", "auto_tie_breaker=1,auto_tie_breaker_node=highest", Unfenced, "changes-needed", "If n1 fails, Pacemaker continues")]
    [InlineData("1 1", "auto_tie_breaker=1,auto_tie_breaker_node=7 2 1", Fenced, "ready", "^If n2 fails[^\n]*neither[^\n]*$")]
    [InlineData("1 1", "auto_tie_breaker=1," + Device, Fenced, "ready", "If n1 fails.*neither")]
    [InlineData("1 1 1", "last_man_standing=1", Unfenced, "ready", "^$")]
    [InlineData("1 1 1", "last_man_standing=1,auto_tie_breaker=1", Fenced, "changes-needed", "fewer than half")]
    [InlineData("1 1 1 1", "last_man_standing=1", Fenced, "ready", "^$")]
    [InlineData("1 1 1 1 1", "last_man_standing=1", Fenced, "changes-needed", "If n1 and n2 and n3 fail")]
    [InlineData("1 1 1", "expected_votes=5", Fenced, "ready", "neither")]
    [InlineData("1 1 1", "expected_votes=5", Fenced + Policy + "ignore", "changes-needed", "corosync would have no quorum")]
    [InlineData("1 1 1", "expected_votes=1", Fenced, "ready", "^$")]
    [InlineData("2 1", "", Unfenced, "changes-needed", "If n2 fails, Pacemaker continues")]
    [InlineData("2 1", "", Fenced, "ready", "If n1 fails.*neither.*one vote")]
    [InlineData("3 1 1", "", Fenced, "changes-needed", "If n2 and n3 fail.*fewer than half")]
    [InlineData("1 1", "two_node=1", Watchdog, "changes-needed", "If n1 or n2 fails.*no remaining node has a fence device")]
    [InlineData("1 1 1 1", "auto_tie_breaker=1", Watchdog, "changes-needed", "one after another.*no remaining node has a fence device")]
    [InlineData("1 1 1", "", Fenced + "fencing.power.targets = [n2, n3]", "changes-needed", "If n1 fails, no resource")]
    [InlineData("1 1", "two_node=1", Fenced + "constraints.location.x { rsc = power, node = n2, score = -INFINITY }", "changes-needed", "If n1 fails, no resource")]
    public void The_verdict_follows_both_quorum_rules(
        string votes, string options, string file, string verdict, string expected)
    {
        var nodes = votes.Split(' ').Select((count, index) =>
            new LinkNode((uint)index + 1, $"n{index + 1}", count[0] - '0')).ToValueList();
        var read = ClusterFileReader.ReadText(
            string.Concat(nodes.Select(node => $"nodes.{node.Name}.id = {node.NodeId}\n")) + file);
        Assert.True(read.Configuration is not null, string.Join('\n', read.Diagnostics));
        var keys = options.Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => $"quorum.{pair.Replace("=", " (str) = ", StringComparison.Ordinal)}\n");
        var quorum = CorosyncQuorum.Parse(nodes, $"quorum.provider (str) = corosync_votequorum\n{string.Concat(keys)}");

        var findings = FailoverChecks.OfQuorum(read.Configuration, quorum, now: 0);
        Assert.Matches($"(?s){expected}", string.Join('\n', findings));
        Assert.Equal(verdict, new TakeoverCheckReply("n1", findings, []).Verdict);
    }

    [Theory]
    [InlineData("web@n2", "web@n2", "")]
    [InlineData("web@n2", "web@n3", "difference")]
    [InlineData("", "web@n3", "difference")]
    [InlineData("web@n2", "", "required")]
    [InlineData("db:0@n2 db:1@n3", "db:1@n2 db:2@n3", "difference")]
    [InlineData("db:0@n2 db:1@n3", "db:0@n2", "required")]
    [InlineData("db@n2@promoted db@n3", "db@n2 db@n3", "required")]
    public void A_service_that_only_Pacemaker_would_recover_prevents_the_takeover(
        string theirs, string ours, string kind)
    {
        static List<Placed> Read(string text) =>
        [
            .. text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(one => one.Split('@'))
                .Select(parts => new Placed(parts[0], parts[1], IsPromoted: parts.Length > 2, HasFailed: false)),
        ];
        Assert.Equal(kind, FailoverChecks.OfPlacement("n1", Read(theirs), Read(ours)).SingleOrDefault()?.Kind ?? "");
    }
}
