using Akka.Actor;
using Akka.Dispatch;
using Ha.Actors.Runtime;

namespace Ha.Simulation.Programs;

/// <summary>One program on one host: an actor system whose turns and timers are the world's. It can be paused, as a
/// process is by a signal or a host by its hypervisor, its wall clock can jump, and it can be gone at any time: then no
/// actor hears of that.</summary>
public sealed class SimulatedProgram : IDisposable
{
    private readonly SimulatedScheduler _world;
    private readonly TimeSpan _startedAt;
    private readonly ProgramSeat _seat;
    private readonly CancellationTokenSource _end = new();
    private readonly List<Action> _held = [];
    private readonly List<CallbackRef> _heard = [];

    /// <summary>A program starts now.</summary>
    public SimulatedProgram(SimulatedScheduler world)
    {
        _world = world;
        _startedAt = world.Now;
        _seat = ProgramSeat.Take(this);
    }

    /// <summary>Its actors.</summary>
    public ActorSystem System => _seat.System;

    /// <summary>Cancelled when it is gone.</summary>
    public CancellationToken End => _end.Token;

    /// <summary>It stands still.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>What was done to the host's wall clock.</summary>
    public TimeSpan WallClockJump { get; set; }

    /// <summary>Timers that are set and have neither gone off nor been called off.</summary>
    public int Timers { get; private set; }

    /// <summary>Since the program started, as everywhere: no program knows what time another one has.</summary>
    public TimeSpan Now => _world.Now - _startedAt;

    /// <summary>The host's time of day.</summary>
    public DateTimeOffset WallClock => _world.WallClock + WallClockJump;

    /// <summary>Calls a function with each event of a type that an actor publishes, in that actor's turn.</summary>
    public void Hear<T>(Action<T> callback)
    {
        var listener = new CallbackRef(System, happened => callback((T)happened));
        _heard.Add(listener);
        System.EventStream.Subscribe(listener, typeof(T));
    }

    /// <summary>It stands still: what it would do now, it does when it goes on.</summary>
    public void Pause()
    {
        IsPaused = true;
        _world.Withdraw(this).ForEach(Post);
    }

    /// <summary>All that became due meanwhile happens now, in its order.</summary>
    public void Resume()
    {
        IsPaused = false;
        var held = _held.ToList();
        _held.Clear();
        held.ForEach(action => action());
    }

    /// <summary>It is gone, between two turns: nothing that it waited for happens any more.</summary>
    public void Kill()
    {
        _end.Cancel();
        _world.Withdraw(this).ForEach(Post);
        Resume();
    }

    /// <summary>Nobody looks at it any more, nor runs its world: its actor system is used again.</summary>
    public void Dispose()
    {
        Kill();
        _heard.ForEach(listener => System.EventStream.Unsubscribe(listener));
        _seat.Clear();
        _end.Dispose();
    }

    internal void Post(IRunnable turn)
    {
        if (_end.IsCancellationRequested)
        {
            _seat.Keep(turn);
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
