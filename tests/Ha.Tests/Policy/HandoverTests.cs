using Ha.Policy;

namespace Ha.Tests.Policy;

/// <summary>One change of the configuration gives a resource a parameter value that another one had.</summary>
public sealed class HandoverTests
{
    private const string Base = """
        cluster.name = t
        nodes { n1 { id = 1 }, n2 { id = 2 } }
        fencing.power { agent = fence_lab, targets = [n1, n2] }

        """;

    private readonly PolicyWorld _world = new(0);

    [Theory]
    [InlineData("fs", "ip = $", "ip = $", "1", "2")]
    [InlineData("fs", "device = a, directory = $", "device = b, directory = $", "\"/one\"", "\"/two\"")]
    [InlineData("other", "ip = $", "address = $, nic = eth0", "10.0.0.1", "10.0.0.2")]
    public void Both_stop_before_either_starts(string agentOfB, string ofA, string ofB, string one, string two)
    {
        string Pair(string forA, string forB) =>
            Resource("a", "fs", ofA.Replace("$", forA, StringComparison.Ordinal))
            + Resource("b", agentOfB, ofB.Replace("$", forB, StringComparison.Ordinal));
        Assert.Equal([2, 2], StopsBeforeStarts(Pair(one, two), Pair(two, one)));
    }

    [Fact]
    public void A_value_that_both_keep_orders_nothing()
    {
        static string Pair(int size) =>
            Resource("a", "fs", $"root = \"/srv\", size = {size}") + Resource("b", "fs", $"root = \"/srv\", size = {size + 1}");
        Assert.Equal([1, 1], StopsBeforeStarts(Pair(10), Pair(20)));
    }

    [Theory]
    [InlineData("[old, app]", "[new, old, app]")]
    [InlineData("[old, app]", "[old, new, app]")]
    [InlineData("[old, app]", "[old, app, new]")]
    [InlineData("[old, app]", "[old, app]")]
    [InlineData("[app]", "[new, app]")]
    public void A_new_resource_is_probed_after_the_one_whose_value_it_takes_has_stopped(string before, string after)
    {
        const string Rest = "rsc-defaults.resource-stickiness = 100\nresources.app.agent = \"ocf:lab:app\"\ngroups.g.members = ";
        const string Home = "\nconstraints.location.home { rsc = old, node = n1, score = 10 }";
        Assert.Equal("ok", _world.Do("cluster", Base + Resource("old", "fs", "directory = \"/one\"") + Rest + before + Home));
        Array.ForEach(["join n1 n2", "settle", "pass 30"], command => _world.Do(command, ""));
        Assert.Equal("ok", _world.Do(
            "cluster", Base + Resource("old", "fs", "directory = \"/two\"") + Resource("new", "fs", "directory = \"/one\"") + Rest + after + Home));
        _world.Do("answer monitor new on n1 rc 0", "");
        var log = _world.Do("settle", "").Split('\n').ToList();
        Assert.InRange(log.IndexOf("stop old n1"), 0, log.FindIndex(line => line.StartsWith("probe new n1", StringComparison.Ordinal)) - 1);
        Assert.Equal(3, _world.Do("state", "").Split('\n').Count(line => line.Contains(" on n", StringComparison.Ordinal)));
    }

    private static string Resource(string id, string agent, string parameters) =>
        $"resources.{id} {{ agent = \"ocf:lab:{agent}\", params {{ {parameters} }} }}\n";

    private IEnumerable<int> StopsBeforeStarts(string before, string after)
    {
        Assert.Equal("ok", _world.Do("cluster", Base + before));
        _world.Do("join n1 n2", "");
        _world.Do("settle", "");
        Assert.Equal("ok", _world.Do("cluster", Base + after));
        var actions = PolicyEngine.Plan(_world.Cib, _world.Now).Graph.Actions;
        return ((string[])["a", "b"]).Select(id =>
            actions.Single(one => one.Key == $"{id}_start_0").Inputs.Count(input => actions[input].Task == "stop"));
    }
}
