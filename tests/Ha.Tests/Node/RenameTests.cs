using Ha.Api;
using Ha.Api.Views;
using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Tests.Policy;

namespace Ha.Tests.Node;

/// <summary>Renaming or regrouping resources does not silently end their maintenance mode.</summary>
public sealed class RenameTests
{
    private const string File = """
        cluster { name = t }
        nodes { n1 { id = 1 }, n2 { id = 2 } }
        fencing { power { agent = fence_lab, targets = [n1, n2] } }
        resources {
          front { agent = "ocf:lab:web", params.port = 80 }
          back { agent = "ocf:lab:web", params.port = 81 }
          lone { agent = "ocf:lab:web", params.port = 82 }
          plain { agent = "ocf:lab:web" }
        }
        groups.shop.members = [front, back]
        """;

    private readonly PolicyWorld _world = new(0);

    public RenameTests()
    {
        Assert.Equal("ok", _world.Do("cluster", File));
        _world.Do("join n1 n2", "");
        _world.Do("settle", "");
    }

    [Fact]
    public void A_renamed_group_stays_in_maintenance_mode()
    {
        _world.Apply(new CibChange.SetMeta("shop", "maintenance", "true", ""));
        var change = Edit("shop", "store");
        Assert.Empty(Renames.Warnings(_world.Cib, change));
        Assert.True(MaintenanceRules.IsUnmanaged(CibChanges.Apply(_world.Cib, change).Cib, "back", ""));
    }

    [Fact]
    public void A_member_that_leaves_a_stopped_group_stays_stopped()
    {
        _world.Apply(new CibChange.SetMeta("shop", "target-role", "Stopped", ""));
        var after = MemberRoles.Apply(_world.Cib, Edit("[front, back]", "[front]")).Cib;
        Assert.False(Ha.Policy.PolicyEngine.Plan(after, _world.Now).Resources.Single(one => one.Id == "back").IsWanted);
    }

    [Fact]
    public void A_role_in_the_file_that_an_override_hides_causes_a_warning()
    {
        _world.Apply(new CibChange.SetMeta("lone", "target-role", "Started", ""));
        Assert.StartsWith(
            "target-role = Stopped has no effect on lone",
            Assert.Single(Renames.Warnings(_world.Cib, Edit("port = 82", "port = 82, meta.target-role = Stopped"))),
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_leaves_a_paused_group_causes_a_warning()
    {
        _world.Apply(new CibChange.SetMeta("shop", "maintenance", "true", ""));
        Assert.Equal(
            ["Maintenance mode ends for back, because that mode was set on group shop, and in the new configuration, shop no longer contains back."],
            Renames.Warnings(_world.Cib, Edit("[front, back]", "[front]")));
    }

    [Theory]
    [InlineData("lone", "Stopped")]
    [InlineData("plain", null)]
    public void A_stopped_resource_stays_stopped_if_its_parameters_identify_it(string id, string? role)
    {
        _world.Apply(new CibChange.SetMeta(id, "target-role", "Stopped", ""));
        _world.Do("settle", "");
        var after = CibChanges.Apply(_world.Cib, Edit(id, "other")).Cib.Configuration;
        Assert.Equal(role, after.Resources.Single(one => one.Id == "other").Meta.EffectiveValue("target-role"));
    }

    [Theory]
    [InlineData(null, 30)]
    [InlineData("shop", 30)]
    [InlineData(null, 1)]
    public void A_rename_in_maintenance_mode_restarts_the_service_on_resume_as_previewed(string? paused, int uptime)
    {
        CibChange Pause(string? value) => paused is null ? new CibChange.SetProperty("maintenance-mode", value, "")
            : new CibChange.SetMeta(paused, "maintenance", value, "");
        Do($"pass {uptime}");
        _world.Apply(Pause("true"));
        Do("settle");
        var node = _world.Cib.Status.Nodes
            .Single(state => ActivityChecks.PossiblyRunning(state).Contains("front")).Name;
        var change = Edit("front", "other");
        Assert.Equal(
            ["Renaming front to other restarts it when maintenance mode ends, because the cluster treats other as a new resource."],
            Renames.Warnings(_world.Cib, change));
        _world.Apply(change);
        var log = Do($"answer monitor other on {node} rc 0", "settle", $"answer monitor other on {node} ok");
        Assert.DoesNotContain("stop", log, StringComparison.Ordinal);

        var preview = PreviewView.Of(_world.Cib, Pause(null), _world.Now);
        Assert.Contains(preview.Reply.Actions, line => line.StartsWith("stop back", StringComparison.Ordinal));
        _world.Apply(Pause(null));
        log = Do("settle");
        Assert.Equal(
            ["stop back", "stop front", "start other", "start back"],
            log.Split('\n').Select(line => line.Split(' ')).Where(words => words is ["start" or "stop", not "power", _])
                .Select(words => $"{words[0]} {words[1]}"));
        Assert.Empty(FailCounts.Of(_world.Cib));
    }

    [Fact]
    public void A_resource_that_is_renamed_and_changed_in_maintenance_mode_starts_after_its_old_name_has_stopped()
    {
        Do("property maintenance-mode true", "settle");
        var change = Edit("lone { agent = \"ocf:lab:web\", params.port = 82", "other { agent = \"ocf:lab:web\", params.port = 83");
        Assert.StartsWith("If you rename lone to other and also change its settings", Assert.Single(Renames.Warnings(_world.Cib, change)), StringComparison.Ordinal);
        _world.Apply(change);
        Do("settle");
        _world.Apply(new CibChange.SetProperty("maintenance-mode", null, ""));
        var actions = Ha.Policy.PolicyEngine.Plan(_world.Cib, _world.Now).Graph.Actions;
        var stop = actions.Single(one => one is { Task: "stop", ResourceId: "lone" });
        Assert.Contains(stop.Id, actions.Single(one => one is { Task: "start", ResourceId: "other" }).Inputs);
    }

    [Fact]
    public void Pausing_a_group_is_refused_if_a_member_would_stay_managed()
    {
        var pause = new CibChange.SetMeta("shop", "maintenance", "true", "");
        Assert.Null(FeasibilityView.WhyUnachievable(_world.Cib, pause, _world.Now));
        Assert.Equal("ok", _world.Do("cluster", $"{File}\nresources.back.meta.maintenance = false"));
        Assert.StartsWith("back would stay managed", FeasibilityView.WhyUnachievable(_world.Cib, pause, _world.Now), StringComparison.Ordinal);
    }

    [Fact]
    public void A_paused_resource_stays_paused_if_its_parameters_identify_it()
    {
        Do("meta lone maintenance true", "meta plain maintenance true");
        Assert.Equal(
            ["Renaming lone to other restarts it when maintenance mode ends, because the cluster treats other as a new resource."],
            Renames.Warnings(_world.Cib, Edit("lone", "other")));
        Assert.Equal(
            ["plain is unmanaged or in maintenance mode, but the cluster will still stop it immediately, because this change removes it from the configuration."],
            Renames.Warnings(_world.Cib, Edit("plain", "other")));
    }

    [Theory]
    [InlineData("nodes.n2.attributes.standby = on", "standby")]
    [InlineData("cluster.properties.maintenance-mode = true", "maintenance-mode")]
    public void A_command_cannot_undo_a_setting_of_the_file(string line, string name)
    {
        CibChange change = name == "standby"
            ? new CibChange.SetAttribute("n2", name, null, true, "") : new CibChange.SetProperty(name, null, "");
        Assert.Null(FeasibilityView.WhyUnachievable(_world.Cib, change, _world.Now));
        Assert.Equal("ok", _world.Do("cluster", $"{File}\n{line}"));
        Assert.Matches($"sets '{name}' at .*:11:", FeasibilityView.WhyUnachievable(_world.Cib, change, _world.Now));
    }

    [Theory]
    [InlineData("back", "back stays in maintenance mode, because it is part of shop, which is in maintenance mode. To end that, run 'ha resume shop'.")]
    [InlineData("shop", null)]
    [InlineData("lone", null)]
    public void Resuming_a_member_of_a_paused_group_causes_a_warning(string id, string? warning)
    {
        _world.Apply(new CibChange.SetMeta("shop", "maintenance", "true", ""));
        Assert.Equal(warning, ResumeView.StillPaused(_world.Cib, new CibChange.SetMeta(id, "maintenance", null, "")));
    }

    private string Do(params string[] commands) => string.Join('\n', commands.Select(one => _world.Do(one, "")));

    private CibChange.SetConfiguration Edit(string from, string to)
    {
        var text = File.Replace(from, to, StringComparison.Ordinal);
        return Renames.WithOverrides(
            _world.Cib, new CibChange.SetConfiguration(ClusterFileReader.ReadText(text).Configuration!, text, null, ""));
    }
}
