using Ha.InformationBase.ConfigFile;

namespace Ha.Tests.InformationBase;

/// <summary>Warnings about fence agents that can report a false success, and about sites.</summary>
public sealed class FencingWarningTests
{
    private const string Watchdog = "cluster.properties.fencing-watchdog-timeout = 20s";

    [Theory]
    [InlineData("agent = fence_virsh", "")]
    [InlineData("agent = fence_virsh, params.missing_as_off = 1", "HA2192")]
    [InlineData("agent = fence_vbox, params.missing-as-off = true", "HA2192")]
    [InlineData("agent = fence_virsh, params.missing_as_off = false", "")]
    [InlineData("agent = fence_azure_arm, params.network-fencing = on", "HA2192")]
    [InlineData("agent = fence_ipmilan, params.pcmk_reboot_action = diag", "HA2192")]
    [InlineData("agent = fence_brocade", "HA2192")]
    [InlineData("agent = fence_rcd_serial", "HA2192")]
    [InlineData("agent = fence_zvmip", "HA2192")]
    [InlineData("agent = fence_skalar", "HA2192")]
    [InlineData("agent = fence_crosslink", "HA2136")]
    [InlineData("agent = fence_gce", "")]
    [InlineData("agent = fence_gce, params.method = cycle", "HA2130")]
    [InlineData("agent = fence_compute", "HA2136")]
    public void An_agent_that_may_leave_the_node_running_is_reported(string device, string expected) =>
        Assert.Equal(expected, Codes($"nodes {{ a.id = 1, b.id = 2 }}\nfencing.f {{ {device} }}"));

    [Theory]
    [InlineData("x x x", Watchdog, "")]
    [InlineData("x y", "", "HA2193")]
    [InlineData("x x y", Watchdog, "HA2193")]
    [InlineData("x x y y", Watchdog, "HA2193")]
    [InlineData("x y -", Watchdog, "")]
    [InlineData("x y z", Watchdog, "")]
    [InlineData("x y z", "", "HA2193")]
    public void A_site_whose_loss_stops_failover_is_reported(string sites, string more, string expected)
    {
        var nodes = sites.Split(' ').Select((site, index) =>
            $"nodes.n{index} {{ id = {index + 1}, {(site == "-" ? "witness = true" : $"attributes.site-name = {site}")} }}\n");
        Assert.Equal(expected, Codes($"{string.Concat(nodes)}fencing.f.agent = fence_x\n{more}"));
    }

    private static string Codes(string text) =>
        string.Join(' ', ClusterFileReader.ReadText($"cluster.name = x\n{text}").Diagnostics.Select(item => item.Code));
}
