using Ha.Actors.Messaging;
using Ha.Engine.Views;

namespace Ha.Tests.Engine;

public sealed class FlapTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    [Fact]
    public void A_flapping_node_is_left_out_and_named_and_is_retried_with_backoff()
    {
        var world = ViewWorld.Together(3);
        Flap(world, 2, cut => world.CutOff(3, cut));
        Assert.True(world.IsTogether(), world.ToString());

        Flap(world, 1, cut => world.CutOff(3, cut));
        var views = world[1].Views.Count;
        world.Run(s_second * 20);
        Assert.True(world.AreTogether([1, 2]), world.ToString());
        Assert.Equal(views, world[1].Views.Count);
        Assert.Equal("n3", Assert.Single(FlapRules.ProblemsOf(world[1].State!)).Node);
        Assert.Empty(FlapRules.ProblemsOf(world[3].State!));
        Assert.True(world.RunUntil(world.IsTogether, s_second * 10), world.ToString());

        world.Run(s_second);
        Flap(world, 1, cut => world.CutOff(3, cut));
        Assert.False(world.RunUntil(world.IsTogether, s_second * 50));
        Assert.True(world.RunUntil(world.IsTogether, s_second * 10), world.ToString());
    }

    [Fact]
    public void A_silent_node_is_named_before_it_counts_as_failed()
    {
        var world = ViewWorld.Together(3);
        world.CutOff(3);
        var slow = ViewWorld.Config with { LostAfter = s_second * 30 };
        world.Run(s_second * 0.7);
        Assert.Empty(SilenceRules.ProblemsOf(slow, world[1].State!, world.Now));
        var problem = Assert.Single(SilenceRules.ProblemsOf(slow, world[1].State!, world.Now + (s_second * 1.5)));
        Assert.Equal(("n3", PeerProblemKind.NoHeartbeat), (problem.Node, problem.Kind));
    }

    [Fact]
    public void A_restart_ends_the_exclusion()
    {
        var world = ViewWorld.Together(3);
        Flap(world, 3, cut => world.CutOff(3, cut));
        world.Kill(3);
        world.Start(3);
        Assert.True(world.RunUntil(world.IsTogether, s_second), world.ToString());
    }

    [Fact]
    public void An_excluded_node_is_used_again_when_the_majority_needs_it()
    {
        var world = ViewWorld.Together(3);
        Flap(world, 3, cut => world.CutOff(3, cut));
        world.PowerOff(2);
        Assert.True(world.RunUntil(() => world.AreTogether([1, 3]), s_second * 2), world.ToString());
    }

    [Fact]
    public void One_flapping_cable_leaves_no_node_out()
    {
        var world = ViewWorld.Together(3);
        Flap(world, 5, cut => world.Cut(1, 3, cut));
        Assert.True(world.IsTogether(), world.ToString());
    }

    [Fact]
    public void A_third_node_takes_over_from_a_leader_whose_link_to_a_member_broke_only_for_an_instant()
    {
        var world = ViewWorld.Together(3);
        Assert.True(world[1].State!.IsLeading);
        world.Cut(1, 2, true);
        Assert.True(world.RunUntil(() => !world[2].State!.Flaps.IsEmpty, s_second * 2));
        world.Cut(1, 2, false);
        Assert.Empty(FlapRules.ProblemsOf(world[2].State!));

        world.Run(s_second * 2);
        Assert.True(world.IsTogether(), world.ToString());
        Assert.True(world[3].State!.IsLeading, world.ToString());
    }

    [Fact]
    public void A_pair_reports_a_flapping_link_until_it_has_been_stable_for_a_while()
    {
        var world = ViewWorld.Together(2);
        Flap(world, 3, cut => world.CutOff(2, cut));
        Assert.True(world.IsTogether(), world.ToString());
        Assert.Equal(PeerProblemKind.LinkFlapping, Assert.Single(FlapRules.ProblemsOf(world[1].State!)).Kind);
        world.Run(s_second * 30);
        Assert.Empty(FlapRules.ProblemsOf(world[1].State!));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_flapping_switch_leaves_no_node_out(int nodes)
    {
        var world = ViewWorld.Together(nodes);
        Flap(world, 5, cut => world.Nodes.ToList().ForEach(node => world.CutOff(node, cut)));
        Assert.True(world.IsTogether(), world.ToString());
        Assert.All(world.Nodes, node => Assert.Empty(FlapRules.ProblemsOf(world[node].State!)));
    }

    private static void Flap(ViewWorld world, int times, Action<bool> setCut)
    {
        for (var count = 0; count < times; count++)
        {
            setCut(true);
            world.Run(s_second * 2);
            setCut(false);
            world.Run(s_second * 2);
        }
    }
}
