using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Simulation.Engine;
using Ha.Simulation.Fakes;
using Ha.Simulation.Invariants;

namespace Ha.Simulation;

/// <summary>A simulation run that checks availability. A healthy cluster of 2 to 7 nodes meets one ordinary incident at
/// a time, so the right outcome is known exactly: what may be stopped or fenced, and how long a failover may take. The
/// seed draws the timings from the ranges of real installations.</summary>
public sealed class AvailabilityRun : IDisposable
{
    private const int Incidents = 2;

    // The time that a failover may take beyond detection and fencing. It includes the 2 s that one node of two waits.
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(8);

    private readonly Random _random;
    private readonly TimeSpan _detection;
    private readonly TimeSpan _fencing;
    private readonly TimeSpan _boot;
    private readonly string _action;
    private readonly ValueList<string> _hosts;
    private readonly AvailabilityWitness _witness;
    private readonly Configuration _configuration;
    private int _requests;

    /// <summary>Prepares the run of a seed.</summary>
    public AvailabilityRun(int seed)
    {
        _random = new SeedStreams(seed).Of("availability");
        (_detection, _fencing, _boot) = (Draw(0.5, 30), Draw(0.1, 60), Draw(1, 180));
        _hosts = Scenario.Hosts(_random.Next(4) == 0 ? 4 + _random.Next(4) : 2 + _random.Next(2));
        _action = _random.Next(3) == 0 ? "off" : "reboot";
        var knobs = new Knobs
        {
            IsEmbedded = _random.Next(2) == 0,
            Engine = new EngineFaults
            {
                DetectionTime = _detection,
                IsQuorateAlone = false,
                ResetsConnections = _random.Next(2) == 0,
            },
        };
        Cluster = new SimulatedCluster(seed, _hosts, knobs)
        {
            BootTime = (_boot, _boot),
            FencingFaults = new FencingFaults { Delay = _fencing },
            WatchdogTimeout = _random.Next(3) == 0 ? TimeSpan.FromSeconds(10) : null,
            WaitsForOwnFencing = true,
        };
        _configuration = Configure();
        Cluster.AddWitness(_witness = new AvailabilityWitness(Cluster, _action));
    }

    /// <summary>The simulated cluster.</summary>
    public SimulatedCluster Cluster { get; }

    /// <summary>The first invariant violation; empty if there was none.</summary>
    public string Problem => Cluster.World.Violation;

    private TimeSpan FailoverTime => (_detection * 1.5) + _fencing + s_slack;

    private TimeSpan RecoveryTime => (_detection * 4) + _fencing + _boot + TimeSpan.FromSeconds(60);

    /// <summary>Runs the whole simulation.</summary>
    public AvailabilityRun Run()
    {
        using var shared = SharedWork.Begin();
        _hosts.ToList().ForEach(Cluster.Boot);
        Expect("L2: no first epoch", RecoveryTime, IsFormed);
        Commit(new CibChange.SetConfiguration(_configuration, "", null, ""));
        for (var count = 0; count <= Incidents && Problem.Length == 0; count++)
        {
            Expect("L1: the cluster does not recover", RecoveryTime, () => IsFormed() && IsServed());
            Wait(TimeSpan.FromSeconds(5));
            _witness.Allow("", 0);
            if (count < Incidents && Problem.Length == 0)
            {
                RunIncident(Cluster[_hosts[_random.Next(_hosts.Count)]]);
            }
        }

        return this;
    }

    /// <summary>Returns the settings, the violation and the last lines of the timeline.</summary>
    public string Explain(int lines = 60) =>
        $"{_hosts.Count} nodes, {(Cluster.Knobs.IsEmbedded ? "embedded" : "corosync")}, detection {_detection.TotalSeconds:0.0} s, fencing "
        + $"{_fencing.TotalSeconds:0.0} s, boot {_boot.TotalSeconds:0} s: {Problem}\n{Cluster.Timeline.Render([.. _hosts], lines)}";

    /// <inheritdoc/>
    public void Dispose() => Cluster.Dispose();

    private void RunIncident(SimulatedHost host)
    {
        switch (_random.Next(8))
        {
            case 0 or 1 when _hosts.Count > 2:
                Lose(host, () => Cluster.Network.Split([.. Cluster.Hosts.Select(other => other == host ? 1 : 0)]));
                break;
            case <= 2:
                Lose(host, () => Cluster.PowerOff(host.Name));
                break;
            case 3:
                Lose(host, () => Commit(new CibChange.RequestFencing(new FencingRecord
                {
                    Id = $"manual-{_requests++}",
                    Target = host.Name,
                    Action = _action,
                    Reason = "a test of the fence device",
                    Origin = "alice",
                    RequestedAt = host.Seconds,
                })));
                break;
            case 4:
                Cluster.KillDaemon(host.Name);
                Wait(TimeSpan.FromSeconds(2));
                Cluster.StartDaemon(host.Name);
                break;
            case 5:
                Commit(new CibChange.SetConfiguration(_configuration, "", null, ""));
                Cluster.Leave(host.Name, keepsResources: true, TimeSpan.FromSeconds(2));
                Wait(TimeSpan.FromSeconds(4));
                break;
            case 6:
                _witness.Allow(host.Name, fencings: 0);
                Cluster.Leave(host.Name, keepsResources: false, _boot);
                Wait(TimeSpan.FromSeconds(4));
                break;
            default:
                StopDaemonsInMaintenance(_random.Next(2) == 0 ? [host.Name] : _hosts);
                break;
        }
    }

    // The host must be fenced exactly once, its resources must fail over in time, and the log must record the fencing.
    private void Lose(SimulatedHost host, Action fail)
    {
        _witness.Allow(host.Name, fencings: 1);
        var (boots, before) = (host.Truth.Boots, LoggedFencings(host.Name));
        var unlogged = UnloggedFencings(host.Name);
        fail();
        Expect(
            "L5: the failover takes longer than detection and fencing", FailoverTime + _detection,
            () => (!host.Truth.IsPowered || host.Truth.Boots > boots) && IsServed());
        Expect("S40: the fencing is not in the log", FailoverTime, () => LoggedFencings(host.Name) > before
            || (IsFormed() && UnloggedFencings(host.Name) > unlogged));
        Cluster.Network.Split([.. _hosts.Select(_ => 0)]);
        if (_action == "off")
        {
            Wait(_boot);
            Cluster.Boot(host.Name);
        }
    }

    private void StopDaemonsInMaintenance(ValueList<string> hosts)
    {
        var away = Draw(5, 90);
        Commit(new CibChange.SetProperty("maintenance-mode", "true", ""));
        foreach (var host in hosts)
        {
            Cluster.Leave(host, keepsResources: false, away);
            Wait(TimeSpan.FromSeconds(1 + _random.Next(3)));
        }

        Wait(away);
        Expect("L2: the daemons do not rejoin", RecoveryTime, IsFormed);
        Commit(new CibChange.SetProperty("maintenance-mode", null, ""));
    }

    // One independent resource per host. None moves back, so every stop on a healthy host is needless.
    private Configuration Configure()
    {
        var usesWatchdogs = Cluster.WatchdogTimeout is not null && _hosts.Count > 2 && _detection.TotalSeconds < 3;
        var scenario = Scenario.Configuration(_random, _hosts.Count);
        var template = scenario.Resources.OfType<Primitive>().First(resource => resource.Id == "queue");
        return scenario with
        {
            Properties = [AttributeSet.Of("options", [
                new NameValue("fencing-action", _action), new NameValue("fencing-timeout", "120s"),
                new NameValue(WatchdogPromise.Option, usesWatchdogs ? "20s" : "0")])],
            ResourceDefaults = [AttributeSet.Of("defaults", [new NameValue("resource-stickiness", "100")])],
            Resources =
            [
                .. _hosts.Select(host => template with
                {
                    Id = $"service-{host}",
                    Operations = [template.Operations[0] with { Id = $"monitor-{host}", Interval = TimeSpan.FromSeconds(10) }],
                }),
                scenario.Resources.First(resource => resource.Id == "power"),
            ],
            Constraints = [],
        };
    }

    // Draws a time whose logarithm is uniform, so that short and long times are both common.
    private TimeSpan Draw(double minSeconds, double maxSeconds) =>
        TimeSpan.FromMilliseconds((long)(1000 * minSeconds * Math.Pow(maxSeconds / minSeconds, _random.NextDouble())));

    private int LoggedFencings(string target) => Cluster.Hosts.Max(host => host.View is not { } view ? 0
        : view.Cib.Status.Fencing.Count(record => record.Target == target && record.State == FencingState.Succeeded));

    // A target that is back before the result can be committed leaves only the fencer's own record.
    private int UnloggedFencings(string target) => Cluster.Hosts.Sum(host => host.View?.UnloggedFencing
        .Count(record => record.Target == target && record.State == FencingState.Succeeded) ?? 0);

    private bool IsFormed() => Cluster.Hosts.All(host =>
        host.View is { Epoch: EpochState.Active active } view && active.Members.Count == _hosts.Count
        && view.Cib.Status.Nodes.All(node => node.Join == "member"));

    private bool IsServed() => _configuration.Resources.All(resource =>
        resource.Id == "power" || Cluster.World.CountOf(resource.Id) == 1);

    private void Commit(CibChange change)
    {
        var isAnswered = false;
        Cluster.Propose("n1", $"request-{_requests++}", change, _ => isAnswered = true);
        Cluster.Scheduler.RunUntil(() => isAnswered || Problem.Length > 0, TimeSpan.FromSeconds(2));
    }

    private void Wait(TimeSpan time) => Cluster.Scheduler.RunUntil(() => Problem.Length > 0, time);

    private void Expect(string what, TimeSpan limit, Func<bool> isReached)
    {
        if (!Cluster.Scheduler.RunUntil(() => Problem.Length > 0 || isReached(), limit))
        {
            Cluster.Violate($"{what} within {limit.TotalSeconds:0} s");
        }
    }
}
