using System.Text;
using Ha.Balancing;
using Ha.Daemon;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Vrrp.Config;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>The balancers section, in a cluster's file and in one for <c>ha vrrp run</c>.</summary>
public sealed class BalancerFileTests
{
    private const string Web = "balancers.web { listen = \"192.0.2.100:80\", servers.a.address = 192.0.2.21 }\n";

    internal static Balancer Read(string more)
    {
        var (section, diagnostics) = VrrpReader.ReadFile("f", Encoding.UTF8.GetBytes(Web + $"balancers.web {{ {more} }}"));
        Assert.True(section is not null, string.Join('\n', diagnostics));
        return Assert.Single(VrrpConfigResolver.Of(section, "any", null).Plan!.Balancers);
    }

    [Theory]
    [InlineData("timeout = 3s", "/up", 81)]
    [InlineData("host = a.test, tls = true, status = [302]", "/up", 81)]
    [InlineData("port = 82", "/up", 82)]
    [InlineData("http = /own", "/own", null)]
    [InlineData("command = [/bin/true]", null, null)]
    public void A_server_adjusts_the_check_of_its_balancer_unless_it_has_its_own(string own, string? path, int? port)
    {
        var check = Read($"check {{ http = /up, port = 81 }}, servers.a.check {{ {own} }}").Servers[0].Check!;
        Assert.Equal((path, port), (check.Http?.Path, check.Port));
    }

    [Fact]
    public void A_key_that_starts_with_an_underscore_is_a_variable()
    {
        var text = Web + "_port = 8080\nbalancers.web.port = ${_port}";
        Assert.Equal(8080, VrrpReader.ReadFile("f", Encoding.UTF8.GetBytes(text)).Section!.Balancers[0].Port);
    }

    [Theory]
    [InlineData("listen = \"192.0.2.100\"", "HA2011", "listen has the invalid value")]
    [InlineData("listen = \"192.0.2.100:80/sctp\"", "HA2011", "listen has the invalid value")]
    [InlineData("listen = \"0.0.0.0:80\"", "HA2011", "listen has the invalid value")]
    [InlineData("listen = \"2001:db8::1:80\"", "HA2011", "listen has the invalid value")]
    [InlineData("listen = null", "HA2003", "has no 'listen' setting")]
    [InlineData("forward = tunnel", "HA2011", "write one of: direct, nat, full-nat")]
    [InlineData("servers = null", "HA2180", "either servers or servers-of")]
    [InlineData("servers.a.address = \"10.1\"", "HA2011", "address has the invalid value '10.1'")]
    [InlineData("servers.a.address = \"192.0.2.21; flush ruleset\"", "HA2011", "address has the invalid value")]
    [InlineData("servers.a.address = \"www.example.org\"", "HA2011", "address has the invalid value")]
    [InlineData("servers.a.address = \"2001:db8::21\"", "HA2180", "not of the same IP version")]
    [InlineData("servers.a.address = 192.0.2.100", "HA2180", "the balancer's own listen address")]
    [InlineData("servers.a.address = 127.0.0.1", "HA2180", "loopback")]
    [InlineData("servers.a.weight = -1", "HA2011", "out of range")]
    [InlineData("servers.b.address = 192.0.2.21", "HA2180", "listed twice")]
    [InlineData("fallback = 192.0.2.21", "HA2180", "listed twice")]
    [InlineData("servers.a { weigt = 2 }", "HA2009", "did you mean weight?")]
    [InlineData("forward = direct, port = 8080", "HA2180", "cannot change the port")]
    [InlineData("forward = direct, servers.a.address = \"192.0.2.21:81\"", "HA2180", "cannot change the port")]
    [InlineData("check.http = \"/a HTTP/1.1\\r\\nX: y\"", "HA2011", "http has the invalid value")]
    [InlineData("check { http = \"/\", host = \"a\\r\\nX: y\" }", "HA2011", "host has the invalid value")]
    [InlineData("check { http = \"/\", status = [299-200] }", "HA2011", "status has the invalid value")]
    [InlineData("check.tls = true", "HA2180", "only to an HTTP check")]
    [InlineData("expect-replies = true", "HA2180", "only to a UDP service with NAT")]
    [InlineData("check { http = \"/\", command = [/bin/true] }", "HA2180", "both http and command")]
    [InlineData("check.command = [true]", "HA2011", "absolute path")]
    [InlineData("check.interval = 1ms", "HA2011", "from 100ms")]
    [InlineData("}\nbalancers.b { listen = \"192.0.2.100:80/tcp\", servers.a.address = 192.0.2.22", "HA2181", "both listen on")]
    public void A_mistake_gets_one_error_at_its_line_in_both_kinds_of_file(string more, string code, string text)
    {
        var file = Web + $"balancers.web {{ {more} }}";
        foreach (var diagnostics in (IReadOnlyList<Diagnostic>[])
            [VrrpReader.ReadFile("f", Encoding.UTF8.GetBytes(file)).Diagnostics, Cluster(file).Diagnostics])
        {
            var error = Assert.Single(diagnostics, item => item.Severity == Severity.Error);
            Assert.Equal(code, error.Code);
            Assert.Contains(text, $"{error.Message} {error.Fix}", StringComparison.Ordinal);
            Assert.True(error.At.Line > 0);
        }
    }

    [Theory]
    [InlineData(1, 64, "")]
    [InlineData(1, 65, "more than 64 servers")]
    [InlineData(64, 8, "")]
    [InlineData(65, 1, "at most 64 balancers")]
    [InlineData(9, 57, "512 servers in all")]
    public void The_numbers_of_balancers_and_servers_are_limited(int balancers, int servers, string expected)
    {
        var errors = ErrorsOf(string.Join(
            '\n', from port in Enumerable.Range(1, balancers)
                  from host in Enumerable.Range(1, servers)
                  select $"balancers.b{port} {{ listen = \"192.0.2.100:{port}\", servers.s{host}.address = 192.0.2.{host} }}"));
        Assert.Equal(expected.Length == 0, errors.Length == 0);
        Assert.Contains(expected, errors, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_a_TCP_service_has_a_check_by_default_and_a_server_can_replace_it()
    {
        Assert.Equal(new ServiceCheck(), Read("").Servers[0].Check);
        Assert.Null(Read("listen = \"192.0.2.100:53/udp\"").Servers[0].Check);
        Assert.Null(Read("check.http = \"/\", servers.a.check.enabled = false").Servers[0].Check);
        Assert.Equal(8080, Read("port = 8080").Servers[0].Target!.Port);
    }

    [Fact]
    public void Servers_of_needs_a_cluster_and_a_resource()
    {
        const string File = "balancers.web { listen = \"192.0.2.100:80\", servers-of = site }";
        Assert.Contains(
            "without a cluster", Assert.Single(VrrpReader.ReadFile("f", Encoding.UTF8.GetBytes(File)).Diagnostics).Message,
            StringComparison.Ordinal);
        Assert.Contains("no such resource", ErrorsOf(File), StringComparison.Ordinal);
    }

    [Fact]
    public void In_a_cluster_it_is_a_clone_whose_parameters_keep_every_text_and_survive_an_export()
    {
        const string More = """
            persistence = 1 minute, fallback = 192.0.2.30, servers."b.1" { address = "192.0.2.22:81", weight = 2 }
            check.command = [/bin/echo, "${a} \" \n", "null", "// x"]
            """;
        var configuration = Cluster(Web + $$"""
            balancers.web { {{More}} }
            resources.vip { agent = "ha:vip", params.ip = 192.0.2.100 }
            resources.other { agent = "ha:vip", params.ip = 192.0.2.101 }
            """).Configuration!;
        Assert.Equal(["vip", "other", "web-clone"], configuration.Resources.Select(resource => resource.Id));
        Assert.Equal(["web-clone-before-vip", "vip-with-web-clone"], configuration.Constraints.Select(one => one.Id));
        foreach (var stored in (Configuration[])
            [configuration, Cluster(ClusterFileWriter.Write(configuration)).Configuration!])
        {
            Assert.Equal(
                Read(More), BalancerParameters.Read(Assert.Single(BalancerReport.Configured(stored))).Balancer);
        }
    }

    [Theory]
    [InlineData("servers = \"{ a {\"", "not valid HOCON")]
    [InlineData("servers = \"include \\\"/etc/passwd\\\"\"", "servers")]
    [InlineData("servers = \"{ a.address = x }\"", "invalid value 'x'")]
    public void A_resource_that_is_written_by_hand_is_checked_too(string parameter, string expected) => Assert.Contains(
        expected,
        ErrorsOf($"resources.web {{ agent = \"ha:balancer\", params {{ listen = \"192.0.2.100:80\", {parameter} }} }}"),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("tcp = \"[::1]:3306\"", "[::1]:3306", null)]
    [InlineData("http = \"https://127.0.0.1/a?b\"", "127.0.0.1:443", "/a?b")]
    [InlineData("http = \"http://[::1]:81\"", "[::1]:81", "/")]
    [InlineData("http = \"http://localhost/\"", "127.0.0.1:80", "/")]
    [InlineData("http = \"http://shop.example/\"", null, null)]
    [InlineData("tcp = 127.0.0.1", null, null)]
    public void A_router_can_track_a_port_or_a_URL(string key, string? target, string? path)
    {
        var check = VrrpReader.ReadFile("f", Encoding.UTF8.GetBytes($"vrrp.checks.c {{ {key} }}")).Section?.Checks[0];
        Assert.Equal((target, path), (check?.Target?.ToString(), check?.Http?.Path));
    }

    [Theory]
    [InlineData("192.0.2.100", false)]
    [InlineData("192.0.2.109", true)]
    public void A_listen_address_that_no_resource_has_gets_a_warning(string address, bool isWarned) => Assert.Equal(
        isWarned,
        Cluster(Web + $"resources.vip {{ agent = \"ha:vip\", params.ip = {address} }}").Diagnostics.Any(item => item.Code == "HA2213"));

    [Theory]
    [InlineData("192.0.2.11, 2001:db8::11", false)]
    [InlineData("192.0.2.11 2001:db8::11", true)]
    [InlineData("192.0.2.1e", true)]
    public void The_address_of_a_node_as_a_server_is_checked(string address, bool isError) => Assert.Equal(
        isError,
        ErrorsOf($$"""
            nodes.n1 { id = 1, attributes.balancer-address = "{{address}}" }
            resources.site.agent = "ocf:lab:site"
            balancers.web { listen = "192.0.2.100:80", servers-of = site }
            """).Contains("balancer-address of node 'n1' has the invalid value", StringComparison.Ordinal));

    private static ClusterFile Cluster(string text) =>
        ClusterFileReader.ReadText(text, agents: BuiltInAgents.Catalog.Validation);

    private static string ErrorsOf(string text) =>
        string.Join('\n', Cluster(text).Diagnostics.Where(item => item.Severity == Severity.Error));
}
