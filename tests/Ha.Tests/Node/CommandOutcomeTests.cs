using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.Gate;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Policy.Live;
using Ha.Tests.Health;
using Ha.Tests.Policy;

namespace Ha.Tests.Node;

/// <summary>Commands have the effect that they name, and the status and <c>--wait</c> report it truthfully.</summary>
public sealed class CommandOutcomeTests
{
    private const string Base = """
        cluster { name = t }
        nodes { n1 { id = 1 }, n2 { id = 2 } }
        fencing { power { agent = fence_lab, targets = [n1, n2] } }
        resources { fs.agent = "ocf:lab:fs", app.agent = "ocf:lab:app" }
        groups.web.members = [fs, app]
        constraints.location.there { rsc = web, node = n1, score = 50 }

        """;

    private const string Database = "resources.db.agent = \"ocf:lab:db\"\nclones.db-clone { of = db, meta.promotable = true }\n";

    private readonly PolicyWorld _world = new(0);

    [Theory]
    [InlineData("", "fs")]
    [InlineData("", "app")]
    [InlineData("resources.fs.meta.target-role = Started", "")]
    public void A_group_stops_and_starts_as_a_whole_although_a_member_has_its_own_role(string more, string started)
    {
        Start(more);
        if (started.Length > 0)
        {
            SetRole(started, "Started");
        }

        SetRole("web", "Stopped");
        Assert.Equal(("HEALTHY", ""), (Status().State, Running()));
        SetRole("web", "Started");
        Assert.Equal(("HEALTHY", "app fs"), (Status().State, Running()));
    }

    [Fact]
    public void A_member_that_was_stopped_by_name_stays_stopped_when_its_group_starts()
    {
        Start("");
        SetRole("app", "Stopped");
        SetRole("web", "Stopped");
        SetRole("web", "Started");
        Assert.Equal("fs", Running());
    }

    [Fact]
    public void A_drain_that_leaves_no_promoted_instance_is_an_outage()
    {
        Start("resources.db.agent = \"ocf:lab:db\"\nclones.db-clone { of = db, meta.promotable = true }");
        Do("attribute n1 master-db 100", "settle");
        Assert.NotEqual("DOWN", Status().State);

        var (before, drain) = (_world.Cib, new CibChange.SetAttribute("n1", "standby", "on", true, ""));
        Assert.Equal(["db"], PreviewView.StoppedByDrain(before, drain, _world.Now));
        _world.Apply(drain);
        Do("settle");
        Assert.Equal("DOWN", Status().State);
        Assert.StartsWith(
            "db is not promoted", Assert.Single(OutcomeView.Failures(drain, before, _world.Cib, _world.Now)).Text,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_clone_that_is_configured_to_stay_unpromoted_is_healthy()
    {
        Start("resources.db.agent = \"ocf:lab:db\"\nclones.db-clone { of = db, meta { promotable = true, target-role = Unpromoted } }");
        Assert.Equal("HEALTHY", Status().State);
    }

    [Theory]
    [InlineData("target-role", "Stopped", "ha start web")]
    [InlineData("maintenance", "true", "ha resume web")]
    public void The_advice_for_a_member_names_the_group_that_has_the_setting(string name, string value, string advice)
    {
        Start("");
        _world.Apply(new CibChange.SetMeta("web", name, value, ""));
        Do("settle");
        Assert.Contains(advice, WhyView.Of(View(), PolicyEngine.Plan(_world.Cib, _world.Now), "fs", null, [])!.Next);
    }

    [Fact]
    public void A_fence_device_without_a_node_degrades_the_cluster_but_is_no_outage()
    {
        Start("constraints.location.away { rsc = power, node = n2, score = -INFINITY }");
        _world.Apply(PatchRules.Drain("n1", isOn: true));
        Do("settle");
        Assert.Equal(("DEGRADED", "app fs"), (Status().State, Running()));
    }

    [Theory]
    [InlineData(FencingState.Succeeded, "", 0)]
    [InlineData(FencingState.Failed, FencingRecord.JoinedAgain, 0)]
    [InlineData(FencingState.Failed, "wrong password", 1)]
    public void Manual_fencing_fails_the_command_if_the_device_fails(FencingState state, string error, int failures)
    {
        Start("");
        Do("leave n2", "settle");
        var (before, request) = (_world.Cib, new CibChange.RequestFencing(new FencingRecord { Id = "f", Target = "n2", Action = "off" }));
        _world.Apply(request);
        _world.Apply(new CibChange.RecordFencing("f", state, "power", error, _world.Now));
        Assert.Equal(failures, OutcomeView.Failures(request, before, _world.Cib, _world.Now).Count);
    }

    [Fact]
    public void The_resources_of_a_node_that_leaves_maintenance_mode_are_probed_on_all_nodes()
    {
        Start("");
        Do("attribute n1 maintenance true", "settle");
        var paused = _world.Cib.Configuration;
        _world.Apply(new CibChange.SetAttribute("n1", "maintenance", "false", IsPermanent: true, ""));
        Assert.Equal(
            ["app n1", "app n2", "fs n1", "fs n2"],
            ResumeProbes.Plan(paused, _world.Cib, _world.Now)!.Actions.Select(one => $"{one.ResourceId} {one.Node}").Order());
    }

    [Fact]
    public void The_primitive_of_a_promotable_clone_cannot_be_moved()
    {
        Start(Database);
        var finding = ChangeGate.Invalid(GateWorld.Input(_world.Cib, new CibChange.RequestMove("db", "n2", "", 0), _world.Now));
        Assert.EndsWith("run 'ha move db-clone'.", finding!.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_database_is_down_until_its_promotion_has_finished()
    {
        Start(Database);
        Do("attribute n1 master-db 100", "begin");
        Assert.Equal("DOWN", Status().State);
        Do("settle");
        Assert.Equal("HEALTHY", Status().State);
    }

    [Fact]
    public void A_database_without_a_primary_is_down_although_a_replica_is_in_maintenance_mode()
    {
        Start(Database);
        Do("attribute n1 master-db 100", "settle", "attribute n2 maintenance true", "settle");
        Assert.Equal("DEGRADED", Status().State);
        Do("attribute n1 standby on", "settle");
        Assert.Equal("DOWN", Status().State);
    }

    [Fact]
    public void A_start_that_fails_after_maintenance_mode_is_a_failure_of_the_resume()
    {
        Start("resources.late { agent = \"ocf:lab:app\", meta.target-role = Stopped }");
        Do("property maintenance-mode true", "meta late target-role Started", "settle");
        Do("answer start late on n1 rc 1", "answer start late on n2 rc 1");
        var (before, resume) = (_world.Cib, new CibChange.SetProperty("maintenance-mode", null, ""));
        _world.Apply(resume);
        Do("settle");
        Assert.Equal("late", Assert.Single(OutcomeView.Failures(resume, before, _world.Cib, _world.Now)).Text.Split(' ')[0]);
    }

    [Fact]
    public void Nothing_is_restarted_while_starts_wait_for_fencing()
    {
        Start("");
        var restart = new CibChange.SetMeta("web", RestartRequests.Attribute, "true", "");
        Assert.Null(FeasibilityView.WhyUnachievable(_world.Cib, restart, _world.Now));
        Do("lose n2");
        Assert.StartsWith(
            "This command would stop resources, and they cannot start again until n2 is fenced",
            FeasibilityView.WhyUnachievable(_world.Cib, restart, _world.Now), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", null)]
    [InlineData("constraints.location.ban { rsc = web, node = n2, score = \"-INFINITY\" }", "no other node can run fs, app")]
    [InlineData("nodes.n1.votes = 2", "the other nodes would lose quorum during the reboot")]
    public void A_node_is_not_patched_if_that_causes_an_outage(string more, string? why)
    {
        Start(more);
        Assert.Equal(why, PatchRules.WhyNeeded(_world.Cib, "n1", reboots: true, _world.Now));
    }

    [Theory]
    [InlineData("web", "standby", "n2 is drained")]
    [InlineData("fs", "standby", "n2 is drained")]
    [InlineData("app", "standby", "n2 is drained")]
    [InlineData("db-clone", "standby", "n2 is drained")]
    [InlineData("web", "maintenance", "n2 is in maintenance mode")]
    [InlineData("app", "maintenance", "n2 is in maintenance mode")]
    public void A_move_to_an_unavailable_node_is_explained_by_that_node(string id, string attribute, string why)
    {
        Start(Database);
        Do("attribute n1 master-db 100", "attribute n2 master-db 50", "settle");
        var cib = Ha.InformationBase.Apply.CibChanges.Apply(
            _world.Cib, new CibChange.SetAttribute("n2", attribute, "on", IsPermanent: true, "")).Cib;
        Assert.StartsWith(
            $"{id} cannot move to n2: {why}",
            FeasibilityView.WhyUnachievable(cib, new CibChange.RequestMove(id, "n2", "", _world.Now), _world.Now),
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_primary_is_not_moved_if_no_other_instance_can_be_promoted()
    {
        Start(Database);
        Do("attribute n1 master-db 100", "settle");
        var move = new CibChange.RequestMove("db-clone", null, "", _world.Now);
        Assert.StartsWith(
            "Moving db-clone would leave db without a promoted instance",
            FeasibilityView.WhyUnachievable(_world.Cib, move, _world.Now), StringComparison.Ordinal);
        Do("attribute n2 master-db 50", "settle");
        Assert.Null(FeasibilityView.WhyUnachievable(_world.Cib, move, _world.Now));
    }

    [Fact]
    public void A_confirmation_fails_if_the_resources_of_that_node_stay_down()
    {
        Start("");
        Do("attribute n2 standby on", "settle", "lose n1");
        var before = _world.Cib;
        Do("confirm-off n1", "settle");
        Assert.Equal(2, OutcomeView.Failures(new CibChange.ConfirmOff("n1", "", "", 0), before, _world.Cib, _world.Now).Count);
    }

    [Fact]
    public void A_cluster_with_a_blocked_resource_is_not_stopped()
    {
        Start("resources.app.op.stop.on-fail = block");
        Assert.Equal("", Ha.Actors.Membership.ShutdownRules.StopRefusal(_world.Cib, ["n1", "n2"]));
        Do("answer stop app on n1 rc 1", "meta app target-role Stopped", "settle");
        Assert.StartsWith(
            "app is blocked", Ha.Actors.Membership.ShutdownRules.StopRefusal(_world.Cib, ["n1", "n2"]), StringComparison.Ordinal);
    }

    [Fact]
    public void A_failed_move_first_names_the_resource_that_failed()
    {
        Start("");
        var (before, move) = (_world.Cib, new CibChange.RequestMove("web", "n2", "", _world.Now));
        _world.Apply(move);
        Do("answer start app on n2 rc 1", "settle");
        _world.Apply(new CibChange.EndMove("web", ""));
        Do("settle");
        Assert.Matches(
            "^app failed on n2.* runs on n1 .*'ha cleanup app'", OutcomeView.Failures(move, before, _world.Cib, _world.Now)[0].Text);
    }

    [Fact]
    public void A_preview_shows_changed_default_operations()
    {
        Start("resources.app.agent = \"systemd:app\"");
        var (old, completed) = (_world.Cib.Configuration, DefaultMonitors.AddTo(_world.Cib.Configuration, _ => null));
        Assert.Contains(ConfigurationDiff.WithDefaults(old, completed), line => line.Contains("stop timeout 100s", StringComparison.Ordinal));
        Assert.Empty(ConfigurationDiff.WithDefaults(completed, completed));
    }

    private void Start(string more)
    {
        Assert.Equal("ok", _world.Do("cluster", Base + more));
        Do("join n1 n2", "settle");
    }

    private void SetRole(string resource, string role)
    {
        var change = new CibChange.SetMeta(resource, "target-role", role, "");
        MemberRoles.Before(_world.Cib, change).Append(change).ToList().ForEach(one => _world.Apply(one));
        Do("settle");
    }

    private string Running() => string.Join(' ', PolicyEngine.Plan(_world.Cib, _world.Now).Resources
        .Where(one => one is { Collective: "web", ActiveOn.IsEmpty: false }).Select(one => one.Id).Order());

    private ReplicaView View() => new("n1", _world.Cib, new EpochState.Active(1, ["n1", "n2"], "n1"), 9, ["n1", "n2"]);

    private StatusReply Status() => StatusView.Of(View(), PolicyEngine.Plan(_world.Cib, _world.Now), _world.Now);

    private void Do(params string[] commands) => Array.ForEach(commands, command => _world.Do(command, ""));
}
