using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Ha.Actors.Runtime;

/// <summary>An Akka scheduler based on .NET timers. Akka's default timer wheel ticks constantly, which costs a few
/// percent of a core, and fires 10 ms or more late.</summary>
/// <remarks>With <c>akka.scheduler.align-repeats</c>, all timers that repeat every second or less often fire at whole
/// seconds after their first time. They then share one wakeup.</remarks>
public sealed class ClockScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log), IDisposable
{
    private readonly long _start = TimeProvider.System.GetTimestamp();
    private readonly bool _alignsRepeats = config.GetBoolean("akka.scheduler.align-repeats");
    private volatile bool _isOver;

    /// <inheritdoc/>
    public override TimeSpan MonotonicClock => TimeProvider.System.GetElapsedTime(_start);

    /// <inheritdoc/>
    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    /// <inheritdoc/>
    protected override DateTimeOffset TimeNow => TimeProvider.System.GetUtcNow();

    /// <summary>Stops all timers from firing.</summary>
    public void Dispose() => _isOver = true;

    /// <inheritdoc/>
    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable)
    {
        // Deliver at once: a timer would wait for the next tick of the coarse system clock.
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
        new ClockTimer(this, delay, interval, callback).Start(cancelable);

    // One scheduled callback. A running Timer references this object as its state, and this object references the
    // Timer. Without that cycle, an otherwise unreferenced Timer would be garbage collected and never fire.
    private sealed class ClockTimer
    {
        private static readonly TimeSpan s_leastWait = TimeSpan.FromMilliseconds(1);

        // A .NET timer rejects more than 49 days, and a time rule can be years away.
        private static readonly TimeSpan s_longestWait = TimeSpan.FromDays(1);

        // Waits and intervals of at least s_longWait are extended by s_allowance, so that the timer does not fire
        // early. An early timer must be set again, and each firing wakes three threads.
        private static readonly TimeSpan s_longWait = TimeSpan.FromSeconds(1);
        private static readonly TimeSpan s_allowance = TimeSpan.FromMilliseconds(5);

        private readonly ClockScheduler _scheduler;
        private readonly TimeSpan? _interval;
        private readonly Action _callback;
        private readonly Timer _timer;
        private TimeSpan _dueAt;
        private CancellationTokenRegistration _cancelled;

        public ClockTimer(ClockScheduler scheduler, TimeSpan delay, TimeSpan? interval, Action callback)
        {
            _scheduler = scheduler;
            _dueAt = scheduler.MonotonicClock + delay;
            _interval = interval;
            _callback = callback;
            _timer = new Timer(
                static state => ((ClockTimer)state!).Fire(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public void Start(ICancelable? cancelable)
        {
            if (cancelable is not null)
            {
                _cancelled = cancelable.Token.Register(_timer.Dispose);
            }

            Wait();
        }

        // .NET timers use a coarse clock and can fire a few milliseconds early. In that case, wait for the remainder.
        private void Fire()
        {
            if (_scheduler._isOver)
            {
                return;
            }

            if (_scheduler.MonotonicClock < _dueAt)
            {
                Wait();
                return;
            }

            if (_interval is { } interval)
            {
                _callback();
                _dueAt += interval;
                if (_scheduler._alignsRepeats && interval >= s_longWait)
                {
                    _dueAt = TimeSpan.FromSeconds(Math.Round(_dueAt.TotalSeconds));
                }

                Wait();
                return;
            }

            _cancelled.Unregister();
            _timer.Dispose();
            _callback();
        }

        private void Wait()
        {
            var left = _dueAt - _scheduler.MonotonicClock;
            left += (_interval ?? left) < s_longWait ? TimeSpan.Zero : s_allowance;
            left = left < s_longestWait ? left : s_longestWait;
            try
            {
                _timer.Change(left < s_leastWait ? s_leastWait : left, Timeout.InfiniteTimeSpan);
            }
            catch (ObjectDisposedException)
            {
                // The timer was canceled concurrently.
            }
        }
    }
}
