using Ha.Daemon;
using Ha.Health.Records;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Agents.Vip.Bgp;
using Ha.Resources.Agents.Vip.Provider;
using Ha.Resources.Linux.Processes;
using Ha.Tests.Health;

namespace Ha.Tests.Resources;

/// <summary>The parameters, checks and status of a provider's address.</summary>
public sealed class ProviderConfigurationTests
{
    private const string Provided = "resources.vip.params { announce = provider, provider = /a }";

    [Theory]
    [InlineData("", "")]
    [InlineData("params { provider = /usr/local/sbin/move, token = \"\", cidr_netmask = 29 }", "")]
    [InlineData("params { servers = \"n1=web-1, n2=4711\", provider_interval = 10s }", "")]
    [InlineData("params.provider = \"\"", "HA2184")]
    [InlineData("params.provider = hezner", "HA2184")]
    [InlineData("params.provider = \"/a --token s3cret\"", "HA2184 HA2104")]
    [InlineData("params.token = \"\"", "HA2184")]
    [InlineData("params.token = s3cret", "HA2104")]
    [InlineData("params.announce = arp", "HA2184")]
    [InlineData("params.announce = bgp", "HA2184")]
    [InlineData("params.peers = 10.0.0.1", "HA2184")]
    [InlineData("params.provider_interval = 1s", "HA2184")]
    [InlineData("params.servers = web-1", "HA2184")]
    [InlineData("params.servers = \"n1=a, n2=a\"", "HA2184")]
    [InlineData("params.servers = \"web-1=n1\"", "HA2251")]
    [InlineData("op.start.timeout = 10s", "HA2251")]
    [InlineData("} clones.c { of = a", "HA2250")]
    public void A_file_is_checked(string change, string codes)
    {
        var file = ClusterFileReader.ReadText(
            $$"""
            cluster.name = c
            nodes { n1.id = 1, n2.id = 2 }
            resources.a { agent = "ha:vip", meta.failure-timeout = 10m }
            resources.a.params { ip = 203.0.113.7, announce = provider, provider = hetzner, token = "secret://t" }
            resources.a { {{change.Replace("} clones", "}\nclones", StringComparison.Ordinal)}} }
            """,
            agents: BuiltInAgents.Catalog.Validation);
        var found = file.Diagnostics
            .Where(one => one.Code is "HA2104" or "HA2184" or "HA2217" or "HA2250" or "HA2251" || one.Code[2] < '2').ToList();
        Assert.Equal(codes, string.Join(' ', found.Select(one => one.Code)));
        Assert.True(codes != "" || file.Configuration is not null, string.Join('\n', file.Diagnostics));
        Assert.DoesNotContain("s3cret", string.Join('\n', found), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("status", 0, "debug\nhere\n", "", "Here ")]
    [InlineData("status", 0, "elsewhere server 7\n", "", "Elsewhere server 7")]
    [InlineData("status", 0, "elsewhere", "", "Elsewhere ")]
    [InlineData("status", 0, "", "", "Refused '/a status' printed neither 'here' nor 'elsewhere'; correct the program")]
    [InlineData("status", 7, "elsewhere", "", "Failed '/a status' exited with status 7 and no message")]
    [InlineData("status", 0, "elsewhere s3cret", "", "Elsewhere *****")]
    [InlineData("assign", 0, "here", "", "Accepted ")]
    [InlineData("assign", 78, "", "+ curl\nbad token s3cret\u001b\n\n", "Refused bad token *****\\x1b")]
    public void A_call_is_interpreted_without_its_token(
        string action, int code, string output, string errors, string expected)
    {
        var answer = ProviderCommand.AnswerOf("/a", action, new ChildResult(code, 0, false, output, errors, 0, default), "s3cret");
        Assert.Equal(expected, $"{answer.Verdict} {answer.Text}");
    }

    [Theory]
    [InlineData("eth0", "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT",
        "enp7s0 0000000A 0100000A 0003 0 0 0 0000FFFF 0 0 0",
        "wg0 00000000 00000000 0001 0 0 200 00000000 0 0 0", "eth0 00000000 01011FAC 0003 0 0 100 00000000 0 0 0")]
    [InlineData("eth1", "0 00 0 00 0 ffffffff 1 0 00200200 lo", "0 00 0 00 fe80 00000400 1 0 00000003 eth1", "2001 40 0 00 0 00000100 1 0 00000001 eth2")]
    [InlineData(null, "0 00 0 00 0 ffffffff 1 0 00200200 lo", "")]
    public void The_default_route_has_the_lowest_metric(string? expected, params string[] lines) =>
        Assert.Equal(expected, DefaultRoute.InterfaceIn(lines));

    [Fact]
    public void A_start_gets_a_minute_by_default()
    {
        var configuration = DefaultMonitors.AddTo(new HealthWorld(Provided).Cib.Configuration, _ => VipAgent.Metadata);
        var start = VipParameters.PrimitivesOf(configuration).Single().Operations.Single(one => one.Name == "start");
        Assert.Equal("60s", start.Attributes["timeout"]);
    }

    [Fact]
    public void A_stop_ignores_mistakes_in_the_parameters_for_the_provider()
    {
        var values = ValueMap<string>.Empty.SetItem("ip", "203.0.113.7").SetItem("announce", "provider").SetItem("servers", "?");
        Assert.Null(VipParameters.Read(values).Parameters);
        Assert.NotNull(VipParameters.ForStop(values));
    }

    // The session attribute is there if the cluster also has a routed address.
    [Theory, InlineData(ReadinessStates.Unknown, "DEGRADED"), InlineData(ReadinessStates.NotReady, "DOWN")]
    public void Only_an_address_that_is_known_to_be_elsewhere_is_an_outage(string state, string expected)
    {
        var world = new HealthWorld(Provided + "\nresources.vip.op.monitor.interval = 10s");
        world.Do($"transient n2 {RoutedAddressRules.SessionAttribute} ipv4");
        foreach (var node in (string[])["n1", "n2", "n3"])
        {
            var entries = ValueMap<ResourceReadiness>.Empty;
            world.Apply(ResourceReadiness.Report.Store(node, node == "n2" ? entries.SetItem("vip", new(state, "why")) : entries));
        }

        world.Do("pass 60; answer monitor vip on n2 rc 190 why; monitor vip on n2; settle");
        Assert.Equal(["n2"], world.Plan.Resources.Single(one => one.Id == "vip").ActiveOn);
        Assert.Equal(expected, world.Status.State);
    }
}
