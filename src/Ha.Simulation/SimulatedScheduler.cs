using Akka.Dispatch;
using Ha.Simulation.Daemons;

namespace Ha.Simulation;

/// <summary>The single-threaded event loop of the simulation, which runs in virtual time. It executes timers and actor
/// turns; a turn is one run of an actor's mailbox. When several turns are ready, a seeded random generator picks the
/// next one, so the seed fully determines the run.</summary>
public sealed class SimulatedScheduler
{
    private readonly Random _random;
    private readonly List<(SimulatedDaemon Program, IRunnable Turn)> _ready = [];
    private readonly PriorityQueue<SimulatedTimer, (TimeSpan At, long Order)> _timers = new();
    private readonly DateTimeOffset _epoch = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private Thread? _thread;
    private volatile string? _foreignThreadStack;
    private long _order;

    /// <summary>Creates a scheduler at virtual time zero.</summary>
    public SimulatedScheduler(int seed) => _random = new Random(seed);

    /// <summary>The virtual time since the simulation began.</summary>
    public TimeSpan Now { get; private set; }

    /// <summary>The true time of day, without any host's clock offset.</summary>
    public DateTimeOffset WallClock => _epoch + Now;

    /// <summary>The number of timers and actor turns (mailbox runs) that have been executed.</summary>
    public long Steps { get; private set; }

    /// <summary>Schedules a callback after a virtual delay. The callback belongs to no daemon, so pausing or killing
    /// one does not affect it.</summary>
    public SimulatedTimer After(TimeSpan delay, Action callback)
    {
        var timer = new SimulatedTimer(callback);
        _timers.Enqueue(timer, (Now + (delay < TimeSpan.Zero ? TimeSpan.Zero : delay), _order++));
        return timer;
    }

    /// <summary>Returns a task that completes after a virtual delay, for use by simulated agents and disks.</summary>
    public Task Delay(TimeSpan delay, CancellationToken cancel = default)
    {
        // Continuations run synchronously, within the same simulation step.
        var source = new TaskCompletionSource();
        var registration = cancel.CanBeCanceled ? cancel.Register(() => source.TrySetCanceled(cancel)) : default;
        After(delay, () =>
        {
            registration.Dispose();
            source.TrySetResult();
        });
        return source.Task;
    }

    /// <summary>Runs the simulation for the given virtual time.</summary>
    public void RunFor(TimeSpan length)
    {
        var until = Now + length;
        Run(() => Step(until));
        Now = until;
    }

    /// <summary>Runs the simulation until <paramref name="condition"/> is true. Returns false if the time limit passes
    /// first.</summary>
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

    /// <summary>Runs everything that is ready, without advancing time.</summary>
    public void RunUntilIdle() => Run(() => Step(Now));

    /// <summary>Queues one run of an actor's mailbox for a daemon.</summary>
    internal void Post(SimulatedDaemon daemon, IRunnable turn)
    {
        if (_thread is { } thread && thread != Thread.CurrentThread)
        {
            // A call from another thread, most likely caused by Ask or Task.Run, would make the run nondeterministic.
            // Save the stack trace so that the event loop can throw.
            _foreignThreadStack = Environment.StackTrace;
            return;
        }

        _ready.Add((daemon, turn));
    }

    /// <summary>Removes a daemon's queued mailbox runs from the ready list and returns them.</summary>
    internal List<IRunnable> Withdraw(SimulatedDaemon daemon)
    {
        var turns = _ready.Where(one => one.Program == daemon).Select(one => one.Turn).ToList();
        _ready.RemoveAll(one => one.Program == daemon);
        return turns;
    }

    // Task continuations run inline on this thread only if there is no synchronization context, so clear it while the
    // loop runs.
    private void Run(Func<bool> step)
    {
        var (before, thread) = (SynchronizationContext.Current, _thread);
        SynchronizationContext.SetSynchronizationContext(null);
        _thread = Thread.CurrentThread;
        try
        {
            while (step())
            {
                if (_foreignThreadStack is { } trace)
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

/// <summary>A callback that is scheduled for a later virtual time.</summary>
public sealed class SimulatedTimer(Action callback)
{
    internal Action Callback => callback;

    internal bool IsCancelled { get; private set; }

    /// <summary>Prevents the callback from running.</summary>
    public void Cancel() => IsCancelled = true;
}
