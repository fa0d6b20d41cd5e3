using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Simulation.Engine;
using Ha.Simulation.Fakes;
using Ha.Simulation.Invariants;

namespace Ha.Simulation.Tests.Runs;

/// <summary>A simulation run that checks availability. A healthy cluster of 2 to 7 nodes meets one ordinary incident at
/// a time, so the right outcome is known exactly: what may be stopped or fenced, and how long a failover may take. The
/// seed draws the timings from the ranges of real installations.</summary>
public sealed partial class AvailabilityRun : IDisposable
{
    // The time that a failover may take beyond detection and fencing.
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_monitorInterval = TimeSpan.FromSeconds(10);

    private readonly Random _random;
    private readonly Timings _timings;
    private readonly string _action;
    private readonly ValueList<string> _hosts;
    private readonly AvailabilityChecker _witness;
    private readonly OutageCheck _outages;
    private readonly Configuration _configuration;
    private int _requests;

    /// <summary>Prepares the run of a seed.</summary>
    /// <param name="seed">The seed of all random choices.</param>
    /// <param name="adjust">Changes the installation that the seed has drawn; null to keep it.</param>
    public AvailabilityRun(int seed, Func<Installation, Installation>? adjust = null)
    {
        _random = new SeedStreams(seed).Of("availability");
        var drawn = Installation.Draw(_random);
        var installation = adjust?.Invoke(drawn) ?? drawn;
        (_timings, _action) = (installation.Timings, installation.FencingAction);
        _hosts = Scenario.Hosts(installation.Nodes);
        var knobs = new Knobs
        {
            IsEmbedded = installation.IsEmbedded,
            Engine = new EngineFaults
            {
                DetectionTime = _timings.Detection,
                IsQuorateAlone = false,
                ResetsConnections = installation.ResetsConnections,
            },
        };
        Cluster = new SimulatedCluster(seed, _hosts, knobs)
        {
            BootTime = (_timings.Boot, _timings.Boot),
            FencingFaults = new FencingFaults { Delay = _timings.Fencing },
            WatchdogTimeout = installation.HasWatchdogs ? TimeSpan.FromSeconds(10) : null,
            WaitsForOwnFencing = true,
        };
        _configuration = Configure();
        Cluster.AddChecker(_witness = new AvailabilityChecker(Cluster, _action));
        Cluster.AddChecker(new SimulatedPager(Cluster));
        _outages = new OutageCheck(Cluster, NoticeTime);
    }

    /// <summary>The simulated cluster.</summary>
    public SimulatedCluster Cluster { get; }

    /// <summary>The first invariant violation; empty if there was none.</summary>
    public string Problem => Cluster.World.Violation;

    private bool UsesWatchdogFencing => Cluster.WatchdogTimeout is not null && _hosts.Count > 2;

    // This must stay well below twice the detection time, after which a host with a hung daemon counts as failed.
    // Otherwise no run would notice that a lost host is mistaken for such a host.
    private TimeSpan FailoverTime => (_timings.Detection * 1.5) + _timings.Fencing + s_slack;

    // The time within which every running daemon must have noticed an outage.
    private TimeSpan NoticeTime => (_timings.Detection * 1.5) + s_monitorInterval + TimeSpan.FromSeconds(5);

    // A fence agent that outlives its request can reset a host up to twice more.
    private TimeSpan RecoveryTime =>
        (((_timings.Detection * 2) + _timings.Fencing + _timings.Boot) * 3) + TimeSpan.FromSeconds(60);

    /// <summary>Runs the incidents that the seed draws.</summary>
    public AvailabilityRun Run() => RunEach([RunIncident, RunIncident, RunPause]);

    /// <summary>Runs the given incidents, even those that the cluster is known to handle badly.</summary>
    public AvailabilityRun Run(IEnumerable<Incident> incidents) =>
        RunEach(incidents.Select(incident => (Func<SimulatedHost, TimeSpan>)(host => RunIncident(incident, host))));

    /// <summary>Returns the settings, the violation and the last lines of the timeline.</summary>
    public string Explain(int lines = 60) =>
        $"{_hosts.Count} nodes, {(Cluster.Knobs.IsEmbedded ? "embedded" : "corosync")}, {_timings}: "
        + $"{Problem}\n{Cluster.Timeline.Render([.. _hosts], lines)}";

    /// <inheritdoc/>
    public void Dispose() => Cluster.Dispose();

    private AvailabilityRun RunEach(IEnumerable<Func<SimulatedHost, TimeSpan>> incidents)
    {
        using var shared = SharedWork.Begin();
        _hosts.ToList().ForEach(Cluster.Boot);
        Expect("L2: no first epoch", RecoveryTime, IsFormed);
        Commit(new CibChange.SetConfiguration(_configuration, "", null, ""));
        Recover(TimeSpan.Zero);
        foreach (var incident in incidents.TakeWhile(_ => Problem.Length == 0))
        {
            _outages.BeginIncident();
            Recover(incident(Cluster[_hosts[_random.Next(_hosts.Count)]]));
            _outages.EndIncident();
        }

        return this;
    }

    // One independent resource per host. None moves back, so every stop on a healthy host is needless.
    private Configuration Configure()
    {
        var scenario = Scenario.Configuration(_random, _hosts.Count);
        var template = scenario.Resources.OfType<Primitive>().First(resource => resource.Id == "queue");
        return scenario with
        {
            Properties = [AttributeSet.Of("options", [
                new NameValue("fencing-action", _action), new NameValue("fencing-timeout", "120s"),
                new NameValue(WatchdogPromise.Option, UsesWatchdogFencing ? "20s" : "0")])],
            ResourceDefaults = [AttributeSet.Of("defaults", [new NameValue("resource-stickiness", "100")])],
            Resources =
            [
                .. _hosts.Select(host => template with
                {
                    Id = $"service-{host}",
                    Operations = [template.Operations[0] with { Id = $"monitor-{host}", Interval = s_monitorInterval }],
                }),
                scenario.Resources.First(resource => resource.Id == "power"),
            ],
            Constraints = [],
        };
    }

    private int LoggedFencings(string target) => Cluster.Hosts.Max(host => host.View is not { } view ? 0
        : view.Cib.Status.Fencing.Count(record => record.Target == target && record.State == FencingState.Succeeded));

    // A target that is back before the result can be committed leaves only the fencer's own record.
    private int UnloggedFencings(string target) => Cluster.Hosts.Sum(host => host.View?.UnloggedFencing
        .Count(record => record.Target == target && record.State == FencingState.Succeeded) ?? 0);

    private bool IsFormed() => Cluster.Hosts.All(host =>
        host.View is { Epoch: EpochState.Active active } view && active.Members.Count == _hosts.Count
        && view.Cib.Status.Nodes.All(node => node.Join == "member"));

    private bool IsServed() => !Unserved().Any();

    private IEnumerable<string> Unserved() => _configuration.Resources.Select(resource => resource.Id)
        .Where(id => id != "power" && Cluster.World.CountOf(id) != 1);

    // Waits until the cluster is whole again. An administrator powers on the hosts that stay off.
    private void Recover(TimeSpan extraTime)
    {
        var onAt = _hosts.ToDictionary(host => host, _ => Cluster.Scheduler.Now);
        Expect("L1: the cluster does not recover", RecoveryTime + extraTime, () =>
        {
            foreach (var host in Cluster.Hosts)
            {
                onAt[host.Name] = host.Truth.IsPowered ? Cluster.Scheduler.Now : onAt[host.Name];
                if (Cluster.Scheduler.Now - onAt[host.Name] > _timings.Boot)
                {
                    Cluster.Boot(host.Name);
                }
            }

            // A running fence agent cannot be recalled, so it may still hit a node that has rejoined.
            return Cluster.Scheduler.Now > _witness.LastFencingAt + _timings.Fencing + TimeSpan.FromSeconds(1)
                && IsFormed() && IsServed()
                && Cluster.Hosts.All(
                    host => host.View!.Cib.Status.Fencing.All(one => one.State != FencingState.Pending));
        });
        Wait(TimeSpan.FromSeconds(5));
        _witness.Allow([], fencings: 0);
    }

    private void Commit(CibChange change, string host = "n1")
    {
        var isAnswered = false;
        Cluster.Propose(host, $"request-{_requests++}", change, _ => isAnswered = true);
        RunUntil(() => isAnswered, TimeSpan.FromSeconds(2));
    }

    // Like a script that goes on only when its command has succeeded.
    private void CommitOrRetry(CibChange change)
    {
        var (isDone, isPending) = (false, false);
        Expect("L2: a change is not committed", RecoveryTime, () =>
        {
            if (!isDone && !isPending)
            {
                isPending = true;
                Cluster.Propose("n1", $"request-{_requests++}", change,
                    outcome => (isDone, isPending) = (outcome is ChangeOutcome.Ok, false));
            }

            return isDone;
        });
    }

    private void Wait(TimeSpan time) => RunUntil(static () => false, time);

    private void Expect(string what, TimeSpan limit, Func<bool> isReached)
    {
        Cluster.Evaluated(what);
        if (!RunUntil(isReached, limit))
        {
            Cluster.Violate($"{what} within {limit.TotalSeconds:0} s");
        }
    }

    // Polls the condition, because evaluating it after every event would cost more than the simulation itself.
    private bool RunUntil(Func<bool> isReached, TimeSpan limit)
    {
        var end = Cluster.Scheduler.Now + limit;
        while (Problem.Length == 0 && !isReached())
        {
            if (Cluster.Scheduler.Now >= end)
            {
                return false;
            }

            Cluster.Scheduler.RunFor(s_pollInterval);
            _outages.Sample([.. Unserved()]);
        }

        return true;
    }
}
