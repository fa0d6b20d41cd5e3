using Ha.Health.Facts;
using Ha.InformationBase.Model;

namespace Ha.Tests.Policy;

/// <summary>Parameters that an agent rejects get no node fenced, and their correction needs no cleanup.</summary>
public sealed class MisconfiguredResourceTests
{
    private const string Base = """
        cluster { name = t }
        nodes { n1 { id = 1 }, n2 { id = 2 } }
        fencing { power { agent = fence_lab, targets = [n1, n2] } }
        resources.web { agent = "ocf:lab:web", op.monitor.interval = 10s }
        constraints.location.there { rsc = web, node = n1, score = 50 }

        """;

    private readonly PolicyWorld _world = new(0);

    [Theory]
    [InlineData("start", 6)]
    [InlineData("start", 0)]
    [InlineData("monitor", 6)]
    public void A_correction_starts_the_resource_again(string operation, int stopCode)
    {
        Do($"answer {operation} web on n1 rc 6", $"answer stop web on n1 rc {stopCode}");
        Configure("wrong");
        Do("join n1 n2", "settle");
        Assert.Equal((0, ""), (_world.Cib.Status.Fencing.Count, Hosts()));

        Do($"answer {operation} web on n1 ok", "answer stop web on n1 ok", "settle");
        Assert.Equal("", Hosts());
        Configure("right");
        Do("settle");
        Assert.Equal((0, "n1"), (_world.Cib.Status.Fencing.Count, Hosts()));
        Assert.Empty(FailCounts.Of(_world.Cib));
    }

    [Fact]
    public void A_correction_that_is_wrong_too_is_tried_once()
    {
        Do("answer start web on n1 rc 6", "answer stop web on n1 rc 6");
        Configure("wrong");
        Do("join n1 n2", "settle");
        Configure("worse");
        Do("settle");
        Assert.Empty(Ha.Policy.PolicyEngine.Plan(_world.Cib, _world.Now).Graph.Actions);
        Assert.Empty(_world.Cib.Status.Fencing);
    }

    [Fact]
    public void A_resource_that_has_run_and_does_not_stop_still_gets_its_node_fenced()
    {
        Configure("right");
        Do("join n1 n2", "settle", "answer stop web on n1 rc 6", "meta web target-role Stopped", "settle");
        Assert.Equal("n1", Assert.Single(_world.Cib.Status.Fencing).Target);
    }

    private void Configure(string value) =>
        Assert.Equal("ok", _world.Do("cluster", $"{Base}resources.web.params.value = {value}"));

    private void Do(params string[] commands) => Array.ForEach(commands, command => _world.Do(command, ""));

    private string Hosts() => string.Join(' ', _world.Cib.Status.Nodes
        .Where(node => ActivityChecks.On(node, "web") == Activity.Started).Select(node => node.Name));
}
