using Ha.Health.Records;
using Ha.InformationBase.Model;

namespace Ha.Health.Sources;

/// <summary>Internal state that this node or another one cannot read.</summary>
internal static class RecordConditions
{
    public static readonly ConditionKind Unreadable = new(
        "record-unreadable", Severity.Warning, "An internal record is damaged.",
        "Find it with `ha records list`, and restore or remove it.");

    public static readonly ConditionKind Outdated = new(
        "node-outdated", Severity.Warning, "A node runs an older release than the cluster uses.",
        "Upgrade that node.");

    public static IEnumerable<Condition> Of(HealthInput input) =>
    [
        .. from record in RecordRegistry.OfCluster(input.Cib.Configuration)
           where !record.Kind.IsReadable(record.Value)
           select Unreadable.Of(
               record.Name,
               $"The internal record {record.Name} is unreadable, so {record.Kind.Owner} cannot use it. Restore or remove it with 'ha records'.",
               "ha records list"),
        .. from node in FeatureLevels.OutdatedNodes(input.Cib)
           select Outdated.Of(
               node,
               $"{node} runs an older release than the cluster has been upgraded to. It cannot take part in all that the other nodes do.",
               $"Upgrade ha on {node}."),
    ];
}
