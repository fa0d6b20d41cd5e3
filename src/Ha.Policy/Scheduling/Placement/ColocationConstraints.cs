using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Ordering;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Converts colocation constraints and their resource sets into pairs of a dependent and a primary.</summary>
internal static class ColocationConstraints
{
    public static void Unpack(PolicyRun run, ColocationConstraint colocation)
    {
        var score = Scores.Parse(colocation.Score, 0);
        if (!colocation.Sets.IsEmpty)
        {
            UnpackSets(run, colocation, colocation.Sets, score);
            return;
        }

        if (colocation.Resource is not { } dependentId || colocation.WithResource is not { } primaryId)
        {
            run.Warnings.Add($"colocation '{colocation.Id}' is ignored: it must name a resource in both 'rsc' and 'with-rsc'");
            return;
        }

        var dependents = Expand(run, dependentId);
        var primaries = Expand(run, primaryId);

        // Pacemaker ignores this constraint in a CIB. In a cluster file, it colocates every pair.
        if (dependents is not null && primaries is not null && run.Cib.ImportedAttributes.ContainsKey("validate-with"))
        {
            run.Warnings.Add($"colocation '{colocation.Id}' is ignored: 'rsc' and 'with-rsc' both name a tag or template, but at most one of them may");
            return;
        }

        if (dependents is not null || primaries is not null)
        {
            // A tag or template is treated as an unordered set of the resources that use it.
            UnpackSets(run, colocation,
            [
                UnorderedSet(dependentId, dependents, colocation.ResourceRole),
                UnorderedSet(primaryId, primaries, colocation.WithResourceRole),
            ], score);
            return;
        }

        var dependent = ConstraintTargets.Find(run, dependentId);
        var primary = ConstraintTargets.Find(run, primaryId);
        if (dependent is null || primary is null)
        {
            run.Warnings.Add($"colocation '{colocation.Id}' is ignored: there is no resource " +
                $"'{(dependent is null ? dependentId : primaryId)}'");
            return;
        }

        Add(run, colocation, colocation.Id, score, dependent, colocation.ResourceRole, primary,
            colocation.WithResourceRole);
    }

    private static IReadOnlyList<string>? Expand(PolicyRun run, string id) =>
        ConstraintTargets.Find(run, id) is not null ? null : ConstraintTargets.Expand(run, id);

    private static ResourceSet UnorderedSet(string id, IReadOnlyList<string>? members, string? role) => new()
    {
        Id = id,
        Members = (members ?? [id]).ToValueList(),
        Sequential = members is null,
        Role = role,
    };

    // Each set depends on the set that follows it in the constraint.
    private static void UnpackSets(
        PolicyRun run, ColocationConstraint colocation, ValueList<ResourceSet> sets, int score)
    {
        (ResourceSet Set, List<PolicyResource> Members)? last = null;
        foreach (var set in sets)
        {
            var members = ConstraintTargets.Members(run, set, colocation.Id);
            ColocateWithinSet(run, colocation, set, members, score);
            if (last is { } earlier)
            {
                ColocateSets(run, colocation, earlier, (set, members), score);
            }

            last = (set, members);
        }
    }

    private static void ColocateWithinSet(
        PolicyRun run, ColocationConstraint colocation, ResourceSet set, List<PolicyResource> members, int score)
    {
        if (set.Sequential == false)
        {
            return;
        }

        var own = set.Score is null ? score : Scores.Parse(set.Score, 0);
        if (own < 0)
        {
            // To keep all members apart, each one must be anti-colocated with every earlier member.
            for (var index = 1; index < members.Count; index++)
            {
                for (var other = 0; other < index; other++)
                {
                    Add(run, colocation, set.Id, own, members[index], set.Role, members[other], set.Role);
                }
            }

            return;
        }

        var isListed = set.Ordering is not null && set.Ordering != "group";
        for (var index = 1; index < members.Count; index++)
        {
            var (dependent, primary) = isListed
                ? (members[index - 1], members[index])
                : (members[index], members[index - 1]);
            Add(run, colocation, set.Id, own, dependent, set.Role, primary, set.Role);
        }
    }

    // Colocates one set with the next. A sequential set takes part only through its first member (as dependent) or its
    // last member (as primary). Its other members follow through the colocations within the set.
    private static void ColocateSets(
        PolicyRun run, ColocationConstraint colocation, (ResourceSet Set, List<PolicyResource> Members) dependents,
        (ResourceSet Set, List<PolicyResource> Members) primaries, int score)
    {
        var first = dependents.Set.Sequential == false ? dependents.Members : dependents.Members.Take(1).ToList();
        var second = primaries.Set.Sequential == false ? primaries.Members : primaries.Members.TakeLast(1).ToList();
        foreach (var dependent in first)
        {
            foreach (var primary in second)
            {
                Add(run, colocation, colocation.Id, score, dependent, dependents.Set.Role, primary,
                    primaries.Set.Role);
            }
        }
    }

    private static void Add(
        PolicyRun run, ColocationConstraint source, string id, int score, PolicyResource dependent,
        string? dependentRole, PolicyResource primary, string? primaryRole)
    {
        if (score == 0 || dependent == primary)
        {
            return;
        }

        var colocation = new PolicyColocation
        {
            Id = id,
            Dependent = dependent,
            Primary = primary,
            DependentRole = ParseRole(dependentRole),
            PrimaryRole = ParseRole(primaryRole),
            Score = score,
            NodeAttribute = source.NodeAttribute ?? NodeAttributes.Name,
            HasInfluence = source.Influence ?? dependent.IsCritical,
            IsExplicit = true,
            Origin = source.Origin,
        };
        ColocationLists.Register(run, colocation);
        if (score <= Scores.MinusInfinity)
        {
            KeepApart(run, dependent, colocation.DependentRole, primary, colocation.PrimaryRole, source);
            KeepApart(run, primary, colocation.PrimaryRole, dependent, colocation.DependentRole, source);
        }
    }

    // Parses a colocation's role. Started becomes Unknown (no restriction), because every active instance counts as
    // Started.
    private static Role ParseRole(string? text) => ValueText.RoleOf(text) is var role && role == Role.Started
        ? Role.Unknown
        : role;

    // For a mandatory anti-colocation, a resource may take its role on a node only after the other resource has left
    // its role there.
    private static void KeepApart(
        PolicyRun run, PolicyResource first, Role firstRole, PolicyResource then, Role thenRole,
        Constraint source)
    {
        string[] firstTasks = firstRole switch
        {
            Role.Promoted => [Tasks.Demote],
            Role.Unpromoted => [Tasks.Stop, Tasks.Promote],
            _ => [Tasks.Stop],
        };
        string[] thenTasks = thenRole switch
        {
            Role.Promoted => [Tasks.Promote],
            Role.Unpromoted => [Tasks.Start, Tasks.Demote],
            _ => [Tasks.Start],
        };
        foreach (var firstTask in firstTasks)
        {
            foreach (var thenTask in thenTasks)
            {
                ActionTable.Order(run, first, firstTask, then, thenTask, OrderKind.IfRequiredOnSameNode, source);
            }
        }
    }
}
