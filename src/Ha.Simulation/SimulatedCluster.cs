using Akka.Actor;
using Akka.Event;
using Ha.Actors;
using Ha.Actors.Execution;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Simulation.Engine;
using Ha.Simulation.Fakes;
using Ha.Simulation.Invariants;
using Ha.Simulation.Programs;

namespace Ha.Simulation;

/// <summary>A whole cluster in one thread under virtual time: production actors, machines and bytes over a simulated
/// engine, disks, agents and power. One seed is one run.</summary>
public sealed partial class SimulatedCluster : IDisposable
{
    private readonly SortedDictionary<string, SimulatedHost> _hosts = new(StringComparer.Ordinal);
    private readonly List<SimulatedProgram> _programs = [];
    private readonly TraceHash _trace = new();
    private readonly Random _power;
    private readonly int _seed;
    private uint _process = 1000;
    private long _lastEpoch;

    /// <summary>A cluster of hosts that are all off.</summary>
    /// <param name="seed">Of all that is random.</param>
    /// <param name="hosts">Their names, in the order of their numbers from 1 on.</param>
    /// <param name="knobs">How this run differs.</param>
    /// <param name="votes">Votes of each; one where not said.</param>
    /// <param name="isQuick">Only that nothing runs twice is checked.</param>
    public SimulatedCluster(
        int seed, IReadOnlyList<string> hosts, Knobs knobs, IReadOnlyList<int>? votes = null, bool isQuick = false)
    {
        _seed = seed;
        Knobs = knobs;
        Scheduler = new SimulatedScheduler(seed);
        Streams = new SeedStreams(seed);
        World = new SimulatedWorld(hosts);
        Network = knobs.IsEmbedded
            ? new EmbeddedNetwork(
                () => Scheduler.Now, (delay, then) => Scheduler.After(delay, then), Streams.Of("network"), hosts,
                knobs.Engine, votes, number => World[hosts[(int)number - 1]].IsPowered)
            : new SimulatedNetwork(Scheduler, Streams.Of("network"), hosts, knobs.Engine, votes);
        _power = Streams.Of("power");
        Routers = new SimulatedRouters(this);
        News = new SimulatedNews(this);
        foreach (var (index, name) in hosts.Index())
        {
            var disk = new SimulatedDisk(Scheduler, Streams.Of($"disk {name}"), name) { LongestSync = knobs.LongestSync };
            var host = new SimulatedHost(name, (uint)(index + 1), disk, World[name]);
            disk.OnStored = (before, after) => Each(witness => witness.Stored(host, before, after));
            disk.OnMismatch = text => Violate($"S19: {text}");
            _hosts.Add(name, host);
        }

        Witnesses = isQuick ? [new PlacementWitness(this)] :
        [
            new PlacementWitness(this), new LogWitness(this), new AnswerWitness(this), new ExecutionWitness(this),
            new FencingWitness(this), new OrderWitness(this),
        ];
    }

    /// <summary>Virtual time.</summary>
    public SimulatedScheduler Scheduler { get; }

    /// <summary>How this run differs from others beside its faults.</summary>
    public Knobs Knobs { get; }

    /// <summary>Random numbers by subject.</summary>
    public SeedStreams Streams { get; }

    /// <summary>The engine.</summary>
    public ISimulatedNetwork Network { get; }

    /// <summary>What is truly so.</summary>
    public SimulatedWorld World { get; }

    /// <summary>Tests only: demotions and stops of fenced virtual routers are said to be done, and are not.</summary>
    public bool RoutersForgetRelease
    {
        get => Routers.ForgetsRelease;
        set => Routers.ForgetsRelease = value;
    }

    internal SimulatedRouters Routers { get; }

    internal SimulatedNews News { get; }

    /// <summary>Hosts that have the address of a virtual router now.</summary>
    public IReadOnlyList<string> HoldersOf(string router) => Routers.Holders(router);

    /// <summary>Who checks.</summary>
    public IReadOnlyList<Witness> Witnesses { get; private set; }

    /// <summary>What fencing does wrong now.</summary>
    public FencingFaults FencingFaults { get; set; } = FencingFaults.None;

    /// <summary>What one device does wrong with one request; null for what all do.</summary>
    public Func<FenceRequest, FencingFaults>? DeviceFaults { get; set; }

    /// <summary>Told of each epoch when its first member is in it.</summary>
    public Action<EpochState.Active>? EpochBegan { get; set; }

    /// <summary>An entry was altered on its way, and replicas may say so.</summary>
    public bool IsAltered { get; set; }

    /// <summary>How long a host that was fenced takes until its program runs again.</summary>
    public (TimeSpan Shortest, TimeSpan Longest) BootTime { get; init; } =
        (TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(15));

    /// <summary>The time of the hosts' watchdogs; null where they have none.</summary>
    public TimeSpan? WatchdogTimeout { get; set; }

    /// <summary>Hosts without any power supply: nothing brings them up.</summary>
    public HashSet<string> Unfed { get; } = new(StringComparer.Ordinal);

    /// <summary>The hosts by name.</summary>
    public IEnumerable<SimulatedHost> Hosts => _hosts.Values;

    /// <summary>The story so far, for a person who looks for a bug.</summary>
    public Timeline Story { get; } = new();

    /// <summary>Same seed, same hash.</summary>
    public string TraceHash => _trace.ToString();

    /// <summary>A host by name.</summary>
    public SimulatedHost this[string name] => _hosts[name];

    /// <summary>Nobody runs it any more: what its programs sat in is used again. What there is to see stays.</summary>
    public void Dispose()
    {
        _programs.ForEach(program => program.Dispose());
        _programs.Clear();
    }

    /// <summary>A host gets power; its engine and its program start.</summary>
    public void Boot(string name)
    {
        var host = _hosts[name];
        if (Unfed.Contains(name))
        {
            return;
        }

        if (!host.Truth.IsPowered)
        {
            Tell(name, "boots");
            host.Truth.PowerOn();
            host.WallClockJump = TimeSpan.Zero;
        }

        Network.StartEngine(host.Number);
        StartProgram(name);
    }

    /// <summary>A host loses power.</summary>
    public void PowerOff(string name)
    {
        var host = _hosts[name];
        if (host.Truth.IsPowered)
        {
            Tell(name, "loses power");
            host.Truth.PowerOff();
            host.Watchdog?.LosePower();
            EndProgram(name);
            Network.EndEngine(host.Number, "power is off");
        }
    }

    /// <summary>The program of a host ends at once; what runs there goes on.</summary>
    public void KillProgram(string name)
    {
        if (_hosts[name].Running is not null)
        {
            Tell(name, "program is killed");
            EndProgram(name);
        }
    }

    /// <summary>The program of a host starts.</summary>
    public void StartProgram(string name)
    {
        var host = _hosts[name];
        if (host.Running is not null || !host.Truth.IsPowered)
        {
            return;
        }

        host.Program++;
        var incarnation = $"{name}-{host.Program}";
        var running = new SimulatedProgram(Scheduler) { WallClockJump = host.WallClockJump };
        host.Running = running;
        _programs.Add(running);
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
                Scheduler, host.Truth, Streams.Of($"agents {incarnation}"), () => host.AgentFaults, new AgentPort(this)),
            new AgentPort(this));
        var fencing = new SimulatedFencing(
            Scheduler, Streams.Of($"fencing {incarnation}"), request => DeviceFaults?.Invoke(request) ?? FencingFaults, new PowerPort(this, host.Program), name);
        Each(witness => witness.ProgramStarted(host));
        var program = host.Program;
        running.Hear<LogEvent>(line => Log(name, line));
        running.Hear<AllDeadLetters>(lost => Lost(name, lost));
        running.Hear<EverythingStopped>(_ => RestartSoon(host, program));
        var hands = new NodeHands(config, host.Link, host.Disk, agents, fencing)
        {
            Watcher = new CallbackRef(running.System, happened => See(host, program, (ReplicaEvent)happened)),
            Random = Streams.Of($"devices {incarnation}"),
            Fail = reason => Violate($"{name} ends: {reason}"),
            End = running.End,
            Watchdog = WatchdogTimeout is { } time ? WatchdogOf(host, time) : null,
        };
        host.Node = running.System.ActorOf(Props.Create(() => new NodeActor(hands)), name);
    }

    /// <summary>A program stands still for a while, and with it its whole host where the engine stands still, too.
    /// </summary>
    public void Pause(string name, TimeSpan length, bool withEngine)
    {
        var host = _hosts[name];
        if (host.Running is not { IsPaused: false } running)
        {
            return;
        }

        Tell(name, withEngine ? "host stands still" : "program stands still");
        running.Pause();
        Network.PauseProgram(host.Number, isPaused: true);
        if (withEngine)
        {
            Network.Freeze(host.Number);
        }

        var program = host.Program;
        Scheduler.After(length, () =>
        {
            if (withEngine)
            {
                Network.Thaw(host.Number);
            }

            if (host.Program == program)
            {
                Resume(name);
            }
        });
    }

    /// <summary>A program that stands still goes on.</summary>
    public void Resume(string name)
    {
        var host = _hosts[name];
        if (host.Running is { IsPaused: true } running)
        {
            Tell(name, "goes on");
            host.ChangedAt = Scheduler.Now;
            running.Resume();
            Network.PauseProgram(host.Number, isPaused: false);
        }
    }

    /// <summary>A host's wall clock jumps.</summary>
    public void JumpClock(string name, TimeSpan by)
    {
        var host = _hosts[name];
        if (by == TimeSpan.Zero)
        {
            return;
        }

        Tell(name, $"wall clock jumps by {by.TotalSeconds:0} s");
        host.WallClockJump += by;
        if (host.Running is { } running)
        {
            running.WallClockJump = host.WallClockJump;
        }
    }

    /// <summary>Somebody at a host wants a change.</summary>
    /// <returns>False when nobody is there to be asked.</returns>
    public bool Propose(string name, string requestId, CibChange change, Action<ChangeOutcome>? onAnswer = null)
    {
        var host = _hosts[name];
        if (host is not { Running.IsPaused: false })
        {
            return false;
        }

        var deadline = TimeSpan.FromSeconds(20);
        Each(witness => witness.Asked(host, requestId, change, deadline));
        Ask(host, new ReplicaMessage.Propose(requestId, "a person", change, deadline), outcome =>
        {
            Each(witness => witness.Answered(host, requestId, outcome));
            onAnswer?.Invoke(outcome);
        });
        return true;
    }

    /// <summary>Asks a host's program for a change, if one runs.</summary>
    internal void Ask(SimulatedHost host, ReplicaMessage.Propose change, Action<ChangeOutcome> onAnswer)
    {
        if (host is { Running: { } running, Node: { } node })
        {
            node.Tell(change, new CallbackRef(running.System, answer => onAnswer(((ChangeAnswer)answer).Outcome)));
        }
    }

    /// <summary>Adds a line to the story, and to the trace.</summary>
    /// <param name="host">Whom it is about; empty for all.</param>
    /// <param name="text">What happened.</param>
    public void Tell(string host, string text)
    {
        var at = Scheduler.Now;
        Story.Add(at, host, text);
        _trace.Add(at, host, text);
    }

    /// <summary>An invariant does not hold.</summary>
    public void Violate(string what)
    {
        if (World.Violation.Length == 0)
        {
            Tell("", $"VIOLATION {what}");
        }

        World.Violate(what);
    }

    /// <summary>Somebody else sees everything, too.</summary>
    internal void Watch(Witness witness) => Witnesses = [.. Witnesses, witness];

    internal void Each(Action<Witness> tell)
    {
        foreach (var witness in Witnesses)
        {
            tell(witness);
        }
    }

    private void See(SimulatedHost host, int program, ReplicaEvent happened)
    {
        if (happened is not ReplicaEvent.Moved moved || host.Program != program || host.Running is null)
        {
            return;
        }

        var before = host.View;
        host.View = moved.View;
        host.MovedAt = Scheduler.Now;
        if (before is { IsActive: true } && !moved.View.IsActive)
        {
            host.ChangedAt = Scheduler.Now;
        }

        Each(witness => witness.Moved(host, before, moved));
        if (moved.View.Epoch is EpochState.Active active && active.Number > _lastEpoch)
        {
            _lastEpoch = active.Number;
            EpochBegan?.Invoke(active);
        }
    }

    // The host's init starts the program again. Who waits for its own watchdog does not end before.
    private void RestartSoon(SimulatedHost host, int program) => Scheduler.After(TimeSpan.Zero, () =>
    {
        if (host.Program == program && host.Running is not null)
        {
            if (host.Watchdog is not null && host.View!.Cib.Status.Fencing.Any(record =>
                record.Target == host.Name && record is { State: FencingState.Pending, Action: not "on" }))
            {
                Scheduler.After(TimeSpan.FromSeconds(1), () => RestartSoon(host, program));
                return;
            }

            KillProgram(host.Name);
            Scheduler.After(TimeSpan.FromSeconds(1), () => StartProgram(host.Name));
        }
    });

    private void EndProgram(string name)
    {
        var host = _hosts[name];
        if (host.Running is not { } running)
        {
            return;
        }

        host.Disk.Crash();
        host.Link!.Stop();
        running.Kill();
        host.Running = null;
        host.Node = null;
        host.View = null;
        Each(witness => witness.ProgramEnded(host));
    }
}
