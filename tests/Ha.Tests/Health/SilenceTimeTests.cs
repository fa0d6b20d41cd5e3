using Ha.Actors.Replication;
using Ha.Health.Facts;

namespace Ha.Tests.Health;

public sealed class SilenceTimeTests
{
    // Each letter is a second in which n2 is well (.), silent (s), lost without a new epoch (x), or lost (L).
    [Theory]
    [InlineData("..sss.xLL", "n1", "n2 1")]
    [InlineData("..sxxxxxxxxL", "n1", "n2 1")]
    [InlineData("..sss.xLL", "n3", "")]
    [InlineData("..sss......L", "n1", "")]
    [InlineData("..sxx...L", "n1", "")]
    public void The_coordinator_reports_once_when_a_lost_node_fell_silent(string seconds, string leader, string report)
    {
        var (times, well) = (new SilenceTimes(), new HealthWorld().View);
        var inactive = new HealthWorld { HasQuorum = false }.View.Epoch;
        ReplicaView ViewOf(char state) => well with
        {
            Silences = state == 's' ? [new("n2") { SilentAfter = 7 }] : [],
            Hosts = state is 'x' or 'L' ? ["n1", "n3"] : ["n1", "n2", "n3"],
            Epoch = state switch { 'x' => inactive, 'L' => new EpochState.Active(2, ["n1", "n3"], leader), _ => well.Epoch },
        };
        var lost = seconds.SelectMany((state, at) =>
            times.Step(ViewOf(state), TimeSpan.FromSeconds(1), DateTimeOffset.FromUnixTimeSeconds(at)));
        Assert.Equal(report, string.Concat(lost.Select(one => $"{one.Node} {one.Since.ToUnixTimeSeconds()}")));
    }
}
