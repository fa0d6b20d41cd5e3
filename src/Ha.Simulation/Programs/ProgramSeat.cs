using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Dispatch;

namespace Ha.Simulation.Programs;

/// <summary>The actor system in which a program sits. What Akka makes from configuration by name finds the program
/// here.</summary>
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

    /// <summary>More are not in use at once, but in the worst runs.</summary>
    private const int MostFree = 16;

    // One is made in 2 ms, and a run needs several.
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

    /// <summary>A seat like a new one.</summary>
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

    /// <summary>A turn that is not the world's. Work beside actors is forgotten.</summary>
    public void Keep(IRunnable turn)
    {
        if (turn is Mailbox mailbox)
        {
            _left.Enqueue(mailbox);
        }
    }

    /// <summary>Its actors end, and read nothing any more; then it is free.</summary>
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

    // The guardians' own turns are not the world's: they would draw from the seed's random numbers, and a seat that was
    // used would not be like a new one.
    private void Settle()
    {
        while (_left.TryDequeue(out var mailbox))
        {
            mailbox.Run();
        }
    }
}

/// <summary>Named in the configuration: gives turns to the program.</summary>
internal sealed class ProgramDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly ProgramDispatcher _dispatcher;

    public ProgramDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites)
    {
        var seat = prerequisites.Settings.Setup.Get<ProgramSeat>().Value;

        // Schedulers are made without the setup.
        ((ProgramScheduler)prerequisites.Scheduler).Seat = seat;
        _dispatcher = new ProgramDispatcher(this, seat) { Throughput = config.GetInt("throughput") };
    }

    public override MessageDispatcher Dispatcher() => _dispatcher;
}

internal sealed class ProgramDispatcher(MessageDispatcherConfigurator configurator, ProgramSeat seat)
    : MessageDispatcher(configurator)
{
    protected override void ExecuteTask(IRunnable run) => seat.Post(run);

    protected override void Shutdown()
    {
    }
}
