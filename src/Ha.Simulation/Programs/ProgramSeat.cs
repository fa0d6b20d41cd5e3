using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Dispatch;

namespace Ha.Simulation.Programs;

/// <summary>A reusable actor system that hosts one simulated daemon at a time. It is also an Akka setup object, through
/// which the scheduler and dispatcher that Akka creates by name find the current daemon.</summary>
internal sealed class ProgramSeat : Setup
{
    private static readonly Config s_config = ConfigurationFactory.ParseString(
        """
        akka {
          loggers = []
          loglevel = DEBUG
          stdout-loglevel = OFF
          log-dead-letters = off
          scheduler.implementation = "Ha.Simulation.Programs.ProgramScheduler, Ha.Simulation"
          actor {
            guardian-supervisor-strategy = "Akka.Actor.StoppingSupervisorStrategy"
            default-dispatcher { type = "Ha.Simulation.Programs.ProgramDispatcherConfigurator, Ha.Simulation", throughput = 64 }
            internal-dispatcher { type = "Ha.Simulation.Programs.ProgramDispatcherConfigurator, Ha.Simulation", throughput = 64 }
            default-mailbox { mailbox-type = "Ha.Actors.Runtime.UrgentFirstMailbox, Ha.Actors", mailbox-capacity = 65536 }
          }
          coordinated-shutdown {
            run-by-clr-shutdown-hook = off
            run-by-actor-system-terminate = off
            terminate-actor-system = off
          }
        }
        """);

    /// <summary>The pool size per thread. Only the most extreme runs use more actor systems than this.</summary>
    private const int MostFree = 16;

    // Pooled because creating an actor system takes 2 ms and each run needs several.
    [ThreadStatic]
    private static Stack<ProgramSeat>? t_free;

    private readonly Queue<Mailbox> _left = new();
    private SimulatedProgram? _program;

    private ProgramSeat()
    {
        System = ActorSystem.Create("ha", BootstrapSetup.Create().WithConfig(s_config).And(this));
        Settle();
    }

    public ActorSystem System { get; }

    public SimulatedProgram Program => _program ?? throw new InvalidOperationException("nobody sits here");

    /// <summary>Returns a clean actor system for the daemon, from the pool if possible.</summary>
    public static ProgramSeat Take(SimulatedProgram program)
    {
        var seat = t_free?.TryPop(out var free) is true ? free : new ProgramSeat();
        seat._program = program;
        return seat;
    }

    public void Post(IRunnable turn)
    {
        if (_program is { } program)
        {
            program.Post(turn);
        }
        else
        {
            Keep(turn);
        }
    }

    /// <summary>Sets aside a mailbox run that must happen outside the simulation, during cleanup. Other work items are
    /// dropped.</summary>
    public void Keep(IRunnable turn)
    {
        if (turn is Mailbox mailbox)
        {
            _left.Enqueue(mailbox);
        }
    }

    /// <summary>Stops all actors without letting them process more messages, and returns the actor system to the
    /// pool.</summary>
    public void Clear()
    {
        _program = null;
        Stop((ActorRefWithCell)((ExtendedActorSystem)System).Guardian);
        Settle();
        t_free ??= new Stack<ProgramSeat>();
        if (t_free.Count < MostFree)
        {
            t_free.Push(this);
        }
    }

    private static void Stop(ActorRefWithCell parent)
    {
        foreach (var child in parent.Children.OfType<ActorRefWithCell>().ToList())
        {
            child.Stop();
            Stop(child);
        }
    }

    // Runs the deferred mailboxes outside the simulation. Scheduling the guardian actors inside it would consume the
    // seed's random numbers, so a reused actor system would give a different run than a new one.
    private void Settle()
    {
        while (_left.TryDequeue(out var mailbox))
        {
            mailbox.Run();
        }
    }
}

/// <summary>Creates the dispatcher that routes actor turns to the simulated daemon. Akka loads this class by name from
/// the configuration.</summary>
internal sealed class ProgramDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly ProgramDispatcher _dispatcher;

    public ProgramDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites)
    {
        var seat = prerequisites.Settings.Setup.Get<ProgramSeat>().Value;

        // Akka does not pass setup objects to schedulers, so connect the scheduler here.
        ((ProgramScheduler)prerequisites.Scheduler).Seat = seat;
        _dispatcher = new ProgramDispatcher(this, seat) { Throughput = config.GetInt("throughput") };
    }

    public override MessageDispatcher Dispatcher() => _dispatcher;
}

/// <summary>An Akka dispatcher that queues actor turns in the simulation instead of running them on a thread
/// pool.</summary>
internal sealed class ProgramDispatcher(MessageDispatcherConfigurator configurator, ProgramSeat seat)
    : MessageDispatcher(configurator)
{
    protected override void ExecuteTask(IRunnable run) => seat.Post(run);

    protected override void Shutdown()
    {
    }
}
