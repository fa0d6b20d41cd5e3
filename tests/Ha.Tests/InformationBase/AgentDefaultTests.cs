using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Systemd;

namespace Ha.Tests.InformationBase;

/// <summary>What a resource gets without asking for it.</summary>
public sealed class AgentDefaultTests
{
    private const string Pair = "nodes { a.id = 1, b.id = 2 }\n";
    private const string Postgres = "resources.r.agent = \"ha:postgresql\"\nclones.c { of = r, meta.promotable = true }\n";
    private const string Unit = "resources.r.agent = \"systemd:web\"\n";
    private const string Cloned = Unit + "clones.c.of = r\nresources.o.agent = \"ocf:test:other\"\n";

    [Theory]
    [InlineData(Postgres, "when_alone=go-on")]
    [InlineData(Postgres + "resources.r.params.when_alone = wait", "")]
    [InlineData(Postgres + "nodes.c.id = 3", "")]
    [InlineData(Postgres + "clones.c.meta.clone-max = 1", "when_alone=go-on")]
    [InlineData(Postgres + "nodes.c.id = 3\nclones.c.meta.clone-max = 2", "when_alone=go-on")]
    [InlineData(Postgres + "resources.r.agent = \"ha:redis\"", "appendonly=true when_alone=go-on")]
    [InlineData("fencing.r.agent = fence_gce", "method=onoff")]
    [InlineData("fencing.r.agent = fence_vmware_rest", "ssl_secure=true")]
    [InlineData("fencing.r { agent = fence_vmware_rest, params.ssl-insecure = true }", "")]
    [InlineData("templates.t { agent = \"ocf:heartbeat:dnsupdate\", params.ttl = 60 }\nresources.r.template = t", "")]
    [InlineData("templates.t.agent = \"ocf:heartbeat:dnsupdate\"\nresources.r.template = t", "ttl=5")]
    public void A_default_applies_unless_the_file_decides_and_the_preview_shows_it_once(string file, string expected)
    {
        var configuration = Read(file);
        var primitive = configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>().Single();
        Assert.Equal(expected, string.Join(' ', AgentDefaults.Of(configuration, primitive).Select(pair => $"{pair.Key}={pair.Value}")));
        Assert.Equal(
            expected.Count('='),
            ConfigurationDiff.WithDefaults(configuration with { Resources = [] }, configuration)
                .Count(line => line.EndsWith("(default)", StringComparison.Ordinal)));
        Assert.Empty(ConfigurationDiff.WithDefaults(configuration, configuration));
    }

    [Theory]
    [InlineData(Unit, true)]
    [InlineData(Unit + "resources.r.meta.maintenance = true", true)]
    [InlineData(Unit + "resources.r.meta.is-managed = false", false)]
    [InlineData(Postgres, true)]
    [InlineData(Cloned, false)]
    [InlineData(Cloned + "constraints.order.x { first = c, then = o }", false)]
    [InlineData(Cloned + "constraints.order.x { first = o, then = c }", true)]
    [InlineData(Cloned + "constraints.location.x { rsc = c, node = a, score = -INFINITY }", true)]
    [InlineData(Cloned + "clones.c.meta.clone-max = 1", true)]
    public void A_unit_is_guarded_unless_it_may_run_at_any_time(string file, bool isGuarded) =>
        Assert.Equal(isGuarded, UnitGuardRules.Guarded(Read(file), "a").Any(one => one.Id == "r"));

    private static Configuration Read(string file)
    {
        var read = ClusterFileReader.ReadText(Pair + file);
        return read.Configuration ?? throw new ArgumentException(string.Join('\n', read.Diagnostics));
    }
}
