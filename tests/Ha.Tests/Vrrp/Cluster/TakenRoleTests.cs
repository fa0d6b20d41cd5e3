using System.Text;
using Ha.Actors.Execution;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Vrrp.Cluster;

namespace Ha.Tests.Vrrp.Cluster;

/// <summary>A role that the LAN gave away is the truth: the information base takes it, and the policy engine does not
/// fight it.</summary>
public sealed class TakenRoleTests
{
    [Fact]
    public void Whoever_became_active_is_the_promoted_one_and_nothing_is_to_be_done_against_it()
    {
        var cib = Running("free");
        Assert.Equal(["n1"], Plan(cib).PromotedOn);
        var taken = Apply(cib, new CibChange.TakeRole("n2", "r", "n2-1", "the active router was silent", 50));
        Assert.Equal(["n2"], Plan(taken).PromotedOn);
        Assert.DoesNotContain(
            PolicyEngine.Plan(taken, 60).Graph.Actions,
            action => action.ResourceId == "r" && action.Task is "promote" or "demote" or "stop" or "start");
        Assert.True(CibChanges.AffectsHistory(taken, "n1", new CibChange.TakeRole("n2", "r", "n2-1", "", 50)));
        Assert.False(CibChanges.AffectsHistory(taken, "n3", new CibChange.TakeRole("n2", "r", "n2-1", "", 50)));
        Assert.True(HostView.IsPromoted(taken, "n2", "r") && !HostView.IsPromoted(taken, "n1", "r"));

        // The same word twice counts once.
        var twice = Apply(taken, new CibChange.TakeRole("n2", "r", "n2-1", "the active router was silent", 55));
        Assert.Equal(taken.Status.Nodes, twice.Status.Nodes);
    }

    [Fact]
    public void What_is_colocated_with_the_role_follows_it_in_its_order()
    {
        var cib = Apply(
            Running("free", """
                resources { web { agent = "ocf:lab:web" } }
                constraints {
                  colocation { beside { rsc = web, with-rsc = c, with-rsc-role = Promoted, score = INFINITY } }
                  order { then-web { first = c, first-action = promote, then = web, then-action = start } }
                }
                """),
            Result("n1", "start", 0) with { ResourceId = "web", Agent = new AgentName("ocf", "lab", "web") });
        var taken = Apply(cib, new CibChange.TakeRole("n2", "r", "n2-1", "the active router was silent", 50));
        Assert.Equal(
            ["start n2", "stop n1"],
            PolicyEngine.Plan(taken, 60).Graph.Actions
                .Where(action => action.ResourceId == "web" && action.Task is ("start" or "stop"))
                .Select(action => $"{action.Task} {action.Node}").Order(StringComparer.Ordinal));
        Assert.DoesNotContain(
            PolicyEngine.Plan(taken, 60).Graph.Actions,
            action => action.ResourceId == "r" && action.Task is ("promote" or "demote"));
    }

    [Fact]
    public void The_order_of_candidates_is_that_of_the_policy_engine()
    {
        var cib = Running("free");
        Assert.Equal(["n1", "n2", "n3"], Order(cib));
        cib = Apply(cib, new CibChange.RequestMove("c", "n3", "", 50));
        Assert.Equal("n3", Order(cib)[0]);
        cib = Apply(Running("free"), new CibChange.SetAttribute("n1", "master-r", null, false, ""));
        Assert.DoesNotContain("n1", Order(cib));
    }

    [Theory]
    [InlineData("n4", "r", "the update was refused, because the CIB does not list node n4 as a cluster member")]
    [InlineData("n2", "x", "the update was refused, because the CIB does not record resource x as running on n2")]
    public void A_role_is_taken_only_where_an_instance_runs(string node, string resource, string refusal) =>
        Assert.Equal(
            refusal, CibChanges.Apply(Running("free"), new CibChange.TakeRole(node, resource, "1", "", 50)).Refusal);

    [Fact]
    public void A_stopped_one_takes_nothing()
    {
        var cib = Apply(Running("free"), Result("n2", "stop", 0));
        Assert.Equal(
            "the update was refused, because the CIB does not record resource r as running on n2", CibChanges.Apply(cib, new CibChange.TakeRole("n2", "r", "1", "", 50)).Refusal);
    }

    [Theory] // without quorum: what the node stops by itself
    [InlineData("free", false, "")]
    [InlineData("free", true, "demote")]             // it is stopping
    [InlineData("free, without_quorum = yield", false, "demote")]
    [InlineData("fenced", false, "demote")]
    public void Without_quorum_a_free_router_goes_on_and_others_do_not(string vipClass, bool isStopping, string first)
    {
        var alone = LocalStopRules.AloneWithoutQuorum(Running(vipClass), "n1", isStopping, []);
        var stops = LocalStopRules.Stops(alone, alone.Configuration, "n1", 1, 100);
        Assert.Equal(first, string.Join(' ', stops.Select(stop => stop.Entry.Operation)));
    }

    private static ValueList<string> Order(Cib cib) => PromotionOrder.Of(cib, 60, ["r"])["r"];

    private static ResourcePlan Plan(Cib cib) =>
        PolicyEngine.Plan(cib, 60).Resources.First(resource => resource.Id == "r");

    private static Cib Running(string vipClass, string more = "")
    {
        var text = $$"""
            cluster { name = t, properties { no-quorum-policy = stop } }
            nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3 } }
            fencing { power { agent = fence_lab, targets = [n1, n2, n3] } }
            resources { r { agent = "ha:virtual-router", params { vrid = 1, interface = eth0, addresses = 192.0.2.1, class = {{vipClass}} } } }
            clones { c { of = r, meta { promotable = true } } }
            {{more}}
            """;
        var read = ClusterFileReader.Read([("cluster.conf", Encoding.UTF8.GetBytes(text))]);
        Assert.NotNull(read.Configuration);
        string[] nodes = ["n1", "n2", "n3"];
        return ((CibChange[])
        [
            new CibChange.SetConfiguration(read.Configuration, text, null, ""),
            new CibChange.StartEpoch(
                1, [.. nodes.Select(node => new EpochMember(node, $"i{node}"))], ["n1", "n2", "n3"], "n2", [], 1),
            .. nodes.Select(node => new CibChange.ReportNode(node, $"i{node}", [], 0, 1)),
            .. nodes.Select(node => new CibChange.SetAttribute(node, "master-r", "100", false, "")),
            .. nodes.Select(node => Result(node, "start", 0)),
            Result("n1", "promote", 0),
        ]).Aggregate(Cib.Empty, Apply);
    }

    private static Cib Apply(Cib cib, CibChange change)
    {
        var result = CibChanges.Apply(cib, change);
        Assert.Equal("", result.Refusal);
        return result.Cib;
    }

    private static CibChange.RecordResult Result(string node, string operation, int code) => new(
        node, "r", new AgentName("ha", null, "virtual-router"),
        new HistoryEntry
        {
            Id = "",
            Operation = operation,
            TransitionKey = $"1:1:{code}:{node}-{operation}",
            Status = OperationStatus.Done,
            ExitCode = code,
            LastChange = 10,
            LastRun = 10,
        },
        null, 10);
}
