using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Tests.Cluster;

public sealed class PeerProblemReportsTests
{
    private static readonly PeerProblem s_problem = new("n2", PeerProblemKind.LinkDown, "down");

    private PeerProblemReports _reports = new([]);

    [Fact]
    public void A_problem_is_resolved_only_after_the_peer_has_been_connected_without_it()
    {
        Assert.Equal("new", Step(0, isConnected: true, s_problem));
        Assert.Equal("", Step(1, isConnected: false));
        Assert.Equal("", Step(60, isConnected: false));
        Assert.Equal("", Step(61, isConnected: true));
        Assert.Equal("", Step(65, isConnected: true, s_problem));
        Assert.Equal("", Step(70, isConnected: true));
        Assert.Equal("", Step(79, isConnected: true));
        Assert.Equal("resolved", Step(80, isConnected: true));
        Assert.Equal("", Step(99, isConnected: true));
    }

    private string Step(int seconds, bool isConnected, params PeerProblem[] problems)
    {
        var view = new ReplicaView(
            "n1", Cib.Empty, new EpochState.Active(1, ["n1"], "n1"), 0, isConnected ? ["n1", "n2"] : ["n1"])
        {
            PeerProblems = [.. problems],
        };
        (_reports, var events) = _reports.Step(view, TimeSpan.FromSeconds(seconds));
        return string.Join(' ', events.Cast<LocalEvent.PeerProblemChanged>().Select(one => one.IsOver ? "resolved" : "new"));
    }
}
