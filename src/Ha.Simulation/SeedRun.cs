using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Simulation.Fakes;
using Ha.Simulation.Faults;

namespace Ha.Simulation;

/// <summary>One seed: a cluster of 1 to 7 nodes, faults by chance while safety is checked after every event; then all
/// faults end, and everything must become well by itself.</summary>
public sealed class SeedRun : IDisposable
{
    /// <summary>A run takes fifty thousand steps; so many are a storm.</summary>
    private const long MostSteps = 1_500_000;

    /// <summary>An hour of a long life takes ten thousand.</summary>
    private const long MostStepsOfHour = 200_000;

    /// <summary>In one of so many runs the production store writes real files beside the simulated disks.</summary>
    private const int SeedsBetweenRealFiles = 50;

    private static readonly TimeSpan s_boot = TimeSpan.FromSeconds(40);
    private static readonly TimeSpan s_firstStarts = TimeSpan.FromSeconds(15);

    /// <summary>Within this after the last fault an epoch with all nodes is active (L2): detection, boots, and the
    /// time-outs of forming.</summary>
    public static readonly TimeSpan FormationBound = TimeSpan.FromSeconds(90);

    /// <summary>Within this after the last fault everything must be well (L1, L12): fencing with its retries, failure
    /// time-outs, starts.</summary>
    public static readonly TimeSpan HealingBound = TimeSpan.FromSeconds(600);

    // Failures expire after 20 s; what was banned for them is free again then, and may move.
    private static readonly TimeSpan s_expiry = TimeSpan.FromSeconds(25);

    // What persons asked for in the last moment is answered by then.
    private static readonly TimeSpan s_lastAnswers = TimeSpan.FromSeconds(21);
    private static readonly TimeSpan s_quiet = TimeSpan.FromSeconds(30);

    private readonly FaultInjector _injector;
    private readonly Configuration _configuration;
    private readonly Configuration _first;
    private readonly bool _hasStore;
    private readonly bool _isBrief;
    private readonly long _mostSteps;
    private (Cib? Cib, long Now, bool IsSettled) _planned;

    /// <summary>A run that has not begun, with the faults of its seed.</summary>
    public SeedRun(int seed)
        : this(seed, null)
    {
    }

    /// <summary>A run with these faults in the place of its seed's own; null for its own.</summary>
    /// <param name="seed">Of all that is random.</param>
    /// <param name="faults">What breaks.</param>
    /// <param name="configuration">What is configured, by chance and number of nodes; null for the usual
    /// scenario.</param>
    /// <param name="life">How long the cluster lives with faults far apart; zero for a short life of many.</param>
    /// <param name="isEmbedded">The embedded engine carries it, or corosync; null for what the seed says.</param>
    public SeedRun(
        int seed, ValueList<Fault>? faults, Func<Random, int, Configuration>? configuration = null,
        TimeSpan life = default, bool? isEmbedded = null)
    {
        Seed = seed;
        var isLong = life > TimeSpan.Zero;
        _isBrief = seed >= FaultSchedule.FirstBriefSeed && !isLong;
        var streams = new SeedStreams(seed);
        configuration ??= Scenario.Of(streams.Of("scenario"), isQuiet: life > TimeSpan.Zero);
        var shape = streams.Of("shape");
        Count = _isBrief ? SizeOfBrief(shape) : shape.Next(10) == 0 ? 6 + shape.Next(2) : 1 + shape.Next(5);
        _configuration = configuration(streams.Of("configuration"), Count);
        _mostSteps = MostSteps + (MostStepsOfHour * (long)life.TotalHours);
        _hasStore = _configuration.Resources.Any(resource => resource.Id == "store-clone");
        _first = isLong ? Scenario.WithRareMonitors(_configuration) : _configuration;
        var knobs = Knobs.Of(streams.Of("knobs"));
        knobs = knobs with { IsEmbedded = isEmbedded ?? knobs.IsEmbedded };
        Cluster = new SimulatedCluster(seed, Scenario.Hosts(Count), isLong ? knobs.ForLongLife() : knobs);
        Faults = faults ?? (isLong
            ? LifeSchedule.Of(streams.Of("life"), Count, life) : FaultSchedule.Of(seed, streams, Count, _hasStore));
        _injector = new FaultInjector(Cluster, random => isLong
            ? Scenario.WithRareMonitors(configuration(random, Count)) : configuration(random, Count));
        Cluster.EpochBegan = _injector.Ambushes.OnEpoch;
        Cluster.Watch(_injector.Ambushes);
    }

    /// <summary>The seed.</summary>
    public int Seed { get; }

    /// <summary>How many nodes there are.</summary>
    public int Count { get; }

    /// <summary>The cluster.</summary>
    public SimulatedCluster Cluster { get; }

    /// <summary>The faults.</summary>
    public ValueList<Fault> Faults { get; }

    /// <summary>Replicas share what they would all work out alike; a run gives the same without it.</summary>
    public bool IsSharing { get; set; } = true;

    /// <summary>How many of <see cref="Faults"/> came before the end or the first violation.</summary>
    public int FaultCount => _injector.Injected;

    /// <summary>How many of those broke something, or asked for something.</summary>
    public int BreakCount => Faults.Take(FaultCount).Count(fault => !fault.IsRepair);

    /// <summary>What went wrong first; empty for nothing.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>How long after the faults all was well.</summary>
    public TimeSpan HealedAfter { get; private set; }

    /// <summary>How long after the faults all were in one epoch.</summary>
    public TimeSpan FormedAfter { get; private set; }

    // In the end a brief run either takes the exam or shows that it stays as it is; others do both.
    private bool TakesExam => !_isBrief || Seed % 2 == 0;

    private bool StaysAsItIs => !_isBrief || Seed % 2 != 0;

    private SimulatedHost? Coordinator => Cluster.Hosts.FirstOrDefault(host => host.View is { IsCoordinator: true });

    private bool IsBroken
    {
        get
        {
            if (Cluster.Scheduler.Steps > _mostSteps)
            {
                Cluster.Violate($"L6: {_mostSteps} steps and no end: {Describe()}");
            }

            return Cluster.World.Violation.Length > 0;
        }
    }

    /// <summary>Runs from the beginning to the end.</summary>
    public SeedRun Run()
    {
        using var shared = IsSharing ? SharedWork.Begin() : null;
        if (Seed % SeedsBetweenRealFiles == SeedsBetweenRealFiles / 2)
        {
            Mirror(isOn: true);
        }

        try
        {
            Live();
        }
        finally
        {
            Mirror(isOn: false);
        }

        Problem = Cluster.World.Violation;
        return this;
    }

    /// <summary>Nobody goes on with its cluster.</summary>
    public void Dispose() => Cluster.Dispose();

    private void Mirror(bool isOn)
    {
        foreach (var host in Cluster.Hosts)
        {
            host.Disk.Mirror?.Dispose();
            host.Disk.Mirror = isOn ? new MirrorStore(Cluster.Streams.Of($"files {host.Name}")) : null;
        }
    }

    private void Live()
    {
        foreach (var host in Cluster.Hosts.ToList())
        {
            Cluster.Boot(host.Name);
        }

        Begin(s_boot, IsFormed);
        Cluster.Propose("n1", "configuration", new CibChange.SetConfiguration(_first, "", null, ""));
        Begin(s_firstStarts, IsServed);
        var began = Cluster.Scheduler.Now;
        foreach (var fault in Faults)
        {
            if (IsBroken)
            {
                break;
            }

            Until(began + fault.At);
            _injector.Inject(fault);
        }

        Until(Cluster.Scheduler.Now + TimeSpan.FromSeconds(3));
        if (!IsBroken)
        {
            Heal();
        }
    }

    // Most have two nodes or three, as most clusters do: many more runs fit into the same time.
    private static int SizeOfBrief(Random random) => random.Next(10) switch
    {
        0 => 1,
        <= 3 => 2,
        <= 8 => 3,
        _ => 4 + random.Next(4),
    };

    // A brief run does not wait for the time to pass in which nothing happens any more.
    private void Begin(TimeSpan time, Func<bool> isReached) =>
        Cluster.Scheduler.RunUntil(() => IsBroken || (_isBrief && isReached()), time);

    /// <summary>Seed, problem and the last lines of the story.</summary>
    public string Explain(int lines = 80) =>
        $"seed {Seed}, {Count} nodes on {(Cluster.Knobs.IsEmbedded ? "the embedded engine" : "corosync")}, {Faults.Count} faults: "
        + $"{Problem}\n  faults:\n    "
        + string.Join("\n    ", Faults.Take(FaultCount)) + "\n"
        + Cluster.Story.Render([.. Cluster.Hosts.Select(host => host.Name)], lines);

    /// <summary>The same seed gave another trace.</summary>
    internal void Deviate() => Problem = Problem.Length == 0 ? "the same seed gave another run" : Problem;

    private void Until(TimeSpan at) => Cluster.Scheduler.RunUntil(() => IsBroken, at - Cluster.Scheduler.Now);

    private void Heal()
    {
        _injector.Heal();
        var began = Cluster.Scheduler.Now;
        Wait("L2: no epoch of all nodes", FormationBound, IsFormed);
        FormedAfter = Cluster.Scheduler.Now - began;
        Until(Cluster.Scheduler.Now + s_lastAnswers);
        Normalize();
        Wait("L1: not well", HealingBound, IsWell);
        HealedAfter = Cluster.Scheduler.Now - began;
        if (IsBroken)
        {
            return;
        }

        StaySettled();
        if (!IsBroken && StaysAsItIs)
        {
            Cluster.Each(witness => witness.AtEnd());
            CheckResources();
        }

        if (!IsBroken && TakesExam)
        {
            new FinalExam(Cluster, Cluster.Streams.Of("exam"), IsServed, IsFormed).Take();
        }
    }

    private void Normalize()
    {
        var wanted = _injector.TakenBack()
            .Where(change => change is not CibChange.SetMeta set || Has(set.ResourceId))
            .Prepend(new CibChange.SetConfiguration(_configuration, "", null, ""));
        foreach (var (index, change) in wanted.Index())
        {
            Again($"normal-{index}", change, 0);
        }
    }

    private bool Has(string id) => _configuration.Resources.Any(resource =>
        resource.Id == id || (resource is Group group && group.Members.Any(member => member.Id == id)));

    private void Again(string id, CibChange change, int tries)
    {
        var isAsked = Cluster.Propose($"n{1 + (tries % Count)}", $"{id}-{tries}", change, outcome =>
        {
            if (outcome is not ChangeOutcome.Ok && tries < 20)
            {
                Again(id, change, tries + 1);
            }
        });
        if (!isAsked)
        {
            Cluster.Scheduler.After(TimeSpan.FromSeconds(1), () => Again(id, change, tries + 1));
        }
    }

    private void Wait(string what, TimeSpan bound, Func<bool> isReached)
    {
        if (!IsBroken && !Cluster.Scheduler.RunUntil(() => IsBroken || isReached(), bound))
        {
            Cluster.Violate($"{what} after {bound.TotalSeconds:0} s: {Describe()}{Why()}");
        }
    }

    private bool IsFormed()
    {
        foreach (var host in Cluster.Hosts)
        {
            if (host.View is not { Epoch: EpochState.Active active } || active.Members.Count != Count)
            {
                return false;
            }
        }

        return true;
    }

    private bool IsWell()
    {
        return IsFormed() && IsServed() && IsServedByAll();
    }

    // Clones have all their instances, and what has an address has it.
    private bool IsServedByAll()
    {
        foreach (var resource in _configuration.Resources)
        {
            if (resource is not Clone { Child: Primitive primitive } clone)
            {
                continue;
            }

            if (primitive.Agent?.Type == "virtual-router"
                ? Cluster.HoldersOf(primitive.Id).Count != 1
                : Cluster.World.CountOf(primitive.Id) != Scenario.CountOf(clone, Count))
            {
                return false;
            }
        }

        return true;
    }

    private bool IsServed()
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

    // L6: once old failures have expired, too, what has settled stays as it is.
    private void StaySettled()
    {
        Wait("L1: the plan is not empty", HealingBound, IsSettled);
        Until(Cluster.Scheduler.Now + s_expiry);
        Wait("L1: the plan is not empty", HealingBound, IsSettled);
        if (IsBroken || !StaysAsItIs)
        {
            return;
        }

        var index = Cluster["n1"].View!.CommitIndex;
        var places = Describe();
        Until(Cluster.Scheduler.Now + s_quiet);
        if (!IsBroken && Describe() != places)
        {
            Cluster.Violate($"L6: settled at {index}, and moved: {places} to {Describe()}");
        }
    }

    private bool IsSettled() => IsWell() && Coordinator is { View: { } view } host
        && view.Cib.Status.Fencing.All(record => record.State != FencingState.Pending)
        && IsSettledAt(view.Cib, host.Seconds);

    // Asked after each step: the answer changes with the state and with the second alone.
    private bool IsSettledAt(Cib cib, long now)
    {
        if (!ReferenceEquals(_planned.Cib, cib) || _planned.Now != now)
        {
            _planned = (cib, now, PolicyEngine.Plan(cib, now, withReasons: false).IsSettled);
        }

        return _planned.IsSettled;
    }

    private void CheckResources()
    {
        foreach (var host in Cluster.Hosts)
        {
            if (host.Running is { Timers: > 200 } running)
            {
                Cluster.Violate($"S26: {host.Name} has {running.Timers} timers when all is quiet");
            }
        }
    }

    // What the coordinator has to say about it.
    private string Why()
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
                .Where(resource => resource.Text.Length > 0 || resource.InFlight.Length > 0)
                .Select(resource => $"{resource.Id} {resource.Code} {resource.Text} {resource.InFlight}"));
    }

    private string Describe() => string.Join("; ", Cluster.Hosts.Select(host =>
        $"{host.Name} {(host.Truth.IsPowered ? "" : "off ")}{(host.View is { Epoch: EpochState.Active active } ? $"epoch {active.Number}" : host.View?.Epoch)} [{string.Join(',', host.Truth.Running)}]"));
}
