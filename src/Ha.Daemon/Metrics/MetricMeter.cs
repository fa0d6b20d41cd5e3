using System.Diagnostics.Metrics;

namespace Ha.Daemon.Metrics;

/// <summary>Exposes the latest metrics snapshot as observable instruments of a .NET meter.</summary>
internal sealed class MetricMeter : IDisposable
{
    private volatile MetricsSnapshot _snapshot = new();

    /// <summary>Creates the meter with one observable instrument for each metric.</summary>
    public MetricMeter(string name, IEnumerable<Metric> metrics)
    {
        Meter = new Meter(name);
        foreach (var metric in metrics)
        {
            _ = metric.IsCounter
                ? (Instrument)Meter.CreateObservableCounter(
                    metric.Name, () => _snapshot.Of(metric.Name), metric.Unit, metric.Help)
                : Meter.CreateObservableGauge(metric.Name, () => _snapshot.Of(metric.Name), metric.Unit, metric.Help);
        }
    }

    /// <summary>The underlying meter, on which histograms are recorded directly.</summary>
    public Meter Meter { get; }

    /// <summary>The latest snapshot.</summary>
    public MetricsSnapshot Snapshot
    {
        get => _snapshot;
        set => _snapshot = value;
    }

    /// <inheritdoc/>
    public void Dispose() => Meter.Dispose();
}
