using Ha.Actors.Replication;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Simulation.Tests.Runs;

namespace Ha.Simulation.Tests;

/// <summary>A simulated cluster that a test configures with a file and then drives step by step.</summary>
internal sealed class Scene : IDisposable
{
    private int _requests;

    /// <summary>Boots the nodes n1, n2 and so on, and waits for their epoch.</summary>
    public Scene(
        int nodes, bool isEmbedded = false, TimeSpan? watchdog = null, int seed = 1, TimeSpan? lostAfter = null,
        bool hasPager = false, bool hasProcedures = false, bool recordsHosts = false, bool isQuick = false,
        Func<string, bool>? asksThirdParties = null, bool hasMemberList = false, bool hasStore = false,
        Action<SimulatedCluster>? prepare = null)
    {
        var engine = Knobs.Default.Engine with { DetectionTime = lostAfter ?? Knobs.Default.Engine.DetectionTime };
        var knobs = new Knobs { IsEmbedded = isEmbedded, Engine = engine };
        Cluster = new SimulatedCluster(seed, Scenario.Hosts(nodes), knobs, isQuick: isQuick)
        {
            WatchdogTimeout = watchdog,
        };
        Cluster.AdjustPorts = (host, ports) => ports with
        {
            RecordsHosts = recordsHosts,
            Network = asksThirdParties?.Invoke(host.Name) is true
                ? new SimulatedHostNetwork(Cluster.Scheduler, host) : null,
        };
        Cluster.Store = hasStore ? new Fakes.SimulatedObjectStore(Cluster) : null;
        if (hasPager)
        {
            Cluster.AddChecker(new Invariants.SimulatedPager(Cluster));
        }

        if (hasProcedures)
        {
            Cluster.Procedures = new Fakes.SimulatedProcedures(Cluster);
        }

        if (hasProcedures || hasMemberList)
        {
            UseMemberList();
        }

        prepare?.Invoke(Cluster);
        Cluster.Hosts.ToList().ForEach(host => Cluster.Boot(host.Name));
        Until(() => Cluster.Hosts.All(host =>
            host.View?.Epoch is EpochState.Active active && active.Members.Count == nodes));
    }

    public SimulatedCluster Cluster { get; }

    /// <summary>How many lines of the timeline a failed check prints.</summary>
    public int Lines { get; set; } = 50;

    /// <summary>The committed state of a node that is in an epoch.</summary>
    public Cib Cib => Active.View!.Cib;

    /// <summary>The cluster time in Unix seconds.</summary>
    public long Now => Active.Seconds;

    private SimulatedHost Active => Cluster.Hosts.First(host => host.View is { IsActive: true });

    public void Dispose() => Cluster.Dispose();

    /// <summary>Applies a file, to which the cluster's name and nodes are added.</summary>
    public void Apply(string text) => Commit(ChangeOf(text));

    /// <summary>Returns the change that <see cref="Apply"/> commits.</summary>
    public CibChange ChangeOf(string text)
    {
        var nodes = string.Concat(Cluster.Hosts.Select(host => $"nodes.{host.Name}.id = {host.Number}\n"));
        var read = ClusterFileReader.ReadText($"cluster.name = scene\n{nodes}{text}");
        Assert.True(read.Configuration is not null, string.Join('\n', read.Diagnostics));
        return new CibChange.SetConfiguration(read.Configuration, "", null, "");
    }

    public void Commit(CibChange change)
    {
        ChangeOutcome? outcome = null;
        Cluster.Propose(Active.Name, $"scene-{_requests++}", change, answer => outcome = answer);
        Until(() => outcome is not null);
        Assert.IsType<ChangeOutcome.Ok>(outcome);
    }

    /// <summary>Returns the hosts that really run a resource, separated by spaces.</summary>
    public string Where(string resource) => string.Join(' ', Cluster.World.WhereIs(resource));

    public ResourcePlan PlanOf(string resource) =>
        PolicyEngine.Plan(Cib, Now).Resources.Single(one => one.Id == resource);

    public void Until(Func<bool> isReached, int seconds = 120)
    {
        var wasReached = Cluster.Scheduler.RunUntil(
            () => Cluster.World.Violation.Length > 0 || isReached(), TimeSpan.FromSeconds(seconds));
        Check(wasReached);
    }

    /// <summary>Asserts that a condition holds at every step of the given time.</summary>
    public void Stays(Func<bool> holds, int seconds = 60) => Check(!Cluster.Scheduler.RunUntil(
        () => Cluster.World.Violation.Length > 0 || !holds(), TimeSpan.FromSeconds(seconds)));

    private void UseMemberList()
    {
        var network = (Engine.EmbeddedNetwork)Cluster.Network;
        network.Lists = new Engine.SimulatedNodeLists(network, (delay, then) => Cluster.Scheduler.After(delay, then));
        var members = Cluster.Hosts
            .Select(host => new ClusterMember(host.Number, host.Name, 1, [$"10.0.0.{host.Number}"])).ToValueList();
        foreach (var member in members)
        {
            network.Lists.Write(member.Id, new MemberList(1, members[^1].Id, members));
        }
    }

    private void Check(bool isGood) => Assert.True(
        isGood && Cluster.World.Violation.Length == 0,
        $"{Cluster.World.Violation}\n{Cluster.Timeline.Render([.. Cluster.Hosts.Select(host => host.Name)], Lines)}");
}
