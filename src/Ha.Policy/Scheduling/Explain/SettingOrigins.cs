using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Policy.Rules;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Explain;

/// <summary>Finds the place in the configuration where a setting is defined, for use in reasons. Rules are evaluated
/// only if reasons were requested.</summary>
internal static class SettingOrigins
{
    /// <summary>Returns the origin of a meta attribute, searching the resource, its parents and the resource
    /// defaults.</summary>
    public static Origin OfMeta(PolicyRun run, PolicyResource resource, string name)
    {
        if (run.Reasons is null)
        {
            return Origin.None;
        }

        var input = run.RuleInput with { Agent = resource.Agent };
        for (var each = resource; each is not null; each = each.Parent)
        {
            if (Find(each.Source.Meta, input, name) is { } own)
            {
                return own;
            }
        }

        return Find(run.Cib.Configuration.ResourceDefaults, input, name) ?? Origin.None;
    }

    /// <summary>Returns the origin of a cluster option, under its current or legacy name.</summary>
    public static Origin OfOption(PolicyRun run, OptionKey key)
    {
        if (run.Reasons is null)
        {
            return Origin.None;
        }

        var (sets, input, oldName) = (run.Cib.Configuration.Properties, run.RuleInput, key.Definition.Alias);
        return Find(sets, input, key.Name) ?? (oldName is null ? null : Find(sets, input, oldName)) ?? Origin.None;
    }

    /// <summary>Returns the origin of a resource's utilization.</summary>
    public static Origin OfUtilization(PolicyResource resource) =>
        resource.Source.Utilization.IsEmpty ? Origin.None : resource.Source.Utilization[0].Origin;

    /// <summary>Returns the origin of the resource's first constraint with resource-discovery=exclusive.</summary>
    public static Origin OfExclusive(PolicyRun run, PolicyResource resource)
    {
        for (var each = run.Reasons is null ? null : resource; each is not null; each = each.Parent)
        {
            foreach (var location in each.Locations)
            {
                if (location.Discovery == DiscoveryMode.Exclusive)
                {
                    return location.Origin;
                }
            }
        }

        return Origin.None;
    }

    private static Origin? Find(ValueList<AttributeSet> sets, in RuleInput input, string name)
    {
        if (sets.IsEmpty)
        {
            return null;
        }

        var found = AttributeSets.Unpack(sets, input, out _, AttributeSets.BootstrapId).GetValueOrDefault(name);
        return found.Name is null ? null : found.Origin;
    }
}
