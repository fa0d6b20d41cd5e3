using Ha.Simulation.Tests.Runs;

namespace Ha.Simulation.Tests;

/// <summary>Runs <see cref="NetworkRun"/> over many seeds, and in the networks whose result is known exactly.</summary>
public sealed class NetworkSeedTests
{
    private const int GateSeeds = 60, FullSeeds = 1000;

    [Fact]
    public void Clients_are_served_in_generated_networks() => Assert.Empty(Problems(0, GateSeeds, 40));

    [Fact, Trait("Tier", "full/sim")]
    public void Clients_are_served_in_many_networks() => Assert.Empty(Problems(GateSeeds, FullSeeds - GateSeeds, 0));

    [Fact, Trait("Tier", "release/seeds")]
    public void Clients_are_served_in_ten_thousand_networks() =>
        Assert.Empty(Problems(FullSeeds, 10_000 - FullSeeds, 0));

    [Theory]
    [InlineData(LanFault.Hang), InlineData(LanFault.Unplug), InlineData(LanFault.RackUplink)]
    [InlineData(LanFault.LeaseEnds)]
    public void The_standby_does_not_wait_for_a_host_that_is_silent(LanFault fault)
    {
        using var run = new NetworkRun(1, new(HasNeighbors: true), hasFencing: true, deviceSeconds: 2);
        run.Run(fault, run.Active);
        Check(run, run.Fenced.SetEquals([run.Active.Name]) && run.Outage < TimeSpan.FromSeconds(12));
    }

    [Theory]
    [InlineData(LanFault.PortIsolation), InlineData(LanFault.OneWay), InlineData(LanFault.ClusterCable)]
    public void The_host_that_serves_wins_among_equals(LanFault fault)
    {
        using var run = new NetworkRun(2, new(HasClusterCable: fault == LanFault.ClusterCable), hasFencing: true);
        run.Run(fault, run.Active);
        Check(run, run.Fenced.SetEquals([run.Standby.Name]) && !run.WasStopped);
    }

    [Theory]
    [InlineData(LanFault.SilentSwitch, true), InlineData(LanFault.SilentSwitch, false)]
    [InlineData(LanFault.WithGateway, false), InlineData(LanFault.ClusterCable, false)]
    public void The_service_is_neither_stopped_nor_doubled(LanFault fault, bool hasFencing)
    {
        using var run = new NetworkRun(3, new(HasClusterCable: fault == LanFault.ClusterCable), hasFencing);
        run.Run(fault, run.Standby);
        Check(run, run.Fenced.Count == 0 && !run.WasStopped && run.Doubled == TimeSpan.Zero);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_host_in_a_cut_off_rack_loses_although_its_gateway_answers(bool isActive)
    {
        using var run = new NetworkRun(6, new(HasRouterInRack: true, HasNeighbors: true), hasFencing: true);
        var host = isActive ? run.Active : run.Standby;
        run.Run(LanFault.RackUplink, host);
        Check(run, run.Fenced.SetEquals([host.Name]) && run.WasStopped == isActive);
    }

    [Fact]
    public void A_new_limit_on_pings_stops_nothing()
    {
        using var run = new NetworkRun(4, new(HasClients: false), hasFencing: false);
        run.Lan.Layout = run.Lan.Layout with { PingLimit = 1 };
        run.Run(LanFault.Hang, run.Standby);
        Check(run, !run.WasStopped);
    }

    [Theory, InlineData(LanFault.LeaseEnds), InlineData(LanFault.Firewall)]
    public void Without_fencing_a_faulty_host_gives_the_address_up(LanFault fault)
    {
        using var run = new NetworkRun(5, new(HasProxyArp: true), hasFencing: false);
        run.Run(fault, run.Active);
        Check(run, run.Cluster.World.WhereIs(SimulatedLan.Service).SequenceEqual([run.Standby.Name])
            && run.Outage < TimeSpan.FromSeconds(20));
    }

    internal static int Print(int first, int count, int lines) =>
        SeedProblems.Print(Problems(first, count, lines), count);

    internal static void Check(NetworkRun run, bool isRight) => Assert.True(
        isRight && run.Cluster.World.Violation.Length == 0,
        $"{run.Cluster.World.Violation} outage {run.Outage}\n{run.Cluster.Timeline.Render(["n1", "n2"], 60)}");

    private static IEnumerable<string> Problems(int first, int count, int lines) =>
        SeedProblems.Of(first, count, seed =>
        {
            using var run = new NetworkRun(seed).Run();
            var cluster = run.Cluster;
            return cluster.World.Violation.Length == 0 ? null
                : $"{run.Incident}: {cluster.World.Violation}"
                    + (lines > 0 ? $"\n{cluster.Timeline.Render(["n1", "n2"], lines)}" : "");
        });
}
