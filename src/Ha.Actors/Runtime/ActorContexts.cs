using Akka.Actor;

namespace Ha.Actors.Runtime;

/// <summary>Time and work for actors. Both are the simulated world's in a simulation, so actors take them from here
/// alone.</summary>
internal static class ActorContexts
{
    extension(IActorContext context)
    {
        /// <summary>Time since the program's start, which never goes back.</summary>
        public TimeSpan Now => context.System.Scheduler.MonotonicClock;

        /// <summary>The time of day, for display and for date rules alone.</summary>
        public DateTimeOffset WallClock => context.System.Scheduler.Now;

        /// <summary>Starts work that may wait or block, beside the actor; its end comes back as a message.</summary>
        public void Run<T>(Func<Task<T>> work, Func<T, object> onDone, Func<Exception, object> onFault)
        {
            var self = context.Self;
            async Task<T> Begin() => await work(); // What is thrown at once is a fault, too.
            context.Dispatcher.Schedule(() => Begin().PipeTo(self, self, onDone, onFault));
        }
    }
}
