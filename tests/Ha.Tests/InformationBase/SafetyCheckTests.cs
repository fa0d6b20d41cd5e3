using Ha.Daemon;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;

namespace Ha.Tests.InformationBase;

/// <summary>Settings with which data is lost sooner or later are warned of.</summary>
public sealed class SafetyCheckTests
{
    private const string Clone = "clones { c { of = db, meta { promotable = true } } }";
    private const string Power = "fencing { p { agent = fence_x, targets = [a], params.method = onoff } }";

    [Theory]
    [InlineData("pgdata = /d", Clone, Power, "")]
    [InlineData("pgdata = /d", Clone, "fencing { p { agent = fence_x, targets = [a], params.method = cycle } }", "HA2130")]
    [InlineData("pgdata = /d", Clone, "fencing { p { agent = fence_x, targets = [a], params.pcmk_reboot_action = status } }", "HA2135")]
    [InlineData("pgdata = /d", Clone, "fencing { p { agent = fence_x, targets = [a], params.pcmk_reboot_action = off } }", "")]
    [InlineData("pgdata = /d", Clone, "fencing { p { agent = fence_heuristics_ping, targets = [a] } }", "HA2136")]
    [InlineData("pgdata = /d", Clone, "fencing { p { agent = fence_sbd, targets = [a], params { devices = /dev/sdb, method = cycle } } }", "")]
    [InlineData("pgdata = /d", Clone,
        "fencing { h { agent = fence_heuristics_ping, targets = [a] }, p { agent = fence_x, targets = [a] } }, fencing-levels.a = [[h, p]]", "")]
    [InlineData("pgdata = /d", Clone, "fencing { p { agent = fence_x, targets = [a], params.pcmk_host_map = \"a:1;b:1\" } }", "HA2137")]
    [InlineData("pgdata = /d", Clone, "fencing { p { agent = fence_x, targets = [a], params.pcmk_host_map = \"a:1;b:2\" } }", "")]
    [InlineData("pgdata = /d", Clone,
        "fencing { p { agent = fence_x, targets = [a], params.ip = x }, q { agent = fence_x, targets = [b], params.ip = x } }", "HA2137")]
    [InlineData("pgdata = /d", Clone,
        "fencing { p { agent = fence_x, targets = [a], params.ip = x }, q { agent = fence_x, targets = [b], params.ip = y } }", "")]
    [InlineData("pgdata = /d", Clone,
        "fencing { p { agent = fence_redfish, targets = [a], params { ip = x, systems_uri = /1 } }, q { agent = fence_redfish, targets = [b], params { ip = x, systems_uri = /2 } } }", "")]
    [InlineData("pgdata = /d", Clone,
        "fencing { p { agent = fence_redfish, targets = [a], params { ip = x, systems_uri = /1 } }, q { agent = fence_redfish, targets = [b], params { ip = x, systems_uri = /1 } } }", "HA2137")]
    [InlineData("pgdata = /d", Clone,
        "fencing { p { agent = fence_ipmilan, targets = [a], params { ip = x, target = 130 } }, q { agent = fence_ipmilan, targets = [b], params { ip = x, target = 132 } } }", "")]
    [InlineData("pgdata = /d", Clone,
        "fencing { p { agent = fence_vmware_rest, targets = [a], params { ip = x } }, q { agent = fence_vmware_rest, targets = [b], params { ip = x } } }", "")]
    [InlineData("pgdata = /d", Clone,
        "fencing { p { agent = fence_vmware_rest, targets = [a], params { ip = x, plug = vm } }, q { agent = fence_vmware_rest, targets = [b], params { ip = x, plug = vm } } }", "HA2137")]
    [InlineData("pgdata = /d", Clone,
        "fencing { p { agent = fence_pve, targets = [a], params { ip = x, plug = 7, pve_node = m } }, q { agent = fence_pve, targets = [b], params { ip = x, plug = 7, pve_node = n } } }", "HA2137")]
    [InlineData("pgdata = /d", Clone, Power + "\nrsc-defaults.requires = unfencing", "HA2139")]
    [InlineData("pgdata = /d, synchronous = off", Clone, Power, "HA2131")]
    [InlineData("pgdata = /d, synchronous = off, max_loss = 1000", Clone, Power, "")]
    [InlineData("pgdata = /d, when_alone = go-on", Clone, Power, "")]
    [InlineData("pgdata = /d, when_alone = go-on", Clone, Power + "\nnodes.c { id = 3, witness = true }", "")]
    [InlineData("pgdata = /d, when_alone = go-on", Clone, Power + "\nnodes.c.id = 3", "HA2132")]
    [InlineData("pgdata = /d", Clone, "cluster.properties.fencing-enabled = false", "HA2133")]
    [InlineData("pgdata = /d", "", Power, "HA2134")]
    public void What_loses_data_is_warned_of(string parameters, string clones, string fencing, string expected)
    {
        var text = $"cluster {{ name = x }}\nnodes {{ a {{ id = 1 }}, b {{ id = 2 }} }}\nresources {{ db {{ agent = \"ha:postgresql\", params {{ {parameters} }} }} }}\n{clones}\n{fencing}\n";
        var file = ClusterFileReader.Read(
            [("cluster.conf", System.Text.Encoding.UTF8.GetBytes(text))], new NoHoconFiles(),
            new HoconEnvironment(new HashSet<string>(), _ => null), BuiltInAgents.Catalog.Validation);
        Assert.NotNull(file.Configuration);
        Assert.Equal(expected, string.Join(' ', file.Diagnostics.Select(item => item.Code)
            .Where(code => code.StartsWith("HA213", StringComparison.Ordinal))));
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("constraints.order { a { first = web, then = ip }, b { first = ip, then = web } }", "HA2034")]
    [InlineData("groups.g.members = [ip, web], constraints.order.a { first = web, then = ip }", "HA2034")]
    [InlineData("groups.g.members = [ip, web], constraints.order.a { first = web, then = ip, kind = Optional }", "")]
    [InlineData("groups.g.members = [ip, web], constraints.order.a { first = web, then = ip, kind = Serialize }", "")]
    [InlineData("constraints.order.a { first = ip, then = c }", "HA2034")]
    [InlineData("constraints.order.a { first = ip, then = c, then-action = promote }", "HA2034")]
    [InlineData("constraints.order { a { first = c, then = web }, b { first = web, then = c, then-action = promote } }", "")]
    [InlineData("clones.c.meta.promoted-max = 2", "HA2267")]
    [InlineData("clones.c.meta.promotable = false, constraints = null", "HA2134")]
    [InlineData("constraints.colocation.tie.with-rsc-role = null", "HA2268")]
    [InlineData("constraints.colocation = null", "HA2268")]
    [InlineData("constraints.colocation = null, groups.g.members = [ip, web]", "")]
    public void A_setting_that_prevents_a_recovery_is_an_error_when_it_is_new(string line, string expected)
    {
        var file = ClusterFileReader.ReadText($$"""
            cluster.name = x, nodes { a.id = 1, b.id = 2 }, {{Clone}}
            resources { db.agent = "ha:postgresql", ip { agent = "ha:vip", params.ip = 10.0.0.7 }, web.agent = "systemd:web" }
            constraints.colocation.tie { rsc = ip, with-rsc = c, with-rsc-role = Promoted, score = INFINITY }
            constraints.order.up { first = c, first-action = promote, then = ip, then-action = start }
            {{line}}
            """);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        Assert.Equal(expected, string.Join(' ', UnsafeSettings.AsErrors(file, new(), []).Diagnostics
            .Where(one => one.Severity == Severity.Error).Select(one => one.Code)));
    }

    [Theory]
    [InlineData("rsc-defaults.migration-threshold = 3", "")]
    [InlineData("rsc-defaults.migration-threshold = 3, resources.db.meta.migration-threshold = INFINITY", "")]
    [InlineData("cluster.properties.enable-startup-probes = false", "HA2103")]
    [InlineData("constraints.location.l { rsc = db-clone, node = a, score = 5, resource-discovery = never }", "HA2103")]
    [InlineData("constraints.location.l { rsc = db-clone, node = a, score = -INFINITY, resource-discovery = never }", "")]
    public void A_setting_that_is_harmful_or_ignored_causes_a_warning(string line, string expected)
    {
        var text = "cluster.name = x, nodes { a.id = 1, b.id = 2 }, resources.db { agent = \"ha:postgresql\", params.pgdata = /d }\n"
            + $"clones.db-clone {{ of = db, meta.promotable = true }}\n{Power}\n{line}\n";
        var file = ClusterFileReader.Read(
            [("cluster.conf", System.Text.Encoding.UTF8.GetBytes(text))], new NoHoconFiles(),
            new HoconEnvironment(new HashSet<string>(), _ => null), BuiltInAgents.Catalog.Validation);
        Assert.NotNull(file.Configuration);
        Assert.Equal(expected, string.Join(' ', file.Diagnostics.Select(item => item.Code).Intersect(["HA2119", "HA2103"])));
    }
}
