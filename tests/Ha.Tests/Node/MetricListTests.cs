using Ha.Daemon.Metrics;

namespace Ha.Tests.Node;

/// <summary>A metric that is missing from the list is sampled, but never exported.</summary>
public sealed class MetricListTests
{
    [Fact]
    public void Every_metric_is_exported()
    {
        Metric[] histograms =
            [ClusterMetrics.OperationDuration, ClusterMetrics.TransitionDuration, ClusterMetrics.FencingDuration];
        var defined = typeof(ClusterMetrics).GetFields().Select(field => field.GetValue(null)).OfType<Metric>();
        Assert.Equal(histograms, defined.Except(ClusterMetrics.All));
    }
}
