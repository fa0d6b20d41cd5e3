using Ha.InformationBase.Model;

namespace Ha.Tests.Health;

/// <summary>A cluster is not HEALTHY while DRBD has only one current copy.</summary>
public sealed class StandbyCopyTests
{
    private const string Volume = HealthWorld.Pair + """
        resources.disk { agent = "ocf:linbit:drbd", params.drbd_resource = r0 }
        clones.mirror { of = disk, meta.promotable = true }
        constraints.colocation.with-disk { rsc = www, with-rsc = mirror, with-rsc-role = Promoted }

        """;

    private const string Ban = """
        constraints.location.drbd-fence-by-handler-r0-mirror {
          rsc = mirror, role = Promoted, node = n1, score = -INFINITY
        }
        """;

    [Theory]
    [InlineData("10000", "", "HEALTHY", null)]
    [InlineData(null, "", "DEGRADED", "n1 has no up-to-date copy of disk")]
    [InlineData("1000", Ban, "DEGRADED", "DRBD has lost its connection to n1")]
    public void DRBD_needs_a_second_current_copy(string? score, string constraint, string state, string? cause)
    {
        var world = new HealthWorld(Volume + constraint);
        world.Apply(new CibChange.SetAttribute("n2", "master-disk", "10000", false, ""));
        world.Apply(new CibChange.SetAttribute("n1", "master-disk", score, false, ""));
        world.Do("settle");
        var status = world.Status;
        Assert.Equal(state, status.State);
        Assert.Equal(cause is null ? 0 : 1, status.Conditions!.Count(one => one.Text.Contains(cause ?? "cannot fail over", StringComparison.Ordinal)));
    }

    [Fact]
    public void Without_any_current_copy_the_status_names_DRBD() => Assert.Contains(
        new HealthWorld(Volume).Status.Conditions!, one => one.Text.Contains("split brain", StringComparison.Ordinal));
}
