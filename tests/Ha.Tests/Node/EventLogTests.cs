using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Daemon.Events;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

public sealed class EventLogTests
{
    private readonly EventLog _events = new();

    [Theory]
    [InlineData("n1 n2 n3", "n1 n2", "n1 n2", "n3 was lost")]
    [InlineData("n1 n2 n3", "n1 n2", "n1 n2 n3", "the ha daemon on n3 dropped out of the cluster, but its host is up")]
    [InlineData("n1 n2", "n1 n2 n3", "n1 n2 n3", "n3 joined")]
    [InlineData("n1 n2", "n2 n3", "n2 n3", "n1 was lost, n3 joined")]
    [InlineData("n1 n2", "n1 n2", "n1 n2", "")]
    public void Who_came_and_who_went_is_told_by_name(string before, string after, string ring, string expected)
    {
        Commit(1, Epoch(1, before, before), Epoch(2, after, ring));
        Assert.Equal(expected, string.Join(", ", _events.After(0).Skip(2).Select(item => item.Text)));
    }

    [Fact]
    public void Who_left_cleanly_was_not_lost()
    {
        Commit(1, Epoch(1, "n1 n2", "n1 n2"), new CibChange.LeaveNode("n2", 1), Epoch(2, "n1", "n1"));
        Assert.Equal(
            ["Membership changed: n1, n2 (coordinator n1)", "n2 left cleanly", "Membership changed: n1 (coordinator n1)"],
            _events.After(0).Select(item => item.Text));
    }

    [Fact]
    public void An_epoch_that_changes_nothing_keeps_its_event_but_is_not_printed()
    {
        Commit(1, Epoch(1, "n1 n2", "n1 n2"), Epoch(2, "n1 n2", "n1 n2"), Epoch(3, "n1 n2", "n1 n2") with { Coordinator = "n2" });
        Assert.Equal(3, _events.After(0).Count);
        Assert.Equal(
            ["Membership changed: n1, n2 (coordinator n1)", "Coordinator changed: n2 (members n1, n2)"],
            MembershipText.Visible(_events.After(0)).Select(item => item.Text));
    }

    [Fact]
    public void Membership_events_of_an_earlier_release_are_printed_in_the_current_wording()
    {
        string[] texts = ["epoch 7: n1, n2; coordinator n2", "epoch 8: n1, n2; coordinator n2", "epoch 9: n2; coordinator n2"];
        Commit(1, Epoch(1, "n1", "n1"));
        Assert.Equal(
            ["Membership changed: n1, n2 (coordinator n2)", "Membership changed: n2 (coordinator n2)"],
            MembershipText.Visible(texts.Select(text => _events.After(0)[0] with { Text = text }))
                .Select(item => item.Text));
    }

    [Fact]
    public void A_fencing_result_names_the_fenced_node()
    {
        var record = new FencingRecord { Id = "f1", Target = "n2", Action = "reboot", Reason = "it was lost", Origin = "n1", RequestedAt = 1 };
        Commit(1, new CibChange.RequestFencing(record), new CibChange.RecordFencing("f1", FencingState.Succeeded, "ipmi", "", 2));
        Assert.Equal("fencing of n2 succeeded using ipmi", _events.After(0)[^1].Text);
    }

    [Fact]
    public void A_node_that_was_lost_hears_of_it_when_it_is_back()
    {
        var before = CibChanges.Apply(Cib.Empty, Epoch(1, "n2 n1", "n1 n2")).Cib.Status;
        _events.Add([new CommittedChange(2, 5, "r", "n1", Epoch(2, "n1", "n1"), "")], DateTimeOffset.UnixEpoch, before);
        Assert.Equal(["Membership changed: n1 (coordinator n1)", "n2 was lost"], _events.After(0).Select(item => item.Text));
    }

    [Fact]
    public void A_node_that_missed_a_part_of_the_log_finds_the_members_in_the_state_after_it()
    {
        Commit(1, Epoch(1, "n1 n2", "n1 n2"));
        CibChange[] missed = [Epoch(1, "n1 n2", "n1 n2"), new CibChange.ReportNode("n1", "i", [], 0, 1), Epoch(2, "n1", "n1 n2")];
        var before = missed.Aggregate(Cib.Empty, (cib, change) => CibChanges.Apply(cib, change).Cib).Status;
        _events.Add([new CommittedChange(3, 9, "r", "n1", Epoch(3, "n1 n2", "n1 n2"), "")], DateTimeOffset.UnixEpoch, before);
        Assert.Equal("n2 joined", _events.After(0)[^1].Text);
    }

    [Fact]
    public void What_somebody_else_started_is_told_before_the_cluster_stops_it()
    {
        var agent = new AgentName("systemd", null, "postgresql@15-main");
        var probe = new HistoryEntry
        {
            Id = "db_last_0", Operation = "monitor", OperationKey = "db_monitor_0", TransitionKey = "4:1:7:t", ExitCode = 0,
        };
        Commit(1, new CibChange.RecordResult("n1", "db", agent, probe, null, 1));
        Assert.Equal("db was found running on n1", Assert.Single(_events.After(0)).Text);
    }

    [Fact]
    public void Numbers_are_those_of_the_log_whenever_a_node_began()
    {
        _events.Add("history", "told before anything is known", DateTimeOffset.UnixEpoch);
        Assert.Empty(_events.After(0));
        Commit(7, new CibChange.LeaveNode("n2", 1));
        _events.Add("history", "told later", DateTimeOffset.UnixEpoch);
        Commit(8, new CibChange.LeaveNode("n3", 1));
        Assert.Equal([70_000, 70_001, 70_002, 80_000], _events.After(0).Select(item => item.Number));
    }

    [Fact]
    public void What_a_slow_cluster_clock_dates_has_the_time_of_day()
    {
        var now = DateTimeOffset.FromUnixTimeSeconds(1_000_000_000);
        ValueList<CommittedChange> changes =
        [
            new CommittedChange(1, 1, "r", "n1", new CibChange.LeaveNode("n2", now.ToUnixTimeSeconds() - 30), ""),
            new CommittedChange(1, 2, "r", "n1", new CibChange.LeaveNode("n2", now.ToUnixTimeSeconds() - 20), ""),
        ];
        _events.Add(changes, now, clockOffset: TimeSpan.FromSeconds(20));
        Assert.Equal(
            [ReplyTime.Of(now.AddSeconds(-10)), ReplyTime.Of(now)], _events.After(0).Select(item => item.At));
    }

    private static CibChange.StartEpoch Epoch(long number, string members, string ring) => new(
        number, members.Split(' ').Select(node => new EpochMember(node, "i")).ToValueList(), ring.Split(' ').ToValueList(), "n1", [], 1);

    private void Commit(long index, params CibChange[] changes) => _events.Add(
        changes.Select((change, at) => new CommittedChange(1, index + at, "r", "n1", change, "")).ToValueList(),
        DateTimeOffset.UnixEpoch);
}
