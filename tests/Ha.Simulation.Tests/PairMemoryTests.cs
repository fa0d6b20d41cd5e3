using Ha.Actors.Fencing;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Simulation.Tests.Runs;
using static Ha.Simulation.Tests.NetworkSeedTests;

namespace Ha.Simulation.Tests;

/// <summary>What a pair knows beyond the present moment: its last epoch, its devices' tests, and who had an
/// address.</summary>
public sealed class PairMemoryTests
{
    private const string Service = SimulatedLan.Service;

    [Theory]
    [InlineData(true, false, 25), InlineData(true, true, 160), InlineData(false, true, 25)]
    public void A_restarted_daemon_takes_over_from_a_host_that_has_failed_meanwhile(
        bool hasFencing, bool hangs, int within)
    {
        using var run = new NetworkRun(1, new(), hasFencing, deviceSeconds: 1);
        run.Cluster.KillDaemon(run.Standby.Name);
        (hangs ? () => run.Cluster.Pause(run.Active.Name, TimeSpan.FromHours(1), withEngine: true)
            : (Action)(() => run.Cluster.PowerOff(run.Active.Name)))();
        run.Cluster.StartDaemon(run.Standby.Name);
        run.Wait(within);
        Check(run, run.Standby.Truth.Running.Contains(Service));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_daemon_does_not_fence_after_a_reboot_or_a_stop(bool reboots)
    {
        using var run = new NetworkRun(2, new(), hasFencing: true, deviceSeconds: 1);
        run.Cluster.Pause(run.Active.Name, TimeSpan.FromHours(1), withEngine: true);
        if (reboots)
        {
            run.Cluster.PowerOff(run.Standby.Name);
            run.Cluster.Boot(run.Standby.Name);
        }
        else
        {
            run.Cluster.Leave(run.Standby.Name, keepsResources: false, away: TimeSpan.FromSeconds(1));
            run.Wait(1);
            run.Cluster.KillDaemon(run.Standby.Name);
            run.Cluster.StartDaemon(run.Standby.Name);
        }

        run.Wait(200);
        Check(run, run.Active.Truth is { IsPowered: true, Boots: 1 });
    }

    [Theory, InlineData(true, 0.2), InlineData(false, 0.2), InlineData(true, 15), InlineData(false, 15)]
    public void A_restart_during_a_split_gets_one_host_fenced(bool ofActive, double deviceSeconds)
    {
        using var run = new NetworkRun(3, new(), hasFencing: true, deviceSeconds);
        var host = ofActive ? run.Active : run.Standby;
        run.Cluster.KillDaemon(host.Name);
        run.Cluster.Scheduler.After(TimeSpan.FromSeconds(1), () => run.Cluster.StartDaemon(host.Name));
        run.Run(LanFault.PortIsolation, host).Wait(60);
        Check(run, run.Fenced.SetEquals([host.Name]));
    }

    [Fact]
    public void A_device_that_calls_a_running_host_off_starts_no_second_copy()
    {
        using var run = new NetworkRun(4, new(HasClusterCable: true), hasFencing: true);
        run.Cluster.FencingFaults = new() { ControlsOtherMachine = true };
        run.Run(LanFault.ClusterCable, run.Active);
        Check(run, !run.WasStopped && run.Standby.View!.UnloggedFencing.Any(
            one => one.Error.Contains("kept answering pings", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_test_shortens_the_wait_to_the_time_until_the_host_is_off()
    {
        using var run = new NetworkRun(5, new(), hasFencing: true, deviceSeconds: 1);
        var standby = run.Standby.Name;
        double Wait() => SplitForecast.Of(run.Active.View!, run.Active.Seconds)!.FencedAfter[standby].TotalSeconds;
        Assert.Equal(run.Active.Name, SplitForecast.Of(run.Active.View!, run.Active.Seconds)!.Survivor);
        Assert.Equal(8 + 19, Wait());

        run.Cluster.FencingFaults = run.Cluster.FencingFaults with { LateReport = TimeSpan.FromSeconds(9) };
        run.Cluster.WaitsForOwnFencing = true;
        run.Cluster.Propose(run.Active.Name, "test", new CibChange.RequestFencing(new FencingRecord
        {
            Id = $"{FenceRaceRules.TestPrefix}1", Target = standby, Action = "reboot", RequestedAt = run.Active.Seconds,
            Reason = "test", Origin = "root",
        }));
        run.Wait(90);
        var cib = run.Active.View!.Cib;
        var (test, time) = (Assert.Single(cib.Status.Fencing), Assert.Single(PowerOffTime.AllOf(cib.Configuration)));
        Assert.InRange(test.CompletedAt - time.SilentAt, 5, 9);
        Assert.InRange(Wait(), 8 + 4 + 2 + (1.5 * 1), 8 + 4 + 2 + (1.5 * 3));
    }

    [Theory, InlineData(7), InlineData(8), InlineData(9), InlineData(10)]
    public void One_host_gives_up_an_address_that_both_have_and_the_split_is_reported(int seed)
    {
        using var run = new NetworkRun(seed, new(HasClusterCable: true, HasRouterInRack: true), hasFencing: false);
        run.Lan.CutClusterCable();
        run.Lan[run.Active] = new LanPort { LacksUplink = true };
        run.Wait(30);
        Check(run, run.Cluster.World.CountOf(Service) == 2);

        run.Lan[run.Active] = new LanPort();
        run.Wait(40);
        Check(run, run.Cluster.World.WhereIs(Service).SequenceEqual(["n1"]) && run.Doubled < TimeSpan.FromSeconds(6));
        Assert.Equal("n1", run.Lan.LastAnnouncer);

        run.Lan.CutClusterCable(isCut: false);
        run.Wait(20);
        var report = run.Active.View!.Cib.Status.Nodes.Select(AttributeKeys.DoubleRun.Of).OfType<DoubleRun>().Single();
        Check(run, run.Cluster.World.CountOf(Service) == 1 && report is { Resources: [Service] }
            && report.Until - report.Since is >= 55 and <= 70);
    }

    [Fact]
    public void The_host_that_has_yielded_takes_the_address_when_its_peer_fails()
    {
        using var run = new NetworkRun(7, new(HasClusterCable: true, HasRouterInRack: true), hasFencing: false);
        run.Lan.CutClusterCable();
        run.Lan[run.Active] = new LanPort { LacksUplink = true };
        run.Wait(30);
        run.Lan[run.Active] = new LanPort();
        run.Wait(20);
        run.Cluster.PowerOff("n1");
        run.Wait(6);
        Check(run, run.Cluster.World.WhereIs(Service).SequenceEqual(["n2"]));
    }
}
