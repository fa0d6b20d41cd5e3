using System.Diagnostics.Metrics;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

namespace Ha.Daemon.Metrics;

/// <summary>Connects a .NET meter to one OpenTelemetry exporter. OpenTelemetry never forgets a label set, and merges
/// all sets beyond its cardinality limit into one overflow series. Labels such as state and node keep changing, so this
/// class recreates the provider before the limit is exceeded. Only the histograms are reset by that.</summary>
/// <param name="meter">The meter to export.</param>
/// <param name="origin">Returns the OpenTelemetry resource attributes for a cluster name.</param>
/// <param name="add">Adds the exporter to the provider.</param>
internal sealed class MetricExport(
    MetricMeter meter, Func<string, IEnumerable<KeyValuePair<string, object>>> origin, Action<MeterProviderBuilder> add)
    : IDisposable
{
    private const int MinCardinality = 64;

    // The cardinality limit for the duration histograms. They need about ten operations with three results each.
    private const int HistogramCardinality = 200;

    private readonly Dictionary<string, (HashSet<int> Seen, int Room)> _series = new(StringComparer.Ordinal);
    private string? _cluster;
    private MeterProvider? _provider;

    /// <summary>Makes a snapshot the meter's current values and returns the provider that exports them. The provider is
    /// recreated if the cluster name changed or a cardinality limit would be exceeded.</summary>
    /// <param name="snapshot">The snapshot to export next.</param>
    /// <param name="cluster">The cluster name.</param>
    public MeterProvider ProviderFor(MetricsSnapshot snapshot, string cluster)
    {
        meter.Snapshot = snapshot;
        if (_provider is not null && _cluster == cluster && snapshot.Names.All(name => Fits(name, snapshot.Of(name))))
        {
            return _provider;
        }

        _provider?.Dispose();
        _series.Clear();
        foreach (var name in snapshot.Names)
        {
            var seen = snapshot.Of(name).Select(HashOf).ToHashSet();
            _series.Add(name, (seen, Math.Max(MinCardinality, 2 * seen.Count)));
        }

        _cluster = cluster;
        var builder = Sdk.CreateMeterProviderBuilder()
            .SetResourceBuilder(ResourceBuilder.CreateEmpty().AddAttributes(origin(cluster)))
            .AddMeter(meter.Meter.Name)
            .AddView(instrument => new MetricStreamConfiguration { CardinalityLimit = CardinalityLimitOf(instrument) });
        add(builder);
        return _provider = builder.Build();
    }

    /// <inheritdoc/>
    public void Dispose() => _provider?.Dispose();

    private int CardinalityLimitOf(Instrument instrument) =>
        _series.TryGetValue(instrument.Name, out var known) ? known.Room
        : instrument is Histogram<double> ? HistogramCardinality
        : MinCardinality;

    private bool Fits(string name, IReadOnlyList<Measurement<double>> values)
    {
        if (!_series.TryGetValue(name, out var known))
        {
            _series.Add(name, known = ([], MinCardinality));
        }

        foreach (var value in values)
        {
            known.Seen.Add(HashOf(value));
        }

        return known.Seen.Count <= known.Room;
    }

    private static int HashOf(Measurement<double> value)
    {
        var hash = default(HashCode);
        foreach (var tag in value.Tags)
        {
            hash.Add(tag.Value);
        }

        return hash.ToHashCode();
    }
}
