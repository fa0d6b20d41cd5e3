using Akka.Actor;
using Akka.Dispatch;
using Ha.Actors.Runtime;

namespace Ha.Simulation.Daemons;

/// <summary>One run of the daemon on a simulated host: an actor system whose actors and timers run on the simulation's
/// event loop. The daemon can be suspended, as by SIGSTOP or a hypervisor, and its wall clock can jump. It can be
/// killed at any time without its actors being notified.</summary>
public sealed class SimulatedDaemon : IDisposable
{
    private readonly SimulatedScheduler _world;
    private readonly TimeSpan _startedAt;
    private readonly SimulatedActorSystem _actorSystem;
    private readonly CancellationTokenSource _end = new();
    private readonly List<Action> _held = [];
    private readonly List<CallbackRef> _subscribers = [];

    /// <summary>Starts a daemon at the current virtual time.</summary>
    public SimulatedDaemon(SimulatedScheduler world)
    {
        _world = world;
        _startedAt = world.Now;
        _actorSystem = SimulatedActorSystem.Rent(this);
    }

    /// <summary>The daemon's actor system.</summary>
    public ActorSystem System => _actorSystem.System;

    /// <summary>A token that is canceled when the daemon is killed.</summary>
    public CancellationToken End => _end.Token;

    /// <summary>True while the daemon is suspended.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>The total offset by which the host's wall clock has been stepped.</summary>
    public TimeSpan WallClockJump { get; set; }

    /// <summary>The number of timers that have neither fired nor been canceled.</summary>
    public int Timers { get; private set; }

    /// <summary>The monotonic time since this daemon started. As in production, it is not comparable between
    /// daemons.</summary>
    public TimeSpan Now => _world.Now - _startedAt;

    /// <summary>The host's time of day.</summary>
    public DateTimeOffset WallClock => _world.WallClock + WallClockJump;

    /// <summary>Subscribes to events of one type on Akka's event stream. The callback runs synchronously, inside the
    /// actor that publishes the event.</summary>
    public void Subscribe<T>(Action<T> callback)
    {
        var listener = new CallbackRef(System, happened => callback((T)happened));
        _subscribers.Add(listener);
        System.EventStream.Subscribe(listener, typeof(T));
    }

    /// <summary>Suspends the daemon. None of its actors or timers run until it resumes.</summary>
    public void Pause()
    {
        IsPaused = true;
        _world.Withdraw(this).ForEach(Post);
    }

    /// <summary>Resumes the daemon and releases, in order, everything that became due while it was suspended.</summary>
    public void Resume()
    {
        IsPaused = false;
        var held = _held.ToList();
        _held.Clear();
        held.ForEach(action => action());
    }

    /// <summary>Kills the daemon. Its actors process no more messages, and its pending timers never fire.</summary>
    public void Kill()
    {
        _end.Cancel();
        _world.Withdraw(this).ForEach(Post);
        Resume();
    }

    /// <summary>Kills the daemon and returns its actor system to the pool. Call this only after the simulation has
    /// finished.</summary>
    public void Dispose()
    {
        Kill();
        _subscribers.ForEach(listener => System.EventStream.Unsubscribe(listener));
        _actorSystem.Release();
        _end.Dispose();
    }

    internal void Post(IRunnable turn)
    {
        if (_end.IsCancellationRequested)
        {
            _actorSystem.Defer(turn);
        }
        else if (IsPaused)
        {
            _held.Add(() => Post(turn));
        }
        else
        {
            _world.Post(this, turn);
        }
    }

    internal void After(TimeSpan delay, ICancelable? cancelable, Action callback)
    {
        var isDone = false;
        Timers++;
        var timer = _world.After(delay, () =>
        {
            Leave();
            Do(callback);
        });
        cancelable?.Token.Register(() =>
        {
            Leave();
            timer.Cancel();
        });

        void Leave()
        {
            Timers -= isDone ? 0 : 1;
            isDone = true;
        }
    }

    private void Do(Action action)
    {
        if (IsPaused)
        {
            _held.Add(() => Do(action));
        }
        else if (!_end.IsCancellationRequested)
        {
            action();
        }
    }
}
