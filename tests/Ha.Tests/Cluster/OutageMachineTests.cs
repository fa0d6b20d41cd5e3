using Ha.Actors.Replication;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Cluster;

public sealed class OutageMachineTests
{
    private static readonly TimeSpan s_restart = TimeSpan.FromSeconds(10);

    private static readonly ReplicaView s_active = new("n1", Cib.Empty, new EpochState.Active(1, ["n1", "n2"], "n1"), 0, []);

    [Theory]
    [InlineData(true, "n1 n2", 9, "")]
    [InlineData(true, "n1 n2", 10, "QuorumLost")]
    [InlineData(true, "n1", 2, "")]
    [InlineData(true, "n1", 3, "QuorumLost NodeLost")]
    [InlineData(false, "n1", 0, "")]
    [InlineData(false, "n1", 1, "QuorumLost NodeLost")]
    [InlineData(false, "", 1, "QuorumLost")]
    public void An_outage_is_reported_once_and_a_daemon_restart_is_none(
        bool isQuorate, string hosts, int seconds, string expected)
    {
        var now = TimeSpan.FromSeconds(seconds);
        var inactive = s_active with
        {
            Epoch = new EpochState.Inactive("why", isQuorate, TimeSpan.Zero),
            Hosts = [.. hosts.Split(' ', StringSplitOptions.RemoveEmptyEntries)],
        };
        var (state, _) = OutageMachine.Step(OutageState.None, s_active, s_restart, TimeSpan.Zero);
        (state, var events) = OutageMachine.Step(state, inactive, s_restart, now);
        Assert.Equal(expected, string.Join(' ', events.Select(happened => happened.GetType().Name)));
        Assert.Empty(OutageMachine.Step(state, inactive, s_restart, now).Events);
        Assert.Equal(expected.Length > 0 ? 1 : 0, OutageMachine.Step(state, s_active, s_restart, now).Events.Count);
    }

    [Fact]
    public void A_new_epoch_of_one_half_is_no_outage_while_the_other_half_is_down()
    {
        var read = ClusterFileReader.ReadText("nodes { n1.id = 1, n2.id = 2, n3.id = 3, n4.id = 4 }");
        NodeState Down(string name) => new() { Name = name, Id = name, IsMember = false, Expected = "down" };
        var view = s_active with
        {
            Cib = Cib.Empty with { Configuration = read.Configuration!, Status = Status.Empty with { Nodes = [Down("n3"), Down("n4")] } },
            Epoch = new EpochState.Inactive("why", false, TimeSpan.Zero),
            Hosts = ["n1", "n2"],
        };
        var (state, _) = OutageMachine.Step(OutageState.None, s_active, s_restart, TimeSpan.Zero);
        Assert.Empty(OutageMachine.Step(state, view, s_restart, TimeSpan.FromSeconds(2)).Events);
        Assert.Single(OutageMachine.Step(state, view, s_restart, s_restart).Events);
    }

    [Theory]
    [InlineData(1, 119, 0)]
    [InlineData(1, 120, 1)]
    [InlineData(0, 120, 0)]
    public void A_configured_node_that_boots_without_quorum_reports_it(int revision, int seconds, int count)
    {
        var view = s_active with
        {
            Cib = Cib.Empty with { Revision = revision },
            Epoch = new EpochState.Inactive("why", false, TimeSpan.Zero),
        };
        Assert.Equal(
            count, OutageMachine.Step(OutageState.None, view, s_restart, TimeSpan.FromSeconds(seconds)).Events.Count);
    }
}
