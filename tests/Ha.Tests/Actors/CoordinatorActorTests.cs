using Akka.Actor;
using Ha.Actors.Coordination;
using Ha.Actors.Replication;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Tests.InformationBase;

namespace Ha.Tests.Actors;

/// <summary>The coordinator alone, with the test as its replica.</summary>
public sealed class CoordinatorActorTests : PatientTestKit
{
    private const string File = """
        cluster.name = one
        nodes.n1.id = 1
        fencing.power.agent = fence_lab
        resources.server.agent = "ocf:lab:a"
        """;

    [Fact]
    public void An_intent_is_valid_only_in_its_epoch_and_is_planned_again_in_the_next()
    {
        var replica = TestActor;
        var coordinator = Sys.ActorOf(Props.Create(() => new CoordinatorActor(replica, "x", false, _ => false)));
        ExpectMsg<ReplicaMessage.Subscribe>();

        coordinator.Tell(StartOf(epoch: 3));
        var first = ExpectMsg<ReplicaMessage.Propose>();
        Assert.IsType<CibChange.RecordIntent>(first.Change);
        Assert.Equal(3, first.OnlyInEpoch);

        coordinator.Tell(StartOf(epoch: 5));
        coordinator.Tell(new ChangeAnswer(first, new ChangeOutcome.Fail("the epoch has ended") { IsLate = true }));
        var second = ExpectMsg<ReplicaMessage.Propose>();
        Assert.IsType<CibChange.RecordIntent>(second.Change);
        Assert.Equal(5, second.OnlyInEpoch);
    }

    private static ReplicaEvent.StateChanged StartOf(long epoch)
    {
        CibChange[] changes =
        [
            new CibChange.SetConfiguration(ClusterFileReader.ReadText(File).Configuration!, "", null, ""),
            new CibChange.StartEpoch(epoch, [new EpochMember("n1", "x")], ["n1"], "n1", [], 1000),
            Samples.Joined("n1", "x.0"),
        ];
        var cib = changes.Aggregate(Cib.Empty, (before, change) => CibChanges.Apply(before, change).Cib);
        return new(new ReplicaView("n1", cib, new EpochState.Active(epoch, ["n1"], "n1"), epoch, ["n1"]), []);
    }
}
