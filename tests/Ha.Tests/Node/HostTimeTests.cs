using Ha.Actors.Replication;
using Ha.Daemon.Api;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Tests.Node;

public sealed class HostTimeTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(2_400)]
    [InlineData(-700)]
    [InlineData(3_600_001)]
    public void A_record_is_dated_in_the_second_of_its_event_or_in_the_next(int lagMs)
    {
        var boot = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);
        var view = new ReplicaView("n1", Cib.Empty, new EpochState.Active(1, ["n1"], "n1"), 1, ["n1"])
        {
            Clock = boot - DateTimeOffset.UnixEpoch - TimeSpan.FromMilliseconds(lagMs),
        };
        var cib = HostTime.With(view.Cib, HostTime.OffsetOf(view, TimeSpan.FromHours(1), boot.AddHours(1)));
        foreach (var now in Enumerable.Range(0, 10).Select(tenths => TimeSpan.FromMilliseconds(100 * tenths)))
        {
            Assert.InRange(ClockCorrection.DateOf(cib, view.Seconds(now, boot + now)), boot, boot.AddSeconds(1));
        }
    }
}
