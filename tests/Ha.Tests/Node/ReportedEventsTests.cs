using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Api.Views;
using Ha.Daemon.Alerts;
using Ha.Daemon.Events;
using Ha.Health.Alerts;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Tests.Policy;

namespace Ha.Tests.Node;

/// <summary>Events, alerts and the status for hosts without a daemon, and for repeated results.</summary>
public sealed class ReportedEventsTests
{
    private readonly PolicyWorld _world = new(0);
    private readonly EventLog _events = new();
    private long _index;

    public ReportedEventsTests()
    {
        _world.Do("cluster", """
            cluster { name = t }
            nodes { n1 { id = 1 }, n2 { id = 2 } }
            fencing { power { agent = fence_lab, targets = [n1, n2] } }
            resources { web { agent = "ocf:lab:web" } }
            constraints.location.there { rsc = web, node = n1, score = 50 }
            """);
        _world.Do("join n1 n2", "");
        _world.Do("settle", "");
    }

    [Fact]
    public void The_loss_of_the_host_is_an_event_and_its_return_is_no_all_clear()
    {
        Assert.Equal("", Epoch(["n2"], ["n1", "n2"]));
        Assert.Equal("n1 is lost", Epoch(["n2"], ["n2"]));
        Assert.Equal("n1 was lost", _events.After(0)[^1].Text);
        Assert.Equal("n1 is reachable again, but has not rejoined the cluster yet. Check that ha is running there.", Epoch(["n2"], ["n1", "n2"]));
        Assert.True(IsDown());
    }

    [Fact]
    public void A_daemon_restart_is_no_outage_on_a_host_that_once_came_up_before_its_daemon()
    {
        Epoch(["n2"], ["n2"]);
        Epoch(["n2"], ["n1", "n2"]);
        Epoch(["n1", "n2"], ["n1", "n2"]);
        Epoch(["n2"], ["n1", "n2"]);
        Assert.False(IsDown());
    }

    [Fact]
    public void A_node_that_shut_down_is_a_member_again_only_when_its_daemon_has_joined()
    {
        Commit(new CibChange.LeaveNode("n1", _world.Now));
        Assert.Equal("n1 left the cluster cleanly", Epoch(["n2"], ["n2"]));
        Assert.Equal("", Epoch(["n2"], ["n1", "n2"]) + Epoch(["n1", "n2"], ["n1", "n2"]));
        Assert.Equal("n1 is a member", Commit(new CibChange.ReportNode("n1", "new", [], 0, _world.Now)));
    }

    [Fact]
    public void The_resources_of_a_node_that_is_left_out_are_down()
    {
        Epoch(["n2"], ["n1", "n2"]);
        Assert.False(IsDown());
        Assert.True(IsDown(new PeerProblem("n1", PeerProblemKind.LeftOut, "")));
    }

    [Fact]
    public void A_result_that_is_committed_again_after_a_new_epoch_is_reported_once()
    {
        _world.Do("meta web target-role Stopped", "");
        _world.Do("begin", "");
        var history = _world.Cib.Status.Find("n1")!.HistoryOf("web")!;
        var stop = history.Entries.Single(entry => entry.Operation == "stop") with { Status = OperationStatus.Done, ExitCode = 0 };
        var result = new CibChange.RecordResult("n1", "web", history.Agent, stop, null, _world.Now);
        Assert.Equal(("stop of web on n1: ok", ""), (Commit(result), Commit(result)));
        Assert.Single(_events.After(0));
    }

    [Fact]
    public void A_monitor_result_is_recorded_although_the_previous_one_took_as_long_in_the_same_second()
    {
        ResourceHistory History() => _world.Cib.Status.Find("n1")!.HistoryOf("web")!;
        var before = History().Entries.Single(entry => entry.Interval > TimeSpan.Zero);
        var next = Ha.Actors.Execution.ResultRules.Distinguished(before with { ExitCode = OcfExit.Degraded }, before);
        Commit(new CibChange.RecordResult("n1", "web", History().Agent, next, null, _world.Now));
        Assert.Contains(History().Entries, entry => entry.ExitCode == OcfExit.Degraded);
    }

    private bool IsDown(params ValueList<PeerProblem> problems) => StatusView.Of(
        new ReplicaView("n2", _world.Cib, new EpochState.Active(1, ["n2"], "n2"), 9, ["n2"]) { PeerProblems = problems },
        PolicyEngine.Plan(_world.Cib, _world.Now), _world.Now, new LocalFacts { Events = () => _events.After(0) })
        .Resources.Single(one => one.Id == "web").Down;

    private string Epoch(ValueList<string> daemons, ValueList<string> hosts) => Commit(new CibChange.StartEpoch(
        _index + 2, [.. daemons.Select(node => new EpochMember(node, node))], hosts, "n2", [], _world.Now));

    // Returns the texts of the alerts.
    private string Commit(CibChange change)
    {
        var before = _world.Cib.Status;
        _world.Apply(change);
        _events.Add([new CommittedChange(++_index, 0, "", "", change, "")], DateTimeOffset.UnixEpoch, before);
        return string.Join("; ", AlertChecks.Of(change, before, _world.Cib.Status).Select(AlertText.Of));
    }
}
