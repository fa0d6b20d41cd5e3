using Ha.InformationBase.Model;

namespace Ha.Api;

/// <summary>Resolves the arguments of <c>ha cleanup</c>. The replicated change accepts only a configured resource, so
/// a removed one can be cleaned up only as part of all failed resources.</summary>
internal static class CleanupTarget
{
    /// <summary>Returns the resource for the change (null for all failed ones), or an error.</summary>
    public static (string? Resource, string? Error) Of(Cib cib, string? resource, string? node)
    {
        var unknownNode = node is null ? null : NameLookup.UnknownNode(cib, node);
        if (resource is null || NameLookup.UnknownResource(cib, resource) is not { } unknown)
        {
            return (resource, unknownNode);
        }

        var failed = cib.Status.Nodes.Where(state => unknownNode is not null || node is null || state.Name == node)
            .SelectMany(state => state.Attributes).SelectMany(set => set.Values)
            .Where(pair => pair.Name.StartsWith("fail-count-", StringComparison.Ordinal))
            .Select(pair => pair.Name["fail-count-".Length..].Split('#')[0]).Distinct().ToList();
        return !failed.Remove(resource) ? (resource, unknown)
            : failed.Count == 0 ? (null, unknownNode)
            : (resource, $"{resource} is no longer in the configuration, so 'ha cleanup' cannot select it by name. A cleanup without a resource name covers it, but also cleans up {string.Join(", ", failed)}. "
                + $"To do that, run 'ha cleanup --allow {resource}'. The option --allow selects nothing, and only permits the cluster to stop {resource} if it is still running.");
    }

    /// <summary>Returns a cleanup for each resource that a probe found not to be installed on a node. Such a probe
    /// bans the node without a fail count, so a cleanup of all failed resources does not repeat it.</summary>
    public static IEnumerable<CibChange.Cleanup> OfNotInstalled(Cib cib, string? node) =>
        from state in cib.Status.Nodes
        where state is { IsMember: true, IsProcessUp: true } && (node is null || state.Name == node)
        from id in state.History
            .Where(history => !history.Entries.IsEmpty && history.Entries.All(entry =>
                entry is { Operation: OperationName.Monitor, Interval.Ticks: 0 }
                    and ({ Status: OperationStatus.NotInstalled } or { ExitCode: OcfExit.NotInstalled })))
            .Select(history => InstanceId.ResourceOf(history.ResourceId)).Distinct()
        where NameLookup.UnknownResource(cib, id) is null
        select new CibChange.Cleanup(id, state.Name, "");
}
