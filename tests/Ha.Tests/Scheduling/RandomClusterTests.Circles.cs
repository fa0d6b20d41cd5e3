using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.Graph;

namespace Ha.Tests.Scheduling;

/// <summary>What would wait for itself.</summary>
public sealed partial class RandomClusterTests
{
    private const string Guest =
        "<meta_attributes id='g1'><nvpair id='g2' name='remote-node' value='g'/></meta_attributes>";

    [Theory]
    [InlineData("")]        // nobody else to wait for: then it waits for nobody
    [InlineData("<resource_ref id='c'/>")]
    public void A_guest_whose_host_follows_one_of_several(string another)
    {
        var order = "<rsc_order id='o'><resource_set id='s' sequential='false' require-all='false'>"
            + $"<resource_ref id='a'/>{another}</resource_set>"
            + "<resource_set id='t'><resource_ref id='vm'/></resource_set></rsc_order>"
            + "<rsc_location id='x' rsc='a' node='alpha' score='-INFINITY'/>"
            + "<rsc_location id='y' rsc='a' node='beta' score='-INFINITY'/>";
        var cib = Read(Primitive("vm", Guest) + Primitive("a") + Primitive("c"), order);
        var graph = GraphSelection.Select(Scheduler.Run(cib, Now));
        Assert.Null(GraphChecks.FindProblem(graph));
        Assert.Contains(graph, synapse => synapse.Action.Is("start") && synapse.Action.Resource!.Id == "a");
    }

    [Fact]
    public void Who_follows_one_of_several_and_is_one_of_them_starts()
    {
        var cib = Read(Primitive("a"), "<rsc_order id='o'><resource_set id='s' sequential='false' require-all='false'>"
            + "<resource_ref id='a'/></resource_set><resource_set id='t' sequential='false' require-all='false'>"
            + "<resource_ref id='a'/></resource_set></rsc_order>");
        var graph = GraphSelection.Select(Scheduler.Run(cib, Now));
        Assert.Null(GraphChecks.FindProblem(graph));
        Assert.Contains(graph, synapse => synapse.Action.Is("start"));
    }

    [Fact]
    public void A_remote_node_that_follows_a_clone_with_an_instance_on_it()
    {
        var cib = Read(Primitive("g", type: "remote") + $"<clone id='k'>{Primitive("a")}</clone>",
            "<rsc_order id='o' first='k' then='g'/>");
        var graph = GraphSelection.Select(Scheduler.Run(cib, Now));
        Assert.Contains(graph, synapse => synapse.Action.Is("start") && synapse.Action.Node is { IsRemoteKind: true });
        Assert.Null(GraphChecks.FindProblem(graph));
    }

    [Fact]
    public void A_remote_node_does_not_wait_for_room_that_is_made_through_it()
    {
        var remote = "</lrm_resources></lrm></node_state><node_state id='g' uname='g'><lrm id='g'><lrm_resources>";
        var away = string.Concat(((string[])["a", "b"]).SelectMany(id => ((string[])["alpha", "beta", "g"]).Select(
            node => $"<rsc_location id='{id}-{node}' rsc='{id}' node='{node}' score='-INFINITY'/>")));
        var cib = Read(Primitive("g", type: "remote") + Primitive("a") + Primitive("b"),
            "<rsc_order id='o' first='b' then='a'/><rsc_location id='x' rsc='g' node='alpha' score='-INFINITY'/>" + away,
            Started("b") + History("g", "remote", Failed("g", "monitor", 10_000)) + remote + Started("a"),
            "<nvpair id='s' name='placement-strategy' value='utilization'/>");
        var graph = GraphSelection.Select(Scheduler.Run(cib, Now));
        Assert.Contains(graph, synapse => synapse.Action.Is("stop") && synapse.Action.Resource!.Id == "a");
        Assert.Null(GraphChecks.FindProblem(graph));
    }

    [Theory]
    [InlineData("<rsc_order id='o' first='k' then='vm'/>")]
    [InlineData("<rsc_order id='o' first='k' then='b'/><rsc_order id='p' first='b' then='vm'/>")]
    public void A_guest_whose_host_follows_a_clone_that_is_in_the_guest_too(string orders)
    {
        var cib = Read(Primitive("vm", Guest) + $"<clone id='k'>{Primitive("a")}</clone>" + Primitive("b"), orders
            + "<rsc_location id='x' rsc='b' node='g' score='-INFINITY'/>");
        var graph = GraphSelection.Select(Scheduler.Run(cib, Now));
        Assert.Contains(graph, synapse => synapse.Action.Is("start") && synapse.Action.Node is { IsGuest: true });
        Assert.Null(GraphChecks.FindProblem(graph));
    }

    [Fact]
    public void What_migrates_out_of_a_guest_that_restarts_does_not_wait_for_a_look_at_the_guest_after_that()
    {
        const string Moves = "<meta_attributes id='m1'><nvpair id='m2' name='allow-migrate' value='true'/>"
            + "</meta_attributes>";
        var inside = "</lrm_resources></lrm></node_state><node_state id='g' uname='g'><lrm id='g'><lrm_resources>";
        var cib = Read(
            Primitive("c") + Primitive("vm", Guest) + $"<group id='k'>{Primitive("a", Moves)}{Primitive("b", Moves
                .Replace("'m", "'n", StringComparison.Ordinal))}</group>",
            "<rsc_order id='o' first='c' then='vm'/><rsc_location id='x' rsc='k' node='g' score='-INFINITY'/>",
            Started("vm") + Started("g", "remote") + inside + Started("a"));
        var graph = GraphSelection.Select(Scheduler.Run(cib, Now));
        Assert.Contains(graph, synapse => synapse.Action.Is("migrate_to"));
        Assert.Contains(graph, synapse => synapse.Action.Is("stop") && synapse.Action.Resource!.Id == "vm");
        Assert.Null(GraphChecks.FindProblem(graph));
    }

    [Fact]
    public void Nothing_starts_before_a_promotion_that_cannot_come_about()
    {
        static string Off(string node) => $"<rsc_location id='x-{node}' rsc='c' node='{node}' score='-INFINITY'/>";
        var summary = Run(Primitive("c") + Promotable("p") + Primitive("b"), Off("alpha") + Off("beta")
            + "<rsc_order id='o' first='c' then='p-clone' require-all='false'/>"
            + "<rsc_order id='q' first='p-clone' first-action='promote' then='b' then-action='start'/>"
            + "<rsc_location id='y' rsc='p-clone'><rule id='r' role='Promoted' score='10'>"
            + "<expression id='e' attribute='#uname' operation='eq' value='alpha'/></rule></rsc_location>").Summary;
        Assert.Matches(@"Start +b +\( *\w+ \) +due to unrunnable p-clone promoted \(blocked\)", summary);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_host_that_is_to_follow_what_is_in_its_guest_does_not(bool isUp)
    {
        var inside = "</lrm_resources></lrm></node_state><node_state id='g' uname='g'><lrm id='g'><lrm_resources>";
        var away = string.Concat(((string[])["alpha", "beta"]).Select(
            node => $"<rsc_location id='x-{node}' rsc='a' node='{node}' score='-INFINITY'/>"));
        var cib = Read(Primitive("vm", Guest) + Primitive("a"), "<rsc_order id='o' first='a' then='vm'/>" + away
            + (isUp ? "<rsc_location id='y' rsc='vm' node='beta' score='-INFINITY'/>" : ""),
            isUp ? Started("vm") + Started("g", "remote") + inside + Started("a") : "");
        var graph = GraphSelection.Select(Scheduler.Run(cib, Now));
        Assert.Null(GraphChecks.FindProblem(graph));
        Assert.Contains(graph, synapse => synapse.Action.Is("start") && synapse.Action.Resource!.Id == "a");
        Assert.Equal(isUp, graph.Any(synapse => synapse.Action.Is("stop") && synapse.Action.Resource!.Id == "a"));
    }
}
