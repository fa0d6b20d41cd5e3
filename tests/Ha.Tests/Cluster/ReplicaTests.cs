using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Tests.Cluster;

public sealed class ReplicaTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    public void Nodes_that_all_see_each_other_form_one_epoch_with_one_coordinator(int count)
    {
        var world = new ReplicaWorld(1, count);
        world.Tick(TimeSpan.FromSeconds(1));
        Assert.All(world.Replicas, replica => Assert.IsType<EpochState.Active>(replica.State.Epoch));
        Assert.Single(world.Replicas.Select(replica => replica.State.Epoch).Distinct());
    }

    [Fact]
    public void A_change_is_acknowledged_and_is_the_same_everywhere()
    {
        var world = new ReplicaWorld(2, 3);
        world.Tick(TimeSpan.FromSeconds(1));
        world.Propose(2, "a");
        world.Tick(TimeSpan.FromSeconds(1));
        Assert.Equal("a", Assert.Single(world.Acknowledged).RequestId);
        Assert.Single(world.Replicas.Select(replica => CibCodec.Digest(replica.State.Log.Cib)).Distinct());
    }

    [Fact]
    public void The_coordinator_alone_hears_of_an_entry_before_it_is_committed()
    {
        var world = new ReplicaWorld(2, 3);
        world.Tick(TimeSpan.FromSeconds(1));
        world.Foreseen.Clear();
        world.Propose(2, "a");
        world.Tick(TimeSpan.FromSeconds(1));
        var index = Assert.Single(world.Acknowledged).Index;
        var coordinator = Assert.IsType<EpochState.Active>(world[1].State.Epoch).Coordinator;
        Assert.Equal([(coordinator, index, index - 1)], world.Foreseen);
    }

    [Fact]
    public void What_is_meant_for_one_epoch_gets_no_place_in_another()
    {
        var world = new ReplicaWorld(3, 3);
        world.Tick(TimeSpan.FromSeconds(1));
        var epoch = Assert.IsType<EpochState.Active>(world[1].State.Epoch).Number;
        world.Propose(1, "in time", epoch);
        world.Tick(TimeSpan.FromSeconds(1));
        world.Split([0, 1, 1]);
        world.Propose(1, "at once", epoch);
        world.Propose(1, "any");
        world.Tick(TimeSpan.FromSeconds(2));
        world.Split([0, 0, 0]);
        world.Tick(TimeSpan.FromSeconds(5));
        world.Propose(1, "too late", epoch);
        world.Tick(TimeSpan.FromSeconds(1));
        Assert.Equal(["in time", "any"], world.Acknowledged.Select(item => item.RequestId));
        Assert.Equal(["at once", "too late"], world.Refused);
    }

    [Fact]
    public void What_waits_when_its_epoch_ends_is_refused_with_the_next_one()
    {
        var world = new ReplicaWorld(3, 3);
        world.Tick(TimeSpan.FromSeconds(1));
        var epoch = Assert.IsType<EpochState.Active>(world[1].State.Epoch).Number;
        // It is on its way to the member that gives places, and does not arrive.
        world.Propose(3, "waits", epoch);
        world.Split([0, 0, 1]);
        world.Tick(TimeSpan.FromSeconds(2));
        world.Split([0, 0, 0]);
        world.Tick(TimeSpan.FromSeconds(5));
        Assert.Equal(1, world.Acknowledged.Count(item => item.RequestId == "waits")
            + world.Refused.Count(request => request == "waits"));
        Assert.Equal(world.Acknowledged.Count, world.Replicas.First().State.Log.Cib.Configuration.Properties
            .Sum(set => set.Values.Count(pair => pair.Name == "waits")));
    }

    [Fact]
    public void A_minority_acknowledges_nothing()
    {
        var world = new ReplicaWorld(3, 3);
        world.Tick(TimeSpan.FromSeconds(1));
        world.Split([0, 1, 1]);
        world.Propose(1, "lost");
        world.Propose(2, "kept");
        world.Tick(TimeSpan.FromSeconds(5));
        Assert.Equal(["kept"], world.Acknowledged.Select(item => item.RequestId));
        Assert.False(world[1].IsActive);
    }

    [Fact]
    public void A_node_of_two_that_boots_alone_waits()
    {
        var world = new ReplicaWorld(4, 2);
        world.Split([0, 1]);
        world.Tick(TimeSpan.FromSeconds(30));
        Assert.DoesNotContain(world.Replicas, replica => replica.IsActive);
    }

    [Fact]
    public void The_clusters_clock_loses_no_time_while_a_slow_disk_delays_the_start_of_an_epoch()
    {
        var world = new ReplicaWorld(6, 3);
        world.Tick(TimeSpan.FromSeconds(1));
        var clock = world[1].State.Clock!.Value;
        for (var times = 0; times < 5; times++)
        {
            world.Restart(3);
            while (!world.Replicas.All(replica => replica.State.Phase is ReplicaPhase.Working))
            {
                Assert.True(world.Once());
            }

            world.Stall(TimeSpan.FromSeconds(3));
            world.Tick(TimeSpan.FromSeconds(1));
        }

        Assert.All(world.Replicas, replica => Assert.True(replica.IsActive));
        Assert.All(world.Replicas, replica => Assert.InRange((replica.State.Clock!.Value - clock).TotalSeconds, -1, 1));
    }

    [Fact]
    public void The_clusters_clock_keeps_its_time_through_many_epochs()
    {
        var world = new ReplicaWorld(6, 3);
        world.Tick(TimeSpan.FromSeconds(1));
        var clocks = world.Replicas.Select(replica => replica.State.Clock).ToList();
        for (var times = 0; times < 40; times++)
        {
            world.Split([0, 0, 1]);
            world.Tick(TimeSpan.FromSeconds(1.3));
            world.Split([0, 0, 0]);
            world.Tick(TimeSpan.FromSeconds(1.3));
        }

        Assert.All(world.Replicas, replica => Assert.True(replica.IsActive));
        Assert.All(world.Replicas.Zip(clocks), pair => Assert.InRange(
            pair.First.State.Clock!.Value, pair.Second!.Value - TimeSpan.FromSeconds(1),
            pair.Second.Value + TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public void A_stopped_cluster_forms_again_from_its_logs()
    {
        var world = new ReplicaWorld(5, 3);
        world.Tick(TimeSpan.FromSeconds(1));
        world.Propose(1, "before");
        world.Tick(TimeSpan.FromSeconds(1));
        foreach (var node in (uint[])[1, 2, 3])
        {
            world.Crash(node);
        }

        foreach (var node in (uint[])[1, 2, 3])
        {
            world.Restart(node);
        }

        world.Tick(TimeSpan.FromSeconds(10));
        Assert.All(world.Replicas, replica => Assert.True(replica.IsActive));
        Assert.All(world.Replicas, replica => Assert.Contains(
            replica.State.Log.Cib.Configuration.Properties, set => set.Values.Any(pair => pair.Name == "before")));
    }

    [Fact, Trait("Tier", "gate")]
    public void No_acknowledged_change_is_lost_whatever_splits_and_crashes()
    {
        for (var seed = 0; seed < 300; seed++)
        {
            ReplicaSeed.Run(seed);
            ReplicaSeed.Run(seed, isNasty: true);
        }
    }
}
