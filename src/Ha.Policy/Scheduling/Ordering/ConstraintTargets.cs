using Ha.InformationBase.Model;
using Ha.Policy.Rules;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Ordering;

/// <summary>Resolves the IDs in constraints, which may name resources, tags or templates.</summary>
internal static class ConstraintTargets
{
    /// <summary>Returns the resource that an ID in a constraint refers to. The ID of a primitive in an anonymous clone
    /// resolves to the clone.</summary>
    public static PolicyResource? Find(PolicyRun run, string id)
    {
        if (run.Find(id) is { } exact)
        {
            return exact;
        }

        return run.FindByHistory(id) is { } instance && HasHistory(run, id) ? instance.Top() : null;
    }

    // True if any node has operation history under this ID. Instances of a cloned primitive have IDs such as "db:0", so
    // a constraint on "db" matches only after that ID appears in a history.
    private static bool HasHistory(PolicyRun run, string id)
    {
        foreach (var node in run.Cib.Status.Nodes)
        {
            foreach (var history in node.History)
            {
                if (history.ResourceId == id)
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>Returns the IDs of the resources that have a tag or use a template; null if the ID is
    /// neither.</summary>
    public static IReadOnlyList<string>? Expand(PolicyRun run, string id)
    {
        foreach (var tag in run.Cib.Configuration.Tags)
        {
            if (tag.Id == id)
            {
                return [.. tag.References];
            }
        }

        return run.TemplateUsers.GetValueOrDefault(id);
    }

    /// <summary>Returns a set's members with tags and templates expanded. Unknown IDs are skipped with a
    /// warning.</summary>
    public static List<PolicyResource> Members(PolicyRun run, ResourceSet set, string constraint)
    {
        var members = new List<PolicyResource>();
        foreach (var id in set.Members)
        {
            foreach (var each in Find(run, id) is not null ? [id] : Expand(run, id) ?? [id])
            {
                if (Find(run, each) is { } resource)
                {
                    members.Add(resource);
                }
                else
                {
                    run.Warnings.Add($"'{constraint}': there is no resource '{each}'");
                }
            }
        }

        return members;
    }

    /// <summary>Returns true if a constraint with these lifetime rules is currently in effect.</summary>
    public static bool IsInEffect(PolicyRun run, ValueList<Rule> lifetime)
    {
        var outcome = RuleEvaluator.EvaluateAny(lifetime, run.RuleInput);
        if (outcome.ChangesAt is { } at)
        {
            run.Recheck(at, "constraint lifetime");
        }

        return outcome.Holds;
    }
}
