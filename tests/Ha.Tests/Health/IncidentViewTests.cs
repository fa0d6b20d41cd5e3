using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Text;
using Ha.Health.Facts;

namespace Ha.Tests.Health;

/// <summary>Each event is written as its second, its code, its node, and optionally its resource and text.</summary>
public sealed class IncidentViewTests
{
    private const string Failover = "8 node-lost n2, 11 node-fenced n2";
    private const string Restart = "1 operation-failed n2 web, 2 resource-stopped n2 web, 4 resource-started n2 web";

    private const string Return = "90 cluster-restarted -, 91 node-rebooted n2, 92 resource-started n1 web";

    private readonly HealthWorld _world =
        new("resources.db.agent = \"ha:postgresql\", clones.dbs { of = db, meta.promotable = true }");

    [Theory]
    [InlineData(Failover + ", 12 resource-started n1 vip, 14 resource-started n1 web", "www 6: detection+0 fencing+3 start+1 start+2 served+0")]
    [InlineData(Failover + ", 12 resource-started n1 vip, 12 resource-starting n1 web", "www : detection+0 fencing+3 start+1 start+0")]
    [InlineData(Failover + ", 12 resource-promoted n1 db, 30 resource-started n2 db", "dbs 4: detection+0 fencing+3 start+1 served+0")]
    [InlineData(Failover + ", 1 node-silent n2, 12 resource-started n1 web", "www 11: failure+0 detection+7 fencing+3 start+1 served+0")]
    [InlineData("1 node-unreachable n2, 2 node-joined n3, " + Failover + ", 12 resource-started n1 web", "www 4: detection+0 fencing+3 start+1 served+0")]
    [InlineData(Restart, "www 3: failure+0 stop+1 start+2 served+0")]
    [InlineData(Restart + ", 9 resource-stopped n2 web, 10 resource-started n1 web", "www 3: failure+0 stop+1 start+2 served+0")]
    [InlineData(Restart + ", 99 operation-failed n2 web", "www 3: failure+0 stop+1 start+2 served+0 | www : failure+0")]
    [InlineData("5 service-unreachable n2 web CRITICAL:, 900 service-unreachable n2 web RESOLVED:", "www 885: alert+0 ended+885")]
    [InlineData("8 node-unreachable n2, 9 fencing-attempt-failed n2, 15 resource-down n1 web CRITICAL:, 60 resource-down n1 web RESOLVED:", "")]
    [InlineData(Failover + ", 500 resource-started n1 web", "")]
    [InlineData("1 resource-stopped n2 web, 2 resource-started n1 web", "")]
    [InlineData("1 operation-failed n3 db, 3 resource-started n3 db", "")]
    [InlineData(Return + ", 40 node-last-seen n1, 50 node-last-seen n2", "www 42: last-seen+0 detection+41 start+1 served+0")]
    [InlineData(Return + ", 40 node-last-seen n2, 45 resource-started n2 web", "www 47: last-seen+0 detection+46 start+1 served+0")]
    [InlineData(Return + ", 1 node-last-seen n2, 90 node-joined n2, " + Failover, "www 1: detection+0 start+1 served+0")]
    [InlineData(Return + ", 1 node-last-seen n2, 9 node-rebooted n2, 9 node-joined n2", "www 1: detection+0 start+1 served+0")]
    [InlineData(Return + ", 70 node-lost n1, 70 node-fenced n1, 80 node-last-seen n2", "www 12: last-seen+0 detection+11 start+1 served+0")]
    [InlineData("70 node-lost n1, 80 resource-stopped n2 web, 90 cluster-restarted -, 92 resource-started n2 web", "")]
    [InlineData(Return + ", 5 node-rebooted n1, 80 node-last-seen n2", "www 12: last-seen+0 detection+11 start+1 served+0")]
    [InlineData("1 node-rebooted n2, " + Failover + ", 12 resource-started n1 web", "www 4: detection+0 fencing+3 start+1 served+0")]
    [InlineData("90 node-lost n1, 90 cluster-restarted -, 92 resource-started n2 web", "www 2: detection+0 start+2 served+0")]
    [InlineData(
        Return + ", 5 node-last-seen n1, 50 resource-down n1 web CRITICAL:, 102 resource-down n1 web RESOLVED:, 110 operation-failed n1 web",
        "www 87: last-seen+0 alert+45 detection+41 start+1 served+0 | www : failure+0")]
    public void Only_an_outage_has_a_timeline(string events, string expected) => Assert.Equal(
        expected,
        string.Join(" | ", Of(events).Select(one =>
            $"{one.Service} {one.Seconds}: {string.Join(' ', one.Steps.Select(step => $"{step.Step}+{step.Seconds}"))}")));

    [Fact]
    public void A_failed_fencing_and_a_broken_standby_are_one_timeline_with_each_retry_once()
    {
        var incidents = Of(
            "300 node-lost n2, 300 node-confirmed-off n2, 8 node-unreachable n2, 9 fencing-attempt-failed n2, "
            + "15 resource-down n1 web CRITICAL:, 99 fencing-attempt-failed n2, 305 operation-failed n1 web, "
            + "600 resource-started n1 web, 611 resource-down n1 web RESOLVED:");
        Assert.Equal(
            """
            1970-01-01 (UTC): www was down for at least 592.0 s
              00:00:08.000             detection  node-unreachable
              00:00:09.000     +1.0 s  fencing    fencing-attempt-failed (2 times)
              00:00:15.000     +6.0 s  alert      CRITICAL:
              00:05:00.000   +285.0 s  fencing    node-confirmed-off
              00:05:05.000     +5.0 s  failure    operation-failed
              00:10:00.000   +295.0 s  start      resource-started
              00:10:00.000     +0.0 s  served     www serves its clients again

            """,
            EventsText.Of(new EventsReply { Events = [], Last = 0, Incidents = incidents }, false, default));
    }

    [Fact]
    public void Each_kind_of_failed_operation_is_counted_by_itself() => Assert.Equal(
        [("monitor", 1), ("start", 2), ("stop", 1)],
        Of("1 operation-failed n2 web monitor, 3 operation-failed n2 web start, 4 operation-failed n2 web stop, 5 operation-failed n2 web start")
            .Single().Steps.Select(step => (step.Text, step.Count)));

    [Fact]
    public void The_time_since_the_last_sign_of_life_is_an_upper_bound() => Assert.StartsWith(
        "1970-01-01 (UTC): www was down for up to 42.0 s\n",
        EventsText.Of(new EventsReply { Events = [], Last = 0, Incidents = Of(Return + ", 50 node-last-seen n2") }, false, default),
        StringComparison.Ordinal);

    [Fact]
    public void A_member_selects_its_service()
    {
        Assert.Single(Of(Restart, "vip"));
        Assert.Empty(Of(Restart, "db"));
    }

    private List<IncidentReply> Of(string events, string? resource = null) => IncidentView.Of(
        events.Split(", ").Select(text => text.Split(' ')).Select(words => new EventReply
        {
            Number = 0, Kind = "", Transition = "", Cause = "", Code = words[1], Node = words[2],
            At = ReplyTime.Of(DateTimeOffset.FromUnixTimeSeconds(int.Parse(words[0]))),
            Resource = words.ElementAtOrDefault(3) ?? "", Text = words.ElementAtOrDefault(4) ?? words[1],
        }),
        _world.Cib.Configuration, resource);
}
