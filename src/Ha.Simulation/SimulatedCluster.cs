using Akka.Actor;
using Akka.Event;
using Ha.Actors;
using Ha.Actors.Execution;
using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Simulation.Daemons;
using Ha.Simulation.Engine;
using Ha.Simulation.Fakes;
using Ha.Simulation.Invariants;

namespace Ha.Simulation;

/// <summary>A whole cluster that runs on one thread in virtual time. It uses the production actors, state machines and
/// wire encoding, with a simulated engine, disks, agents and power. The same seed always produces the same
/// run.</summary>
public sealed partial class SimulatedCluster : IDisposable
{
    private readonly SortedDictionary<string, SimulatedHost> _hosts = new(StringComparer.Ordinal);
    private readonly List<SimulatedDaemon> _daemons = [];
    private readonly TraceHash _trace = new();
    private readonly Random _power;
    private readonly int _seed;
    private uint _process = 1000;
    private long _lastEpoch;

    /// <summary>Creates a cluster whose hosts are all powered off.</summary>
    /// <param name="seed">The seed of all random choices.</param>
    /// <param name="hosts">The host names, in order of node ID starting at 1.</param>
    /// <param name="knobs">The settings of this run.</param>
    /// <param name="votes">The votes of each host; null for one vote each.</param>
    /// <param name="isQuick">True to check only the placement invariants, such as that no resource runs twice.</param>
    public SimulatedCluster(
        int seed, IReadOnlyList<string> hosts, Knobs knobs, IReadOnlyList<int>? votes = null, bool isQuick = false)
    {
        _seed = seed;
        Knobs = knobs;
        Scheduler = new SimulatedScheduler(seed);
        Streams = new SeedStreams(seed);
        World = new SimulatedWorld(hosts);
        Reservations = new SimulatedReservations(World);
        Network = knobs.IsEmbedded
            ? new EmbeddedNetwork(
                () => Scheduler.Now, (delay, then) => Scheduler.After(delay, then), Streams.Of("network"), hosts,
                knobs.Engine, votes, number => World[hosts[(int)number - 1]].IsPowered)
            : new SimulatedNetwork(Scheduler, Streams.Of("network"), hosts, knobs.Engine, votes);
        _power = Streams.Of("power");
        Routers = new SimulatedRouters(this);
        ExitNotifier = new SimulatedExitNotifier(this);
        foreach (var (index, name) in hosts.Index())
        {
            var disk = new SimulatedDisk(Scheduler, Streams.Of($"disk {name}"), name) { LongestSync = knobs.LongestSync };
            var host = new SimulatedHost(name, (uint)(index + 1), disk, World[name]);
            disk.OnStored = (before, after) => NotifyCheckers(checker => checker.Stored(host, before, after));
            disk.OnMismatch = text => Violate($"S19: {text}");
            _hosts.Add(name, host);
        }

        Checkers = isQuick ? [new PlacementChecker(this)] :
        [
            new PlacementChecker(this), new LogChecker(this), new AnswerChecker(this), new ExecutionChecker(this),
            new RateChecker(this), new StorageChecker(this),
            new FencingChecker(this), new OrderChecker(this), new ReportingChecker(this),
        ];
    }

    /// <summary>The event loop that drives virtual time.</summary>
    public SimulatedScheduler Scheduler { get; }

    /// <summary>The settings of this run.</summary>
    public Knobs Knobs { get; }

    /// <summary>The source of the run's random number generators, which are all derived from the seed.</summary>
    public SeedStreams Streams { get; }

    /// <summary>The simulated cluster engine and network.</summary>
    public ISimulatedNetwork Network { get; }

    /// <summary>The ground truth: which hosts have power and which resources really run.</summary>
    public SimulatedWorld World { get; }

    /// <summary>The keys on the shared disks.</summary>
    public SimulatedReservations Reservations { get; }

    /// <summary>For tests only: if true, demoting or stopping a virtual router of class "fenced" reports success but
    /// does nothing.</summary>
    public bool RoutersForgetRelease
    {
        get => Routers.ForgetsRelease;
        set => Routers.ForgetsRelease = value;
    }

    internal SimulatedRouters Routers { get; }

    internal SimulatedExitNotifier ExitNotifier { get; }

    /// <summary>Null if the daemons reach no witness store, which is faster. Set it before the hosts boot.</summary>
    internal SimulatedObjectStore? Store { get; set; }

    /// <summary>Null if the daemons drive no procedures. Set it before the hosts boot.</summary>
    internal SimulatedProcedures? Procedures { get; set; }

    /// <summary>Returns the hosts that currently hold a virtual router's address.</summary>
    public IReadOnlyList<string> HoldersOf(string router) => Routers.Holders(router);

    /// <summary>The invariant checkers.</summary>
    public IReadOnlyList<Checker> Checkers { get; private set; }

    /// <summary>The faults that currently affect all fence devices.</summary>
    public FencingFaults FencingFaults { get; set; } = FencingFaults.None;

    /// <summary>A callback that chooses the fence device's faults for each fencing request. If the callback is null,
    /// <see cref="FencingFaults"/> applies to every request.</summary>
    public Func<FenceRequest, FencingFaults>? DeviceFaults { get; set; }

    /// <summary>Called once per epoch, when its first member becomes active in it.</summary>
    public Action<EpochState.Active>? EpochBegan { get; set; }

    /// <summary>True once a log entry has been corrupted on purpose. Replicas may then log divergence errors without
    /// failing the run.</summary>
    public bool HasCorruptedEntry { get; set; }

    /// <summary>The shortest and longest time that a fenced host takes to reboot and start its daemon.</summary>
    public (TimeSpan Shortest, TimeSpan Longest) BootTime { get; set; } =
        (TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(15));

    /// <summary>The timeout of the hosts' watchdogs; null if the hosts have none.</summary>
    public TimeSpan? WatchdogTimeout { get; set; }

    /// <summary>True if every daemon delays its exit while its own fencing is pending, as in production. Otherwise most
    /// restart at once, which races with the fencing.</summary>
    public bool WaitsForOwnFencing { get; set; }

    /// <summary>Hosts whose power supply has failed. Attempts to boot them have no effect.</summary>
    public HashSet<string> WithoutPowerSupply { get; } = new(StringComparer.Ordinal);

    /// <summary>All hosts, ordered by name.</summary>
    public IEnumerable<SimulatedHost> Hosts => _hosts.Values;

    /// <summary>The events of the run so far, for debugging.</summary>
    public Timeline Timeline { get; } = new();

    /// <summary>A hash of all recorded events. Two runs of the same seed must have the same hash.</summary>
    public string TraceHash => _trace.ToString();

    /// <summary>The host with the given name.</summary>
    public SimulatedHost this[string name] => _hosts[name];

    /// <summary>Releases the daemons' actor systems for reuse. The cluster cannot run afterwards, but its results stay
    /// readable.</summary>
    public void Dispose()
    {
        _daemons.ForEach(program => program.Dispose());
        _daemons.Clear();
    }

    /// <summary>Powers a host on and starts its engine and its daemon.</summary>
    public void Boot(string name)
    {
        var host = _hosts[name];
        if (WithoutPowerSupply.Contains(name))
        {
            return;
        }

        if (!host.Truth.IsPowered)
        {
            Record(name, "boots");
            host.Truth.PowerOn();
            host.BootedAt = Scheduler.Now;
            host.Disk.Boot();
            host.WallClockJump = TimeSpan.Zero;
        }

        Network.StartEngine(host.Number);
        StartDaemon(name);
    }

    /// <summary>Cuts a host's power.</summary>
    public void PowerOff(string name)
    {
        var host = _hosts[name];
        if (host.Truth.IsPowered)
        {
            Record(name, "loses power");
            host.Truth.PowerOff();
            host.Watchdog?.LosePower();
            EndDaemon(name);
            Network.EndEngine(host.Number, "power is off");
        }
    }

    /// <summary>Kills a host's daemon immediately. The resources on the host keep running.</summary>
    public void KillDaemon(string name)
    {
        if (_hosts[name].Daemon is not null)
        {
            Record(name, "ha daemon is killed");
            EndDaemon(name);
        }
    }

    /// <summary>Starts a host's daemon, unless it is already running or the host is off.</summary>
    public void StartDaemon(string name)
    {
        var host = _hosts[name];
        if (host.Daemon is not null || !host.Truth.IsPowered)
        {
            return;
        }

        host.Incarnation++;
        var incarnation = $"{name}-{host.Incarnation}";
        var running = new SimulatedDaemon(Scheduler) { WallClockJump = host.WallClockJump };
        host.Daemon = running;
        _daemons.Add(running);
        host.Link = Network.Connect(
            host.Number, name, Network.Faults.IsSameProcessId ? 1000 + host.Number : _process++);
        var config = new ReplicaConfig(
            name, incarnation, $"cluster-{incarnation}", Knobs.StatusTimeout, Knobs.ColdTimeout,
            running.WallClock.ToUnixTimeSeconds())
        {
            EntriesBeforeSnapshot = Knobs.EntriesBeforeSnapshot,
            EntriesBetweenDigests = Knobs.EntriesBetweenDigests,
            ChunkBytes = Knobs.ChunkBytes,
            EchoInterval = Knobs.Echo.Interval,
            SilenceTimeout = Knobs.Echo.Timeout,
        };
        var agents = new SimulatedRouterAgents(
            Routers, host, Scheduler,
            new SimulatedAgents(
                Scheduler, host.Truth, Streams.Of($"agents {incarnation}"), () => host.AgentFaults, new AgentPort(this), World),
            new AgentPort(this));
        var fencing = new SimulatedFencing(
            Scheduler, Streams.Of($"fencing {incarnation}"), request => DeviceFaults?.Invoke(request) ?? FencingFaults, new PowerPort(this, host.Incarnation), name);
        NotifyCheckers(checker => checker.DaemonStarted(host));
        var program = host.Incarnation;
        running.Subscribe<LogEvent>(line => Log(name, line));
        running.Subscribe<AllDeadLetters>(lost => OnDeadLetter(name, lost));
        Evaluated("S29");
        running.Subscribe<EverythingStopped>(_ => RestartSoon(host, program));
        var ports = new NodePorts(config, host.Link, host.Disk, agents, fencing)
        {
            Watcher = new CallbackRef(
                running.System, happened => OnReplicaEvent(host, program, (ReplicaEvent)happened)),
            Random = Streams.Of($"devices {incarnation}"),
            Fail = reason => Violate($"the daemon on {name} exited: {reason}"),
            End = running.End,
            SbdProblem = devices => Task.FromResult(devices.IsEmpty ? "" : host.SbdProblem),
            Reports = host.Reports,
            MayBatchProbes = _ => Knobs.BatchesProbes,
            InheritsResources = host.Truth.Started.MayRunAny,
            Started = host.Truth.Definitions,
            Mark = new EpochMark(host.Truth.MarkedEpoch, epoch => host.Truth.MarkedEpoch = epoch),
            Reboot = new(host.Truth.OpenReboot, open => host.Truth.OpenReboot = open),
            Host = new LocalHost(
                HostIdentity.Of($"{name} {host.Truth.Boots}", host.Hardware.Uuid, host.Hardware.Cards),
                () => Scheduler.Now - host.BootedAt),
            Members = (Network as EmbeddedNetwork)?.Lists?.PortOf(host.Number),
            Keys = new SimulatedKeys(isRestricted: (Network as EmbeddedNetwork)?.Restricted == name),
            Objects = Store?.PortOf(name),
            Watchdog = WatchdogTimeout is { } time ? WatchdogOf(host, time) : null,
        };
        ports = AdjustPorts?.Invoke(host, ports) ?? ports;
        host.Node = running.System.ActorOf(Props.Create(() => new NodeActor(ports)), name);
        Pager?.Connect(host, incarnation);
        Procedures?.Connect(host, incarnation);
    }

    /// <summary>Suspends a host's daemon for the given time. If <paramref name="withEngine"/> is true, the engine is
    /// suspended too, as when the whole host freezes.</summary>
    public void Pause(string name, TimeSpan length, bool withEngine)
    {
        var host = _hosts[name];
        if (host.Daemon is not { IsPaused: false } running)
        {
            return;
        }

        Record(name, withEngine ? "host hangs" : "ha daemon hangs");
        running.Pause();
        Network.PauseDaemon(host.Number, isPaused: true);
        if (withEngine)
        {
            Network.Freeze(host.Number);
        }

        var program = host.Incarnation;
        Scheduler.After(length, () =>
        {
            if (withEngine)
            {
                Network.Thaw(host.Number);
            }

            if (host.Incarnation == program)
            {
                Resume(name);
            }
        });
    }

    /// <summary>Resumes a suspended daemon.</summary>
    public void Resume(string name)
    {
        var host = _hosts[name];
        if (host.Daemon is { IsPaused: true } running)
        {
            Record(name, "resumes");
            host.InterruptedAt = Scheduler.Now;
            running.Resume();
            Network.PauseDaemon(host.Number, isPaused: false);
        }
    }

    /// <summary>Steps a host's wall clock forward or backward.</summary>
    public void JumpClock(string name, TimeSpan by)
    {
        var host = _hosts[name];
        if (by == TimeSpan.Zero)
        {
            return;
        }

        Record(name, $"wall clock jumps by {by.TotalSeconds:0} s");
        Evaluated("S22");
        host.WallClockJump += by;
        if (host.Daemon is { } running)
        {
            running.WallClockJump = host.WallClockJump;
        }
    }

    /// <summary>Submits a change on a host, as an administrator would.</summary>
    /// <returns>False if the host's daemon is not running or is suspended.</returns>
    public bool Propose(string name, string requestId, CibChange change, Action<ChangeOutcome>? onAnswer = null)
    {
        var host = _hosts[name];
        if (host is not { Daemon.IsPaused: false })
        {
            return false;
        }

        var deadline = TimeSpan.FromSeconds(20);
        NotifyCheckers(checker => checker.ChangeSubmitted(host, requestId, change, deadline));
        Submit(host, new ReplicaMessage.Propose(requestId, "a person", change, deadline), outcome =>
        {
            NotifyCheckers(checker => checker.ChangeAnswered(host, requestId, outcome));
            onAnswer?.Invoke(outcome);
        });
        return true;
    }

    /// <summary>Submits a change to a host's daemon, if it is running, without notifying the invariant
    /// checkers.</summary>
    internal void Submit(SimulatedHost host, ReplicaMessage.Propose change, Action<ChangeOutcome> onAnswer)
    {
        if (host is { Daemon: { } running, Node: { } node })
        {
            node.Tell(change, new CallbackRef(running.System, answer => onAnswer(((ChangeAnswer)answer).Outcome)));
        }
    }

    /// <summary>Adds an event to the timeline and the trace hash.</summary>
    /// <param name="host">The host concerned; empty for the whole cluster.</param>
    /// <param name="text">What happened.</param>
    public void Record(string host, string text)
    {
        var at = Scheduler.Now;
        Timeline.Add(at, host, text);
        _trace.Add(at, host, text);
    }

    /// <summary>How often each invariant was evaluated in a situation that it is about.</summary>
    public Dictionary<string, long> Evaluations { get; } = new(StringComparer.Ordinal);

    /// <summary>Counts an evaluation of an invariant, given by its number or by the text of its violation.</summary>
    public void Evaluated(string invariant, bool applies = true)
    {
        if (applies)
        {
            var number = invariant.IndexOf(':') is > 0 and var end ? invariant[..end] : invariant;
            Evaluations[number] = Evaluations.GetValueOrDefault(number) + 1;
        }
    }

    /// <summary>Reports an invariant violation. Only the first violation of a run is kept.</summary>
    public void Violate(string what)
    {
        if (World.Violation.Length == 0)
        {
            Record("", $"VIOLATION {what}");
        }

        World.Violate(what);
    }

    /// <summary>Adds an observer that receives the same events as the invariant checkers.</summary>
    internal void AddChecker(Checker checker) => Checkers = [.. Checkers, checker];

    /// <summary>Removes the checkers that assume one log and one copy of each resource.</summary>
    internal void AllowSplitBrain() => Checkers = [];

    /// <summary>Receives the alerts about conditions; null if the daemons report none, which is faster.</summary>
    internal SimulatedPager? Pager => Checkers.OfType<SimulatedPager>().SingleOrDefault();

    internal void NotifyCheckers(Action<Checker> notify)
    {
        foreach (var checker in Checkers)
        {
            notify(checker);
        }
    }

    private void OnReplicaEvent(SimulatedHost host, int incarnation, ReplicaEvent happened)
    {
        if (happened is ReplicaEvent.Observed observed && host.Incarnation == incarnation)
        {
            host.Local = host.View is { } view ? host.Local.After(observed.Event, view, host.Seconds) : host.Local;
            NotifyCheckers(checker => checker.Observed(host, observed.Event));
        }

        if (happened is not ReplicaEvent.StateChanged moved || host.Incarnation != incarnation || host.Daemon is null)
        {
            return;
        }

        var before = host.View;
        host.View = moved.View;
        host.Local = host.Local.After(moved.View);
        host.ViewUpdatedAt = Scheduler.Now;
        if (before is { IsActive: true } && !moved.View.IsActive)
        {
            host.InterruptedAt = Scheduler.Now;
        }

        NotifyCheckers(checker => checker.ViewChanged(host, before, moved));
        if (moved.View.Epoch is EpochState.Active active && active.Number > _lastEpoch)
        {
            _lastEpoch = active.Number;
            EpochBegan?.Invoke(active);
        }
    }

    // Simulates systemd restarting the daemon after it exits. A daemon with a watchdog does not exit while fencing of
    // its own node is pending.
    private void RestartSoon(SimulatedHost host, int incarnation) => Scheduler.After(TimeSpan.Zero, () =>
    {
        if (host.Incarnation == incarnation && host.Daemon is not null)
        {
            if ((host.Watchdog is not null || WaitsForOwnFencing) && host.View!.Cib.Status.Fencing.Any(record =>
                record.Target == host.Name && record is { State: FencingState.Pending, Action: not "on" }))
            {
                Scheduler.After(TimeSpan.FromSeconds(1), () => RestartSoon(host, incarnation));
                return;
            }

            KillDaemon(host.Name);
            Scheduler.After(TimeSpan.FromSeconds(1), () => StartDaemon(host.Name));
        }
    });

    private void EndDaemon(string name)
    {
        var host = _hosts[name];
        if (host.Daemon is not { } running)
        {
            return;
        }

        host.Disk.Crash();
        host.Link!.Stop();
        running.Kill();
        host.Watchdog?.Dispose();
        host.Daemon = null;
        host.Node = null;
        host.View = null;
        host.Local = Ha.Health.Facts.LocalFacts.None;
        NotifyCheckers(checker => checker.DaemonEnded(host));
    }
}
