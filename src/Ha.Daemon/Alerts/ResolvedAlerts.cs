using Ha.Health.Alerts;
using Ha.InformationBase.Records;

namespace Ha.Daemon.Alerts;

/// <summary>The ends of conditions that one Alertmanager must get again. It expects a resolved alert to be repeated for
/// five minutes, because it forgets one that it has not passed on when it restarts (its manual, "Alerts API").</summary>
internal sealed class ResolvedAlerts
{
    private const int Limit = 1000;

    private static readonly TimeSpan s_repeatFor = TimeSpan.FromMinutes(5);

    // The oldest comes first.
    private readonly List<Resolved> _ends = [];

    /// <summary>Notes an attempt to send an event. An end that has not arrived is kept for as long as its alert would
    /// fire.</summary>
    public void OnSent(AlertEntry entry, bool isDelivered, DateTimeOffset now)
    {
        if (entry.Event.Kind != ConditionAlerts.Kind)
        {
            return;
        }

        var (record, isOver) = ConditionAlerts.ChangeOf(entry.Event.Node, entry.Event.Details.ToDictionary());
        var known = _ends.Find(one => IsSameAlert(one.Record, record));
        _ends.RemoveAll(one => one == known);
        if (isOver)
        {
            var firstAt = known?.Entry == entry ? known.DeliveredAt : null;
            _ends.Add(new(record, entry, firstAt ?? (isDelivered ? now : null)));
            _ends.RemoveRange(0, Math.Max(0, _ends.Count - Limit));
        }
    }

    /// <summary>Returns the ends to repeat, without those of conditions that have begun again.</summary>
    public List<AlertEntry> Due(IReadOnlyCollection<ConditionRecord> open, DateTimeOffset now)
    {
        _ends.RemoveAll(one => now > (one.DeliveredAt + s_repeatFor ?? one.Entry.At + PagerFormats.Lifetime)
            || open.Any(record => IsSameAlert(one.Record, record)));
        return _ends.ConvertAll(one => one.Entry);
    }

    // The key determines the other labels.
    private static bool IsSameAlert(ConditionRecord one, ConditionRecord other) =>
        one.Key == other.Key && one.Severity == other.Severity;

    private sealed record Resolved(ConditionRecord Record, AlertEntry Entry, DateTimeOffset? DeliveredAt);
}
