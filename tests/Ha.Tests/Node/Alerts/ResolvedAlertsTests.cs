using Ha.Daemon.Alerts;
using Ha.Health.Alerts;
using Ha.InformationBase.Records;

namespace Ha.Tests.Node.Alerts;

/// <summary>For how long the end of a condition is repeated to Alertmanager.</summary>
public sealed class ResolvedAlertsTests
{
    private static readonly ConditionRecord s_record = new("disk-full/n1", "disk-full", "n1", "n1", "warning", 1, "", "full", "");
    private static readonly AlertEntry s_end = new(1, ConditionAlerts.Of(new(s_record, IsOver: true)), Minute(0), 0);

    private readonly ResolvedAlerts _resolved = new();

    [Fact]
    public void An_end_is_repeated_until_five_minutes_after_its_first_delivery()
    {
        _resolved.OnSent(s_end, isDelivered: false, Minute(0));
        Assert.Equal([s_end], _resolved.Due([], Minute(600)));
        _resolved.OnSent(s_end, isDelivered: true, Minute(600));
        _resolved.OnSent(s_end, isDelivered: true, Minute(604));
        Assert.Equal([s_end], _resolved.Due([], Minute(605)));
        Assert.Empty(_resolved.Due([], Minute(606)));
    }

    [Fact]
    public void An_end_that_never_arrives_is_dropped_when_its_alert_has_expired()
    {
        _resolved.OnSent(s_end, isDelivered: false, Minute(0));
        Assert.Empty(_resolved.Due([], Minute(1) + PagerFormats.Lifetime));
    }

    [Fact]
    public void An_end_is_not_repeated_once_its_condition_has_begun_again()
    {
        _resolved.OnSent(s_end, isDelivered: true, Minute(0));
        Assert.Single(_resolved.Due([s_record with { Severity = "critical" }], Minute(1)));
        Assert.Empty(_resolved.Due([s_record], Minute(1)));
        _resolved.OnSent(s_end, isDelivered: true, Minute(2));
        var beginning = s_end with { Event = ConditionAlerts.Of(new(s_record, IsOver: false)) };
        _resolved.OnSent(beginning, isDelivered: true, Minute(2));
        Assert.Empty(_resolved.Due([], Minute(3)));
    }

    private static DateTimeOffset Minute(int number) => DateTimeOffset.UnixEpoch.AddMinutes(number);
}
