using Ha.Actors.Readiness;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Simulation.Tests.Services;

namespace Ha.Simulation.Tests;

/// <summary>A check that has passed and now fails is an outage, and one that has never passed is a warning. A status
/// such as 404 restarts nothing in either case. The service starts on n2.</summary>
public sealed class RejectedCheckTests : IDisposable
{
    private const string Recipe = ServiceScene.Application + "rsc-defaults.resource-stickiness = 100\n";
    private const string Mistyped = $"resources.app.check.http = \"{SimulatedService.MistypedPath}\"";

    private ServiceScene _scene = null!;

    private SimulatedService Service => _scene.Service;

    private int Starts => Service.Starts.Count(one => one.Resource == "app");

    private string State => _scene.Status.State;

    private string Problems => string.Join(' ', _scene.Status.Conditions!.Select(one => one.Key));

    public void Dispose()
    {
        _scene.Dispose();
        Assert.Equal("", _scene.Cluster.World.Violation);
    }

    [Fact]
    public void The_service_is_down_until_its_check_passes_again_and_is_not_restarted()
    {
        Reject();
        Stays("DOWN", 120);
        var outage = _scene.Status.Conditions!.Single(one => one.Cause is null);
        Assert.Equal(
            ("resource-down/app", "app runs on n2, but is down, because its check used to pass, and now gets a status that causes no restart: status 401", "ha logs app", 1),
            (outage.Key, outage.Text, outage.Next, Starts));
        Service.RejectsCheck = false;
        Within(5, () => Problems.Length == 0);
    }

    [Theory]
    [InlineData("move"), InlineData("restart"), InlineData("daemon"), InlineData("host")]
    [InlineData("timing"), InlineData("release"), InlineData("cleanup")]
    public void The_outage_outlasts_what_does_not_repair_it(string change)
    {
        Reject();
        switch (change)
        {
            case "move":
                _scene.Commit(new CibChange.RequestMove("service", "n1", "", _scene.Member.Seconds));
                break;
            case "restart":
                Restart();
                break;
            case "daemon":
                Install("2 shop\n");
                RestartDaemon();
                break;
            case "host":
                _scene.Cluster.PowerOff("n2");
                Within(60, () => Service.Holder == "n1");
                break;
            case "timing":
                _scene.Apply(Recipe + "resources.app.check.fall = 20");
                break;
            case "release":
                Install("2 shop\n");
                Restart();
                break;
            default:
                _scene.Commit(new CibChange.Cleanup("app", null, ""));
                break;
        }

        Stays("DOWN", 60);
        Assert.Equal(change is "move" or "restart" or "host" or "release" ? 2 : 1, Starts);
        Service.RejectsCheck = false;
        Within(10, () => State != "DOWN");
    }

    [Fact]
    public void A_service_that_rejects_its_check_from_a_later_start_is_down_on_the_last_node()
    {
        Start();
        Restart(() => Service.RejectsCheck = true);
        Stays("DOWN", 300);
        Assert.Equal(("n1", 3), (Service.Holder, Starts));
    }

    [Fact]
    public void A_new_program_that_rejects_the_check_is_a_warning()
    {
        Start();
        Install("2 shop\n");
        Restart(() => Service.RejectsCheck = true);
        _scene.Wait(300);
        Assert.Equal(("n1", 3, "DEGRADED"), (Service.Holder, Starts, State));
        Assert.DoesNotContain(_scene.Status.Conditions!, one => one.Text.Contains("check.status", StringComparison.Ordinal));
    }

    [Fact]
    public void A_new_program_that_has_passed_the_check_is_held_to_it()
    {
        Start();
        Install("2 shop\n");
        Restart();
        _scene.Wait(30);
        Restart(() => Service.RejectsCheck = true);
        Stays("DOWN", 300);
    }

    [Fact]
    public void A_mistyped_path_is_a_warning_wherever_the_service_runs()
    {
        Start().Apply(Recipe + Mistyped);
        Within(5, () => State == "DEGRADED");
        Stays("DEGRADED", 30);
        RestartDaemon();
        _scene.Commit(new CibChange.RequestMove("service", "n1", "", _scene.Member.Seconds));
        Within(10, () => Problems == "agent-warning/app/n1");
        Stays("DEGRADED", 60);
        Assert.Equal((2, true), (Starts, Service.ServesClients));
    }

    [Theory]
    [InlineData("", "port = 8081"), InlineData("", "timeout = 10ms"), InlineData("enabled = false", "enabled = true")]
    public void A_check_that_has_never_passed_restarts_nothing_after_a_daemons_restart(string before, string after)
    {
        Start().Apply(Recipe + $"resources.app.check {{ remote = false\n{before} }}");
        _scene.Commit(new CibChange.SetProperty(RecordKeys.Checks.Name + "app", null, ""));
        _scene.Wait(5);
        _scene.Break(ServiceFault.Errors, "n2");
        _scene.Apply(Recipe + $"resources.app.check {{ remote = false\n{after} }}");
        _scene.Wait(5);
        RestartDaemon();
        _scene.Wait(60);
        Assert.Equal((1, "agent-warning/app/n2"), (Starts, Problems));
    }

    [Fact]
    public void A_change_of_a_checks_timing_does_not_make_it_untested()
    {
        Start().Break(ServiceFault.Hang, "n2");
        _scene.Apply(Recipe + "resources.app.check.fall = 4");
        Within(30, () => Starts == 2 && State == "HEALTHY");
    }

    [Fact]
    public void A_failed_check_is_an_outage_even_if_its_monitor_is_ignored()
    {
        Start("resources.app { op.monitor.on-fail = ignore, check.remote = false }").Break(ServiceFault.Errors, "n2");
        Within(10, () => State == "DOWN");
        Stays("DOWN", 60);
        Service.Faults.Clear();
        Within(15, () => State == "HEALTHY");
        Assert.Equal(1, Starts);
    }

    [Fact]
    public void Failures_of_changing_kinds_are_an_outage()
    {
        Start("resources.app.check.remote = false");
        Service.RejectsCheck = true;
        for (var round = 0; round < 3; round++)
        {
            _scene.Break(ServiceFault.Errors, "n2");
            _scene.Wait(2);
            Service.Faults.Clear();
            _scene.Wait(2);
        }

        Assert.Equal("DOWN", State);
    }

    [Fact]
    public void A_service_that_begins_to_reject_only_other_nodes_is_down_and_stays()
    {
        Start();
        Service.RejectsOtherNodes = true;
        Within(10, () => State == "DOWN");
        Stays("DOWN", 60);
        Assert.Equal(("service-unreachable/app", 0), (Problems, _scene.Moves));
        Service.RejectsOtherNodes = false;
        Within(5, () => Problems.Length == 0);
    }

    [Fact]
    public void A_path_that_other_nodes_could_never_get_is_only_not_verified()
    {
        Start();
        Service.RejectsOtherNodes = true;
        _scene.Apply(Recipe + "resources.app.check.http = \"/private\"");
        Stays("HEALTHY", 60);
    }

    [Fact]
    public void A_check_that_keeps_passing_or_failing_writes_nothing()
    {
        long WritesIn(int seconds)
        {
            var before = _scene.Member.View!.CommitIndex;
            _scene.Wait(seconds);
            return _scene.Member.View!.CommitIndex - before;
        }

        Start();
        Assert.Equal(0, WritesIn(120));
        Service.RejectsCheck = true;
        _scene.Wait(30);
        Assert.Equal(0, WritesIn(120));
    }

    private ServiceScene Start(string more = "")
    {
        _scene = new(1, 2, $"{Recipe}{more}\nconstraints.location.home {{ rsc = vip, node = n2, score = 10 }}");
        _scene.Apply(Recipe + more);
        Install("1 shop\n");
        _scene.Wait(25);
        return _scene;
    }

    private void Reject()
    {
        Start();
        Service.RejectsCheck = true;
        Within(10, () => State == "DOWN");
        _scene.Wait(5);
    }

    private void Install(string program)
    {
        Service.Program = program;
        _scene.Cluster.Hosts.ToList().ForEach(host => host.Node!.Tell(new ObserveNow("app"), null));
        _scene.Wait(3);
    }

    private void Restart(Action? meanwhile = null)
    {
        _scene.Commit(new CibChange.SetMeta("app", "target-role", "Stopped", ""));
        _scene.Wait(5);
        meanwhile?.Invoke();
        _scene.Commit(new CibChange.SetMeta("app", "target-role", "Started", ""));
    }

    private void RestartDaemon()
    {
        _scene.Cluster.KillDaemon("n2");
        _scene.Wait(1);
        _scene.Cluster.StartDaemon("n2");
        Within(30, () => _scene.Cluster.Hosts.All(host => host.View is { IsActive: true }));
        _scene.Wait(3);
    }

    private void Stays(string state, int seconds)
    {
        for (var half = 0; half < 2 * seconds; half++)
        {
            Assert.True(State == state, $"{State} after {half / 2} s: {Problems}");
            _scene.Wait(0.5);
        }
    }

    private void Within(int seconds, Func<bool> isReached)
    {
        _scene.Expect("L20: not reached", seconds, isReached);
        Assert.True(isReached(), $"{Problems}\n{_scene.Cluster.Timeline.Render([.. _scene.Hosts], 30)}");
    }
}
