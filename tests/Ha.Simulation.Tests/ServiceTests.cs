using Ha.Actors.Checks;
using Ha.Actors.Readiness;
using Ha.Api.Procedures;
using Ha.Api.Views;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Resources.Checks;
using Ha.Simulation.Tests.Services;

namespace Ha.Simulation.Tests;

/// <summary>Checks, readiness and retries, under the file that <c>ha init service</c> writes. The service starts on
/// the last node.</summary>
public sealed class ServiceTests : IDisposable
{
    private const string Recipe = ServiceScene.Application
        + "rsc-defaults { resource-stickiness = 100, migration-threshold = 3, failure-timeout = 10m }\n";

    private const string LongTimeout = "resources.app.op.start.timeout = 100s\n";

    private ServiceScene _scene = null!;

    private SimulatedService Service => _scene.Service;

    private Cib Cib => _scene.Member.View!.Cib;

    private int Starts => Service.Starts.Count(one => one.Resource == "app");

    private string Problems => string.Join(' ', _scene.Status.Conditions!.Select(one => one.Key));

    public void Dispose()
    {
        _scene.Dispose();
        Assert.Equal("", _scene.Cluster.World.Violation);
    }

    [Fact]
    public void A_hung_service_answers_again_within_15_seconds()
    {
        Start(2).Break(ServiceFault.Hang, "n2");
        Within(15, () => Service.ServesClients);
        _scene.Wait(30);
        Assert.Equal(("n2", 2, ""), (Service.Holder, Starts, Problems));
    }

    [Theory, InlineData(2, 25), InlineData(8, 55)]
    public void A_service_that_a_restart_does_not_repair_moves_after_a_few_usual_starts(int warmUp, int seconds)
    {
        Start(2, LongTimeout, warmUp).Break(ServiceFault.Errors, "n2");
        _scene.Wait(warmUp * 4);
        Assert.Equal("n2", Service.Holder);
        Within(seconds - (warmUp * 4), () => Service.ServesClients);
        Assert.Equal(("n1", 3), (Service.Holder, Starts));
    }

    [Theory]
    [InlineData("", true), InlineData("nodes.n1.attributes.standby = on", false)]
    [InlineData("constraints.location.never { rsc = vip, node = n1, score = -INFINITY }", false)]
    [InlineData("resources.app.op.start.on-fail = fence", false)]
    [InlineData("cluster.properties.start-failure-is-fatal = false", false)]
    public void A_restart_keeps_its_whole_timeout_without_a_ready_standby(string more, bool lacksProgram)
    {
        Start(2, LongTimeout + more).Break(ServiceFault.MissingProgram, lacksProgram ? ["n1"] : []);
        _scene.Wait(20);
        Service.WarmUp = TimeSpan.FromSeconds(80);
        _scene.Break(ServiceFault.Hang, "n2");
        _scene.Wait(110);
        Assert.Equal(("n2", 2, true), (Service.Holder, Starts, Service.ServesClients));
    }

    [Fact]
    public void A_start_that_follows_no_failure_keeps_its_whole_timeout()
    {
        Start(2, LongTimeout).Break(ServiceFault.Hang, "n2");
        Within(15, () => Starts == 2 && Service.ServesClients);
        _scene.Commit(new CibChange.SetMeta("app", "target-role", "Stopped", ""));
        _scene.Wait(5);
        Service.WarmUp = TimeSpan.FromSeconds(80);
        _scene.Commit(new CibChange.SetMeta("app", "target-role", "Started", ""));
        Within(90, () => Service.ServesClients);
        Assert.Equal(("n2", 3), (Service.Holder, Starts));
    }

    [Fact]
    public void A_move_ends_a_start_that_waits_for_its_check()
    {
        Start(2).Break(ServiceFault.Errors, "n2");
        Within(15, () => Starts == 2);
        _scene.Commit(new CibChange.RequestMove("service", "n1", "", _scene.Member.Seconds));
        Within(5, () => Service.ServesClients);
    }

    [Theory]
    [InlineData("resources.vip.params.ip = 10.0.0.101", 3)]
    [InlineData("resources.other.agent = \"ocf:heartbeat:Dummy\"", 2)]
    public void A_corrected_address_ends_a_start_that_waits_for_its_check(string change, int starts)
    {
        const string Alone = LongTimeout + "nodes.n1.attributes.standby = on\n";
        Start(2, Alone).Break(ServiceFault.Errors, "n2");
        Within(15, () => Starts == 2);
        _scene.Apply(Recipe + Alone + change);
        _scene.Wait(8);
        Assert.Equal(starts, Starts);
    }

    [Fact]
    public void A_hang_at_the_end_of_the_min_healthy_time_is_seen_before_a_procedure_continues()
    {
        Start(2).Wait(10);
        _scene.Break(ServiceFault.Hang, "n2");
        var services = HealthyTime.ServicesOf(Cib).ToList();
        Within(30, () => HealthyTime.HasPassed(Cib, services, _scene.Member.Seconds) || Starts == 2);
        Assert.StartsWith("app failed on n2", HealthyTime.FailureSince(Cib, services, 0), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("+--+--+--+--+", RemoteChecks.Unreachable)]
    [InlineData("+--+--+--+--++++++", RemoteChecks.Verified)]
    [InlineData("+--------+", RemoteChecks.Verified)]
    [InlineData("++-++-++-++-++-+", RemoteChecks.Verified)]
    public void A_balancer_that_loses_most_connections_is_unreachable(string results, string expected)
    {
        _scene = new ServiceScene(1, 2, ServiceScene.Balanced);
        var endpoint = ServiceEndpoint.AllOf(Cib.Configuration)["web"];
        var last = new RemoteState(CheckStreak.None, null, false);
        foreach (var result in results.Select(one => one == '+' ? ProbeResult.Passed : new ProbeResult("timed out")))
        {
            last = RemoteCheckRules.Conclude(last.After(result), Cib, "n1", endpoint, "run");
        }

        Assert.Equal(expected, last.Result!.State);
    }

    [Fact]
    public void A_service_that_stalls_for_5_seconds_keeps_running()
    {
        Start(2).Break(ServiceFault.Hang, "n2");
        _scene.Wait(5);
        Service.Faults.Clear();
        _scene.Wait(30);
        Assert.Equal((1, ""), (Starts, Problems));
    }

    [Fact]
    public void A_changed_check_restarts_nothing_until_it_has_passed_once()
    {
        Start(2).Break(ServiceFault.Errors, "n2");
        _scene.Apply(Recipe + "resources.app.check { port = 8081, remote = false }");
        _scene.Wait(60);
        Assert.Equal((1, "agent-warning/app/n2"), (Starts, Problems));
        Service.Faults.Clear();
        Within(5, () => Problems.Length == 0);
        _scene.Break(ServiceFault.Hang, "n2");
        Within(15, () => Starts == 2);
    }

    [Theory]
    [InlineData(ServiceFault.Firewall, "was unreachable from n.*back on n3")]
    [InlineData(ServiceFault.Errors, "did not pass within the start timeout.*runs on n3")]
    [InlineData(ServiceFault.MissingProgram, "stopped before its check had passed.*runs on n3")]
    public void A_move_that_serves_no_client_returns_to_the_old_node(ServiceFault fault, string error)
    {
        Start(3).Break(fault, "n2");
        Assert.Matches(error, Move("n2"));
        Assert.Equal(("n3", true), (Service.Holder, Service.ServesClients));
        Assert.Equal(["n1"], _scene.Status.Resources[0].CanFailOverTo);
    }

    [Fact]
    public void Local_state_is_reported_until_it_is_acknowledged_and_neither_moves_nor_holds_the_service()
    {
        Start(2);
        Service.LocalState = "/var/lib/shop";
        Within(20, () => Problems == "local-state/app");
        _scene.Wait(120);
        Assert.Equal(("HEALTHY", 1, "n2"), (_scene.Status.State, Starts, Service.Holder));
        Assert.Equal("", Move("n1"));
        Within(20, () => _scene.Status.Conditions is [var one] && one.Text.Contains("/var/lib/shop on n1", StringComparison.Ordinal));
        _scene.Apply(Recipe + "resources.app.meta.accept-local-state = true");
        _scene.Wait(30);
        Assert.Equal(("", 2), (Problems, Starts));
    }

    [Fact]
    public void A_move_ends_when_another_node_has_been_served()
    {
        Start(2, warmUpSeconds: 12);
        Assert.Equal("", Move("n1"));
        Assert.Equal((true, "verified"), (Service.ServesClients, _scene.Status.Resources[0].Members[1].Check));
    }

    [Fact]
    public void A_service_that_is_unreachable_everywhere_returns_to_its_first_node_and_is_reported()
    {
        Start(3).Break(ServiceFault.Firewall, _scene.Hosts);
        _scene.Wait(1500);
        Assert.Equal((3, "n3", "DOWN"), (_scene.Moves, Service.Holder, _scene.Status.State));
        Assert.Contains("service-unreachable/app", Problems, StringComparison.Ordinal);
        Service.Faults.Clear();
        _scene.Wait(5);
        Assert.Equal("no-spare-node/vip", Problems);
        Assert.Equal("", Move("n2"));
        Assert.Equal("node-not-ready/vip/n1", Problems);
        _scene.Commit(new CibChange.Cleanup("app", null, ""));
        Within(5, () => Problems.Length == 0);
    }

    [Fact]
    public void A_broken_standby_is_reported_and_counts_again_after_its_repair()
    {
        Start(2).Break(ServiceFault.MissingProgram, "n1");
        Within(20, () => Problems == "no-spare-node/app");
        Assert.All<CibChange>(
            [new CibChange.RequestMove(
                "service", null, "", 0), new CibChange.SetAttribute("n2", "standby", "on", true, "")],
            change => Assert.Matches("n1 is not ready for app", FeasibilityView.WhyUnachievable(Cib, change, _scene.Member.Seconds)));
        _scene.IsForced = true;
        Assert.Matches("app failed on n1", Move("n1"));
        Service.Faults.Clear();
        Within(30, () => Problems.Length == 0);
        Assert.Equal("", Move("n1"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_service_that_failed_everywhere_returns_with_its_dependency(bool keepsRetrying)
    {
        Start(2, $"rsc-defaults {{ keep-retrying = {(keepsRetrying ? "on" : "off")}, failure-timeout = 0 }}");
        _scene.Break(ServiceFault.Errors, _scene.Hosts);
        _scene.Wait(3600);
        Assert.InRange(_scene.Moves, 1, 6);
        Service.Faults.Clear();
        _scene.Wait(65);
        Assert.Equal(keepsRetrying, Service.ServesClients);
        var starts = Starts;
        _scene.Commit(new CibChange.Cleanup("app", _scene.Hosts.First(host => host != Service.Holder), ""));
        _scene.Wait(30);
        Assert.Equal(starts + (keepsRetrying ? 0 : 1), Starts);
    }

    [Theory, InlineData("n1"), InlineData("n2")]
    public void Retries_find_the_one_node_that_was_repaired(string repaired)
    {
        Start(2, "rsc-defaults.failure-timeout = 0").Break(ServiceFault.Errors, _scene.Hosts);
        _scene.Wait(80);
        Service.Faults.Remove((repaired, ServiceFault.Errors));
        Within(400, () => Service.ServesClients);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_second_copy_is_stopped_unless_the_resource_is_paused(bool isPaused)
    {
        Start(2).Commit(new CibChange.SetMeta("service", "maintenance", $"{isPaused}", ""));
        var standby = _scene.Cluster["n1"];
        standby.Truth.FalselyStopped.Add("app");
        standby.Truth.Running.Add("app");
        standby.Node!.Tell(new ObserveNow("app"), null);
        _scene.Wait(isPaused ? 60 : 4);
        Assert.Equal((isPaused, 1), (standby.Truth.Running.Contains("app"), Starts));
        Assert.Equal(!isPaused, Problems == "second-copy-stopped/app/n1");
    }

    private ServiceScene Start(int nodes, string more = "", int warmUpSeconds = 0)
    {
        _scene = new(1, nodes, $"{Recipe}constraints.location.home {{ rsc = vip, node = n{nodes}, score = 10 }}", warmUpSeconds);
        _scene.Apply(Recipe + more);
        return _scene;
    }

    private void Within(int seconds, Func<bool> isReached)
    {
        _scene.Expect("L20: not reached", seconds, isReached);
        Assert.True(isReached(), $"{Problems}\n{_scene.Cluster.Timeline.Render([.. _scene.Hosts], 30)}");
    }

    // Returns the error of 'ha move --wait'.
    private string Move(string node)
    {
        var (before, move) = (Cib, new CibChange.RequestMove("service", node, "", _scene.Member.Seconds));
        _scene.Commit(move);
        Within(60, () => Cib.Status.Moves.IsEmpty && _scene.Input.IsSettled);
        return OutcomeView.Failures(move, before, Cib, _scene.Member.Seconds).Select(one => one.Text)
            .FirstOrDefault("");
    }
}
