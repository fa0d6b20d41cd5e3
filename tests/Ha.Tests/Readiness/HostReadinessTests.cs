using Ha.Actors.Readiness;
using Ha.Balancing;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Readiness;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux.Dbus;
using Ha.Resources.Readiness;

namespace Ha.Tests.Readiness;

/// <summary>What a node concludes about itself.</summary>
public sealed class HostReadinessTests
{
    // One character for each second, with x for a problem.
    [Theory]
    [InlineData(".", false), InlineData("xxxxxxxxxx", true), InlineData("xxxxxxxxxxx", false)]
    [InlineData("xxxxxxx...xxx", true), InlineData("xxxxxxx...xxxxxx", false)]
    [InlineData("x..........", true), InlineData("x...........", false)]
    [InlineData("xxxxxxx..............................................................xxxxxx", true)]
    public void A_change_counts_once_it_has_lasted_or_repeated(string seconds, bool isChanging)
    {
        var damping = seconds.Index().Aggregate(
            default(Damping), (state, one) => state.After(one.Item == 'x', TimeSpan.FromSeconds(one.Index)));
        var found = new Observation(ResourceReadiness.NotReady("") with { MustLeave = true });
        Assert.Equal(isChanging, damping.IsChanging(found, TimeSpan.FromSeconds(seconds.Length - 1)));
    }

    [Theory]
    [InlineData("/bin/sh", "^$")]
    [InlineData("/missing/shop", "needs /missing/shop, which does not exist")]
    [InlineData("/etc/passwd", "not executable")]
    [InlineData("/bin/sh -e /missing/shop", "needs /missing/shop")]
    [InlineData("/bin/true /missing/output", "^$")]
    [InlineData("/srv/shared/shop", "^$")]
    public void A_unit_needs_its_program_unless_the_cluster_mounts_that(string command, string reason)
    {
        var configuration = ClusterFileReader.ReadText("""
            resources.fs { agent = "ocf:heartbeat:Filesystem", params.directory = /srv/shared }
            resources.app.agent = "systemd:shop"
            groups.service.members = [fs, app]
            """).Configuration!;
        var words = command.Split(' ').Select(word => (DbusValue)DbusValue.Of(word)).ToList();
        var start =
            new DbusValue.Structure([words[0], new DbusValue.Array("s", [.. words]), new DbusValue.Number('b', 0)]);
        var facts = new UnitFacts(
            new UnitState { Name = "shop.service", Load = "loaded", Active = "inactive" },
            new() { ["ExecStart"] = new DbusValue.Array("(sasb)", [start]) });
        var app = ServiceSet.AllOf(configuration)[0].Members[1];
        var found = UnitReadiness.Of(facts, path => !Prerequisites.MayBeMounted(app, configuration, path), new());
        Assert.Matches(reason, found.Readiness.Reason);
    }

    [Fact]
    public void A_filling_conntrack_table_is_reported_without_flapping()
    {
        var counts = new Queue<int>([79, 80, 75, 69]);
        var level = new ConntrackLevel(path => $"{(path.EndsWith('x') ? 100 : counts.Dequeue())}\n");
        Assert.Equal(
            [false, true, true, false], Enumerable.Range(0, 4).Select(_ => level.Problem().Length > 0).ToList());
    }
}
