using Ha.Actors.Replication;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Health.Alerts;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Tests.Policy;

namespace Ha.Tests.Node;

/// <summary>The daemon's part of <c>ha node patch</c>.</summary>
public sealed class PatchTests
{
    private readonly PolicyWorld _world = new(0);

    public PatchTests()
    {
        Assert.Equal("ok", _world.Do("cluster", """
            cluster { name = t }
            nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3 } }
            fencing { power { agent = fence_lab, targets = [n1, n2, n3] } }
            resources { web { agent = "systemd:nginx" } }
            """));
        _world.Do("join n1 n2 n3", "");
        _world.Apply(PatchRules.Drain("n2", isOn: true));
        _world.Apply(PatchLock.Replace(
            _world.Cib, new PatchLock("n2", PatchPhase.Rebooting, _world.Now + 600) { Boot = "a/1" }, ""));
        _world.Do("settle", "");
    }

    [Fact]
    public void A_node_returns_only_after_its_reboot_and_releases_the_lock_only_when_the_cluster_is_ready()
    {
        Assert.Null(Step("n2", "a/1"));
        Assert.Null(Step("n3", "b/1"));
        Assert.Equal("the cluster is DEGRADED (node-patching/n2)", PatchRules.WhyNotReady(Status()));

        while (Step("n2", "b/1") is { AfterSeconds: 0, Changes: [var change] })
        {
            _world.Apply(change);
        }

        _world.Do("settle", "");
        Assert.Null(PatchRules.WhyNotReady(Status()));
        Assert.Equal(PatchPhase.Returning, PatchLock.Of(_world.Cib)?.Phase);
        Assert.Null(Step("n2", "b/1"));
        _world.Apply(Step("n2", "b/1", later: 15)!.Changes[0]);
        Assert.Null(PatchLock.Of(_world.Cib));
    }

    [Fact]
    public void A_host_that_does_not_return_halts_the_round_and_raises_an_alert()
    {
        var before = _world.Cib.Status;
        var change = Step("n1", "b/1", later: 601)!.Changes[0];
        _world.Apply(change);

        Assert.Equal("patch-failed", Assert.Single(AlertChecks.Of(change, before, _world.Cib.Status)).Details["desc"]);
        Assert.Contains(Status().Attention, item => item.Text.Contains("did not return from its reboot", StringComparison.Ordinal));
        Assert.Null(Step("n2", "b/1", later: 602));
    }

    [Fact]
    public void A_reset_during_the_command_fails_the_patch_at_once()
    {
        var running = new PatchLock("n2", PatchPhase.Running, _world.Now + 600) { Boot = "a/1" };
        _world.Apply(PatchLock.Replace(_world.Cib, running, ""));
        Assert.Equal(running, PatchLock.Of(_world.Cib));
        Assert.Null(Step("n2", "a/1"));
        Assert.Null(Step("n3", "b/1"));

        _world.Apply(Step("n2", "b/1")!.Changes[0]);
        Assert.Equal("n2 was reset or rebooted before the command had finished", PatchLock.Of(_world.Cib)?.Error);
    }

    [Fact]
    public void A_service_that_a_package_starts_is_stopped_only_on_the_patched_node()
    {
        _world.Do("run web on n2", "");
        _world.Apply(new CibChange.Cleanup("web", "n2", ""));

        var stops = _world.Do("settle", "").Split('\n').Where(line => line.StartsWith("stop web ", StringComparison.Ordinal));
        Assert.Equal("n2", string.Join(' ', stops.Select(line => line.Split(' ')[2]).Order()));
    }

    [Fact]
    public void The_reboot_is_refused_if_another_node_was_lost_during_the_command()
    {
        Assert.Null(PatchRules.WhyNotReboot(_world.Cib, Status() with { Node = "n2" }));
        _world.Do("lose n3", "");
        Assert.Contains("would lose quorum", PatchRules.WhyNotReboot(_world.Cib, Status() with { Node = "n2" }), StringComparison.Ordinal);
    }

    [Fact]
    public void The_reboot_is_refused_if_the_node_runs_resources() =>
        Assert.Equal("resources are running on it again", PatchRules.WhyNotReboot(_world.Cib, Status()));

    [Fact]
    public void Only_one_of_two_nodes_that_saw_the_lock_free_gets_it()
    {
        _world.Apply(PatchLock.Replace(_world.Cib, null, ""));
        var free = _world.Cib;
        _world.Apply(PatchLock.Replace(free, new PatchLock("n1", PatchPhase.Running, 1), ""));
        _world.Apply(PatchLock.Replace(free, new PatchLock("n3", PatchPhase.Running, 1), ""));
        Assert.Equal("n1", PatchLock.Of(_world.Cib)?.Node);
    }

    private ProcedureStep? Step(string node, string boot, int later = 0) => PatchRules.Next(
        new(ViewOf(node), PolicyEngine.Plan(_world.Cib, _world.Now), _world.Now + later, LocalFacts.None), boot);

    private ReplicaView ViewOf(string node) =>
        new(node, _world.Cib, new EpochState.Active(1, ["n1", "n2", "n3"], "n1"), 9, ["n1", "n2", "n3"]);

    private StatusReply Status() => StatusView.Of(ViewOf("n1"), PolicyEngine.Plan(_world.Cib, _world.Now), _world.Now);
}
