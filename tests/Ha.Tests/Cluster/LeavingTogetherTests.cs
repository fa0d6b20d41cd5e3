using Ha.Actors.Execution;
using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Tests.Policy;

namespace Ha.Tests.Cluster;

/// <summary>Several daemons leave or restart at the same time.</summary>
public sealed class LeavingTogetherTests
{
    private readonly PolicyWorld _world = new(0);

    public LeavingTogetherTests()
    {
        Assert.Equal("ok", _world.Do("cluster", """
            cluster.name = t
            nodes { n1.id = 1, n2.id = 2, n3.id = 3, n4.id = 4, n5.id = 5 }
            fencing.power { agent = fence_lab, targets = [n1, n2, n3, n4, n5] }
            """));
        _world.Do("join n1 n2 n3 n4 n5", "");
    }

    [Theory]
    [InlineData(ShutdownRules.LeavingAttribute)]
    [InlineData(LeaveMachine.Attribute)]
    public void A_node_may_not_leave_if_the_quorum_depends_on_nodes_that_are_leaving(string attribute)
    {
        var list = new MemberList(1, 5, Enumerable.Range(1, 5)
            .Select(id => new ClusterMember((uint)id, $"n{id}", 1, [$"10.0.0.{id}"])).ToValueList());
        _world.Do($"transient n5 {attribute} 1", "");
        _world.Do($"transient n3 {attribute} 1", "");
        Assert.Equal("", ShutdownRules.LeaveRefusal(_world.Cib, list, "n3"));
        _world.Do($"transient n4 {attribute} 1", "");
        Assert.StartsWith("The other nodes would lose quorum", ShutdownRules.LeaveRefusal(_world.Cib, list, "n3"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 0, 30, true)]
    [InlineData("n1", 1, 21, false)]
    [InlineData("n1", 19, 21, true)]
    [InlineData("n1 n2", 19, 30, false)]
    [InlineData("n1 n2", 39, 41, false)]
    public void A_restarted_daemon_keeps_its_resources_while_it_is_connecting(
        string hosts, int lastHostAt, int now, bool mayKeep)
    {
        var view = new ReplicaView("n1", _world.Cib, new EpochState.Inactive("", false, TimeSpan.Zero), 0, ["n1"])
        {
            Hosts = hosts.Split(' ', StringSplitOptions.RemoveEmptyEntries).ToValueList(),
            HostAppearedAt = TimeSpan.FromSeconds(lastHostAt),
        };
        Assert.Equal(
            mayKeep,
            LocalStopRules.MayKeepRunning(view, wasActive: false, hasInherited: true, TimeSpan.FromSeconds(now)));
    }
}
