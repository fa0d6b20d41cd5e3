using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Daemon.Events;
using Ha.InformationBase.Model;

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

    [Theory]
    [InlineData("a-p1@1000", 90_000, 1000)]
    [InlineData("a-p1@1000", 1001, 1001)]
    [InlineData("a-p1@99999999999999999", 1001, 1001)]
    [InlineData("a-p1@", 90_000, 90_000)]
    [InlineData("a-p1", 90_000, 90_000)]
    public void A_change_that_is_committed_again_keeps_the_time_of_its_request(string id, int now, int expected)
    {
        var log = new EventLog();
        log.Add([Change(7, id)], DateTimeOffset.FromUnixTimeSeconds(now));
        Assert.Equal(ReplyTime.Of(DateTimeOffset.FromUnixTimeSeconds(expected)), Assert.Single(log.After(0)).At);
    }

    private static CommittedChange Change(long index, string id) =>
        new(1, index, id, "root", new CibChange.SetProperty("maintenance-mode", "true", ""), "");
}
