namespace Ha.InformationBase.Model;

/// <summary>Checks whether a resource is in maintenance mode or unmanaged, without evaluating rules. The check is for
/// actions that were planned earlier and have not started yet. The scheduler does its own complete
/// evaluation.</summary>
public static class MaintenanceRules
{
    /// <summary>The name of the cluster option, for patterns.</summary>
    public const string Option = "maintenance-mode";

    /// <summary>Returns true if the cluster, the node or the resource is in maintenance mode, or the resource is
    /// unmanaged.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="resourceId">A primitive or one of its instances.</param>
    /// <param name="node">The node on which the action would run.</param>
    public static bool IsUnmanaged(Cib cib, string resourceId, string node)
    {
        if (IsNodeInMaintenance(cib, node))
        {
            return true;
        }

        // The old name of a renamed resource must not be stopped while the new one is unmanaged.
        var meta = MetaOf(cib.Configuration, ServiceIdentity.NewNameOf(cib, resourceId) ?? resourceId);
        return BooleanText.IsTrue(ValueIn(meta, "maintenance")) || BooleanText.IsFalse(ValueIn(meta, "is-managed"));
    }

    /// <summary>Returns false if a primitive has <c>is-managed = false</c>, so that the cluster only watches
    /// it.</summary>
    public static bool IsManaged(Configuration configuration, string resourceId) =>
        !BooleanText.IsFalse(ValueIn(MetaOf(configuration, resourceId), "is-managed"));

    /// <summary>Returns true if the change ends the maintenance mode of the whole cluster.</summary>
    public static bool IsResume(CibChange change) =>
        change is CibChange.SetProperty { Name: Option } set && !BooleanText.IsTrue(set.Value);

    /// <summary>Returns true if the node or the whole cluster is in maintenance mode.</summary>
    public static bool IsNodeInMaintenance(Cib cib, string node) =>
        cib.Configuration.IsInMaintenance
        || cib.Configuration.Nodes.Any(known => known.Name == node
            && BooleanText.IsTrue(FirstValue(known.Attributes, AttributeName.Maintenance)))
        || IsInMaintenanceUntilRestart(cib.Status.Find(node));

    /// <summary>Returns true if the node's maintenance attribute is transient, so that it ends when a new daemon
    /// joins.</summary>
    public static bool IsInMaintenanceUntilRestart(NodeState? state) =>
        BooleanText.IsTrue(state?.Attributes.EffectiveValue(AttributeName.Maintenance));

    /// <summary>Returns a primitive's meta attribute sets in order of precedence: its own, its template's, those of its
    /// group or clone, and the defaults.</summary>
    internal static List<ValueList<AttributeSet>> MetaOf(Configuration configuration, string resourceId)
    {
        var path = ResourceIndex.PathTo(configuration, InstanceId.ResourceOf(resourceId));
        return path is [] or [Group or Clone, ..] or [_, Bundle, ..] ? [] : path
            .SelectMany(resource => resource is Primitive { TemplateId: not null } primitive
                ? [resource.Meta, configuration.TemplateOf(primitive)?.Meta ?? []]
                : (ValueList<AttributeSet>[])[resource.Meta])
            .Append(configuration.ResourceDefaults).ToList();
    }

    /// <summary>Returns the effective value of an attribute in the sets that have no rule, or null.</summary>
    internal static string? FirstValue(ValueList<AttributeSet> sets, string name) =>
        sets.Where(set => set.Rule is null).ToValueList().EffectiveValue(name);

    private static string? ValueIn(List<ValueList<AttributeSet>> meta, string name) =>
        meta.Select(sets => FirstValue(sets, name)).FirstOrDefault(value => value is not null);
}
