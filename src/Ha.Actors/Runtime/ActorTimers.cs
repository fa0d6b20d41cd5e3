using Akka.Actor;

namespace Ha.Actors.Runtime;

/// <summary>Timer helpers for actors. A delay computed from a deadline can be negative by the time the timer is
/// set.</summary>
public static class ActorTimers
{
    extension(ITimerScheduler timers)
    {
        /// <summary>Schedules a single message to the actor, replacing any pending timer with the same key.</summary>
        /// <param name="key">The timer's key.</param>
        /// <param name="message">The message to send.</param>
        /// <param name="delay">The delay. A negative delay is treated as zero, because Akka would throw and stop the
        /// actor.</param>
        public void After(object key, object message, TimeSpan delay) =>
#pragma warning disable RS0030 // Here it cannot be negative.
            timers.StartSingleTimer(key, message, delay < TimeSpan.Zero ? TimeSpan.Zero : delay);
#pragma warning restore RS0030
    }
}
