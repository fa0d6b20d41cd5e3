using Ha.Actors.Membership;
using Ha.Actors.Messaging;
using Ha.Api;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Health;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Tests.Health;

namespace Ha.Tests.Node;

/// <summary>n3 is a restricted witness that asks for its turn in <c>ha node patch</c>, and n1 is the driver.</summary>
public sealed class WitnessPatchTests
{
    private readonly HealthWorld _world = new("resources.web.agent = \"systemd:nginx\"");
    private string _boot = "a/1";
    private bool _isClientRunning = true;

    public WitnessPatchTests()
    {
        _world.Do("attribute n3 standby on; settle; pass 60");
        _world.Set(MemberList.Option, "1 3; 1 n1 1 - 0 10.0.0.1; 2 n2 1 - 0 10.0.0.2; 3 n3 1 - 0 10.0.0.3 witness restricted");
        _world.Do("transient n1 #ha-feature-level 4; settle");
    }

    private PatchLock? Held => PatchLock.Of(_world.Cib);

    [Fact]
    public void A_witness_reboots_in_its_turn_and_only_its_own_records_change()
    {
        var before = _world.Cib.Configuration;
        Request("n3", new(ProcedureRequest.Start, "node-patch/n3", Reboot: true));
        Assert.Equal(("n3", NodePatch.Update), (Held?.Node, Patch("n3").Phase));
        Request("n2", new(ProcedureRequest.Start, "node-patch/n2"));
        Request("n3", new(ProcedureRequest.Continue, "node-patch/n3"));
        Assert.Equal((PatchPhase.Rebooting, NodePatch.Queued), (Held?.Phase, Patch("n2").Phase));
        Assert.Equal(before with { Properties = _world.Cib.Configuration.Properties }, _world.Cib.Configuration);

        _boot = "b/1";
        Run();
        Assert.Equal((ProcedureStates.Done, "n2"), (Patch("n3").State, Held?.Node));
    }

    [Fact]
    public void A_witness_does_not_reboot_after_a_node_has_failed_during_its_update()
    {
        Request("n3", new(ProcedureRequest.Start, "node-patch/n3", Reboot: true));
        _world.Do("die n2; settle");
        Request("n3", new(ProcedureRequest.Continue, "node-patch/n3"));
        Assert.Equal((ProcedureStates.Failed, ExitCode.Failed), (Patch("n3").State, Patch("n3").Code));
        Assert.Contains("would lose quorum", Held!.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "was reset")]
    [InlineData(false, "was killed")]
    public void The_witness_reports_a_reset_and_a_killed_command(bool isReset, string error)
    {
        Request("n3", new(ProcedureRequest.Start, "node-patch/n3", Attended: true));
        (_boot, _isClientRunning) = (isReset ? "b/1" : _boot, false);
        Run();
        Assert.Contains(error, Patch("n3").Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_witness_that_never_finishes_delays_another_patch_by_one_limited_turn()
    {
        Publish($"start 1 a/1 {long.MaxValue} - - ");
        Assert.Equal(_world.Now + WitnessPatch.MaxSeconds, Held?.Deadline);
        Request("n2", new(ProcedureRequest.Start, "node-patch/n2"));
        _world.Do($"pass {WitnessPatch.MaxSeconds}");
        Publish("start 2 a/1 600 - - ");
        Assert.Equal(("n3", _world.Now), (Held?.Node, Held?.Deadline));

        _world.Do("pass 1");
        Publish("start 3 a/1 600 - - ");
        Assert.Equal("n2", Held?.Node);
    }

    [Fact]
    public void A_node_that_waits_gets_the_lock_before_a_witness_that_asked_earlier()
    {
        _world.Apply(PatchLock.Replace(_world.Cib, new PatchLock("n1", PatchPhase.Running, _world.Now + 600), ""));
        Publish("start 1 a/1 600 - - ");
        _world.Do("pass 1");
        Request("n2", new(ProcedureRequest.Start, "node-patch/n2"));
        _world.Set(PatchLock.Option, null);
        Run();
        Assert.Equal(("n2", NodePatch.Queued), (Held?.Node, Patch("n3").Phase));
    }

    [Theory]
    [InlineData("cancel - a/1 0 - - ")]
    [InlineData("continue - a/1 0 - - ")]
    [InlineData("booted - b/1 0 - - ")]
    [InlineData("abandoned - b/1 0 - - ")]
    [InlineData("start - a/1 600 - - ")]
    [InlineData("start 1 a/1 -5 - - ")]
    [InlineData("start 1")]
    [InlineData("")]
    public void A_request_does_not_touch_another_nodes_lock_and_a_bad_one_is_dropped(string text)
    {
        foreach (var phase in (PatchPhase[])[PatchPhase.Rebooting, PatchPhase.Failed])
        {
            _world.Apply(PatchLock.Replace(_world.Cib, new PatchLock("n2", phase, _world.Now + 600), ""));
            var before = _world.Cib.Configuration;
            Publish(text);
            Assert.Equal(before, _world.Cib.Configuration);
            Assert.False(WitnessRequest.IsPending(_world.Cib.Status.Find("n3")));
        }
    }

    [Fact]
    public void A_witness_may_not_patch_another_node()
    {
        Assert.Equal(ExitCode.NotPermitted, Decide("n3", new(ProcedureRequest.Cancel, "node-patch/n2")).Code);
        Assert.NotNull(Decide("n3", new(ProcedureRequest.Start, "node-patch/n3")).Procedure);
    }

    private Procedure Patch(string node) => Procedure.AllOf(_world.Cib.Configuration).Single(one => one.Node == node);

    private HealthInput Input(string node) => new(
        _world.View with { Self = node, EngineNodes = [new LinkNode(3, "n3", 1) { IsRestricted = true }] },
        _world.Plan, _world.Now, LocalFacts.None);

    private ProcedureDecision Decide(string node, ProcedureRequest request) =>
        ProcedureRequestRules.Decide(Input(node), request, new Requester("root", "77", _boot));

    private void Request(string node, ProcedureRequest request)
    {
        var decided = Decide(node, request).Procedure!;
        Commit(node, node == "n3"
            ? WitnessPatch.Forward(request, decided, new Requester("root", "77", _boot))
            : decided.Store(_world.Cib.Configuration));
        Run();
    }

    private void Publish(string text)
    {
        Commit("n3", WitnessRequest.Remove("n3") with { Value = text });
        Run();
    }

    private void Commit(string node, CibChange change)
    {
        Assert.True(node != "n3" || WitnessRules.MayPropose(node, change));
        _world.Apply(change);
    }

    // Takes the steps of the driver and the witness, as if each had been due for long enough.
    private void Run()
    {
        for (var (steps, node) = (0, "n1"); steps < 40; (steps, node) = (steps + 1, node == "n1" ? "n3" : "n1"))
        {
            var input = Input(node);
            foreach (var change in ProcedureRules.Due(input, new OwnHost("x", _boot, _ => _isClientRunning)).Take(1)
                .SelectMany(due => ProcedureRules.Entries(input, due.Step)).ToList())
            {
                Commit(node, change);
            }
        }
    }
}
