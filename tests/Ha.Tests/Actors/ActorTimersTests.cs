using Akka.Actor;
using Ha.Actors.Runtime;

namespace Ha.Tests.Actors;

public sealed class ActorTimersTests : PatientTestKit
{
    [Theory]
    [InlineData(-1)]              // the clock went on by a tick while the delay was reckoned
    [InlineData(long.MinValue)]
    [InlineData(0)]
    public void A_delay_that_is_over_comes_at_once_and_ends_nobody(long ticks)
    {
        var actor = Sys.ActorOf(Props.Create(() => new Waiting(TestActor)));
        actor.Tell(TimeSpan.FromTicks(ticks));
        ExpectMsg("over");
        actor.Tell(TimeSpan.FromTicks(ticks));
        ExpectMsg("over");
    }

    private sealed class Waiting(IActorRef told) : UntypedActor, IWithTimers
    {
        public ITimerScheduler Timers { get; set; } = null!;

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                case TimeSpan delay:
                    Timers.After("wait", "over", delay);
                    break;
                default:
                    told.Tell(message);
                    break;
            }
        }
    }
}
