using System.Text;
using Ha.Vrrp.Config;
using Ha.Vrrp.Keepalived;

namespace Ha.Tests.Vrrp.Keepalived;

/// <summary>An imported router does what keepalived 2.2.7 was seen to do with the same file, or the import reports a
/// problem.</summary>
public sealed class KeepalivedBehaviorTests
{
    private const string Script = "vrrp_script web {\nscript /opt/web.sh\n}\n";
    private const string Tracks = "track_script {\nweb\n}";
    private const string Security = "global_defs {\nenable_script_security\n}\n";

    [Theory]
    [InlineData("virtual_ipaddress {\n10.1.0.9/24 dev eth1\n10.1.0.10 dev eth1\n}", "eth1")]
    [InlineData("virtual_ipaddress_excluded {\n10.1.0.9/24 dev eth1\n}", "eth1")]
    [InlineData("virtual_ipaddress {\n10.1.0.9/24 dev eth1\n}\ntrack_interface {\neth2\neth1\n}", "eth2 eth1")]
    [InlineData("virtual_ipaddress {\n10.1.0.9/24 dev eth0\n}", "")]
    [InlineData("virtual_ipaddress {\n10.1.0.9/24 dev eth1 no_track\n}", "")]
    [InlineData("virtual_routes {\n10.2.0.0/16 dev eth1\n}", "eth1")]
    [InlineData("virtual_routes {\n10.2.0.0/16 dev eth1 no_track\n}", "")]
    public void The_interface_of_an_address_or_route_is_tracked(string lines, string tracked) =>
        Assert.Equal(tracked, string.Join(' ', Router(lines).Source.TrackedInterfaces));

    [Fact]
    public void An_address_keeps_its_prefix_with_a_virtual_MAC() =>
        Assert.True(Router("use_vmac\nvirtual_ipaddress {\n10.1.0.9/24\n}").Settings.Addresses[0].KeepsPrefix);

    [Theory]
    [InlineData("notify /opt/all.sh")]
    [InlineData("notify_backup /opt/down.sh")]
    public void A_stop_runs_no_backup_script(string line) => Assert.False(Router(line).Source.NotifiesBackupOnStop);

    [Theory]
    [InlineData(Tracks, Script)]
    [InlineData("track_file {\nweb\n}", "track_file web {\nfile /run/web\n}\n")]
    [InlineData("track_process {\nweb\n}", "vrrp_track_process web {\nprocess nginx\n}\n")]
    public void A_check_counts_only_if_it_is_defined_before_its_instance(string lines, string check)
    {
        Assert.Equal(["web"], Resolve(check + Instance(lines)).Checks.Select(one => one.Id));
        Assert.Empty(Resolve(Instance(lines) + check).Checks);
        Assert.Contains(Import(Instance(lines) + check).Notes, note => note.Contains("defined further down", StringComparison.Ordinal));
    }

    [Fact]
    public void The_order_of_checks_counts_within_an_included_file()
    {
        string TextOf(string included) => KeepalivedImport.Of(
            "include all.conf", "lb1", KeepalivedSource.Of("lb1") with { Include = (_, _) => [("", included)] }).Text;
        Assert.Contains("/opt/web.sh", TextOf(Script + Instance(Tracks)), StringComparison.Ordinal);
        Assert.DoesNotContain("/opt/web.sh", TextOf(Instance(Tracks) + Script), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Security + Script, Tracks, false, true)]
    [InlineData(Security, "notify_master /opt/web.sh", false, true)]
    [InlineData(Security + Script, Tracks, true, false)]
    [InlineData(Script, Tracks, false, false)]
    [InlineData(Script + Security, Tracks, false, true)]
    [InlineData(Security, "notify_master /opt/web.sh root", false, false)]
    [InlineData(Security + "vrrp_script web {\nscript /opt/web.sh\nuser root\n}\n", Tracks, false, false)]
    [InlineData("global_defs {\nenable_script_security\nscript_user root\n}\n" + Script, Tracks, false, false)]
    public void A_script_that_keepalived_discards_for_lack_of_a_user_is_a_problem(
        string before, string lines, bool hasDefaultUser, bool isDiscarded)
    {
        var result = KeepalivedImport.Of(
            before + Instance(lines), "lb1", KeepalivedSource.Of("lb1") with { HasDefaultUser = hasDefaultUser });
        Assert.Equal(isDiscarded ? [true] : [], result.Problems.Select(problem => problem.Contains("no user keepalived_script", StringComparison.Ordinal)));
        Assert.Equal(!isDiscarded, result.Text.Contains("/opt/web.sh", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "", true)]
    [InlineData(Tracks, "web", false)]
    [InlineData("track_script {\nweb weight -5\n}", "web-down5", false)]
    public void Only_tracked_checks_run(string lines, string checks, bool hasNote)
    {
        Assert.Equal(checks, string.Join(' ', Resolve(Script + Instance(lines)).Checks.Select(check => check.Id)));
        Assert.Equal(hasNote ? ["1: vrrp_script web was skipped, because no vrrp_instance or sync group tracks it"] : [], Import(Script + Instance(lines)).Notes);
    }

    [Fact]
    public void The_prefix_length_of_a_peer_or_source_is_ignored()
    {
        var settings = Router("unicast_src_ip 10.0.0.1/24\nunicast_peer {\n10.0.0.2/24\n}").Settings;
        Assert.Equal("10.0.0.1 10.0.0.2", $"{settings.Source} {Assert.Single(settings.Peers).Address}");
    }

    [Fact]
    public void An_empty_list_of_peers_means_multicast() => Assert.False(Router("unicast_peer {\n}").Source.IsUnicast);

    [Fact]
    public void An_unknown_member_of_a_group_is_ignored_and_the_first_known_one_gets_the_scripts()
    {
        var text = "vrrp_sync_group G {\ngroup {\ngone\nV\n}\nnotify_master /opt/up.sh\n}\nvrrp_sync_group H {\ngroup {\nlost\n}\n}\n" + Instance("");
        Assert.Equal("/opt/up.sh", Resolve(text).Routers[0].Source.NotifyOf["active"][0]);
        Assert.StartsWith("1: vrrp_sync_group G was imported without gone", Import(text).Notes[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("vrrp_script {\nscript /opt/web.sh\n}\n", "", "1: vrrp_script has no name; add one before the {")]
    [InlineData("\n", "virtual_ipaddress {\n10.0.0.300\n}", "2: vrrp_instance V gives an invalid configuration ('10.0.0.300' is not a valid host address;")]
    [InlineData("vrrp_instance W {\ninterface eth0\nvirtual_router_id 5\n}\n", "", "5: vrrp_instance V gives an invalid configuration ('W' and 'V' both use VRID 5")]
    [InlineData("\nvrrp_script web {\nscript /opt/web.sh\ninterval 90000\ntimeout 1\n}\n", Tracks, "2: vrrp_script web gives an invalid configuration (vrrp.checks.web.interval is")]
    [InlineData("vrrp_sync_group G {\ngroup V\n}\nvrrp_sync_group H {\ngroup V\n}\n", "", "4: vrrp_sync_group H gives an invalid configuration (router 'V' is in two sync groups")]
    [InlineData("global_defs {\nscript_user -a\n}\n", "", "1: the imported configuration is invalid (vrrp.script-user is '-a'")]
    public void An_invalid_result_is_a_problem_at_its_block(string before, string lines, string expected) =>
        Assert.StartsWith(expected, Assert.Single(Import(before + Instance(lines)).Problems), StringComparison.Ordinal);

    [Fact]
    public void A_damaged_file_gives_a_valid_result_or_a_problem()
    {
        var whole = Script + "vrrp_sync_group G {\ngroup {\nV\n}\n}\n" + Instance(
            $"{Tracks}\nunicast_src_ip 10.0.0.1\nunicast_peer {{\n10.0.0.2\n}}\nvirtual_ipaddress {{\n10.1.0.9/24 dev eth1 label eth1:a\n}}");
        var random = new Random(5);
        var clean = 0;
        for (var count = 0; count < 3000; count++)
        {
            var text = new StringBuilder(whole);
            text[random.Next(text.Length)] = "\n\"#/:. x09"[random.Next(10)];
            if (Import(text.ToString()).Problems.Count == 0)
            {
                Assert.NotEmpty(Resolve(text.ToString()).Routers);
                clean++;
            }
        }

        Assert.InRange(clean, 100, 2900);
    }

    [Fact]
    public void A_missing_instance_is_explained_by_an_include_without_files() => Assert.Equal(
        ["1: the file contains no vrrp_instance", "2: no file matches *.conf, so nothing was included"],
        KeepalivedImport.Of("\ninclude *.conf", "lb1", KeepalivedSource.Of("lb1") with { Include = (_, _) => [] }).Problems);

    [Fact]
    public void The_last_of_repeated_values_counts()
    {
        var config = Resolve("vrrp_script web {\nscript /opt/web.sh\ninterval 9\ninterval 4\n}\n" + Instance(
            $"{Tracks}\nadvert_int 3\nadvert_int 2\nvirtual_router_id 6\ngarp_master_delay 7\ngarp_master_delay 8\nnopreempt\npreempt"));
        var router = config.Routers[0].Source;
        Assert.Equal(
            (4, 2, 6, 8, true),
            (config.Checks[0].Interval.Seconds, router.Interval.Seconds, router.Vrid, router.AnnounceRepeat.Seconds,
                router.Preempt));
    }

    [Fact]
    public void The_first_of_repeated_versions_and_files_counts()
    {
        var config = Resolve("track_file f {\nfile /run/a\nfile /run/b\n}\n" + Instance("track_file {\nf\n}\nversion 3\nversion 2"));
        Assert.Equal(("/run/a", 1, 3), (config.Checks[0].File, config.Checks[0].Weight, config.Routers[0].Source.Version));
    }

    [Theory]
    [InlineData("fe80::9/64", true)]
    [InlineData("fe80::9/128", false)]
    [InlineData("fe80::9", false)]
    [InlineData("fe80::9 preferred_lft forever", true)]
    [InlineData("fe80::9/64 preferred_lft 0", false)]
    public void Only_an_IPv6_host_address_is_deprecated_by_default(string address, bool isPreferred) =>
        Assert.Equal(isPreferred, Router($"virtual_ipaddress {{\n{address}\n}}").Settings.Addresses[0].IsPreferred);

    [Theory]
    [InlineData("10.2.0.0/16 dev eth0", "10.2.0.0/16 dev eth0 scope global")]
    [InlineData("10.2.0.0/16 dev eth0 scope link", "10.2.0.0/16 dev eth0 scope link")]
    [InlineData("10.2.0.0/16 via 10.0.0.7", "10.2.0.0/16 via 10.0.0.7")]
    public void A_route_without_a_gateway_has_the_global_scope(string route, string expected) =>
        Assert.Equal(expected, Router($"virtual_routes {{\n{route}\n}}").Source.Routes[0].Text);

    [Theory]
    [InlineData("virtual_ipaddress {\n10.0.0.9/24 brd +\n}", "5: the option 'brd +' of the virtual IP 10.0.0.9/24 is not supported")]
    [InlineData("virtual_ipaddress {\n10.0.0.9/24 label eth0:1 home\n}", "5: the option 'home' of the virtual IP 10.0.0.9/24 is not supported")]
    [InlineData("virtual_routes {\n10.2.0.0/16 dev eth0 proto bird\n}", "5: the option 'proto bird' of the route '10.2.0.0/16 dev eth0 proto bird' is not supported")]
    [InlineData("unicast_peer {\n10.0.0.2 max_ttl 254\n}", "5: the option 'max_ttl' of unicast_peer 10.0.0.2 is not supported")]
    [InlineData("unicast_peer {\n10.0.0.2 min_ttl 254\n10.0.0.3 min_ttl 255\n}", "6: min_ttl of unicast_peer 10.0.0.3 was lowered from 255 to 254, because ha applies the lowest min_ttl to all peers of a router")]
    [InlineData("down_timer_adverts 1", "4: down_timer_adverts was changed to 2")]
    [InlineData("virtual_ipaddress {\nfe80::9/64\n}\nunicast_peer {\nfe80::2\n}", "5: the virtual IP fe80::9/64 was imported as a deprecated IPv6 address (preferred_lft 0)")]
    public void A_change_of_behavior_is_a_problem(string lines, string expected) =>
        Assert.StartsWith(expected, Assert.Single(Import(Instance(lines)).Problems), StringComparison.Ordinal);

    [Fact]
    public void A_script_of_a_sync_group_goes_to_a_router_that_has_none_for_that_role()
    {
        var routers = Resolve(
            "vrrp_sync_group G {\ngroup {\nV\nW\n}\nnotify_master /opt/group.sh\n}\n" + Instance("notify_master /opt/own.sh")
            + "vrrp_instance W {\ninterface eth0\nvirtual_router_id 6\n}\n").Routers;
        Assert.Equal(["/opt/own.sh", "/opt/group.sh"], routers.Select(router => router.Source.NotifyOf["active"][0]));
    }

    private static string Instance(string lines) =>
        $"vrrp_instance V {{\ninterface eth0\nvirtual_router_id 5\n{lines}\n}}\n";

    private static KeepalivedResult Import(string text) => KeepalivedImport.Of(text, "lb1");

    private static ResolvedRouter Router(string lines) => Assert.Single(Resolve(Instance(lines)).Routers);

    private static ResolvedVrrpConfig Resolve(string text)
    {
        var result = Import(text);
        Assert.Empty(result.Problems);
        var (section, diagnostics) = VrrpReader.ReadFile("vrrp.conf", Encoding.UTF8.GetBytes(result.Text));
        Assert.True(section is not null, string.Join('\n', diagnostics));
        var (config, errors) = VrrpConfigResolver.Of(section, "lb1", null);
        Assert.True(config is not null, string.Join('\n', errors));
        return config;
    }
}
