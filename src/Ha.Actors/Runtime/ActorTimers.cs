using Akka.Actor;

namespace Ha.Actors.Runtime;

/// <summary>Timers of actors, for delays that were reckoned from a clock: it goes on meanwhile.</summary>
public static class ActorTimers
{
    extension(ITimerScheduler timers)
    {
        /// <summary>Tells the actor something once, in place of what was to come under the same key.</summary>
        /// <param name="key">What the timer is called.</param>
        /// <param name="message">What is told.</param>
        /// <param name="delay">Now, where it is over already: Akka refuses such a delay, and would end the
        /// actor.</param>
        public void After(object key, object message, TimeSpan delay) =>
#pragma warning disable RS0030 // Here it cannot be negative.
            timers.StartSingleTimer(key, message, delay < TimeSpan.Zero ? TimeSpan.Zero : delay);
#pragma warning restore RS0030
    }
}
