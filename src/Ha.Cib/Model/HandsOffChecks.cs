namespace Ha.InformationBase.Model;

/// <summary>Whether a person has taken the cluster's hands off a resource, as far as that is written down without
/// rules: for what was planned before and has not begun. Plans themselves know better.</summary>
public static class HandsOffChecks
{
    /// <summary>True when the cluster, this node or the resource is in maintenance, or the resource is not managed.
    /// </summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="resourceId">A primitive or an instance of one.</param>
    /// <param name="node">Where it would be touched.</param>
    public static bool IsUnmanaged(Cib cib, string resourceId, string node)
    {
        if (IsOn(cib.Configuration.Property("maintenance-mode"))
            || cib.Configuration.Nodes.Any(known => known.Name == node && IsOn(Said(known.Attributes, "maintenance"))))
        {
            return true;
        }

        var meta = MetaOf(cib.Configuration, resourceId);
        var managed = meta.Select(sets => Said(sets, "is-managed")).FirstOrDefault(value => value is not null);
        var maintenance = meta.Select(sets => Said(sets, "maintenance")).FirstOrDefault(value => value is not null);
        return IsOn(maintenance) || (managed is not null && !IsOn(managed));
    }

    /// <summary>Meta attributes of a primitive, the sets that win first: its own, then those of what it is in, then the
    /// defaults.</summary>
    internal static List<ValueList<AttributeSet>> MetaOf(Configuration configuration, string resourceId)
    {
        var id = resourceId.Split(':')[0];
        return configuration.Resources.Select(resource => PathTo(resource, id))
            .FirstOrDefault(path => path.Count > 0)?
            .SelectMany(resource => resource is Primitive { TemplateId: { } template }
                ? [resource.Meta, configuration.Templates.FirstOrDefault(one => one.Id == template)?.Meta ?? []]
                : (ValueList<AttributeSet>[])[resource.Meta])
            .Append(configuration.ResourceDefaults).ToList() ?? [];
    }

    // The primitive first, then what it is in.
    private static List<Resource> PathTo(Resource resource, string id)
    {
        var inside = resource switch
        {
            Group group => group.Members.Select(member => PathTo(member, id)).FirstOrDefault(path => path.Count > 0),
            Clone clone => PathTo(clone.Child, id),
            _ => resource.Id == id ? [resource] : null,
        };
        return inside is null or { Count: 0 } ? [] : resource.Id == id ? inside : [.. inside, resource];
    }

    internal static string? Said(ValueList<AttributeSet> sets, string name) =>
        sets.Where(set => set.Rule is null).SelectMany(set => set.Values)
            .FirstOrDefault(pair => pair.Name == name).Value;

    private static bool IsOn(string? value) => value is "true" or "yes" or "on" or "y" or "1";
}
