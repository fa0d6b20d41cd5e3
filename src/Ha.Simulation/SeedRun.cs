using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Simulation.Engine;
using Ha.Simulation.Fakes;
using Ha.Simulation.Faults;

namespace Ha.Simulation;

/// <summary>One simulation run, fully determined by its seed. A cluster, usually of 1 to 7 nodes, has faults while the
/// safety invariants are checked after every event. Then all faults end, and the cluster must recover by
/// itself.</summary>
public sealed class SeedRun : IDisposable
{
    /// <summary>The step limit of a run. A typical run takes 50,000 steps, so reaching the limit indicates a livelock
    /// or a message storm.</summary>
    private const long MaxSteps = 1_500_000;

    /// <summary>Extra steps allowed per simulated hour of a long run. A typical hour takes 10,000.</summary>
    private const long MaxStepsPerHour = 200_000;

    /// <summary>In every Nth run, the writes to the simulated disks also go through the production log store to real
    /// files; this is N.</summary>
    private const int SeedsBetweenRealFiles = 50;

    private static readonly TimeSpan s_boot = TimeSpan.FromSeconds(40);
    private static readonly TimeSpan s_firstStarts = TimeSpan.FromSeconds(15);

    // A wrong device is asked every minute, and the limit on queries can add another.
    private static readonly TimeSpan s_deviceRecovery = TimeSpan.FromSeconds(150);

    /// <summary>The time after the last fault within which an epoch with all nodes must be active (invariant L2). It
    /// covers failure detection, reboots and the timeouts of epoch formation.</summary>
    public static readonly TimeSpan FormationBound = TimeSpan.FromSeconds(90);

    /// <summary>The time allowed for the cluster to become healthy once the faults have ended (invariants L1 and L12).
    /// It covers fencing with retries, failure timeouts and resource starts.</summary>
    public static readonly TimeSpan HealingBound = TimeSpan.FromSeconds(600);

    // Long enough for the resources' failure-timeout of 20 s to pass. A resource that its fail count had banned from a
    // node may move back during this time.
    private static readonly TimeSpan s_expiry = TimeSpan.FromSeconds(25);

    // Long enough for an administrator request from the very end of the fault phase to get its reply. Requests time out
    // after 20 s.
    private static readonly TimeSpan s_lastAnswers = TimeSpan.FromSeconds(21);
    private static readonly TimeSpan s_quiet = TimeSpan.FromSeconds(30);

    private readonly FaultInjector _injector;
    private readonly Configuration _configuration;
    private readonly Configuration _first;
    private readonly bool _hasStore;
    // True if the run has a shortened fault phase; see FaultSchedule.FirstBriefSeed.
    private readonly bool _isBrief;
    private readonly long _maxSteps;
    private readonly string? _witness;
    private (Cib? Cib, long Now, bool IsSettled) _planned;

    /// <summary>Prepares a run with the fault schedule of its seed.</summary>
    public SeedRun(int seed)
        : this(seed, null)
    {
    }

    /// <summary>Prepares a run, optionally overriding what the seed would choose.</summary>
    /// <param name="seed">The seed of all random choices.</param>
    /// <param name="faults">The fault schedule; null for the seed's own.</param>
    /// <param name="configuration">Generates a configuration from a random stream and the node count; null for the
    /// standard scenario.</param>
    /// <param name="duration">The simulated duration of a long run with widely spaced faults; zero for a short run with
    /// dense faults.</param>
    /// <param name="isEmbedded">True for the embedded engine, false for corosync, null to let the seed choose.</param>
    public SeedRun(
        int seed, ValueList<Fault>? faults, Func<Random, int, Configuration>? configuration = null,
        TimeSpan duration = default, bool? isEmbedded = null, int? nodes = null)
    {
        Seed = seed;
        var isLong = duration > TimeSpan.Zero;
        _isBrief = seed >= FaultSchedule.FirstBriefSeed && !isLong;
        var streams = new SeedStreams(seed);
        configuration ??= Scenario.Of(streams.Of("scenario"), isQuiet: duration > TimeSpan.Zero);
        var shape = streams.Of("shape");
        NodeCount = nodes
            ?? (_isBrief ? SizeOfBrief(shape) : shape.Next(10) == 0 ? 6 + shape.Next(2) : 1 + shape.Next(5));
        _configuration = configuration(streams.Of("configuration"), NodeCount);
        _maxSteps = (MaxSteps * (long)Math.Max(1, NodeCount * NodeCount / 50))
            + (MaxStepsPerHour * (long)duration.TotalHours);
        _witness = Witnesses.Of(_configuration) is [var name] ? name : null;
        _hasStore = _configuration.Resources.Any(resource => resource.Id == "store-clone");
        _first = isLong ? Scenario.WithRareMonitors(_configuration) : _configuration;
        var knobs = Knobs.Of(streams.Of("knobs"));
        knobs = knobs with
        {
            IsEmbedded = isEmbedded ?? knobs.IsEmbedded,
            Engine = !isLong && PauseSchedule.HasDefaultDetection(seed)
                ? knobs.Engine with { DetectionTime = Timings.DefaultDetection } : knobs.Engine,
        };
        Cluster = new SimulatedCluster(seed, Scenario.Hosts(NodeCount), isLong ? knobs.ForLongRun() : knobs);
        (Cluster.Network as EmbeddedNetwork)?.Restricted = _witness;
        Faults = faults ?? (isLong
            ? LongRunSchedule.Of(streams.Of("life"), NodeCount, duration) : FaultSchedule.Of(seed, streams, NodeCount, _hasStore));
        _injector = new FaultInjector(Cluster, random => isLong
            ? Scenario.WithRareMonitors(configuration(random, NodeCount)) : configuration(random, NodeCount));
        Cluster.EpochBegan = _injector.Triggered.OnEpoch;
        Cluster.AddChecker(_injector.Triggered);
    }

    /// <summary>The seed that determines this run.</summary>
    public int Seed { get; }

    /// <summary>The number of nodes.</summary>
    public int NodeCount { get; }

    /// <summary>The simulated cluster.</summary>
    public SimulatedCluster Cluster { get; }

    /// <summary>The fault schedule.</summary>
    public ValueList<Fault> Faults { get; }

    /// <summary>True if the replicas share a cache of results that they would all compute identically. This affects
    /// only the speed of the run, not its outcome.</summary>
    public bool IsSharing { get; set; } = true;

    /// <summary>The number of <see cref="Faults"/> that were injected before the run ended or hit its first
    /// violation.</summary>
    public int FaultCount => _injector.Injected;

    /// <summary>The number of injected faults, not counting repairs (see <see cref="Fault.IsRepair"/>).</summary>
    public int NonRepairFaultCount => Faults.Take(FaultCount).Count(fault => !fault.IsRepair);

    /// <summary>The first invariant violation; empty if there was none.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>The time from the end of the faults until the cluster was healthy.</summary>
    public TimeSpan HealedAfter { get; private set; }

    /// <summary>The time from the end of the faults until all nodes were in one epoch.</summary>
    public TimeSpan FormedAfter { get; private set; }

    // To save time, a brief run (see FaultSchedule.FirstBriefSeed) ends with only one of the liveness check and the
    // stability check, chosen by its seed. Other runs do both.
    private bool ChecksLiveness => !_isBrief || Seed % 2 == 0;

    private bool ChecksStability => !_isBrief || Seed % 2 != 0;

    private SimulatedHost? Coordinator => Cluster.Hosts.FirstOrDefault(host => host.View is { IsCoordinator: true });

    private bool IsBroken
    {
        get
        {
            if (Cluster.Scheduler.Steps > _maxSteps)
            {
                Cluster.Violate($"L6: {_maxSteps} steps without becoming idle: {Describe()}");
            }

            if (_witness is { } witness && Cluster[witness].Truth.Running.Count > 0)
            {
                Cluster.Violate($"S1: a resource runs on the witness: {Describe()}");
            }

            return Cluster.World.Violation.Length > 0;
        }
    }

    /// <summary>Runs the whole simulation and sets <see cref="Problem"/>.</summary>
    public SeedRun Run()
    {
        using var shared = IsSharing ? SharedWork.Begin() : null;
        if (Seed % SeedsBetweenRealFiles == SeedsBetweenRealFiles / 2)
        {
            Mirror(isOn: true);
        }

        try
        {
            RunPhases();
        }
        finally
        {
            Mirror(isOn: false);
        }

        Problem = Cluster.World.Violation;
        return this;
    }

    /// <summary>Releases the cluster's actor systems for reuse. The cluster cannot run afterwards.</summary>
    public void Dispose() => Cluster.Dispose();

    private void Mirror(bool isOn)
    {
        foreach (var host in Cluster.Hosts)
        {
            host.Disk.Mirror?.Dispose();
            host.Disk.Mirror = isOn ? new MirrorStore(Cluster.Streams.Of($"files {host.Name}")) : null;
        }
    }

    private void RunPhases()
    {
        foreach (var host in Cluster.Hosts.ToList())
        {
            Cluster.Boot(host.Name);
        }

        WaitDuringStartup(s_boot, IsFormed);
        Cluster.Propose("n1", "configuration", new CibChange.SetConfiguration(_first, "", null, ""));
        WaitDuringStartup(s_firstStarts, AreResourcesRunning);
        var began = Cluster.Scheduler.Now;
        foreach (var fault in Faults)
        {
            if (IsBroken)
            {
                break;
            }

            RunUntil(began + fault.At);
            _injector.Inject(fault);
        }

        RunUntil(Cluster.Scheduler.Now + TimeSpan.FromSeconds(3));
        if (!IsBroken)
        {
            Heal();
        }
    }

    // Returns the node count of a brief run (see FaultSchedule.FirstBriefSeed). Most have two or three nodes, like most
    // real clusters. Small clusters are also much faster to simulate.
    private static int SizeOfBrief(Random random) => random.Next(10) switch
    {
        0 => 1,
        <= 3 => 2,
        <= 8 => 3,
        _ => 4 + random.Next(4),
    };

    // A brief run (see FaultSchedule.FirstBriefSeed) stops waiting as soon as the condition is true. Other runs wait
    // for the full time.
    private void WaitDuringStartup(TimeSpan time, Func<bool> isReached) =>
        Cluster.Scheduler.RunUntil(() => IsBroken || (_isBrief && isReached()), time);

    /// <summary>Returns a failure report: the seed, the violation, the injected faults and the last lines of the
    /// timeline.</summary>
    public string Explain(int lines = 80) =>
        $"seed {Seed}, {NodeCount} nodes on {(Cluster.Knobs.IsEmbedded ? "the embedded engine" : "corosync")}, {Faults.Count} faults: "
        + $"{Problem}\n  faults:\n    "
        + string.Join("\n    ", Faults.Take(FaultCount)) + "\n"
        + Cluster.Timeline.Render([.. Cluster.Hosts.Select(host => host.Name)], lines);

    /// <summary>Marks the run as failed because a second run of the same seed produced a different trace.</summary>
    internal void MarkNondeterministic() => Problem = Problem.Length == 0 ? "two runs of the same seed differed" : Problem;

    private void RunUntil(TimeSpan at) => Cluster.Scheduler.RunUntil(() => IsBroken, at - Cluster.Scheduler.Now);

    private void Heal()
    {
        _injector.Heal();
        var began = Cluster.Scheduler.Now;
        Wait("L2: no epoch includes all nodes", FormationBound, IsFormed);
        FormedAfter = Cluster.Scheduler.Now - began;
        RunUntil(Cluster.Scheduler.Now + s_lastAnswers);
        RestoreConfiguration();
        Wait("L1: the cluster is not healthy", HealingBound, IsHealthy);
        Cluster.Evaluated("L12");
        HealedAfter = Cluster.Scheduler.Now - began;
        Wait("L1: a repaired fence device still counts as wrong", s_deviceRecovery, () =>
            Cluster.Hosts.All(host => host.View is not { } view || WrongDevice.AllOf(view.Cib.Configuration).IsEmpty));
        if (IsBroken)
        {
            return;
        }

        StaySettled();
        if (!IsBroken && ChecksStability)
        {
            Cluster.NotifyCheckers(checker => checker.AtEnd());
            CheckTimerLeaks();
        }

        if (!IsBroken && ChecksLiveness)
        {
            new LivenessCheck(Cluster, Cluster.Streams.Of("exam"), AreResourcesRunning, IsFormed).Run();
        }
    }

    /// <summary>Restores the original configuration and undoes maintenance mode, drains and target roles.</summary>
    private void RestoreConfiguration()
    {
        var wanted = _injector.UndoChanges()
            .Where(change => change is not CibChange.SetMeta set || HasResource(set.ResourceId))
            .Prepend(new CibChange.SetConfiguration(_configuration, "", null, ""));
        foreach (var (index, change) in wanted.Index())
        {
            ProposeWithRetry($"normal-{index}", change, 0);
        }
    }

    private bool HasResource(string id) => _configuration.Resources.Any(resource =>
        resource.Id == id || (resource is Group group && group.Members.Any(member => member.Id == id)));

    private void ProposeWithRetry(string id, CibChange change, int tries)
    {
        var isAsked = Cluster.Propose($"n{1 + (tries % NodeCount)}", $"{id}-{tries}", change, outcome =>
        {
            if (outcome is not ChangeOutcome.Ok && tries < 20)
            {
                ProposeWithRetry(id, change, tries + 1);
            }
        });
        if (!isAsked)
        {
            Cluster.Scheduler.After(TimeSpan.FromSeconds(1), () => ProposeWithRetry(id, change, tries + 1));
        }
    }

    private void Wait(string what, TimeSpan bound, Func<bool> isReached)
    {
        Cluster.Evaluated(what);
        if (!IsBroken && !Cluster.Scheduler.RunUntil(() => IsBroken || isReached(), bound))
        {
            Cluster.Violate($"{what} after {bound.TotalSeconds:0} s: {Describe()}{DescribePlan()}");
        }
    }

    private bool IsFormed()
    {
        foreach (var host in Cluster.Hosts)
        {
            if (host.View is not { Epoch: EpochState.Active active } || active.Members.Count != NodeCount)
            {
                return false;
            }
        }

        return true;
    }

    private bool IsHealthy()
    {
        return IsFormed() && AreResourcesRunning() && AreClonesRunning();
    }

    // True if every clone runs all its instances and every virtual router's address is on exactly one host.
    private bool AreClonesRunning()
    {
        foreach (var resource in _configuration.Resources)
        {
            if (resource is not Clone { Child: Primitive primitive } clone)
            {
                continue;
            }

            if (primitive.Agent?.Type == "virtual-router"
                ? Cluster.HoldersOf(primitive.Id).Count != 1
                : Cluster.World.CountOf(primitive.Id) != Scenario.CountOf(clone, NodeCount))
            {
                return false;
            }
        }

        return true;
    }

    private bool AreResourcesRunning()
    {
        foreach (var resource in (ReadOnlySpan<string>)["vip", "server", "database", "queue"])
        {
            if (Cluster.World.CountOf(resource) != 1)
            {
                return false;
            }
        }

        return !_hasStore || Cluster.World.PromotedCountOf("store") == 1;
    }

    // Checks invariant L6: once old failures have expired, a settled cluster must not move any resource.
    private void StaySettled()
    {
        Wait("L1: the plan is not empty", HealingBound, IsSettled);
        RunUntil(Cluster.Scheduler.Now + s_expiry);
        Wait("L1: the plan is not empty", HealingBound, IsSettled);
        if (IsBroken || !ChecksStability)
        {
            return;
        }

        var index = Cluster["n1"].View!.CommitIndex;
        var places = Describe();
        RunUntil(Cluster.Scheduler.Now + s_quiet);
        Cluster.Evaluated("L6");
        if (!IsBroken && Describe() != places)
        {
            Cluster.Violate($"L6: settled at {index}, but resources then moved from {places} to {Describe()}");
        }
    }

    private bool IsSettled() => IsHealthy() && Coordinator is { View: { } view } host
        && view.Cib.Status.Fencing.All(record => record.State != FencingState.Pending)
        && IsSettledAt(view.Cib, host.Seconds);

    // This method is called after every simulation step, so it caches its result, which depends only on the CIB and the
    // current second.
    private bool IsSettledAt(Cib cib, long now)
    {
        if (!ReferenceEquals(_planned.Cib, cib) || _planned.Now != now)
        {
            _planned = (cib, now, PolicyEngine.Plan(cib, now, withReasons: false).IsSettled
                && cib.Status.Nodes.All(node => UnfencingReport.Of(cib, node.Name).State == UnfencingState.Ready));
        }

        return _planned.IsSettled;
    }

    private void CheckTimerLeaks()
    {
        foreach (var host in Cluster.Hosts)
        {
            Cluster.Evaluated("S26");
            if (host.Daemon is { Timers: > 200 } running)
            {
                Cluster.Violate($"S26: {host.Name} has {running.Timers} timers while the cluster is idle");
            }
        }
    }

    // Describes the coordinator's current plan, for the violation message.
    private string DescribePlan()
    {
        if (Coordinator is not { View: { } view } host)
        {
            return "";
        }

        var plan = PolicyEngine.Plan(view.Cib, host.Seconds);
        return "; actions: " + string.Join(", ", plan.Graph.Actions.Select(action => $"{action.Key} on {action.Node} ({action.Reason})"))
            + "; fencing: " + string.Join(", ", view.Cib.Status.Fencing
                .Where(record => record.State == FencingState.Pending)
                .Select(record => $"{record.Target} by {record.Executor}: {record.Reason}"))
            + "; resources: " + string.Join(", ", plan.Resources
                .Where(resource => resource.Text.Length > 0 || resource.InFlight is not null)
                .Select(resource => $"{resource.Id} {resource.Code} {resource.Text} {resource.InFlight}"));
    }

    private string Describe() => string.Join("; ", Cluster.Hosts.Select(host =>
        $"{host.Name} {(host.Truth.IsPowered ? "" : "off ")}{(host.View is { Epoch: EpochState.Active active } ? $"epoch {active.Number}" : host.View?.Epoch)} [{string.Join(',', host.Truth.Running)}]"));
}
