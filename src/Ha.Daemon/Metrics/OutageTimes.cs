using Ha.Health;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Daemon.Metrics;

/// <summary>Counts how long the cluster reports an outage of each resource. Unlike <see cref="DowntimeTracker"/>, that
/// includes a resource that runs without serving its clients.</summary>
internal sealed class OutageTimes
{
    private readonly Dictionary<string, TimeSpan> _totals = new(StringComparer.Ordinal);
    private HashSet<string> _down = [];
    private Configuration? _known;
    private DateTimeOffset _countedAt;

    /// <param name="configuration">Has the reported conditions; null while this node has no quorum.</param>
    public void Update(Configuration? configuration, DateTimeOffset now)
    {
        if (ReferenceEquals(configuration, _known))
        {
            return;
        }

        foreach (var resource in _down)
        {
            _totals[resource] = Of(resource, now);
        }

        var reported = configuration is null ? [] : ConditionRecord.AllOf(configuration);
        _down = [.. reported.Where(one => Incidents.IsServiceOutage(one.Code)).Select(one => one.Subject)];
        (_known, _countedAt) = (configuration, now);
    }

    public TimeSpan Of(string resource, DateTimeOffset now) => _totals.GetValueOrDefault(resource)
        + (_down.Contains(resource) && now > _countedAt ? now - _countedAt : TimeSpan.Zero);
}
