using System.Net;
using System.Net.Sockets;
using Ha.Daemon;
using Ha.Daemon.HostChecks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy.Live;
using Ha.Resources.Agents.Vip.Bgp;
using Ha.Tests.Policy;

namespace Ha.Tests.Resources;

/// <summary>The decisions, parsers and checks for addresses that leave their subnet.</summary>
public sealed class RoutedAddressTests
{
    private const string BirdProtocols = """
        0001 BIRD 2.0.12 ready.
        2002-Name       Proto      Table      State  Since         Info
        1002-direct1    Direct     ---        up     10:00:00.000
        1006-  Channel ipv4
             State:          UP
        1002-router4    BGP        ---        up     10:00:05.000  Established
        1006-  BGP state:          Established
             Neighbor address: 10.1.0.1
             Local capabilities
               Graceful restart
             Neighbor capabilities
               Graceful restart
                 Restart time: 120
           Channel ipv4
             State:          UP
        1002-router6    BGP        ---        start  10:00:00.000  Active
        1006-  BGP state:          Active
             Neighbor address: fd00:1::1
           Channel ipv6
             State:          DOWN
        0000

        """;

    private static readonly IPAddress s_address = IPAddress.Parse("192.0.2.100");

    [Fact]
    public void A_later_holder_has_a_lower_metric_and_clone_instances_have_equal_ones()
    {
        Assert.True(RoutedAddressRules.Metric(8, false) < RoutedAddressRules.Metric(7, false));
        Assert.Equal(1u, RoutedAddressRules.Metric(long.MaxValue, false));
        Assert.Equal(RoutedAddressRules.Metric(8, true), RoutedAddressRules.Metric(7, true));
    }

    [Theory]
    [InlineData("""{"advertisedTo":{"10.1.0.1":{}},"paths":[{"sourced":true,"bestpath":{"overall":true}}]}""", true)]
    [InlineData("""{"paths":[{"sourced":true,"bestpath":{"overall":true},"advertisedTo":{"10.1.0.1":{}}}]}""", true)]
    [InlineData("""{"advertisedTo":{"10.1.0.1":{}},"paths":[{"bestpath":{"overall":true}},{"sourced":true}]}""", false)]
    [InlineData("""{"paths":[{"sourced":true,"bestpath":{"overall":true}}]}""", false)]
    [InlineData("""{"advertisedTo":{"10.1.0.12":{}},"paths":[{"sourced":true,"bestpath":{"overall":true}}]}""", false)]
    [InlineData("""{"paths":[1],"advertisedTo":7}""", false)]
    [InlineData("% No BGP process is configured", false)]
    [InlineData("", false)]
    public void Only_the_hosts_own_route_counts_as_advertised_by_FRR(string reply, bool isAdvertised)
    {
        Assert.Equal(isAdvertised, FrrReplies.IsAdvertised(reply, [new BgpSession("10.1.0.1", [], false, false)]));
        Assert.Empty(FrrReplies.Sessions(reply));
    }

    [Theory]
    [InlineData("", "10.1.0.12", "^$", "with 10.1.0.1, so")]
    [InlineData("", "fd00:1::12", "no established BGP session for IPv4;", "with 10.1.0.1, so")]
    [InlineData("10.1.0.1", "10.1.0.12", "any of the listed peers", "with 10.1.0.1, so")]
    [InlineData("FD00:1:0::12", "fd00:1::12", "^$", "^$")]
    [InlineData("10.9.9.9", "10.1.0.12", "has none of the peers", "^$")]
    public void A_second_peer_does_not_hide_a_lost_router(string peers, string node, string problem, string lost)
    {
        var configuration = new Configuration { Nodes = [new() { Name = "n2", Id = "2", Addresses = [node] }] };
        var state = new BgpState("FRR", FrrReplies.Sessions("""
            {"10.1.0.1":{"bgpState":"Idle","adminShutDown":true,"addressFamilyInfo":{"ipv4Unicast":{}}},
             "fd00:1::1":{"bgpState":"Active","addressFamilyInfo":{"ipv6Unicast":{}}},
             "fd00:1::12":{"bgpState":"Established","addressFamilyInfo":{"ipv4Unicast":{"updateGroupId":1}}}}
            """)).ToRouters(peers.Split(' ', StringSplitOptions.RemoveEmptyEntries), configuration);
        Assert.Matches(problem, state.Problem(AddressFamily.InterNetwork));
        Assert.Matches(lost, state.LostSessions(AddressFamily.InterNetwork));
    }

    [Theory]
    [InlineData("::", true)]
    [InlineData("fd00:1::1", true)]
    [InlineData(":: fe80::1", false)]
    [InlineData("fd00:1::11 fe80::1", false)]
    public void A_BIRD_channel_without_a_next_hop_is_named(string hop, bool isMissing)
    {
        static string Channel(int version, string next) => $"   Channel ipv{version}\n     State:  UP\n     BGP Next hop:   {next}\n";
        var state = new BgpState("BIRD", BirdReplies.Sessions($"\n1002-r BGP --- up\n Neighbor address: fd00:1::1\n{Channel(4, "10.1.0.11")}{Channel(6, hop)}0000 \n", ""));
        bool LacksNextHop(string address) => RoutedAddressRules
            .WhyUnadvertised(state, IPAddress.Parse(address), Advertisement.None).Contains("no next hop", StringComparison.Ordinal);
        Assert.Equal((false, isMissing), (LacksNextHop("192.0.2.1"), LacksNextHop("2001:db8::1")));
        bool IsSent(string attribute) => BirdReplies.HasNextHop($"1012-\t{attribute}\n", state.Sessions[0], AddressFamily.InterNetworkV6);
        Assert.Equal((true, false, !isMissing), (IsSent("BGP.next_hop: fd00:1::11"), IsSent("BGP.next_hop: fd00:1::1"), IsSent("BGP.med: 1")));
    }

    [Fact]
    public void A_route_that_FRR_has_queued_is_recognized()
    {
        var sessions = FrrReplies.Sessions("""
            {"10.1.0.1":{"bgpState":"Established","minBtwnAdvertisementRunsTimerMsecs":30000},
             "10.1.0.2":{"bgpState":"Established","minBtwnAdvertisementRunsTimerMsecs":0}}
            """);
        Assert.Equal([true, false], sessions.Select(one => one.DelaysUpdates));
    }

    [Fact]
    public void A_BIRD_session_is_selected_by_name_or_address()
    {
        var state = new BgpState("BIRD", BirdReplies.Sessions(BirdProtocols, ""));
        Assert.Equal(
            ["router4", "router6"],
            state.ToRouters(["10.1.0.1", "router6"], Cib.Empty.Configuration).Sessions.Select(one => one.Name));
        Assert.Contains("with router6", state.LostSessions(AddressFamily.InterNetworkV6), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("r2, r1", false)]
    [InlineData("r1", true)]
    public void Addresses_with_different_peers_get_a_warning(string peers, bool isWarned)
    {
        var text = $$"""
            resources.a { agent = "ha:vip", params { ip = 192.0.2.1, announce = bgp, peers = "r1,r2" } }
            resources.b { agent = "ha:vip", params { ip = 192.0.2.2, announce = bgp, peers = "{{peers}}" } }
            """;
        var file = ClusterFileReader.ReadText(text, agents: BuiltInAgents.Catalog.Validation);
        Assert.Equal(isWarned, file.Diagnostics.Any(one => one.Code == "HA2216"));
    }

    [Theory]
    [InlineData(false, 0, "none", true)]
    [InlineData(true, 0, "none", false)]
    [InlineData(true, 0, "ipv4", true)]
    [InlineData(true, 10, "none", true)]
    public void An_old_probe_does_not_count_in_maintenance_mode_once_the_session_is_back(
        bool isPaused, int interval, string outage, bool isUnadvertised)
    {
        var configuration = ClusterFileReader.ReadText(
            $$"""resources.a { agent = "ha:vip", params.ip = 192.0.2.1, meta.maintenance = {{(isPaused ? "true" : "false")}} }""" + "\ncluster.name = c");
        var entry = new HistoryEntry
        {
            Id = "a_last_0", Operation = "monitor", Interval = TimeSpan.FromSeconds(interval), ExitCode = OcfExit.Degraded,
        };
        var state = new NodeState
        {
            Name = "n1",
            Id = "1",
            Attributes = [new AttributeSet
            {
                Id = "s",
                Values = [new(RoutedAddressRules.SessionAttribute, "none"), new(RoutedAddressRules.OutageAttribute, outage)],
            }],
            History = [new ResourceHistory { ResourceId = "a", Agent = new AgentName("ha", null, "vip"), Entries = [entry] }],
        };
        var status = new Status { Nodes = [state] };
        var cib = Cib.Empty with { Configuration = configuration.Configuration!, Status = status };
        Assert.Equal(isUnadvertised, RoutedAddressRules.IsUnadvertised(cib, "a", "n1"));
    }

    [Fact]
    public void A_degraded_result_does_not_expire_like_a_failure()
    {
        const string File = """
            cluster { name = t, properties.fencing-enabled = false }
            nodes.n1.id = 1
            resources.vip { agent = "ha:vip", params.ip = 192.0.2.1, op.monitor.interval = 1s, meta.failure-timeout = 10s }
            """;
        var world = new PolicyWorld(0);
        world.Apply(new CibChange.SetConfiguration(ClusterFileReader.ReadText(File).Configuration!, File, null, ""));
        Array.ForEach(["join n1", "settle", "pass 1", "answer monitor vip on n1 rc 190 unadvertised", "monitor vip on n1", "pass 60"], line => world.Do(line, ""));
        Assert.Equal("nothing to do", world.Do("plan", ""));
    }

    [Fact]
    public void A_drain_is_the_cause_for_all_members_of_an_anycast_group()
    {
        const string File = """
            cluster { name = t, properties.fencing-enabled = false }
            nodes { n1.id = 1, n2.id = 2 }
            resources { dns.agent = "systemd:dns", vip { agent = "ha:vip", params { ip = 192.0.2.1, announce = bgp } } }
            groups.g.members = [dns, vip]
            clones.c.of = g
            """;
        var world = new PolicyWorld(0);
        world.Do("cluster", File);
        Array.ForEach(["join n1 n2", "settle", "attribute n2 standby on", "settle"], line => world.Do(line, ""));
        Assert.StartsWith("node-drained: n2 is drained", world.Do("why vip", ""), StringComparison.Ordinal);
    }

    [Fact]
    public void BIRD_sessions_carry_the_families_whose_channels_are_up()
    {
        Assert.True(BirdReplies.IsComplete(BirdProtocols));
        Assert.False(BirdReplies.IsComplete("0001 BIRD 2.0.12 ready.\n"));
        Assert.Equal(
            ["router4 InterNetwork True False", "router6  False False"],
            BirdReplies.Sessions(BirdProtocols, "1020-bfd1:\n IP address  Interface\n 10.1.0.1    eth0   Up\n fd00:1::1   eth0   Down\n0000 \n")
                .Select(one => $"{one.Name} {string.Join(',', one.Families)} {one.HasBfd} {one.HasGracefulRestart}"));
    }

    [Theory]
    [InlineData("FRR", false, false, false, "10.1.0.0/24", "")]
    [InlineData("FRR", true, false, false, "10.1.0.0/24", "has no working BFD")]
    [InlineData("BIRD", false, false, false, "10.1.0.0/24", "has no working BFD")]
    [InlineData("BIRD", false, true, true, "10.1.0.0/24", "graceful restart")]
    [InlineData("FRR", false, true, false, "192.0.2.0/24", "ignore its BGP route")]
    [InlineData("", false, true, false, "10.1.0.0/24", "neither FRR's bgpd nor BIRD")]
    public void The_host_check_names_what_would_delay_a_failover(
        string daemon, bool isCloned, bool hasBfd, bool restarts, string subnet, string expected)
    {
        var state = new BgpState(daemon, [new BgpSession("r", [AddressFamily.InterNetwork], hasBfd, restarts)]);
        var findings = AddressInspection.OfRouted(s_address, isCloned, state, [IPNetwork.Parse(subnet)]).ToList();
        Assert.Equal(expected.Length == 0 ? 0 : 1, findings.Count);
        Assert.All(findings, one => Assert.Contains(expected, one.Text, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("""agent = "ha:vip", params { ip = 192.0.2.1, announce = bgp }, meta.failure-timeout = 1m""", "")]
    [InlineData("""agent = "ha:vip", params { ip = 192.0.2.1, announce = bgp }""", "")]
    [InlineData("""agent = "ha:vip", params { ip = 192.0.2.1, announce = bgp, cidr_netmask = 24 }""", "HA2184")]
    [InlineData("""agent = "ha:vip", params { ip = "fe80::1", announce = bgp }""", "HA2184")]
    [InlineData("""agent = "ha:vip", params { ip = 192.0.2.1, lease = 1s }""", "HA2184")]
    [InlineData("""agent = "ha:vip", params.ip = "192.0.2.255/24" """, "HA2184")]
    [InlineData("""agent = "ha:vip", params { ip = 192.0.2.63, cidr_netmask = 26 }""", "HA2184")]
    [InlineData("""agent = "ha:vip", params { ip = 192.0.2.255, cidr_netmask = 23 }""", "")]
    [InlineData("""agent = "ha:vip", params { ip = 192.0.2.255, cidr_netmask = 31 }""", "")]
    [InlineData("""agent = "ocf:heartbeat:dnsupdate" }, groups.g { members = [a] """, "")]
    [InlineData("""agent = "ocf:heartbeat:dnsupdate" }, groups.g.members = [a, b], resources.b { agent = "lsb:b" """, "HA2189")]
    public void A_file_is_checked_for_harmful_settings(string resource, string codes)
    {
        var file = ClusterFileReader.ReadText(
            $"cluster.name = c\nresources.a {{ {resource} }}", agents: BuiltInAgents.Catalog.Validation);
        Assert.Equal(codes, string.Join(' ', file.Diagnostics.Select(one => one.Code)
            .Where(code => code.StartsWith("HA218", StringComparison.Ordinal))));
    }

    [Theory]
    [InlineData("announce = arp", "", true)]
    [InlineData("announce = arp", "meta.clone-max = 1", false)]
    [InlineData("announce = bgp", "", false)]
    [InlineData("nic = lo", "", false)]
    public void A_clone_of_an_address_that_answers_ARP_is_a_conflict(string parameter, string meta, bool isWarned)
    {
        var file = ClusterFileReader.ReadText(
            $"cluster.name = c\nresources.a {{ agent = \"ha:vip\", params {{ ip = 192.0.2.1, {parameter} }} }}\nclones.b {{ of = a\n{meta} }}",
            agents: BuiltInAgents.Catalog.Validation);
        Assert.Equal(isWarned, file.Diagnostics.Any(one => one.Code == "HA2217"));
    }

    [Theory]
    [InlineData("192.0.2.1 is not advertised, because FRR is down", "FRR is down")]
    [InlineData(RoutedAddressRules.CannotAdvertise + "FRR is down", "FRR is down")]
    [InlineData("commits wait, because n2 is down", "commits wait, because n2 is down")]
    public void Both_messages_about_a_lost_session_have_one_cause(string message, string cause) =>
        Assert.Equal(cause, RoutedAddressRules.CauseOf(message));

    [Fact]
    public void A_routed_address_on_the_loopback_interface_gets_a_warning() => Assert.Contains(
        ClusterFileReader.ReadText(
            "cluster.name = c\nresources.a { agent = \"ha:vip\", params { ip = 192.0.2.1, announce = bgp, nic = lo } }",
            agents: BuiltInAgents.Catalog.Validation).Diagnostics,
        one => one.Code == "HA2219");

    [Theory]
    [InlineData("ha:vip", "192.0.2.1", "192.0.2.1", true)]
    [InlineData("ocf:heartbeat:IPaddr2", "2001:db8::1", "2001:DB8:0::1", true)]
    [InlineData("ha:vip", "192.0.2.1", "192.0.2.2", false)]
    [InlineData("ha:vip", "fe80::1", "fe80::1", false)]
    public void An_address_in_two_resources_gets_a_warning(string agent, string first, string second, bool isWarned)
    {
        var text = $$"""
            resources.a { agent = "ha:vip", params.ip = "{{first}}" }
            resources.b { agent = "{{agent}}", params.ip = "{{second}}" }
            """;
        var file = ClusterFileReader.ReadText(text, agents: BuiltInAgents.Catalog.Validation);
        Assert.Equal(isWarned, file.Diagnostics.Any(one => one.Code == "HA2215"));
    }
}
