using Ha.Api;
using Ha.Api.Views;
using Ha.Cli.Commands.Changes;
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
    public void A_member_that_leaves_a_paused_group_causes_a_warning()
    {
        _world.Apply(new CibChange.SetMeta("shop", "maintenance", "true", ""));
        Assert.Equal(
            ["Maintenance mode ends for back, which will no longer be in shop."],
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

    [Fact]
    public void A_rename_in_maintenance_mode_announces_the_restart()
    {
        _world.Apply(new CibChange.SetProperty("maintenance-mode", "true", ""));
        var change = Edit("lone", "other");
        Assert.Equal(
            ["Renaming lone to other restarts it when maintenance mode ends."], Renames.Warnings(_world.Cib, change));

        // The probe of the new name has the same result as the last operation of the old one.
        var cib = CibChanges.Apply(_world.Cib, change).Cib;
        var nodes = cib.Status.Nodes.Select(state => state with
        {
            History = state.History.Add(state.History.Single(one => one.ResourceId == "lone") with { ResourceId = "other" }),
        });
        cib = cib with { Status = cib.Status with { Nodes = nodes.ToValueList() } };
        var preview = PreviewView.Of(cib, new CibChange.SetProperty("maintenance-mode", null, ""), _world.Now);
        Assert.Contains(preview.Reply.Actions, line => line.EndsWith("it is the same service as lone", StringComparison.Ordinal));
        Assert.Equal(["other"], preview.Disturbed(["lone"]));
    }

    [Theory]
    [InlineData("back", "back stays in maintenance mode, because it is part of shop. To end that, run 'ha resume shop'.")]
    [InlineData("shop", null)]
    [InlineData("lone", null)]
    public void Resuming_a_member_of_a_paused_group_causes_a_warning(string id, string? warning)
    {
        _world.Apply(new CibChange.SetMeta("shop", "maintenance", "true", ""));
        Assert.Equal(warning, DisruptionPrompt.StillPaused(_world.Cib, new CibChange.SetMeta(id, "maintenance", null, "")));
    }

    private CibChange.SetConfiguration Edit(string from, string to)
    {
        var text = File.Replace(from, to, StringComparison.Ordinal);
        return Renames.WithOverrides(
            _world.Cib, new CibChange.SetConfiguration(ClusterFileReader.ReadText(text).Configuration!, text, null, ""));
    }
}
