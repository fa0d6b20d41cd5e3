using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Ha.Simulation.Daemons;

/// <summary>The Akka scheduler of a simulated daemon: it provides the daemon's clocks and runs its timers in virtual
/// time. Akka loads this class by name from the configuration.</summary>
internal sealed class DaemonScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log)
{
    public SimulatedActorSystem Owner { get; set; } = null!;

    public override TimeSpan MonotonicClock => Daemon.Now;

    public override TimeSpan HighResMonotonicClock => Daemon.Now;

    protected override DateTimeOffset TimeNow => Daemon.WallClock;

    private SimulatedDaemon Daemon => Owner.Daemon;

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Daemon.After(delay, cancelable, () => receiver.Tell(message, sender));

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender,
        ICancelable? cancelable) =>
        Repeat(initialDelay, interval, cancelable, () => receiver.Tell(message, sender));

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable? cancelable) =>
        Daemon.After(delay, cancelable, action);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable? cancelable) =>
        Daemon.After(delay, cancelable, action.Run);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable? cancelable) =>
        Repeat(initialDelay, interval, cancelable, action);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable? cancelable) =>
        Repeat(initialDelay, interval, cancelable, action.Run);

    private void Repeat(TimeSpan delay, TimeSpan interval, ICancelable? cancelable, Action action) =>
        Daemon.After(delay, cancelable, () =>
        {
            action();
            if (cancelable is not { IsCancellationRequested: true })
            {
                Repeat(interval, interval, cancelable, action);
            }
        });
}
