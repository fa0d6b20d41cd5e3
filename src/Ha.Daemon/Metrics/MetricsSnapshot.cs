using System.Diagnostics.Metrics;
using Ha.Hocon;

namespace Ha.Daemon.Metrics;

/// <summary>The values of all metrics at one point in time.</summary>
internal sealed class MetricsSnapshot
{
    /// <summary>Label values are truncated to this length.</summary>
    public const int MaxLabelLength = 512;

    private readonly Dictionary<string, List<Measurement<double>>> _found = new(StringComparer.Ordinal);

    /// <summary>Adds a sample of a metric. Label values come from users, so control characters in them are
    /// neutralized.</summary>
    public void Add(Metric metric, double value, params ReadOnlySpan<(string Name, string Value)> labels)
    {
        var tags = new KeyValuePair<string, object?>[labels.Length];
        for (var index = 0; index < labels.Length; index++)
        {
            tags[index] = new KeyValuePair<string, object?>(labels[index].Name, SanitizeLabel(labels[index].Value));
        }

        if (!_found.TryGetValue(metric.Name, out var values))
        {
            _found.Add(metric.Name, values = []);
        }

        values.Add(new Measurement<double>(value, tags));
    }

    /// <summary>Adds a boolean as 1 or 0.</summary>
    public void Add(Metric metric, bool value, params ReadOnlySpan<(string Name, string Value)> labels) =>
        Add(metric, value ? 1 : 0, labels);

    /// <summary>The names of the metrics that have values.</summary>
    public IReadOnlyCollection<string> Names => _found.Keys;

    /// <summary>Returns all values of a metric.</summary>
    public IReadOnlyList<Measurement<double>> Of(string name) => _found.GetValueOrDefault(name) ?? [];

    private static string SanitizeLabel(string text)
    {
        var shown = PlainText.Line(text);
        return shown.Length <= MaxLabelLength ? shown
            : shown[..(char.IsHighSurrogate(shown[MaxLabelLength - 1]) ? MaxLabelLength - 1 : MaxLabelLength)];
    }
}
