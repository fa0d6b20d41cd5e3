namespace Ha.InformationBase.Model;

/// <summary>The requests of <c>ha restart</c>. A request is a runtime meta attribute. The scheduler stops the resource
/// while it is set, and the coordinator removes it once the resource has stopped.</summary>
public static class RestartRequests
{
    /// <summary>The name of the meta attribute.</summary>
    public const string Attribute = "restart-requested";

    /// <summary>The reason of the move that keeps a restarted resource on its node.</summary>
    public const string MoveReason = "restart on the same node";

    /// <summary>With a clone's ID, the transient node attribute that stops its instance on that node.</summary>
    public const string NodePrefix = "#rolling-restart-";

    private const string TargetRole = "target-role";

    /// <summary>Returns the resources whose restart is requested.</summary>
    public static IEnumerable<Resource> Of(Configuration configuration) =>
        configuration.Resources.SelectMany(ResourceTree.Of).Where(IsRequested);

    /// <summary>Returns the configuration with target-role Stopped for each resource that is to restart.</summary>
    public static Configuration WithStops(Configuration configuration) => !Of(configuration).Any()
        ? configuration
        : configuration with { Resources = configuration.Resources.Select(one => WithStop(one, false)).ToValueList() };

    /// <summary>Returns the bans that stop single instances for a rolling restart.</summary>
    public static IEnumerable<LocationConstraint> Bans(Cib cib) =>
        from node in cib.Status.Nodes
        from pair in node.Attributes.SelectMany(set => set.Values)
        where pair.Name.StartsWith(NodePrefix, StringComparison.Ordinal)
        select new LocationConstraint
        {
            Id = $"{pair.Name[1..]}-{node.Name}", Resource = pair.Name[NodePrefix.Length..], Node = node.Name, Score = "-INFINITY",
        };

    // Only a runtime override counts, because the coordinator cannot remove an attribute of the file.
    private static bool IsRequested(Resource resource) => resource.Meta.Any(set =>
        set.Id == CibChange.LivePrefix + resource.Id && set.Values.Any(pair => pair.Name == Attribute));

    private static Resource WithStop(Resource resource, bool isParentStopped)
    {
        var isStopped = isParentStopped || IsRequested(resource);
        var changed = !isStopped ? resource : resource with
        {
            Attributes = resource.Attributes.Remove(TargetRole),
            Meta = resource.Meta
                .Select(set => set with { Values = set.Values.Where(pair => pair.Name != TargetRole).ToValueList() })
                .Append(new AttributeSet
                {
                    Id = Attribute, Score = Score.Infinity, Values = [new NameValue(TargetRole, "Stopped")],
                })
                .ToValueList(),
        };
        return changed switch
        {
            Group group => group with
            {
                Members = group.Members.Select(member => (Primitive)WithStop(member, isStopped)).ToValueList(),
            },
            Clone clone => clone with { Child = WithStop(clone.Child, isStopped) },
            _ => changed,
        };
    }
}
