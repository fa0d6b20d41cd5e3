using System.Reflection;
using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Health.Records;

/// <summary>Tracks which ha version each node runs. After joining, a node publishes its version in a transient node
/// attribute.</summary>
internal static class NodeBuild
{
    /// <summary>The version of this build, without the commit hash.</summary>
    public static string Version =>
        typeof(NodeBuild).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion
            .Split('+')[0] ?? "0";

    /// <summary>Returns the version that a node has published, or an empty string.</summary>
    public static string Of(NodeState? state)
    {
        foreach (var set in state is { IsProcessUp: true } ? state.Attributes : [])
        {
            foreach (var pair in set.Values)
            {
                if (pair.Name == AttributeKeys.Version.Name)
                {
                    return pair.Value ?? "";
                }
            }
        }

        return "";
    }

    /// <summary>Returns what every daemon publishes about its build, and what it maintains as the
    /// coordinator.</summary>
    /// <remarks>The time zone goes first, because it affects the first plan.</remarks>
    public static IEnumerable<ReportSource> Sources(string version) =>
    [
        new ReportSource.Known(AttributeKeys.TimeZone.Name, _ => ClusterTimeZone.OfHost),
        new ReportSource.Known(AttributeKeys.FeatureLevel.Name, _ => $"{FeatureLevels.Current}"),

        // The other nodes take a version without a level for a very old release.
        new ReportSource.Known(
            AttributeKeys.Version.Name, view => ReportRules.Has(view, AttributeKeys.FeatureLevel) ? version : null),
        new ReportSource.OfCoordinator(FeatureLevels.Option, FeatureLevels.PendingRise),
        new ReportSource.OfCoordinator(NewResources.Option, view => NewResources.PendingUpdate(view.Cib)),
        new ReportSource.OfCoordinator(RecordKeys.Checks.Name, view => CheckRecord.PendingRemoval(view.Cib)),
    ];
}
