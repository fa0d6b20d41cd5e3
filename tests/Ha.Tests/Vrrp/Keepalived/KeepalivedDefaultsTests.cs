using Ha.Vrrp.Keepalived;

namespace Ha.Tests.Vrrp.Keepalived;

/// <summary>An import writes keepalived's defaults where they differ, and reports lost behavior as a problem.</summary>
public sealed class KeepalivedDefaultsTests
{
    [Theory]
    [InlineData("", "notify_master /x/up.sh", "notify-timeout = 0")]
    [InlineData("vrrp_script c {\nscript /bin/true\ninterval 5\n}", "track_script {\nc\n}", "timeout = 5s")]
    [InlineData("vrrp_script c {\nscript /bin/true\ninterval 5\ntimeout 2\n}", "track_script {\nc\n}", "timeout = 2s")]
    [InlineData("vrrp_track_file f {\nfile /run/f\n}", "track_file {\nf\n}", "if-missing = 0")]
    [InlineData("vrrp_track_file f {\nfile /run/f\ninit_file 3\n}", "track_file {\nf\n}", "if-missing = 3")]
    [InlineData("", "", "addresses = []")]
    [InlineData("", "virtual_ipaddress {\n192.0.2.1/24 label eth0:1\n}", "192.0.2.1/24 label eth0:1")]
    [InlineData("global_defs {\nnotification_email {\na@example.org\n}\nnotification_email_from b@example.org\nsmtp_server 127.0.0.1\n}",
        "smtp_alert", "smtp-server = 127.0.0.1")]
    public void The_imported_file_has_the_setting(string before, string lines, string expected)
    {
        var result = Import(before, lines);
        Assert.Empty(result.Problems);
        Assert.Contains(expected, result.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("vrrp_script c {\nscript \"killall -0 keepalived\"\n}", "track_script {\nc\n}", "the keepalived process or service")]
    [InlineData("static_ipaddress {\n192.0.2.9\n}", "", "static_ipaddress was skipped")]
    [InlineData("", "use_vmac vrrp.51", "was imported without the device name vrrp.51")]
    [InlineData("", "virtual_routes {\n10.2.0.0/16\n}", "a gateway (via) or an interface (dev) is required")]
    [InlineData("", "notify /x/all.sh\nnotify_master /x/up.sh app", "runs as the default account for scripts")]
    [InlineData("", "use_vmac\nvmac_xmit_base", "vmac_xmit_base is not supported")]
    [InlineData("", "lvs_sync_daemon_interface eth1", "IPVS connections are no longer synchronized")]
    [InlineData("", "no_such_keyword", "no_such_keyword is not supported")]
    [InlineData("vrrp_instance V {\ninterface eth1\nvirtual_router_id 6\n}", "", "V is defined twice")]
    public void Lost_behavior_is_a_problem(string before, string lines, string expected) => Assert.Contains(
        Import(before, lines).Problems, problem => problem.Contains(expected, StringComparison.Ordinal));

    [Fact]
    public void An_instance_outside_the_group_block_is_only_noted()
    {
        var result = Import("vrrp_sync_group G {\nV\n}", "");
        Assert.Empty(result.Problems);
        Assert.Contains(result.Notes, note => note.Contains("outside the 'group' block", StringComparison.Ordinal));
    }

    private static KeepalivedResult Import(string before, string lines) =>
        KeepalivedImport.Of($"{before}\nvrrp_instance V {{\ninterface eth0\nvirtual_router_id 5\n{lines}\n}}\n", "lb1");
}
