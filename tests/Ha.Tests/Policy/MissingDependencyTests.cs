using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Policy.Live;

namespace Ha.Tests.Policy;

/// <summary>The resource fs is added to a running cluster, and no node has what its agent needs.</summary>
public sealed class MissingDependencyTests
{
    private const string Base = """
        cluster.name = t
        nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3 } }
        fencing.power { agent = fence_lab, targets = [n1, n2, n3] }
        resources.a { agent = "ocf:lab:a", op.monitor.interval = 10s }
        resources.b { agent = "ocf:lab:b", op.monitor.interval = 10s }
        constraints.location.a { rsc = a, node = n1, score = 50 }
        constraints.location.b { rsc = b, node = n1, score = 50 }

        """;

    private const string Fs = "resources.fs { agent = \"ocf:lab:fs\", op.monitor.interval = 10s }\n";
    private const string Group = "groups.g.members = [a, b]\n";
    private const string Head = "groups.g.members = [fs, a, b]\n";
    private const string After = "constraints.order.o { first = fs, then = a }\n";
    private const string With = "constraints.colocation.c { rsc = a, with-rsc = fs, score = INFINITY }\n";
    private const string OnGroup = "constraints.order.o { first = g, then = b }, constraints.colocation.c { rsc = b, with-rsc = g, score = INFINITY }\n";

    private static readonly string[] s_nodes = ["n1", "n2", "n3"];

    private readonly PolicyWorld _world = new(0);

    [Theory]
    [InlineData(Group, Head, "a b")]
    [InlineData(Group, Head + "resources.a.params.dir = /srv", "a b")]
    [InlineData(Group, "groups.g.members = [a, fs, b]", "b")]
    [InlineData(Group, "groups.g.members = [a, b, fs]", "")]
    [InlineData(Group, "groups.g.members = [fs, a, b, c], resources.c.agent = \"ocf:lab:c\"", "a b")]
    [InlineData(Group, Group + After, "a b")]
    [InlineData("", After, "a")]
    [InlineData("", With, "a")]
    [InlineData("", After + With, "a")]
    [InlineData("", "clones.all.of = fs, constraints.order.o { first = all, then = a }", "a")]
    [InlineData("groups.g.members = [a]\n" + OnGroup, "groups.g.members = [fs, a]\n" + OnGroup, "a b")]
    [InlineData(Group + "clones.all.of = g", Head + "clones.all.of = g", "a b")]
    public void What_runs_keeps_running_and_nothing_starts(string before, string after, string kept)
    {
        Begin(before, after);
        Assert.Equal("", Settle());
        Assert.Equal(kept, Kept());
        Assert.StartsWith("it cannot run on n1, n2 or n3 because its", Planned("fs").Text, StringComparison.Ordinal);

        _world.Do("cleanup fs", "");
        Assert.Equal("", Settle());
        Assert.Equal(kept, Kept());
    }

    [Fact]
    public void The_group_restarts_in_order_once_the_new_member_can_run_and_then_depends_on_it()
    {
        Begin(Group, Head);
        Settle();
        AnswerProbes("ok");
        _world.Do("cleanup fs", "");
        Assert.Equal("stop b n1, stop a n1, start fs n1, start a n1, start b n1", Settle());
        _world.Apply(NewResources.PendingUpdate(_world.Cib)!);
        Assert.Null(_world.Cib.Configuration.Property(NewResources.Option));

        AnswerProbes("rc 5");
        _world.Do("cleanup fs", "");
        Assert.Equal("stop b n1, stop a n1", Settle());
    }

    [Theory]
    [InlineData("answer monitor b on n1 rc 1; monitor b on n1", "stop b n1", "a")]
    [InlineData("answer monitor a on n1 rc 1; monitor a on n1", "stop b n1, stop a n1", "")]
    [InlineData("attribute n1 standby on", "stop b n1, stop a n1", "")]
    [InlineData("meta b target-role Stopped", "stop b n1", "a")]
    [InlineData("meta fs target-role Stopped", "stop b n1, stop a n1", "")]
    [InlineData("die n1", "", "")]
    [InlineData("die n3", "", "a b")]
    [InlineData("leave n3; join n3", "", "a b")]
    public void Other_reasons_still_stop_a_member_and_it_is_not_started_again(
        string commands, string expected, string kept)
    {
        Begin(Group, Head);
        Settle();
        Array.ForEach(commands.Split("; "), command => _world.Do(command, ""));
        Assert.Equal(expected, Settle());
        Assert.Equal(kept, Kept());
    }

    [Fact]
    public void A_dependency_through_the_new_resource_still_holds()
    {
        Begin("constraints.order.p { first = b, then = a }", After + "constraints.order.p { first = b, then = fs }");
        Assert.Equal(("", "a"), (Settle(), Kept()));
        _world.Do("meta b target-role Stopped", "");
        Assert.Equal("stop a n1, stop b n1", Settle());
    }

    [Fact]
    public void The_replacement_of_a_running_member_stops_the_others()
    {
        Begin("groups.g.members = [old, a, b], resources.old.agent = \"ocf:lab:old\"", Head);
        Assert.Equal("stop b n1, stop a n1, stop old n1", Settle());
    }

    [Fact]
    public void A_group_moves_to_the_only_node_that_can_run_the_new_member()
    {
        Begin(Group, Head);
        _world.Do("answer monitor fs on n3 ok", "");
        Assert.Equal("stop b n1, stop a n1, start fs n3, start a n3, start b n3", Settle());
    }

    [Fact]
    public void The_record_waits_for_its_configuration_and_ends_with_the_resource()
    {
        Begin(Group, Head);
        Assert.Null(NewResources.PendingUpdate(_world.Cib));
        Configure(Group);
        _world.Apply(NewResources.PendingUpdate(_world.Cib)!);
        Assert.Empty(NewResources.Of(_world.Cib));
    }

    private void Begin(string before, string after)
    {
        Configure(before);
        _world.Do("join n1 n2 n3", "");
        Settle();
        AnswerProbes("rc 5");
        Configure(Fs + after);
    }

    private void AnswerProbes(string how) =>
        Array.ForEach(s_nodes, node => _world.Do($"answer monitor fs on {node} {how}", ""));

    private void Configure(string more)
    {
        var file = ClusterFileReader.ReadText(
            (more.Contains("of = g", StringComparison.Ordinal) ? Base[..Base.IndexOf("constraints", StringComparison.Ordinal)] : Base) + more);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        var change = new CibChange.SetConfiguration(file.Configuration, "", null, "");
        if (NewResources.Record(_world.Cib, change) is { } record)
        {
            _world.Apply(record);
            Assert.Null(NewResources.PendingUpdate(_world.Cib));
        }

        if (FormerOrders.Record(_world.Cib, file.Configuration, "n1") is { } orders)
        {
            _world.Apply(orders);
        }

        Assert.Equal("ok", _world.Apply(change));
    }

    private string Settle() => string.Join(
        ", ", _world.Do("settle", "").Split('\n').Where(line => line.Split(' ') is ["start" or "stop", not "power", ..]));

    private ResourcePlan Planned(string id) =>
        PolicyEngine.Plan(_world.Cib, _world.Now).Resources.First(one => one.Id == id);

    private string Kept() => string.Join(' ', ((string[])["a", "b"]).Where(id => Planned(id).RunsWithout is ["fs"]));
}
