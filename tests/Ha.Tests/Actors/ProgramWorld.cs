using Akka.Actor;
using Ha.Simulation;
using Ha.Simulation.Daemons;

namespace Ha.Tests.Actors;

/// <summary>Actors that do what they are told, in one simulated program.</summary>
internal sealed class ProgramWorld
{
    public ProgramWorld(int seed = 1)
    {
        Time = new SimulatedScheduler(seed);
        Program = new SimulatedDaemon(Time);
    }

    public SimulatedScheduler Time { get; }

    public SimulatedDaemon Program { get; }

    public List<string> Said { get; } = [];

    /// <summary>An actor that runs functions, and remembers texts.</summary>
    public IActorRef Spawn(string name) => Program.System.ActorOf(Props.Create(() => new Doer(Said)), name);

    internal sealed record Do(Action<IActorContext, ITimerScheduler> Work);

    internal sealed record Hurry(string Text) : Ha.Actors.Runtime.IUrgent;

    private sealed class Doer(List<string> said) : UntypedActor, IWithTimers
    {
        public ITimerScheduler Timers { get; set; } = null!;

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                case Do what:
                    what.Work(Context, Timers);
                    break;
                case Hurry hurry:
                    said.Add(hurry.Text);
                    break;
                case string text:
                    said.Add(text);
                    break;
                default:
                    Unhandled(message);
                    break;
            }
        }
    }
}
