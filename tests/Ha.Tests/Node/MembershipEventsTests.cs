using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Daemon.Events;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Tests.Node;

public sealed class MembershipEventsTests
{
    [Fact]
    public void A_node_that_was_away_tells_of_its_own_end_what_the_others_tell()
    {
        CibChange[] changes = [Epoch("n1", "n2"), new CibChange.LeaveNode("n2", 1), Epoch("n1"), Epoch("n1", "n2")];
        var (there, known) = (new MembershipEvents(), Cib.Empty);
        var told = changes.Select(change => there.Of(change).Select(news => news.Text)).Select(news => string.Join(", ", news));
        Assert.Equal(["", "", "", "n2 joined"], told);

        // It ended when its word was on its disk, and reads the rest when it is back.
        known = changes.Take(2).Aggregate(known, (cib, change) => CibChanges.Apply(cib, change).Cib);
        var back = new MembershipEvents();
        back.Begin(known.Status, [new CommittedChange(1, 9, "", "", new CibChange.CheckDigest(), "")]);
        Assert.Equal(["", "n2 joined"], changes.Skip(2).Select(change => string.Join(", ", back.Of(change).Select(news => news.Text))));
    }

    [Fact]
    public void Only_a_restart_of_all_daemons_is_a_restart_of_the_cluster()
    {
        var events = new MembershipEvents();
        string After(string first, string second) => string.Join(", ", events
            .Of(Epoch() with { Members = [new EpochMember("n1", first), new EpochMember("n2", second)] })
            .Select(news => news.Text));
        Assert.Equal(
            ["", "the ha daemon on n2 restarted", "the ha daemon on n1 restarted", MembershipText.Restarted],
            [After("a", "b"), After("a", "c"), After("d", "c"), After("e", "f")]);
    }

    [Theory]
    [InlineData("first", "the ha daemon on n2 restarted")]
    [InlineData("second", "n2 rebooted without a clean shutdown")]
    public void The_report_of_a_new_daemon_shows_whether_its_host_has_rebooted(string boot, string expected)
    {
        static CibChange Report(string daemon, string boot) => new CibChange.ReportNode(
            "n2", $"{daemon}.0.{HostIdentity.Of(boot, "", []).Text}", [], 0, 1);
        static CibChange Start(string daemon) =>
            Epoch() with { Members = [new EpochMember("n1", "a"), new EpochMember("n2", daemon)] };
        var (events, cib, told) = (new MembershipEvents(), Cib.Empty, new List<string>());
        CibChange[] changes = [Start("b"), Report("b", "first"), Start("c"), Report("c", boot), Report("c", boot)];
        foreach (var (index, change) in changes.Index())
        {
            events.Begin(cib.Status, [new CommittedChange(1, index + 1, "", "", change, "")]);
            told.AddRange(events.Of(change).Select(news => news.Text));
            cib = CibChanges.Apply(cib, change).Cib;
        }

        Assert.Equal([expected], told);
    }

    private static CibChange.StartEpoch Epoch(params string[] nodes) => new(
        1, nodes.Select(node => new EpochMember(node, $"i-{node}")).ToValueList(), ["n1", "n2"], "n1", [], 1);
}
