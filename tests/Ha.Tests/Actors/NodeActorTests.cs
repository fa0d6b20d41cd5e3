using Akka.Actor;
using Akka.Event;
using Ha.Actors;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Tests.Actors;

public sealed class NodeActorTests : PatientTestKit
{
    private readonly List<string> _failures = [];

    [Fact]
    public void It_passes_on_what_is_for_the_replica_and_the_answer_goes_to_who_asked()
    {
        var node = Start();
        ExpectMsg<ReplicaEvent.StateChanged>();
        var asked = new ReplicaMessage.Propose("r1", "ana", new CibChange.SetProperty("a", "b", ""), TimeSpan.FromMilliseconds(50));
        node.Tell(asked);
        var answer = ExpectMsg<ChangeAnswer>();
        Assert.Same(asked, answer.Request);
        Assert.IsType<ChangeOutcome.Fail>(answer.Outcome);
        Assert.Empty(_failures);
    }

    [Fact]
    public void When_one_actor_fails_the_program_is_told_to_end()
    {
        var node = Start();
        ExpectMsg<ReplicaEvent.StateChanged>();
        Sys.ActorSelection(node.Path / "fencer").Tell(Kill.Instance);
        AwaitCondition(() => _failures.Count > 0);
        Assert.StartsWith("its internal component 'fencer' failed: ", Assert.Single(_failures), StringComparison.Ordinal);
    }

    [Fact]
    public void What_nobody_knows_is_said()
    {
        Sys.EventStream.Subscribe(TestActor, typeof(UnhandledMessage));
        var node = Start();
        ExpectMsg<ReplicaEvent.StateChanged>();
        Sys.ActorSelection(node.Path / "coordinator").Tell("what?");
        Assert.Equal("what?", ExpectMsg<UnhandledMessage>().Message);
        node.Tell("who?");
        Assert.Equal("who?", ExpectMsg<UnhandledMessage>().Message);
    }

    private IActorRef Start()
    {
        var config = new ReplicaConfig("n1", "n1-1", "cluster", TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(10), 0);
        var none = new NoAgents();
        var hands = new NodePorts(config, new NoLink(), new EmptyStore(), none, none)
        {
            Watcher = TestActor, Random = new Random(1), Fail = _failures.Add,
        };
        return Sys.ActorOf(Props.Create(() => new NodeActor(hands)), "n1");
    }
}
