using Ha.InformationBase.Model;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests;

/// <summary>Programs that are told to end, by people, upgrades and the host's own end.</summary>
[Collection("one world at a time")]
public sealed class DepartureTests
{
    private const int MostSeeds = 2000;
    private static readonly TimeSpan s_moment = TimeSpan.FromSeconds(20);

    [Fact]
    public void A_program_that_comes_back_at_once_moves_and_stops_nothing()
    {
        var cluster = Settled();
        foreach (var host in cluster.Hosts.ToList())
        {
            var before = Places(cluster);
            var changes = 0;
            cluster.Hosts.ToList().ForEach(each => each.Truth.Changed = () => changes++);
            var program = host.Incarnation;
            cluster.Leave(host.Name, keepsResources: true, TimeSpan.FromSeconds(2));
            Until(cluster, () => host.Incarnation > program && IsFormed(cluster));
            cluster.Scheduler.RunUntil(() => false, s_moment);
            Assert.True(changes == 0 && before == Places(cluster), Story(cluster, 60));
        }
    }

    [Fact]
    public void A_program_that_ends_for_good_has_moved_everything_first()
    {
        var cluster = Settled();
        var host = cluster.Hosts.First(each => each.Truth.Running.Count > 0);
        var boots = cluster.Hosts.Sum(each => each.Truth.Boots);
        cluster.Leave(host.Name, keepsResources: false, TimeSpan.FromHours(1));
        Until(cluster, () => host.Daemon is null);
        Assert.Empty(host.Truth.Running);
        Until(cluster, () => IsServed(cluster));
        cluster.Scheduler.RunUntil(() => false, TimeSpan.FromMinutes(2));
        Assert.Equal(boots, cluster.Hosts.Sum(each => each.Truth.Boots)); // nobody was fenced
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void With_hands_off_a_program_ends_soon_and_leaves_everything_as_it_is(bool keepsResources)
    {
        var cluster = Settled();
        var isPaused = false;
        cluster.Propose("n1", "pause", new CibChange.SetProperty("maintenance-mode", "true", ""), _ => isPaused = true);
        Until(cluster, () => isPaused);
        cluster.Scheduler.RunUntil(() => false, s_moment);
        var before = Places(cluster);
        foreach (var host in cluster.Hosts.ToList())
        {
            var program = host.Incarnation;
            var began = cluster.Scheduler.Now;
            cluster.Leave(host.Name, keepsResources, TimeSpan.FromMinutes(1));
            Until(cluster, () => host.Daemon is null);
            Assert.InRange(cluster.Scheduler.Now - began, TimeSpan.Zero, TimeSpan.FromSeconds(5));
            Until(cluster, () => host.Incarnation > program && IsFormed(cluster), TimeSpan.FromMinutes(2));
            cluster.Scheduler.RunUntil(() => false, s_moment);
            Assert.Equal(before, Places(cluster));
        }
    }

    [Fact]
    public void A_stop_that_fails_has_the_host_fenced_before_anything_of_it_starts_elsewhere()
    {
        var cluster = Settled();
        var host = cluster.Hosts.First(each => each.Truth.Running.Contains("database"));
        host.AgentFaults = new AgentFaults { StopFailPercent = 100 };
        var boots = host.Truth.Boots;
        cluster.Leave(host.Name, keepsResources: false, TimeSpan.FromSeconds(5));
        Until(cluster, () => cluster.World.WhereIs("database") is [var name] && name != host.Name, TimeSpan.FromMinutes(3));
        Assert.True(!host.Truth.IsPowered || host.Truth.Boots > boots, "it was not fenced");
        Assert.Equal("", cluster.World.Violation);
    }

    [Fact]
    public void A_program_whose_stop_hangs_ends_all_the_same_and_nothing_of_it_starts_elsewhere()
    {
        var cluster = Settled();
        Set(cluster, "fencing-enabled", "false");
        var host = cluster.Hosts.First(each => each.Truth.Running.Contains("database"));
        host.AgentFaults = new AgentFaults { Hanging = ["stop database"] };
        cluster.Leave(host.Name, keepsResources: false, TimeSpan.FromHours(1));
        Until(cluster, () => host.Daemon is null, TimeSpan.FromMinutes(10));
        cluster.Scheduler.RunUntil(() => false, TimeSpan.FromMinutes(2));
        Assert.Equal([host.Name], cluster.World.WhereIs("database"));
        Assert.Equal("", cluster.World.Violation);
    }

    [Theory]
    [InlineData(2, "false")]
    [InlineData(2, "true")]
    [InlineData(4, "false")]
    [InlineData(4, "true")]
    public void What_ran_on_a_host_whose_disk_is_full_starts_elsewhere_once_it_has_stopped_there(
        int hosts, string isFencing)
    {
        var cluster = Settled(hosts);
        Set(cluster, "no-quorum-policy", "stop");
        Set(cluster, "fencing-enabled", isFencing);
        var host = cluster.Hosts.First(each => each.Truth.Running.Contains("database"));
        var boots = host.Truth.Boots;
        host.Disk.Failure = "database or disk is full";
        cluster.Propose("n1", "write", new CibChange.SetProperty("a", "1", ""));
        Until(cluster, () => cluster.World.WhereIs("database") is [var name] && name != host.Name && IsServed(cluster));
        Assert.Equal((true, boots), (host.Truth.IsPowered, host.Truth.Boots)); // nobody was fenced
        host.Disk.Failure = "";
        Until(cluster, () => IsFormed(cluster) && IsServed(cluster));
    }

    [Fact]
    public void A_host_without_quorum_stops_what_has_notices_too()
    {
        var cluster = Settled();
        var host = cluster.Hosts.First(each => each.Truth.Running.Contains("cache"));
        cluster.Network.Split([.. cluster.Hosts.Select(other => other == host ? 1 : 0)]);
        Until(cluster, () => host.Truth.Running.Count == 0);
    }

    private static SimulatedCluster Settled(int? hosts = null)
    {
        // An engine that hides the end of a program has seeds of its own.
        var cluster = Enumerable.Range(1, 100).Select(seed => new SeedRun(seed, []).Cluster).First(one =>
            (hosts is { } count ? one.Hosts.Count() == count : one.Hosts.Count() > 2)
            && one.Network.Faults is { GhostPercent: 0, LingerPercent: 0 });
        cluster.Hosts.ToList().ForEach(host => cluster.Boot(host.Name));
        Until(cluster, () => IsFormed(cluster));
        cluster.Propose("n1", "configuration", new CibChange.SetConfiguration(
            Scenario.Of(new Random(1), isQuiet: true)(new Random(1), cluster.Hosts.Count()), "", null, ""));
        Until(cluster, () => IsServed(cluster));
        cluster.Scheduler.RunUntil(() => false, s_moment);
        return cluster;
    }

    private static void Set(SimulatedCluster cluster, string property, string value)
    {
        var isSet = false;
        cluster.Propose("n1", property, new CibChange.SetProperty(property, value, ""), _ => isSet = true);
        Until(cluster, () => isSet);
    }

    private static bool IsServed(SimulatedCluster cluster) =>
        ((string[])["vip", "server", "database", "queue"]).All(id => cluster.World.CountOf(id) == 1);

    private static bool IsFormed(SimulatedCluster cluster) => cluster.Hosts.All(host =>
        host.View?.Epoch is Ha.Actors.Replication.EpochState.Active active
            && active.Members.Count == cluster.Hosts.Count());

    private static string Places(SimulatedCluster cluster) => string.Join(
        "; ", cluster.Hosts.Select(host => $"{host.Name} {string.Join(' ', host.Truth.Running)}"));

    private static void Until(SimulatedCluster cluster, Func<bool> isReached, TimeSpan limit = default)
    {
        var time = limit == default ? TimeSpan.FromMinutes(1) : limit;
        var reached = cluster.Scheduler.RunUntil(() => isReached() || cluster.World.Violation.Length > 0, time);
        Assert.True(reached && cluster.World.Violation.Length == 0, $"{cluster.World.Violation}\n{Story(cluster, 60)}");
    }

    private static string Story(SimulatedCluster cluster, int lines) =>
        cluster.Timeline.Render([.. cluster.Hosts.Select(host => host.Name)], lines);
}
