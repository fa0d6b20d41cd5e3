using Ha.Daemon;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Vip;

namespace Ha.Tests.Resources;

/// <summary>The parameters of built-in agents are checked before a commit, wherever they are written.</summary>
public sealed class AgentParameterTests
{
    private const string Vip = "resources.a.agent = \"ha:vip\"\n";
    private const string East = "rule.expressions = [{ attribute = site, operation = eq, value = east }]";
    private const string West = "rule.expressions = [{ attribute = site, operation = eq, value = west }]";

    [Theory]
    [InlineData("10.88.0.511", "a number is greater than 255")]
    [InlineData("10.88.0,50", "not an IP address")]
    [InlineData("www.example.com", "not an IP address")]
    [InlineData("10.88.0.50 ", "it contains a space")]
    [InlineData("10.88.0.070", "would be read as 10.88.0.56")]
    [InlineData("10.88.62", "four numbers")]
    [InlineData("[2001:db8::1]:80", "it has a port")]
    [InlineData("10.88.0.50/33", "1 to 32")]
    [InlineData("10.88.0.50/0", "1 to 32")]
    [InlineData("10.88.0.50/", "1 to 32")]
    [InlineData("10.88.0.50/24/24", "1 to 32")]
    [InlineData("0.0.0.0", "unicast")]
    [InlineData("224.0.0.18", "unicast")]
    [InlineData("fe80::1", "needs an interface")]
    [InlineData("", "ip is missing")]
    public void A_wrong_address_gets_one_error_at_its_parameter(string ip, string expected)
    {
        var error = Assert.Single(Errors($"{Vip}resources.a.params {{ ip = \"{ip}\" }}"));
        Assert.Equal(("HA2184", 2, 22), (error.Code, error.At.Line, error.At.Column));
        Assert.Contains(expected, $"{error}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("10.88.0.50/24", null, 24)]
    [InlineData("10.88.0.50/24", "24", 24)]
    [InlineData("2001:db8::50/64", null, 64)]
    [InlineData("10.88.0.50/24", "16", null)]
    public void An_address_may_have_its_prefix_length(string ip, string? netmask, int? expected)
    {
        var values = ValueMap<string>.Empty.SetItem("ip", ip);
        var (vip, errors) = VipParameters.Read(netmask is null ? values : values.SetItem("cidr_netmask", netmask));
        Assert.Equal((expected, expected is null), (vip?.Prefix, !errors.IsEmpty));
        Assert.Equal(ip.Split('/')[0], $"{VipParameters.AddressIn(values)}");
    }

    [Theory]
    [InlineData("", "HA2121 1")]
    [InlineData("resources.a.params { ip = 10.0.0.9, nick = eth0 }", "HA2122 2")]
    [InlineData("resources.a.params { ip = 10.0.0.9, nic = \"eth 0\" }", "HA2184 2")]
    [InlineData("resources.a.template = t\ntemplates.t { agent = \"ha:vip\", params.ip = 10.0.0.900 }", "HA2184 3")]
    [InlineData("resources.a { template = t, params.ip = 10.0.0.9 }\ntemplates.t { agent = \"ha:vip\", params.ip = x }", "")]
    [InlineData("resources.a.template = t\ntemplates.t { agent = \"ha:vip\", params.ip = 10.0.0.1 }\nnodes.n1.addresses = [10.0.0.1]", "HA2154 3")]
    [InlineData("resources.a.params { ip = \"secret://ip\" }", "")]
    [InlineData("resources.a.params { ip = \"secret://ip\", lease = 1s }", "HA2184 2")]
    [InlineData("resources.a.params { ip = 10.0.0.9, token = \"secret://t\" }", "HA2184 2")]
    [InlineData($"resources.a.params-sets {{ e {{ {East}, values.ip = 10.0.0.900 }}\nw {{ {West}, values.ip = 10.0.1.9 }} }}", "HA2184 2")]
    [InlineData($"resources.a.params-sets {{ e {{ {East}, values.ip = 10.0.0.9 }}\nw {{ {West}, values {{ ip = \"fd00::9\", cidr_netmask = 64 }} }} }}", "")]
    [InlineData($"resources.a.params.cidr_netmask = 64\nresources.a.params-sets.e {{ {East}, values.ip = 10.0.0.9 }}", "HA2184 2")]
    [InlineData($"resources.a.params-sets.e {{ {East}, values.nic = eth0 }}", "HA2121 2")]
    public void Every_source_of_a_parameter_is_checked(string text, string expected) => Assert.Equal(
        expected, string.Join(", ", Errors(Vip + text).Select(one => $"{one.Code} {one.At.Line}")));

    [Theory]
    [InlineData("postgresql", "pgdata = \"/\"", "HA2124")]
    [InlineData("postgresql", "pgdata = /d, upstream = 10.0.0.070", "HA2124")]
    [InlineData("mariadb", "port = 0, copy_port = 70000", "HA2124 HA2124")]
    [InlineData("redis", "tls = maybe", "HA2124")]
    [InlineData("virtual-router", "vrid = 1, interface = eth0, addresses = \"10.0.0.070/24\"", "HA2151")]
    [InlineData("virtual-router", "vrid = 1, interface = eth0, addresses = 10.0.0.9, version = 2, password = \"secret://vrrp\"", "")]
    [InlineData("balancer", "listen = \"10.0.0.900:80\", servers_of = a", "HA2180")]
    public void Each_agent_checks_the_parameters_of_a_template(string agent, string parameters, string expected)
    {
        var errors = Errors($$"""
            resources.a.template = t
            clones.c { of = a, meta.promotable = true }
            templates.t.agent = "ha:{{agent}}"
            templates.t.params { {{parameters}} }
            """);
        Assert.Equal(expected, string.Join(' ', errors.Select(one => one.Code)));
        Assert.All(errors, one => Assert.Equal(4, one.At.Line));
    }

    [Theory]
    [InlineData("resources.b.agent = \"systemd:b\"", false)]
    [InlineData("resources.a.params.nic = eth1", false)]
    [InlineData("resources.a.params.ip = 10.88.0.071", true)]
    [InlineData("resources.a.params.lease = 1s", true)]
    [InlineData("resources.b = ${resources.a}", true)]
    public void A_stored_mistake_blocks_no_other_change(string change, bool isRefused)
    {
        const string Stored = Vip + "resources.a.params.ip = 10.88.0.070\n";
        var committed = ClusterFileReader.ReadText(Stored).Configuration!;
        var validation = BuiltInAgents.Catalog.Validation with { Committed = committed };
        var file = ClusterFileReader.ReadText(Stored + change, agents: validation);
        Assert.Equal(isRefused, file.HasErrors);
        Assert.Contains(file.Diagnostics, one => one.Code == "HA2184");

        var set = new CibChange.SetConfiguration(ClusterFileReader.ReadText(Stored + change).Configuration!, "", null, "");
        Assert.Equal(isRefused, validation.Parameters.Refusal(committed, set) is not null);
        Assert.Null(validation.Parameters.Refusal(Configuration.Empty, set));
    }

    // A file cannot set these, but a CIB can.
    [Theory]
    [InlineData("24", "10s", null)]
    [InlineData("99", "10s", "cidr_netmask is '99'")]
    [InlineData("24", "1s", "lease is '1s'")]
    public void Parameters_of_a_group_and_of_an_operation_count(string netmask, string lease, string? expected)
    {
        var committed = ClusterFileReader.ReadText(Vip + "resources.a.params.ip = 10.0.0.9").Configuration!;
        var start = new OperationDefinition { Name = "start", Parameters = [AttributeSet.Of("o", [new("lease", lease)])] };
        var group = new Group
        {
            Id = "g",
            Members = [(Primitive)committed.Resources[0] with { Operations = [start] }],
            Parameters = [AttributeSet.Of("p", [new("cidr_netmask", netmask), new("ip", "x"), new("other", "1")])],
        };
        var refusal = BuiltInAgents.Catalog.Validation.Parameters.Refusal(
            committed, new CibChange.SetConfiguration(committed with { Resources = [group] }, "", null, ""));
        Assert.Equal(expected is null, refusal is null);
        Assert.Contains(expected ?? "", refusal ?? "", StringComparison.Ordinal);
    }

    private static List<Diagnostic> Errors(string text) =>
        [.. ClusterFileReader.ReadText(text, agents: BuiltInAgents.Catalog.Validation).Diagnostics
            .Where(one => one.Severity == Severity.Error)];
}
