using Ha.Engine.Views;

namespace Ha.Tests.Engine;

public sealed class ViewMachineTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    [InlineData(7)]
    public void Who_starts_at_once_is_in_one_view(int nodes)
    {
        var world = ViewWorld.Together(nodes);
        Assert.All(world.Nodes, node => Assert.True(world[node].Views[^1].IsQuorate));
    }

    [Theory]
    [InlineData(1u)]
    [InlineData(2u)]
    [InlineData(3u)]
    public void A_lost_host_is_known_to_all_others_in_one_new_view(uint lost)
    {
        var world = ViewWorld.Together(3);
        world.Run(s_second * 3);
        uint[] others = [.. world.Nodes.Where(node => node != lost)];
        var before = others.Select(node => world[node].Views.Count).ToList();

        world.PowerOff(lost);
        var bound = ViewWorld.Config.LostAfter + (s_second / 20);
        Assert.True(world.RunUntil(() => world.AreTogether(others), bound), world.ToString());
        world.Run(s_second * 5);

        Assert.Equal(before.Select(count => count + 1), others.Select(node => world[node].Views.Count));
        Assert.All(others, node => Assert.Equal(others, world[node].Views[^1].Nodes));
    }

    [Fact]
    public void A_program_that_died_leaves_its_host_among_the_living()
    {
        var world = ViewWorld.Together(3);
        world.Kill(1);
        Assert.True(world.RunUntil(() => world.AreTogether([2, 3]), s_second / 100), world.ToString());
        world.Run(s_second * 30);
        Assert.All((uint[])[2, 3], node => Assert.Contains(1u, world[node].Views[^1].Nodes));

        world.PowerOff(1);
        world.Run(s_second * 1.5);
        Assert.All((uint[])[2, 3], node => Assert.DoesNotContain(1u, world[node].Views[^1].Nodes));
    }

    [Fact]
    public void Who_is_no_member_is_in_no_view_but_its_host_is_alive()
    {
        var world = ViewWorld.Together(3);
        world.Know(2, 1, 2);
        world.Run(s_second * 5);
        Assert.True(world.IsTogether(), "it is enough that the leader knows all");
        world.Know(1, 1, 2);
        Assert.True(world.RunUntil(() => world.AreTogether([1, 2]), s_second), world.ToString());
        world.Run(s_second * 5);
        Assert.All(world.Nodes, node => Assert.All(world[node].Views, view => Assert.Equal([1u, 2u, 3u], view.Nodes)));

        world.Know(1, 1, 2, 3);
        world.Know(2, 1, 2, 3);
        Assert.True(world.RunUntil(world.IsTogether, s_second), world.ToString());
    }

    [Fact]
    public void No_view_is_without_the_host_of_a_program_that_stands_still_or_starts_anew()
    {
        var world = ViewWorld.Together(3);
        var before = world[2].Views.Count;
        world.Pause(3, isPaused: true);
        world.Run(s_second * 4);
        Assert.True(world.AreTogether([1, 2]), world.ToString());
        world.Pause(3, isPaused: false);
        Assert.True(world.RunUntil(world.IsTogether, s_second), world.ToString());

        world.Kill(3);
        world.Run(s_second * 4);
        world.Start(3);
        Assert.True(world.RunUntil(world.IsTogether, s_second), world.ToString());
        Assert.All(world[2].Views.Skip(before), view => Assert.Equal([1u, 2u, 3u], view.Nodes));
    }

    [Fact]
    public void A_program_that_stands_still_for_long_takes_its_host_with_it_until_it_goes_on()
    {
        var world = ViewWorld.Together(3);
        world.Pause(3, isPaused: true);
        var bound = ViewWorld.Config.StalledAfter + s_second;
        Assert.True(world.RunUntil(() => !world[1].Views[^1].Nodes.Contains(3u), bound), world.ToString());
        var count = world[1].Views.Count;
        world.Run(s_second * 60);
        Assert.All((uint[])[1, 2], node => Assert.DoesNotContain(3u, world[node].Views[^1].Nodes));
        Assert.InRange(world[1].Views.Count - count, 0, 1);
        world.Pause(3, isPaused: false);
        Assert.True(world.RunUntil(world.IsTogether, s_second), world.ToString());

        // Who was ended meanwhile is gone, and its host is not.
        world.Pause(3, isPaused: true);
        world.Run(s_second * 10);
        world.Kill(3);
        Assert.True(world.RunUntil(() => world[1].Views[^1].Nodes.Contains(3u), s_second), world.ToString());
    }

    [Theory]
    [InlineData(1u, 2u)]
    [InlineData(1u, 3u)]
    [InlineData(2u, 3u)]
    public void One_broken_cable_parts_nobody(uint one, uint other)
    {
        var world = ViewWorld.Together(3);
        var before = world.Nodes.Select(node => world[node].Views.Count).ToList();
        world.Cut(one, other);
        world.Run(s_second * 20);
        Assert.True(world.IsTogether(), world.ToString());
        Assert.All(world.Nodes, node => Assert.All(
            world[node].Views.Skip(before[(int)node - 1]), view => Assert.Equal([1u, 2u, 3u], view.Nodes)));
        Assert.All(world.Nodes, node => Assert.InRange(world[node].Views.Count - before[(int)node - 1], 0, 4));
    }

    [Fact]
    public void Islands_that_were_born_apart_become_one()
    {
        var world = new ViewWorld(5);
        foreach (var (one, other) in ((uint, uint)[])[(1, 3), (1, 4), (1, 5), (2, 3), (2, 4), (2, 5)])
        {
            world.Cut(one, other);
        }

        world.StartAll();
        world.Run(s_second * 5);
        Assert.True(world.AreTogether([1, 2]) && world.AreTogether([3, 4, 5]), world.ToString());
        Assert.False(world[1].Views[^1].IsQuorate);
        Assert.True(world[3].Views[^1].IsQuorate);

        foreach (var node in (uint[])[1, 2])
        {
            world.CutOff(node, isCut: false);
        }

        Assert.True(world.RunUntil(world.IsTogether, s_second), world.ToString());
    }

    [Fact]
    public void One_of_two_goes_on_alone_only_after_both_were_together()
    {
        var world = new ViewWorld(2);
        world.Start(1);
        world.Run(s_second * 5);
        Assert.False(world[1].Views[^1].IsQuorate);

        world.Start(2);
        Assert.True(world.RunUntil(world.IsTogether, s_second), world.ToString());
        world.PowerOff(2);
        world.Run(s_second * 2);
        Assert.Equal([1u], world[1].Views[^1].Nodes);
        Assert.True(world[1].Views[^1].IsQuorate);
    }

    [Fact]
    public void Who_stood_still_does_not_take_the_others_for_lost()
    {
        var world = ViewWorld.Together(2);
        world.Run(s_second * 2);
        world.Pause(1, isPaused: true);
        world.Run(s_second * 0.95);
        var before = world[1].Views.Count;
        world.Pause(1, isPaused: false);
        world.Run(s_second * 3);
        Assert.Equal(before, world[1].Views.Count);
    }

    [Fact]
    public void What_a_new_leader_says_before_a_member_has_noticed_is_kept()
    {
        var world = ViewWorld.Together(3);
        world.Run(s_second * 2);

        // Only the second one is told that the first one's program ended.
        world.Cut(1, 3);
        world.Kill(1);
        world.RunUntil(() => world[2].State!.IsLeading, s_second);
        Assert.True(world.Say(2, "first"));
        Assert.True(world.Say(2, "second"));
        Assert.True(world.RunUntil(() => world.AreTogether([2, 3]), s_second * 2), world.ToString());
        world.Run(s_second);
        Assert.Equal(["first", "second"], world[3].Delivered()[world[3].State!.View!.Ring]);
        Assert.Equal(world[2].State!.View!.Ring, world[3].State!.View!.Ring);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(200)]
    [InlineData(20)]
    public void All_members_of_a_view_get_the_same_messages_in_one_order_without_a_gap(int lostOneIn)
    {
        var world = ViewWorld.Together(5);
        world.LostOneIn = lostOneIn;
        var random = new Random(lostOneIn);
        for (var number = 0; number < 4000; number++)
        {
            world.Say((uint)(1 + random.Next(5)), $"{number}");
            world.Run(TimeSpan.FromMilliseconds(random.Next(4)));
        }

        world.LostOneIn = 0;
        bool IsWell() => world.IsTogether() && world.Nodes.All(node => world[node].State!.CanSend);
        Assert.True(world.RunUntil(IsWell, s_second * 2), world.ToString());
        world.Say(2, "last");
        world.Run(s_second);

        var delivered = world.Nodes.Select(node => world[node].Delivered()).ToList();
        foreach (var ring in delivered.SelectMany(each => each.Keys).Distinct())
        {
            var lists = delivered.Where(each => each.ContainsKey(ring)).Select(each => each[ring]).ToList();
            var longest = lists.MaxBy(list => list.Count)!;
            Assert.All(lists, list => Assert.Equal(longest.Take(list.Count), list));
        }

        var last = world[1].State!.View!.Ring;
        Assert.All(delivered, each => Assert.Equal("last", each[last][^1]));
        Assert.True(lostOneIn > 0 || delivered[0][last].Count > 4000);
    }

    [Fact]
    public void After_each_cut_all_are_together_again_at_once_unless_a_node_was_left_out()
    {
        var world = ViewWorld.Together(3);
        var random = new Random(7);
        for (var round = 0; round < 500; round++)
        {
            var (one, other) = ((uint)(1 + random.Next(3)), (uint)(1 + random.Next(3)));
            if (one == other)
            {
                world.CutOff(one);
            }
            else
            {
                world.Cut(one, other);
            }

            world.Run(TimeSpan.FromMilliseconds(random.Next(4000)));
            world.Nodes.ToList().ForEach(node => world.CutOff(node, isCut: false));
            var isLeftOut = world.Nodes.Any(node => FlapRules.ProblemsOf(world[node].State!).Any());
            var exclusion = isLeftOut ? FlapRules.FirstExclusion(ViewWorld.Config.LostAfter, 3) : TimeSpan.Zero;
            Assert.True(world.RunUntil(world.IsTogether, s_second + exclusion), $"round {round}: {world}");
            world.Run(exclusion * 2);
            world.Run(TimeSpan.FromMilliseconds(random.Next(2000)));
        }
    }
}
