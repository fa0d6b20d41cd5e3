using Ha.InformationBase.Model;
using Ha.Node.Events;

namespace Ha.Tests.Node;

public sealed class EventTimesTests
{
    [Theory]
    [InlineData(100, 90)]
    [InlineData(130, 130)]
    public void A_change_without_a_time_takes_that_of_a_late_one_only_during_a_replay(int now, int expected)
    {
        var times = new EventTimes();
        times.Of(new CibChange.LeaveNode("n2", 90), DateTimeOffset.FromUnixTimeSeconds(100));
        var at = times.Of(new CibChange.SetProperty("a", "1", ""), DateTimeOffset.FromUnixTimeSeconds(now));
        Assert.Equal(expected, at.ToUnixTimeSeconds());
    }
}
