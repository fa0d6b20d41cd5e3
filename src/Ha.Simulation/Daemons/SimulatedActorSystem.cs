using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Dispatch;

namespace Ha.Simulation.Daemons;

/// <summary>A reusable actor system that hosts one simulated daemon at a time. Akka creates the scheduler and the
/// dispatcher by class name, so they cannot be given arguments. This class is therefore also an Akka setup object,
/// through which they find the current daemon.</summary>
internal sealed class SimulatedActorSystem : Setup
{
    private static readonly Config s_config = ConfigurationFactory.ParseString(
        """
        akka {
          loggers = []
          loglevel = DEBUG
          stdout-loglevel = OFF
          log-dead-letters = off
          scheduler.implementation = "Ha.Simulation.Daemons.DaemonScheduler, Ha.Simulation"
          actor {
            guardian-supervisor-strategy = "Akka.Actor.StoppingSupervisorStrategy"
            default-dispatcher { type = "Ha.Simulation.Daemons.DaemonDispatcherConfigurator, Ha.Simulation", throughput = 64 }
            internal-dispatcher { type = "Ha.Simulation.Daemons.DaemonDispatcherConfigurator, Ha.Simulation", throughput = 64 }
            default-mailbox { mailbox-type = "Ha.Actors.Runtime.UrgentFirstMailbox, Ha.Actors", mailbox-capacity = 65536 }
          }
          coordinated-shutdown {
            run-by-clr-shutdown-hook = off
            run-by-actor-system-terminate = off
            terminate-actor-system = off
          }
        }
        """);

    /// <summary>The maximum number of idle actor systems that each thread keeps for reuse. Very few runs need
    /// more.</summary>
    private const int MaxPooled = 16;

    // Pooled because creating an actor system takes 2 ms and each run needs several.
    [ThreadStatic]
    private static Stack<SimulatedActorSystem>? t_free;

    private readonly Queue<Mailbox> _deferred = new();
    private SimulatedDaemon? _daemon;

    private SimulatedActorSystem()
    {
        System = ActorSystem.Create("ha", BootstrapSetup.Create().WithConfig(s_config).And(this));
        RunDeferred();
    }

    public ActorSystem System { get; }

    public SimulatedDaemon Daemon => _daemon ?? throw new InvalidOperationException("nobody sits here");

    /// <summary>Returns a clean actor system for the daemon, from the pool if possible.</summary>
    public static SimulatedActorSystem Rent(SimulatedDaemon daemon)
    {
        var seat = t_free?.TryPop(out var free) is true ? free : new SimulatedActorSystem();
        seat._daemon = daemon;
        return seat;
    }

    public void Post(IRunnable turn)
    {
        if (_daemon is { } program)
        {
            program.Post(turn);
        }
        else
        {
            Defer(turn);
        }
    }

    /// <summary>Sets aside a mailbox run that must happen outside the simulation, during cleanup. Other work items are
    /// dropped.</summary>
    public void Defer(IRunnable turn)
    {
        if (turn is Mailbox mailbox)
        {
            _deferred.Enqueue(mailbox);
        }
    }

    /// <summary>Stops all actors without letting them process more messages, and returns the actor system to the
    /// pool.</summary>
    public void Release()
    {
        _daemon = null;
        Stop((ActorRefWithCell)((ExtendedActorSystem)System).Guardian);
        RunDeferred();
        t_free ??= new Stack<SimulatedActorSystem>();
        if (t_free.Count < MaxPooled)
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

    // Runs the deferred mailboxes directly, not through the simulation's event loop. The event loop would spend the
    // seed's random numbers on Akka's guardian actors, and a reused actor system would then give a different run than a
    // new one.
    private void RunDeferred()
    {
        while (_deferred.TryDequeue(out var mailbox))
        {
            mailbox.Run();
        }
    }
}

/// <summary>Creates the dispatcher that passes the actors' mailbox runs to the simulated daemon. Akka loads this class
/// by name from the configuration.</summary>
internal sealed class DaemonDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly DaemonDispatcher _dispatcher;

    public DaemonDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites)
    {
        var seat = prerequisites.Settings.Setup.Get<SimulatedActorSystem>().Value;

        // Akka does not pass setup objects to schedulers, so connect the scheduler here.
        ((DaemonScheduler)prerequisites.Scheduler).Owner = seat;
        _dispatcher = new DaemonDispatcher(this, seat) { Throughput = config.GetInt("throughput") };
    }

    public override MessageDispatcher Dispatcher() => _dispatcher;
}

/// <summary>An Akka dispatcher that queues mailbox runs in the simulation's event loop instead of running them on a
/// thread pool.</summary>
internal sealed class DaemonDispatcher(MessageDispatcherConfigurator configurator, SimulatedActorSystem seat)
    : MessageDispatcher(configurator)
{
    protected override void ExecuteTask(IRunnable run) => seat.Post(run);

    protected override void Shutdown()
    {
    }
}
