using Ha.Actors.Replication;
using Ha.Daemon.Alerts;
using Ha.Daemon.Events;
using Ha.Health;
using Ha.Health.Alerts;
using Ha.Health.Sources;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Microsoft.Extensions.Time.Testing;

namespace Ha.Tests.Health;

/// <summary>A lasting condition causes one alert when it begins, and one when it ends.</summary>
public sealed class ConditionAlertTests : IAlertReceiver
{
    private static readonly Condition s_down = ResourceConditions.Down.Of("web", "web is down");

    private readonly HealthWorld _world = new("alerts.log.events = [conditions]");
    private readonly List<AlertEvent> _sent = [];
    private ValueMap<Sighting> _sightings;
    private long _now;
    private string _error = "";

    private IEnumerable<string> Sent => _sent.Select(one => $"{one.Details["state"]} {one.Details["key"]}");

    [Fact]
    public void A_short_outage_is_not_reported()
    {
        Observe(4, s_down);
        Observe(60);
        Assert.Empty(_sent);
        Assert.False(ConditionMachine.IsWaiting(_sightings, _now));
    }

    [Fact]
    public void A_service_that_keeps_crashing_is_one_outage()
    {
        for (var crash = 0; crash < 10; crash++)
        {
            Observe(2, s_down);
            Observe(5);
        }

        Observe(10);
        Assert.Equal(["firing resource-down/web", "resolved resource-down/web"], Sent);
    }

    [Fact]
    public void Members_of_a_service_that_are_down_in_turn_are_one_outage()
    {
        var address = ResourceConditions.Down.Of("vip", "vip is down");
        Observe(4, address);
        Observe(4, s_down);
        Observe(30, address);
        Observe(11);
        Assert.Equal(["firing resource-down/web", "resolved resource-down/web"], Sent);
    }

    [Fact]
    public void An_outage_is_updated_once_for_each_new_failure()
    {
        foreach (var node in (string[])["n1", "n2", "n1", "n2"])
        {
            Observe(20, s_down with { Trigger = $"web@{node}", Text = node });
            Observe(20, s_down);
        }

        Observe(20, ServiceConditions.Unreachable.Of("web", "unreachable"));
        Assert.Equal(["n1", "n2", "unreachable"], _sent.Select(one => one.Details["text"]));
        Assert.Equal(["firing resource-down/web"], Sent.Distinct());
    }

    [Theory]
    [InlineData(50, 0)]
    [InlineData(70, 1)]
    public void A_slow_probe_delays_the_alert_for_a_minute_at_most(int seconds, int alerts)
    {
        Observe(seconds, ResourceConditions.Down.Of("vip", "") with { IsProbing = true }, s_down);
        Assert.Equal(alerts, _sent.Count);
    }

    [Fact]
    public void A_new_coordinator_repeats_no_alert_and_ends_the_acknowledgment_too()
    {
        Observe(6, s_down);
        _world.Apply(new Acknowledgment(s_down.Key).Store(""));
        _sightings = default;
        Observe(60, s_down);
        _sightings = default;
        Observe(12);
        Assert.Equal(["firing resource-down/web", "resolved resource-down/web"], Sent);
        Assert.Empty(Acknowledgment.AllOf(_world.Cib.Configuration));
    }

    [Fact]
    public void A_flood_of_consequences_leaves_room_for_their_cause()
    {
        var flood = Enumerable.Range(0, 500).Select(id => s_down with { Subject = $"r{id}", Cause = "node-down/n2" });
        Observe(16, [.. flood, NodeConditions.Down.Of("n2", "n2 is unclean")]);
        Assert.Equal((101, "firing node-down/n2", "n2"), (_sent.Count, Sent.Last(), _sent[^1].Node));
    }

    [Theory]
    [InlineData("", "resource")]
    [InlineData("outages", "condition condition")]
    [InlineData("conditions", "condition condition condition")]
    public void A_recipient_gets_only_the_kinds_that_it_selects(string selected, string kinds)
    {
        Observe(20, s_down, BalancerConditions.NoServer.Of("lb", ""), NodeConditions.Drained.Of("n3", ""));
        var alert = new Alert { Id = "a", Path = "", Events = selected.Length == 0 ? [] : [selected] };
        Assert.Equal(
            kinds, string.Join(' ', _sent.Where(one => AlertChecks.IsSubscribed(alert, one)).Select(one => one.Kind)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_next_daemon_inherits_the_alerts_that_a_node_sent_by_itself(bool isCommitted)
    {
        var folder = Directory.CreateTempSubdirectory("ha-conditions-");
        LocalEventLog Open() => new(
            folder.FullName, () => _world.View, this, _ => Task.FromResult<ChangeOutcome>(new ChangeOutcome.Ok(1, 1)),
            TimeProvider.System, _ => { });
        _world.HasQuorum = isCommitted;
        using (var first = Open())
        {
            var record = new ConditionRecord("no-quorum", "no-quorum", "", "", "critical", 1, "", "No quorum.", "");
            first.Add(ConditionMachine.ObservedBy("n1", new ConditionChange(record, IsOver: false)));
            Eventually.True(() => first.Counts is [{ Delivered: 1, Waiting: 0 }]);
            Eventually.True(() => first.After(-1).Count == (isCommitted ? 0 : 1));
        }

        _world.HasQuorum = true;
        using (var second = Open())
        {
            var open = Assert.Single(second.Inherited);
            Assert.Equal(("no-quorum", "No quorum."), (open.Key, open.Text));
            second.Add(ConditionMachine.ObservedBy("n1", new ConditionChange(open, IsOver: true)));
            Eventually.True(() => second.Counts is [{ Delivered: 1, Waiting: 0 }]);
        }

        folder.Delete(recursive: true);
        Assert.Equal(["firing no-quorum@n1", "resolved no-quorum@n1"], Sent);
    }

    [Fact]
    public async Task A_failed_delivery_counts_until_a_success_an_edit_or_its_expiry()
    {
        var (time, alerts) = (new FakeTimeProvider(), _world.Cib.Configuration.Alerts);
        var tracking = new FailureTrackingReceiver(this, time, () => { });
        async Task<string[]> Deliver(string error)
        {
            _error = error;
            var entry = new AlertEntry(1, AlertChecks.OfNode("n2", "lost"), time.GetUtcNow(), 1);
            await tracking.Send(AlertNotification.Of(alerts[0], "", entry, _world.Cib), CancellationToken.None);
            return tracking.Failing(alerts);
        }

        Assert.Equal(["log"], await Deliver("refused"));
        Assert.Empty(tracking.Failing([alerts[0] with { Path = Alert.Mail }]));
        Assert.Empty(await Deliver(""));
        await Deliver("refused");
        time.Advance(FailureTrackingReceiver.Memory);
        Assert.Empty(tracking.Failing(alerts));
    }

    Task<DeliveryResult> IAlertReceiver.Send(AlertNotification notification, CancellationToken cancel)
    {
        _sent.Add(notification.Event);
        return Task.FromResult(new DeliveryResult(_error, IsFinal: true));
    }

    private void Observe(int seconds, params Condition[] present)
    {
        for (var end = _now + seconds; _now < end; _now++)
        {
            var configuration = _world.Cib.Configuration;
            (_sightings, var changes) = ConditionMachine.Step(
                _sightings, present, ConditionRecord.AllOf(configuration), _now, configuration, []);
            foreach (var entry in ConditionMachine.Entries(changes, configuration))
            {
                _world.Apply(entry);
                _sent.AddRange(AlertChecks.Of(entry, _world.Cib.Status, _world.Cib.Status));
            }
        }
    }
}
