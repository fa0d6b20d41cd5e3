using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Tests.Cluster;

/// <summary>Nodes that the others do not know, or know by another name: the cluster goes on without them, and says what
/// is wrong.</summary>
public sealed class StrangeNodeTests
{
    [Fact]
    public void A_node_with_another_name_than_the_others_have_for_it_stays_out_and_says_so()
    {
        var world = Started(3);
        world.Crash(3);
        world.OwnNames[3] = "host3";
        world.Restart(3);
        world.Tick(TimeSpan.FromSeconds(50));
        Assert.Equal((true, true, false), (world[1].IsActive, world[2].IsActive, world[3].IsActive));
        Assert.InRange(world[1].State.Log.Meta.LogEpoch, 2, 6);
        Assert.StartsWith(
            "This node is named 'host3', but the other nodes know it as 'n3'", ReasonOf(world, 3), StringComparison.Ordinal);
    }

    [Fact]
    public void A_program_that_wants_one_epoch_after_the_other_does_not_keep_the_others_from_their_work()
    {
        var world = Started(3);
        for (var time = 0; time < 500; time++)
        {
            var (state, meta) = (world[3].State, world[3].State.Log.Meta);
            if (state.Phase is ReplicaPhase.Working working)
            {
                world.Say(3, new ClusterMessage.Status(
                    working.View.Key, world[3].Config.Incarnation, meta.ClusterId, meta.Promised, state.Log.Position,
                    true, DiskState.Sound, [], IsQuestion: true, 0));
            }

            world.Tick(ReplicaMachine.TickInterval);
        }

        // Ten at once, and one in ten seconds after that; the old program had more than a thousand.
        Assert.InRange(world[1].State.Log.Meta.LogEpoch, 5, 20);
        Assert.True(world[1].IsActive && world[2].IsActive);
        world.Propose(1, "goes on");
        world.Tick(TimeSpan.FromSeconds(1));
        Assert.Equal("goes on", Assert.Single(world.Acknowledged).RequestId);
    }

    [Fact]
    public void A_node_that_is_added_is_left_out_until_the_list_names_it_and_then_taken_in()
    {
        var world = Started(3);
        foreach (var node in (uint[])[1, 2, 3])
        {
            world.Crash(node);
        }

        world.Lists[1] = world.Lists[2] = [1, 2];
        world.Restart(1);
        world.Restart(2);
        world.Tick(TimeSpan.FromSeconds(15));
        var before = world[1].State.Log.Meta.LogEpoch;
        world.Restart(3);
        world.Tick(TimeSpan.FromSeconds(30));
        Assert.Equal((true, true, false), (world[1].IsActive, world[2].IsActive, world[3].IsActive));
        Assert.InRange(world[1].State.Log.Meta.LogEpoch, before, before + 3);
        world.ReadList(1, 1, 2, 3);
        world.ReadList(2, 1, 2, 3);
        world.Tick(TimeSpan.FromSeconds(15));
        Assert.All(world.Replicas, replica => Assert.True(replica.IsActive));
        Assert.Equal(
            ["n1", "n2", "n3"], Assert.IsType<EpochState.Active>(world[3].State.Epoch).Members);
    }

    [Fact]
    public void One_of_two_without_the_rule_for_two_says_what_is_missing_and_goes_on_when_the_other_is_surely_off()
    {
        var world = new ReplicaWorld(3, 2) { IsTwoNode = false };
        foreach (var node in (uint[])[1, 2])
        {
            world.Crash(node);
            world.Restart(node);
        }

        world.Tick(TimeSpan.FromSeconds(5));
        Assert.True(world[1].IsActive);
        world.Crash(2);
        world.Tick(TimeSpan.FromSeconds(30));
        Assert.False(world[1].IsActive);
        Assert.Contains("add 'two_node: 1' to the quorum section", ReasonOf(world, 1), StringComparison.Ordinal);
        Assert.EndsWith("'ha node confirm-off n2'.", ReasonOf(world, 1), StringComparison.Ordinal);
        world.ConfirmOff(1, "n2");
        world.Tick(TimeSpan.FromSeconds(15));
        Assert.True(world[1].IsActive);
        world.Propose(1, "alone");
        world.Tick(TimeSpan.FromSeconds(1));
        Assert.Equal("alone", Assert.Single(world.Acknowledged).RequestId);

        // Whoever was off comes back to what was done meanwhile.
        world.Restart(2);
        world.Tick(TimeSpan.FromSeconds(15));
        Assert.True(world[1].IsActive && world[2].IsActive);
        Assert.Equal(CibCodec.Digest(world[1].State.Log.Cib), CibCodec.Digest(world[2].State.Log.Cib));
    }

    [Theory]
    [InlineData(3, "No quorum: 1 of 3 votes, 2 required. Start ha on n2 or n3, or repair the network. "
        + "If you have verified that all missing hosts are powered off, see 'ha node confirm-off --help'. "
        + "If the missing hosts are permanently lost, see 'ha cluster recover --help'.")]
    [InlineData(2, "n2 is unreachable and must be fenced before its resources can fail over. If you have verified that it is powered off, run 'ha node confirm-off n2'.")]
    public void An_engine_with_quorum_and_too_few_votes_is_no_riddle(int count, string expected)
    {
        var world = Started(count);
        world.IsQuorateAnyway = true;
        for (var node = 2u; node <= count; node++)
        {
            world.Crash(node);
        }

        world.Tick(TimeSpan.FromSeconds(30));
        Assert.Equal(expected, ReasonOf(world, 1));
    }

    [Fact]
    public void Hosts_that_left_in_order_are_named_where_their_votes_are_missing() => Assert.Contains(
        "Start ha on n2 or n3", EpochReasons.WithoutVotes(Started(3)[1].State, [1], [BasisEntry.Stopped("n2"), BasisEntry.Stopped("n3")]), StringComparison.Ordinal);

    [Theory]
    [InlineData("alpha", 1, "")]
    [InlineData("node3", 3, "")]
    [InlineData("gamma", 3, "corosync.conf has no name for this host, so this node cannot join the cluster. Add 'name: gamma' to its nodelist entry")]
    [InlineData("host2", 2, "This node is named 'host2', but corosync.conf names it 'beta', so it cannot join the cluster. Either set 'name = beta' in")]
    [InlineData("delta", 4, "This host has nodeid 4, which is missing from the nodelist")]
    public void Who_has_no_name_or_another_one_in_the_list_does_not_join(string self, uint id, string expected)
    {
        ValueList<LinkNode> nodes = [new(1, "alpha", 1), new(2, "beta", 1), new(3, "", 1)];
        var refusal = CorosyncChecks.Refusal(self, id, nodes);
        Assert.Equal(expected.Length > 0, refusal.Length > 0);
        Assert.StartsWith(expected, refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "corosync has no quorum provider, so this node can never have quorum. Add 'provider: corosync_votequorum' to the quorum section of corosync.conf")]
    [InlineData(1, "")]
    public void An_engine_that_counts_no_votes_is_refused_in_words(uint type, string expected)
    {
        var refusal = CorosyncChecks.RefusalOfQuorum(type);
        Assert.Equal(expected.Length > 0, refusal.Length > 0);
        Assert.StartsWith(expected, refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("aes256", "sha256", null, true)]
    [InlineData(null, null, "on", true)]
    [InlineData(null, null, "off", false)]
    [InlineData(null, null, null, false)]
    [InlineData("none", "none", null, false)]
    [InlineData("none", null, "on", false)]
    [InlineData("aes256", null, null, false)]
    public void Secauth_stands_for_a_cipher_and_a_hash(string? cipher, string? hash, string? secauth, bool expected) =>
        Assert.Equal(expected, CorosyncChecks.IsEncrypted(cipher, hash, secauth));

    private static ReplicaWorld Started(int count)
    {
        var world = new ReplicaWorld(7, count);
        world.Tick(TimeSpan.FromSeconds(1));
        Assert.All(world.Replicas, replica => Assert.True(replica.IsActive));
        return world;
    }

    private static string ReasonOf(ReplicaWorld world, uint node) =>
        Assert.IsType<EpochState.Inactive>(world[node].State.Epoch).Reason;
}
