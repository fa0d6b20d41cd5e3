using Ha.Api.Views;
using Ha.Policy;
using Ha.Tests.Policy;

namespace Ha.Tests.Node;

/// <summary>The warnings of <c>ha status</c> about resources that are running.</summary>
public sealed class ResourceNotesTests
{
    private const string Base = """
        cluster { name = t }
        nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3 } }
        fencing { power { agent = fence_lab, targets = [n1, n2, n3] } }
        resources { web { agent = "ocf:lab:web" }, db { agent = "ha:redis" } }
        clones.db-clone { of = db, meta.promotable = true }
        constraints.location.there { rsc = web, node = n1, score = 50 }

        """;

    private readonly PolicyWorld _world = new(0);

    public ResourceNotesTests()
    {
        Assert.Equal("ok", _world.Do("cluster", Base));
        Do("join n1 n2 n3", "settle");
    }

    [Fact]
    public void A_resource_that_keeps_failing_is_reported_between_its_failures()
    {
        Assert.Equal("ok", _world.Do("cluster", Base + "resources.web.op.monitor.interval = 10s"));
        Do("settle");
        for (var failure = 0; failure < 2; failure++)
        {
            Do("answer monitor web on n1 rc 1", "monitor web on n1", "answer monitor web on n1 ok", "settle", "pass 1", "settle");
        }

        Assert.Contains("has just failed there 2 times", Notes(), StringComparison.Ordinal);
        Do("pass 30");
        Assert.DoesNotContain("has just failed", Notes(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_resource_that_was_removed_in_maintenance_mode_is_reported()
    {
        const string Paused = Base + "cluster.properties.maintenance-mode = true\n";
        Assert.Equal("ok", _world.Do("cluster", Base + "resources.old.agent = \"ocf:lab:other\""));
        Do("settle");
        Assert.Equal("ok", _world.Do("cluster", Paused));
        Do("settle");
        Assert.Contains("old was removed from the configuration, but still runs", Notes(), StringComparison.Ordinal);
    }

    private void Do(params string[] commands) => Array.ForEach(commands, command => _world.Do(command, ""));

    private string Notes() => string.Concat(
        StatusView.Of(FileWhyView.ViewOf(_world.Cib), PolicyEngine.Plan(_world.Cib, _world.Now), _world.Now).Attention
            .Select(note => note.Text));
}
