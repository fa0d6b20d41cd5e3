using Akka.Actor;

namespace Ha.Actors.Runtime;

/// <summary>Extension members that give actors their clocks and run their background work. Actors must not use other
/// clocks or start tasks directly, because the simulation could not control those.</summary>
public static class ActorContexts
{
    extension(IActorContext context)
    {
        /// <summary>The monotonic time since the daemon started.</summary>
        public TimeSpan Now => context.System.Scheduler.MonotonicClock;

        /// <summary>The wall-clock time. Use it only for display and for date rules.</summary>
        public DateTimeOffset WallClock => context.System.Scheduler.Now;

        /// <summary>Runs asynchronous or blocking work outside the actor, and sends the result or the exception back to
        /// the actor as a message.</summary>
        public void Run<T>(Func<Task<T>> work, Func<T, object> onDone, Func<Exception, object> onFault)
        {
            var self = context.Self;
            async Task<T> Begin() => await work(); // Turns a synchronous exception into a faulted task.
            context.Dispatcher.Schedule(() => Begin().PipeTo(self, self, onDone, onFault));
        }
    }
}
