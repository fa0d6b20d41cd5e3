using Ha.InformationBase.Model;

namespace Ha.Health.Facts;

/// <summary>Reads the fail counts from the node attributes, whose names are
/// "fail-count-RESOURCE#OPERATION_INTERVAL".</summary>
internal static class FailCounts
{
    private const string Prefix = "fail-count-";

    public static IEnumerable<(string Node, string Resource, string Operation, string? Count)> Of(Cib cib) =>
        from node in cib.Status.Nodes
        from pair in node.Attributes.SelectMany(set => set.Values)
        where pair.Name.StartsWith(Prefix, StringComparison.Ordinal)
        let parts = pair.Name[Prefix.Length..].Split('#')
        select (node.Name, InstanceId.ResourceOf(parts[0]), parts.ElementAtOrDefault(1) ?? "", pair.Value);
}
