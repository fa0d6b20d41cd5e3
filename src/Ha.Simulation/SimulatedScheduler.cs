using Akka.Dispatch;
using Ha.Simulation.Programs;

namespace Ha.Simulation;

/// <summary>Virtual time in one thread. Among the turns that are ready the seed chooses, so that a seed is a
/// run.</summary>
public sealed class SimulatedScheduler
{
    private readonly Random _random;
    private readonly List<(SimulatedProgram Program, IRunnable Turn)> _ready = [];
    private readonly PriorityQueue<SimulatedTimer, (TimeSpan At, long Order)> _timers = new();
    private readonly DateTimeOffset _epoch = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private Thread? _thread;
    private volatile string? _stranger;
    private long _order;

    /// <summary>A world at time zero.</summary>
    public SimulatedScheduler(int seed) => _random = new Random(seed);

    /// <summary>Time since the world began.</summary>
    public TimeSpan Now { get; private set; }

    /// <summary>The time of day where nobody touched the clock.</summary>
    public DateTimeOffset WallClock => _epoch + Now;

    /// <summary>How many turns and timers have run.</summary>
    public long Steps { get; private set; }

    /// <summary>Calls a function after a delay, outside of any program.</summary>
    public SimulatedTimer After(TimeSpan delay, Action callback)
    {
        var timer = new SimulatedTimer(callback);
        _timers.Enqueue(timer, (Now + (delay < TimeSpan.Zero ? TimeSpan.Zero : delay), _order++));
        return timer;
    }

    /// <summary>A task that ends after a delay of virtual time, for simulated hands.</summary>
    public Task Delay(TimeSpan delay, CancellationToken cancel = default)
    {
        // What waits for it goes on in the same step.
        var source = new TaskCompletionSource();
        var registration = cancel.CanBeCanceled ? cancel.Register(() => source.TrySetCanceled(cancel)) : default;
        After(delay, () =>
        {
            registration.Dispose();
            source.TrySetResult();
        });
        return source.Task;
    }

    /// <summary>Lets time pass.</summary>
    public void RunFor(TimeSpan length)
    {
        var until = Now + length;
        Run(() => Step(until));
        Now = until;
    }

    /// <summary>Goes on until <paramref name="condition"/> is true; false when that did not come in time.</summary>
    public bool RunUntil(Func<bool> condition, TimeSpan limit)
    {
        var until = Now + limit;
        var isReached = false;
        Run(() => !(isReached = condition()) && Step(until));
        if (isReached)
        {
            return true;
        }

        Now = until;
        return condition();
    }

    /// <summary>Goes on until nothing is ready; time stands still.</summary>
    public void RunUntilIdle() => Run(() => Step(Now));

    /// <summary>A program wants a turn.</summary>
    internal void Post(SimulatedProgram program, IRunnable turn)
    {
        if (_thread is { } thread && thread != Thread.CurrentThread)
        {
            // An Ask or a Task.Run, most likely: the same seed would not be the same run.
            _stranger = Environment.StackTrace;
            return;
        }

        _ready.Add((program, turn));
    }

    /// <summary>Turns that a program has not taken yet, in the order in which it wanted them; they are taken back.
    /// </summary>
    internal List<IRunnable> Withdraw(SimulatedProgram program)
    {
        var turns = _ready.Where(one => one.Program == program).Select(one => one.Turn).ToList();
        _ready.RemoveAll(one => one.Program == program);
        return turns;
    }

    // Tasks that end go on at once and in this thread, but only where no context is current.
    private void Run(Func<bool> step)
    {
        var (before, thread) = (SynchronizationContext.Current, _thread);
        SynchronizationContext.SetSynchronizationContext(null);
        _thread = Thread.CurrentThread;
        try
        {
            while (step())
            {
                if (_stranger is { } trace)
                {
                    throw new InvalidOperationException($"a program of a simulation went on in another thread:\n{trace}");
                }
            }
        }
        finally
        {
            _thread = thread;
            SynchronizationContext.SetSynchronizationContext(before);
        }
    }

    private bool Step(TimeSpan until)
    {
        if (_ready.Count > 0)
        {
            var index = _random.Next(_ready.Count);
            var turn = _ready[index].Turn;
            _ready[index] = _ready[^1];
            _ready.RemoveAt(_ready.Count - 1);
            turn.Run();
        }
        else if (_timers.TryPeek(out var timer, out var key) && key.At <= until)
        {
            _timers.Dequeue();
            if (timer.IsCancelled)
            {
                return true;
            }

            Now = key.At > Now ? key.At : Now;
            timer.Callback();
        }
        else
        {
            return false;
        }

        Steps++;
        return true;
    }
}

/// <summary>Something that happens later.</summary>
public sealed class SimulatedTimer(Action callback)
{
    internal Action Callback => callback;

    internal bool IsCancelled { get; private set; }

    /// <summary>Calls it off.</summary>
    public void Cancel() => IsCancelled = true;
}
