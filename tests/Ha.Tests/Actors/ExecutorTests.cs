using Akka.Actor;
using Akka.TestKit;
using Ha.Actors;
using Ha.Actors.Execution;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Tests.InformationBase;

namespace Ha.Tests.Actors;

/// <summary>One executor alone: the test is its replica.</summary>
public sealed class ExecutorTests : PatientTestKit, IResourceAgents
{
    private readonly TestProbe _replica;
    private readonly IActorRef _executor;
    private EpochState.Active _epoch = new(3, ["n1"], "n1");

    public ExecutorTests()
    {
        _replica = CreateTestProbe();
        var config = new ReplicaConfig("n1", "x", "cluster", TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(10), 0);
        var hands = new NodePorts(config, new NoLink(), new EmptyStore(), this, new NoAgents())
        {
            Watcher = TestActor, Random = new Random(1), Fail = _ => { },
        };
        var replica = _replica.Ref;
        _executor = Sys.ActorOf(Props.Create(() => new ExecutorActor(replica, hands)));
        _replica.ExpectMsg<ReplicaMessage.Subscribe>();
    }

    [Fact]
    public void It_reports_once_in_an_epoch_and_again_when_that_was_refused()
    {
        Move([]);
        var first = _replica.ExpectMsg<ReplicaMessage.Propose>();
        Assert.Equal("x.0", Assert.IsType<CibChange.ReportNode>(first.Change).Incarnation);
        _replica.Reply(new ChangeAnswer(first, new ChangeOutcome.Fail("late") { IsLate = true }));
        var second = _replica.ExpectMsg<ReplicaMessage.Propose>();
        Assert.IsType<CibChange.ReportNode>(second.Change);
        Assert.NotEqual(first.RequestId, second.RequestId);

        // The first answer again, and the good one: there is nothing more to say.
        _replica.Reply(new ChangeAnswer(first, new ChangeOutcome.Fail("late")));
        _replica.Reply(new ChangeAnswer(second, new ChangeOutcome.Ok(3, 1)));
        Move([]);
        _replica.ExpectNoMsg(TimeSpan.FromMilliseconds(100));
    }

    [Fact]
    public void What_was_committed_is_run_and_its_result_proposed_until_it_is_taken()
    {
        Move([]);
        _replica.Reply(new ChangeAnswer(_replica.ExpectMsg<ReplicaMessage.Propose>(), new ChangeOutcome.Ok(3, 1)));
        Move([new CommittedChange(3, 2, "c1", "n1", Samples.Intent("n1", "vip", "start", "vip:1:0:x"), "")]);
        var result = _replica.ExpectMsg<ReplicaMessage.Propose>();
        var recorded = Assert.IsType<CibChange.RecordResult>(result.Change);
        Assert.Equal(("vip", 0), (recorded.ResourceId, recorded.Entry.ExitCode));

        _replica.Reply(new ChangeAnswer(result, new ChangeOutcome.Unknown(result.RequestId)));
        var again = _replica.ExpectMsg<ReplicaMessage.Propose>();
        Assert.Equal(recorded, again.Change);
        _replica.Reply(new ChangeAnswer(again, new ChangeOutcome.Ok(3, 4)));
        _replica.ExpectNoMsg(TimeSpan.FromMilliseconds(100));
    }

    [Fact]
    public void What_was_committed_in_another_epoch_is_not_run()
    {
        Move([new CommittedChange(2, 2, "c1", "n1", Samples.Intent("n1", "vip", "start", "vip:1:0:x"), "")]);
        Assert.IsType<CibChange.ReportNode>(_replica.ExpectMsg<ReplicaMessage.Propose>().Change);
        _replica.ExpectNoMsg(TimeSpan.FromMilliseconds(100));
    }

    [Fact]
    public void A_result_is_proposed_once_in_each_epoch_and_only_for_that_epoch()
    {
        Assert.Equal(3, Report().OnlyInEpoch);
        var first = Run("vip", "monitor", 1);
        Assert.Equal(3, first.OnlyInEpoch);

        _epoch = _epoch with { Number = 4 };
        Assert.Equal(4, Report().OnlyInEpoch);
        var second = NextProposal();
        Assert.Equal((first.Change, 4), (second.Change, second.OnlyInEpoch));

        _replica.Reply(new ChangeAnswer(first, new ChangeOutcome.Fail("the epoch has ended") { IsLate = true }));
        Assert.Equal("db start", Describe(Run("db", "start", 2)));
    }

    [Fact]
    public void A_result_is_not_proposed_again_after_a_later_one_of_its_resource()
    {
        Report();
        var probe = Run("vip", "monitor", 1);
        Run("vip", "start", 2);
        _replica.Reply(new ChangeAnswer(probe, new ChangeOutcome.Unknown(probe.RequestId)));

        _epoch = _epoch with { Number = 4 };
        Assert.IsType<CibChange.ReportNode>(Report().Change);
        Assert.Equal("vip start", Describe(NextProposal()));
        Assert.Equal("db start", Describe(Run("db", "start", 3)));
    }

    [Fact]
    public void A_new_epoch_gets_the_uncommitted_results_in_their_original_order()
    {
        Report();
        var committed = Run("db", "start", 1);
        Run("vip", "start", 2);
        _replica.Reply(new ChangeAnswer(committed, new ChangeOutcome.Ok(3, 4)));
        Run("vip", "notify", 3);

        _epoch = _epoch with { Number = 4 };
        Report();
        Assert.Equal(["vip start", "vip notify"], [Describe(NextProposal()), Describe(NextProposal())]);
    }

    Task<AgentResult> IResourceAgents.Run(AgentRequest request, CancellationToken cancel) =>
        Task.FromResult(new AgentResult(OperationStatus.Done, 0, "", TimeSpan.FromMilliseconds(1)));

    private static string Describe(ReplicaMessage.Propose proposal)
    {
        var result = Assert.IsType<CibChange.RecordResult>(proposal.Change);
        return $"{result.ResourceId} {result.Entry.Operation}";
    }

    private ReplicaMessage.Propose NextProposal() => _replica.ExpectMsg<ReplicaMessage.Propose>();

    private ReplicaMessage.Propose Report()
    {
        Move([]);
        return NextProposal();
    }

    private ReplicaMessage.Propose Run(string resource, string operation, int number)
    {
        var intent = Samples.Intent("n1", resource, operation, $"{resource}:{number}:0:x");
        Move([new CommittedChange(_epoch.Number, number, $"c{number}", "n1", intent, "")]);
        return NextProposal();
    }

    private void Move(ValueList<CommittedChange> changes) => _executor.Tell(
        new ReplicaEvent.StateChanged(new ReplicaView("n1", Cib.Empty, _epoch, 1, ["n1"]), changes), _replica.Ref);
}
