using System.Text;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Checks;
using Ha.Vrrp.Config;
using Ha.Vrrp.Keepalived;
using Ha.Vrrp.Track;

namespace Ha.Tests.Vrrp.Keepalived;

/// <summary>What the import writes can run on the host that the file is of, and what it leaves out is said.</summary>
public sealed class CarriedFileTests
{
    // keepalived is active with each of these, on an interface that has 192.0.2.5/24 alone.
    [Theory]
    [InlineData("virtual_ipaddress {\n198.51.100.1/28\n}")]
    [InlineData("virtual_ipaddress {\n192.0.2.100\n}\nunicast_peer {\n192.0.2.6\n}")]
    [InlineData("virtual_ipaddress {\n192.0.2.100\n}\npriority 255")]
    [InlineData("virtual_ipaddress {\n192.0.2.100\n}\nvirtual_routes {\n10.1.0.0/16 via 192.0.2.254\n10.2.0.0/16\n}")]
    [InlineData("virtual_ipaddress {\n192.0.2.100\n}\nvirtual_rules {\nfrom 192.0.2.100 table 7\nfrom 10.0.0./8 table 7\n}")]
    [InlineData("virtual_ipaddress {\n192.0.2.100\n}\nnotify_master \"/x/up.sh a 'b c'\" root")]
    public void A_file_that_is_carried_is_right_on_its_host(string lines)
    {
        var (section, result) = Read(lines);
        Assert.Empty(result.Problems.Except(result.Losses));
        var (plan, mistakes) = VrrpConfigResolver.Of(section, "lb1", name => name == "eth0" ? [AddressOf("192.0.2.5")] : null);
        Assert.True(plan is not null, string.Join('\n', mistakes));
    }

    [Theory]
    [InlineData("virtual_ipaddress {\n192.0.2.100/24\n192.0.2.100\n}", "6: the virtual IP 192.0.2.100 was skipped, because the router already has this address")]
    [InlineData("}\nvrrp_script c {\ninterval 2", "5: vrrp_script c was skipped, because it specifies no script, process or file")]
    [InlineData("lvs_flush", "4: lvs_flush was skipped; it does not affect which host holds a virtual IP")]
    [InlineData("higher_prio_send_advert", "")]
    [InlineData("}\nglobal_defs {\nvrrp_higher_prio_send_advert true", "")]
    [InlineData("higher_prio_send_advert false", "4: higher_prio_send_advert was skipped; an outranked router always sends a last advertisement, so that the winner corrects the clients' ARP caches")]
    public void Each_thing_that_is_left_out_is_said(string lines, string notes) =>
        Assert.Equal(notes, string.Join('|', KeepalivedImport.Of(Text(lines), "lb1").Notes));

    // keepalived -d shows it: who has AH begins as a backup, so nopreempt counts.
    [Theory]
    [InlineData("AH", "priority 100", false)]
    [InlineData("AH", "", true)]
    [InlineData("AH", "priority 100\nversion 3", true)]
    [InlineData("PASS", "priority 100", true)]
    public void Nopreempt_counts_for_who_begins_as_a_backup(string kind, string more, bool preempts) => Assert.Equal(
        preempts, Read($"state MASTER\nnopreempt\nauthentication {{\nauth_type {kind}\nauth_pass x\n}}\n{more}\n"
            + "virtual_ipaddress {\n192.0.2.100\n}").Section.Routers[0].Preempt);

    [Fact]
    public void The_least_time_to_live_of_peers_is_carried() => Assert.Equal(
        254, Read("virtual_ipaddress {\n192.0.2.100\n}\nunicast_peer {\n192.0.2.6 min_ttl 254\n}").Section.Routers[0].MinTtl);

    // The address would stay on the sick host: keepalived says nothing of it.
    [Fact]
    public void A_router_that_does_not_preempt_and_has_a_check_with_a_weight_is_warned_of()
    {
        var text = "vrrp_script c {\nscript /usr/bin/true\nweight -20\n}\n"
            + Text("nopreempt\nvirtual_ipaddress {\n192.0.2.100\n}\ntrack_script {\nc\n}");
        var (_, diagnostics) = VrrpReader.ReadFile("f", Encoding.UTF8.GetBytes(KeepalivedImport.Of(text, "lb1").Text));
        Assert.Equal(["HA2156"], diagnostics.Select(item => item.Code));
    }

    [Fact]
    public void An_owner_without_the_address_is_refused()
    {
        var (section, _) = Read("virtual_ipaddress {\n192.0.2.100\n}");
        var owner = section with
        {
            Routers = [section.Routers[0] with { Members = [section.Routers[0].Members[0] with { Priority = 255 }] }],
        };
        var (_, mistakes) = VrrpConfigResolver.Of(owner, "lb1", _ => [AddressOf("192.0.2.5")]);
        Assert.Contains("priority 255 is reserved for the address owner", Assert.Single(mistakes), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, false, 1)]
    [InlineData(true, false, 1)]
    [InlineData(true, true, 0)]
    public void A_router_waits_for_its_interface_and_source_address(bool exists, bool hasAddress, int waiting)
    {
        var section = Read("virtual_ipaddress {\n192.0.2.100\n}").Section;
        var (config, _) = VrrpConfigResolver.Of(section, "lb1", _ => [AddressOf("192.0.2.5")]);
        var errors = new List<string>();
        Assert.Equal(waiting, VrrpConfigResolver.Waiting(
            config!, "lb1", _ => !exists ? null : hasAddress ? [AddressOf("192.0.2.5")] : [], errors).Keys.Count());
        Assert.Empty(errors);
    }

    [Fact]
    public void A_device_among_the_arguments_is_not_checked_as_a_script() =>
        Assert.Null(ScriptSecurity.Problem(["/usr/bin/env", "cat", "/dev/null"]));

    private static (VrrpSection Section, KeepalivedResult Result) Read(string lines)
    {
        var result = KeepalivedImport.Of(Text(lines), "lb1");
        var (section, diagnostics) = VrrpReader.ReadFile("vrrp.conf", Encoding.UTF8.GetBytes(result.Text));
        Assert.True(section is not null, string.Join('\n', diagnostics));
        return (section, result);
    }

    private static string Text(string lines) => $"vrrp_instance V {{\ninterface eth0\nvirtual_router_id 5\n{lines}\n}}\n";

    private static InterfaceAddress AddressOf(string text)
    {
        Assert.True(VrrpAddress.TryParse(text, out var parsed));
        return new InterfaceAddress(parsed, 24);
    }
}
