using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Ha.Actors.Runtime;

/// <summary>An Akka scheduler that sleeps until its next timer. Akka's default timer wheel ticks constantly, which
/// costs a few percent of a core, and fires 10 ms or more late.</summary>
/// <remarks>With <c>akka.scheduler.align-repeats</c>, all timers that repeat every second or less often fire at whole
/// seconds after their first time. They then share one wakeup.</remarks>
public sealed class ClockScheduler : SchedulerBase, IDisposable
{
    private readonly long _start = TimeProvider.System.GetTimestamp();
    private readonly bool _alignsRepeats;
    private readonly TimerThread _thread;
    private volatile bool _isOver;

    /// <summary>Creates the scheduler. Akka calls this by reflection.</summary>
    public ClockScheduler(Config config, ILoggingAdapter log)
        : base(config, log)
    {
        _alignsRepeats = config.GetBoolean("akka.scheduler.align-repeats");
        _thread = new TimerThread(() => MonotonicClock);
    }

    /// <inheritdoc/>
    public override TimeSpan MonotonicClock => TimeProvider.System.GetElapsedTime(_start);

    /// <inheritdoc/>
    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    /// <inheritdoc/>
    protected override DateTimeOffset TimeNow => TimeProvider.System.GetUtcNow();

    /// <summary>Stops all timers from firing.</summary>
    public void Dispose()
    {
        _isOver = true;
        _thread.Dispose();
    }

    /// <inheritdoc/>
    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable)
    {
        // Deliver at once, which saves a wakeup.
        if (delay <= TimeSpan.Zero && !_isOver && cancelable is not { IsCancellationRequested: true })
        {
            receiver.Tell(message, sender);
            return;
        }

        Start(delay, null, () => receiver.Tell(message, sender), cancelable);
    }

    /// <inheritdoc/>
    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender,
        ICancelable? cancelable) =>
        Start(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable? cancelable) =>
        Start(delay, null, action, cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable? cancelable) =>
        Start(delay, null, action.Run, cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable? cancelable) =>
        Start(initialDelay, interval, action, cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable? cancelable) =>
        Start(initialDelay, interval, action.Run, cancelable);

    private void Start(TimeSpan delay, TimeSpan? interval, Action callback, ICancelable? cancelable) =>
        new ClockTimer(this, interval, callback, cancelable?.Token ?? default).WaitUntil(MonotonicClock + delay);

    // Repeats that were missed, as during a pause of the host, are not made up.
    private TimeSpan NextRepeat(TimeSpan dueAt, TimeSpan interval)
    {
        var next = dueAt + interval > MonotonicClock ? dueAt + interval : MonotonicClock + interval;
        var isAligned = _alignsRepeats && interval.TotalSeconds >= 1;
        return isAligned ? TimeSpan.FromSeconds(Math.Round(next.TotalSeconds)) : next;
    }

    private sealed class ClockTimer(
        ClockScheduler scheduler, TimeSpan? interval, Action callback, CancellationToken cancel)
    {
        private readonly Lock _gate = new();
        private CancellationTokenRegistration _cancellation;

        public void WaitUntil(TimeSpan dueAt)
        {
            lock (_gate)
            {
                var ticket = scheduler._thread.Add(dueAt, () => Fire(dueAt));
                _cancellation = cancel.Register(() => scheduler._thread.Remove(ticket));
            }
        }

        private void Fire(TimeSpan dueAt)
        {
            lock (_gate)
            {
                _cancellation.Unregister();
            }

            if (cancel.IsCancellationRequested)
            {
                return;
            }

            callback();
            if (interval is { } repeat)
            {
                WaitUntil(scheduler.NextRepeat(dueAt, repeat));
            }
        }
    }
}
