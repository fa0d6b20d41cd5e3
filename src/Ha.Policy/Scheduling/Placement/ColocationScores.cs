using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>What a colocation can still affect, given which of its two resources have already been assigned to
/// nodes.</summary>
internal enum ColocationEffect
{
    Nothing,

    /// <summary>The colocation affects which node the dependent runs on.</summary>
    Place,

    /// <summary>The colocation affects which of the dependent's instances are promoted.</summary>
    Promotion,
}

/// <summary>Applies a colocation to the dependent's scores, based on where the primary is assigned.</summary>
internal static class ColocationScores
{
    /// <summary>Updates the dependent's node scores or its promotion priority.</summary>
    /// <param name="run">The scheduler run.</param>
    /// <param name="dependent">The colocation's dependent, or one of its members or instances.</param>
    /// <param name="primary">The colocation's primary, or one of its members or instances.</param>
    /// <param name="colocation">The colocation.</param>
    public static void Apply(
        PolicyRun run, PolicyResource dependent, PolicyResource primary, PolicyColocation colocation)
    {
        if (dependent.Kind != ResourceKind.Group)
        {
            ApplyToOne(run, dependent, primary, colocation);
        }
        else if (dependent.Children.Count > 0 && Assigner.IsColocated(dependent))
        {
            Apply(run, dependent.Children[0], primary, colocation);
        }
        else if (colocation.Score < Scores.Infinity)
        {
            foreach (var member in dependent.Children)
            {
                Apply(run, member, primary, colocation);
            }
        }
    }

    private static void ApplyToOne(
        PolicyRun run, PolicyResource dependent, PolicyResource primary, PolicyColocation colocation)
    {
        switch (primary.Kind)
        {
            case ResourceKind.Primitive:
                WithPrimitive(run, dependent, primary, colocation);
                break;
            case ResourceKind.Group:
                WithGroup(run, dependent, primary, colocation);
                break;
            case ResourceKind.Clone:
                CollectiveColocations.WithClone(run, dependent, primary, colocation);
                break;
            default:
                CollectiveColocations.WithBundle(run, dependent, primary, colocation);
                break;
        }
    }

    public static void WithPart(
        PolicyRun run, PolicyResource dependent, PolicyResource primary, PolicyColocation colocation) =>
        ApplyToOne(run, dependent, primary, colocation);

    private static void WithPrimitive(
        PolicyRun run, PolicyResource dependent, PolicyResource primary, PolicyColocation colocation)
    {
        switch (EffectOf(dependent, primary, colocation, isPreview: false))
        {
            case ColocationEffect.Place:
                ApplyToPlacement(run, dependent, primary, colocation);
                break;
            case ColocationEffect.Promotion:
                ApplyToPromotion(run, dependent, primary, colocation);
                break;
        }
    }

    // A mandatory colocation with a group needs the whole group to run, so it uses the last member. Any other
    // colocation uses the first member.
    private static void WithGroup(
        PolicyRun run, PolicyResource dependent, PolicyResource group, PolicyColocation colocation)
    {
        if (!group.IsAssigned || group.Children.Count == 0)
        {
            return;
        }

        if (Assigner.IsColocated(group))
        {
            var member = colocation.Score >= Scores.Infinity ? group.Children[^1] : group.Children[0];
            ApplyToOne(run, dependent, member, colocation);
        }
        else if (colocation.Score < Scores.Infinity)
        {
            foreach (var member in group.Children)
            {
                ApplyToOne(run, dependent, member, colocation);
            }
        }
    }

    /// <summary>Returns what a colocation can affect in the current state of assignment.</summary>
    /// <param name="dependent">The dependent, or one of its members or instances.</param>
    /// <param name="primary">The primary, or one of its members or instances.</param>
    /// <param name="colocation">The colocation.</param>
    /// <param name="isPreview">True to evaluate as if neither resource had been assigned yet.</param>
    public static ColocationEffect EffectOf(
        PolicyResource dependent, PolicyResource primary, PolicyColocation colocation, bool isPreview)
    {
        if (!isPreview && !primary.IsAssigned)
        {
            return ColocationEffect.Nothing;
        }

        var dependentByRole = BundledResourceOf(dependent);
        if (colocation.DependentRole >= Role.Unpromoted && dependentByRole.IsAssigned
            && PromotableOf(dependentByRole) is not null)
        {
            return ColocationEffect.Promotion;
        }

        if (!isPreview && dependent.IsAssigned)
        {
            return ColocationEffect.Nothing;
        }

        if (colocation.DependentRole != Role.Unknown && colocation.DependentRole != dependentByRole.NextRole)
        {
            return ColocationEffect.Nothing;
        }

        return colocation.PrimaryRole != Role.Unknown && colocation.PrimaryRole != BundledResourceOf(primary).NextRole
            ? ColocationEffect.Nothing
            : ColocationEffect.Place;
    }

    /// <summary>Returns the promotable clone instance that is, or contains, the resource; null if there is
    /// none.</summary>
    public static PolicyResource? PromotableOf(PolicyResource resource)
    {
        for (var at = resource; at is not null; at = at.Parent)
        {
            if (at.Parent is { IsPromotable: true })
            {
                return at;
            }
        }

        return null;
    }

    /// <summary>Returns the bundled resource for a bundle's container, because that resource has the roles. Returns any
    /// other resource unchanged.</summary>
    public static PolicyResource BundledResourceOf(PolicyResource resource)
    {
        if (resource.Parent is { Bundle: { } bundle })
        {
            foreach (var replica in bundle.Replicas)
            {
                if (replica.Container == resource && replica.Child is { } child)
                {
                    return child;
                }
            }
        }

        return resource;
    }

    private static void ApplyToPlacement(
        PolicyRun run, PolicyResource dependent, PolicyResource primary, PolicyColocation colocation)
    {
        var place = primary.AssignedTo;
        if (place is null && colocation.Score < 0)
        {
            return;
        }

        var wanted = place is null
            ? null
            : NodeAttributes.ForColocation(place, colocation.NodeAttribute, primary);
        var isMandatory = colocation.Score is >= Scores.Infinity or <= Scores.MinusInfinity;
        var table = isMandatory ? dependent.Allowed : dependent.Allowed.Copy();
        foreach (var node in run.Nodes)
        {
            if (!table.Has(node.Index))
            {
                continue;
            }

            if (place is null)
            {
                table.Add(node.Index, -colocation.Score);
            }
            else if (IsSame(NodeAttributes.ForColocation(node, colocation.NodeAttribute, dependent), wanted))
            {
                // A mandatory colocation adds nothing to the matching nodes; it only bans the others.
                if (colocation.Score < Scores.Infinity)
                {
                    table.Add(node.Index, colocation.Score);
                }
            }
            else if (colocation.Score >= Scores.Infinity)
            {
                table.Add(node.Index, Scores.MinusInfinity);
            }
        }

        if (isMandatory || PlacementQueries.AnyAvailable(run, table))
        {
            if (run.Reasons is not null)
            {
                ColocationTexts.ExplainPlacement(run, dependent, primary, colocation, wanted);
            }

            dependent.Allowed = table;
        }
    }

    public static bool IsSame(string? one, string? other) =>
        string.Equals(one, other, StringComparison.OrdinalIgnoreCase);

    private static void ApplyToPromotion(
        PolicyRun run, PolicyResource dependent, PolicyResource primary, PolicyColocation colocation)
    {
        if (dependent.AssignedTo is not { } dependentNode || PromotableOf(
            BundledResourceOf(dependent)) is not { } instance)
        {
            return;
        }

        if (primary.AssignedTo is not { } primaryNode || !IsSame(
            NodeAttributes.ForColocation(dependentNode, colocation.NodeAttribute, dependent),
            NodeAttributes.ForColocation(primaryNode, colocation.NodeAttribute, primary)))
        {
            if (colocation.Score >= Scores.Infinity && colocation.DependentRole == Role.Promoted)
            {
                instance.Priority = Scores.MinusInfinity;
                ColocationTexts.ExplainPromotion(run, instance, colocation, Scores.MinusInfinity);
            }

            return;
        }

        if (colocation.PrimaryRole != Role.Unknown && colocation.PrimaryRole != BundledResourceOf(primary).NextRole)
        {
            return;
        }

        var score = colocation.DependentRole == Role.Unpromoted ? -colocation.Score : colocation.Score;
        instance.Priority = Scores.Add(score, instance.Priority);
        ColocationTexts.ExplainPromotion(run, instance, colocation, score);
    }
}
