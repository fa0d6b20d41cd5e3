using Ha.Daemon;
using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Unpack;
using Ha.Vrrp.Config;

namespace Ha.Tests.InformationBase;

/// <summary>Values as people write them, and the plain spellings in which they are stored.</summary>
public sealed class SpellingTests
{
    [Theory]
    [InlineData("confirm-removals", "True", "true")]
    [InlineData("confirm-removals", "0", "false")]
    [InlineData("fencing-timeout", "90S", "90s")]
    [InlineData("fencing-timeout", "1 Minute 30 Seconds", "90s")]
    [InlineData("no-quorum-policy", "Freeze", "freeze")]
    [InlineData("third-parties", "[10.0.0.1, 10.0.0.2]", "10.0.0.1 10.0.0.2")]
    [InlineData("access-admins", "[ana, \"@domain admins\"]", "ana '@domain admins'")]
    public void An_option_is_stored_plainly(string name, string written, string stored) =>
        Assert.Equal(stored, Valid($"cluster.properties.{name} = {written}").Property(name));

    [Theory]
    [InlineData("meta.protected = TRUE", "protected", "true")]
    [InlineData("meta.target-role = STOPPED", "target-role", "Stopped")]
    [InlineData("limits.memory = 20gb", "limit-memory", "20GB")]
    [InlineData("limits.memory = 512 mib", "limit-memory", "512MiB")]
    [InlineData("limits.memory = 512m", "limit-memory", "512m")]
    [InlineData("check { tcp = 80, interval = 10S, timeout = 60s, remote = N }", "check", "interval=10s,timeout=60s,remote=false")]
    public void A_setting_of_a_resource_is_stored_plainly(string written, string name, string stored) =>
        Assert.Contains(
            stored, MetaAttributes.Of(Valid(Resource(written)), "a", name)!.Replace(" ", ""), StringComparison.Ordinal);

    [Theory]
    [InlineData("10s", "10s")]
    [InlineData("120 seconds", "120 seconds")]
    [InlineData("PT30S", "PT30S")]
    [InlineData("30", "30")]
    [InlineData("soon", "soon")]
    [InlineData("500MS", "500ms")]
    [InlineData("1h30m", "90m")]
    [InlineData("2w", "14d")]
    [InlineData("p1w", "7d")]
    public void A_duration_is_respelled_only_if_it_is_not_plain(string written, string stored) =>
        Assert.Equal(stored, HoconUnits.PlainDuration(written));

    [Theory]
    [InlineData("24h", 86_400_000)]
    [InlineData("1w", 604_800_000)]
    [InlineData("1.5s", 1_500)]
    public void The_scheduler_reads_every_duration_that_a_file_stores(string written, long milliseconds)
    {
        var stored = MetaAttributes.Of(Valid(Resource($"meta.failure-timeout = {written}")), "a", "failure-timeout");
        Assert.Equal(milliseconds, ValueText.Milliseconds(stored, 0));
    }

    [Fact]
    public void A_size_without_a_unit_is_refused_unless_it_can_be_meant_as_bytes()
    {
        var small = ClusterFileReader.ReadText(Resource("limits.memory = 512"));
        Assert.Contains(small.Diagnostics, one => one is { Severity: Severity.Error, Fix: "write 512M for mebibytes, or 512G for gibibytes" });
        var large = ClusterFileReader.ReadText(Resource("limits.memory = 536870912"));
        Assert.Contains(large.Diagnostics, one => one.Code == "HA2107");
        Assert.Equal(1 << 29, ResourceLimits.Of(large.Configuration!, "a").MemoryBytes);
    }

    [Fact]
    public void A_keyword_of_a_router_has_its_effect_in_any_case()
    {
        var (section, diagnostics) = VrrpReader.ReadFile("vrrp.conf", """
            vrrp.routers.r {
              vrid = 1, interface = eth0, addresses = ["10.0.0.5/24"], transport = Unicast, checksum = RFC5798, preempt = False
              members { a.address = 10.0.0.1, b.address = 10.0.0.2 }
            }
            """u8.ToArray());
        Assert.True(section is not null, string.Join('\n', diagnostics));
        Assert.Equal((true, "rfc5798", false), section.Routers.Select(one => (one.IsUnicast, one.Checksum, one.Preempt)).Single());
    }

    [Fact]
    public void The_settings_of_a_node_are_read_in_any_case()
    {
        var settings = NodeFile.Read(
            "node.conf", "name = None, engine = Embedded, log-level = DEBUG, watchdog = None, metrics.tls = True, leave-timeout = 5M"u8.ToArray(),
            new NodeSettings()).Settings!;
        Assert.Equal(
            ("None", "embedded", true, (string?)null, true, 300.0),
            (settings.Name, settings.Engine, settings.Debug, settings.Watchdog, settings.Metrics.IsEncrypted,
                settings.LeaveTimeout.TotalSeconds));
    }

    [Theory]
    [InlineData("ha:vip", "ip = 10.0.0.5, announce = BGP, lease = 10 Seconds, peers = [10.0.0.1, 10.0.0.2]", "10.0.0.5 bgp 10s 10.0.0.1,10.0.0.2")]
    [InlineData("ha:vip", "ip = 10.0.0.5, announce = bgp, lease = 60S", "10.0.0.5 bgp 60S")]
    [InlineData("ha:virtual-router", "vrid = 1, interface = eth0, addresses = [\"10.0.0.5/24\"], virtual_mac = True, advertise_interval = 500MS, class = Free", "1 eth0 10.0.0.5/24 true 500ms free")]
    public void The_parameters_of_a_built_in_agent_are_stored_as_every_release_reads_them(
        string agent, string written, string stored)
    {
        var configuration = Valid($"resources.a {{ agent = \"{agent}\", params {{ {written} }} }}, clones.c {{ of = a, meta.promotable = true }}");
        var values = ResourceIndex.PathTo(configuration, "a")[0].Parameters[0].Values;
        Assert.Equal(stored, string.Join(' ', values.Select(pair => pair.Value)));
    }

    [Fact]
    public void A_balancer_is_stored_plainly()
    {
        var configuration = Valid("balancers.b { listen = \"10.0.0.5:80/TCP\", persistence = 5M, source-hash = True, servers.s.address = 10.0.0.9 }");
        var values = ResourceIndex.PathTo(configuration, "b")[0].Parameters[0].Values;
        Assert.Equal(["10.0.0.5:80/tcp", "5m", "true"], values.Take(3).Select(pair => pair.Value));
    }

    [Theory]
    [InlineData("resources.a { agent = \"ocf:heartbeat:IPaddr2\", params.ip = 10.88.0.070 }")]
    [InlineData("resources.a { agent = \"ha:vip\", params.ip = 10.88.0.070 }")]
    [InlineData("nodes.n1.addresses = [10.88.0.070]")]
    public void An_address_that_would_be_read_as_octal_is_refused(string text) => Assert.Contains(
        ClusterFileReader.ReadText(text, agents: BuiltInAgents.Catalog.Validation).Diagnostics,
        one => one.Severity == Severity.Error && one.Message.Contains("leading zero", StringComparison.Ordinal));

    private static string Resource(string setting) => $"resources.a {{ agent = \"ocf:lab:a\", {setting} }}";

    private static Configuration Valid(string text)
    {
        var file = ClusterFileReader.ReadText(text, agents: BuiltInAgents.Catalog.Validation);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        return file.Configuration;
    }
}
