using System.Runtime.CompilerServices;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Adds the node preferences of dependents to their primary's scores, so that the primary prefers nodes where
/// its dependents can also run.</summary>
internal static class DependentScores
{
    /// <summary>A sentinel below any real score. It marks a node whose positive score would have become negative in a
    /// merge with <see cref="ScoreMerge.OnlyPositive"/>.</summary>
    private const int Unusable = Scores.MinusInfinity * 100;

    /// <summary>The maximum number of recursive score merges (calls of <see cref="Merge"/>) for one colocation. Any
    /// reasonable configuration needs fewer.</summary>
    private const int MaxMergesPerColocation = 20_000;

    /// <summary>The maximum number of recursive score merges in one scheduler run, which corresponds to about one
    /// second of work.</summary>
    private const int MaxMergesPerRun = 1_000_000;

    /// <summary>Adds the scores of a colocation's dependent, and recursively of its dependents, to the primary's
    /// scores.</summary>
    public static void Add(PolicyRun run, PolicyColocation colocation, PolicyResource primary)
    {
        if (!HasInfluence(colocation))
        {
            return;
        }

        var merge = new ScoreMerge
        {
            OnlyPositive = primary.Kind == ResourceKind.Clone,
            MustBeUsable = true,
        };

        // The direct dependent is always merged. Its own dependents are merged only until the limit is reached.
        run.MergeLimit = Math.Min(run.MergeCount + MaxMergesPerColocation, MaxMergesPerRun);
        var before = primary.Allowed;
        primary.Allowed = Merge(
            run, colocation.Dependent, primary, primary.Allowed, colocation, FactorOf(colocation), merge);
        if (run.Reasons is not null)
        {
            ColocationTexts.ExplainDependentScores(run, primary, colocation, before);
        }

        run.MergeLimit = int.MaxValue;
    }

    public static float FactorOf(PolicyColocation colocation) => colocation.Score / (float)Scores.Infinity;

    /// <summary>Returns true if the dependent's node preferences affect the primary's placement. They do if the
    /// colocation's influence option is true or the primary is not active. As an exception, a bundle's connection never
    /// moves a healthy container.</summary>
    public static bool HasInfluence(PolicyColocation colocation, PolicyResource? primary = null)
    {
        primary ??= colocation.Primary;
        if (IsReplicaConnection(colocation.Dependent) && !primary.HasFailed && primary.ActiveOn.Count == 1)
        {
            return false;
        }

        return colocation.HasInfluence || !PlacementQueries.IsActive(primary);
    }

    private static bool IsReplicaConnection(PolicyResource resource) =>
        resource.RemoteNode is not null && NodeAttributes.IsBundled(resource);

    /// <summary>Returns true if enough stack is left to recurse further. Colocation chains can be arbitrarily
    /// long.</summary>
    public static bool HasStackSpace() => RuntimeHelpers.TryEnsureSufficientExecutionStack();

    /// <summary>Adds a source resource's scores, and recursively those of the resources colocated with it, to a score
    /// table.</summary>
    /// <param name="run">The scheduler run.</param>
    /// <param name="source">The resource whose scores are added.</param>
    /// <param name="target">The resource that the table belongs to; ignored if <paramref name="nodes"/> is
    /// null.</param>
    /// <param name="nodes">The scores so far; null to start with the source's own scores.</param>
    /// <param name="colocation">The colocation between source and target; null if there is none.</param>
    /// <param name="factor">The weight applied to the source's scores.</param>
    /// <param name="merge">The merge options.</param>
    /// <returns>A new table, or the given one if nothing was added.</returns>
    public static NodeTable Merge(
        PolicyRun run, PolicyResource source, PolicyResource target, NodeTable? nodes, PolicyColocation? colocation,
        float factor, ScoreMerge merge)
    {
        if (source.IsBeingMerged || !HasStackSpace())
        {
            return nodes ?? source.Allowed.Copy();
        }

        if (source.Kind == ResourceKind.Group)
        {
            return MergeGroup(run, source, target, nodes, colocation, factor, merge);
        }

        source.IsBeingMerged = true;
        run.MergeCount++;
        var work = (nodes ?? source.Allowed).Copy();
        if (nodes is not null)
        {
            AddMatching(run, work, source, target, colocation, factor, merge.OnlyPositive);
        }
        else
        {
            target = source;
        }

        if (!PlacementQueries.AnyAvailable(run, work))
        {
            source.IsBeingMerged = false;
            return merge.MustBeUsable && nodes is not null ? nodes : Finish(run, work, merge);
        }

        var others = merge.ByPrimary ? ColocationLists.AsDependent(source) : ColocationLists.AsPrimary(source);
        work = MergeOthers(run, others, target, work, factor, merge with { MustBeUsable = true });
        source.IsBeingMerged = false;
        return Finish(run, work, merge);
    }

    // Merges a group's scores. Merging its first or last member is enough, because the implicit colocations between
    // members bring in the rest.
    private static NodeTable MergeGroup(
        PolicyRun run, PolicyResource group, PolicyResource target, NodeTable? nodes, PolicyColocation? colocation,
        float factor, ScoreMerge merge)
    {
        if (group.Children.Count == 0)
        {
            return nodes ?? group.Allowed.Copy();
        }

        group.IsBeingMerged = true;
        var end = merge.ByPrimary ? group.Children[^1] : group.Children[0];
        var work = Merge(run, end, target, nodes, colocation, factor, merge);
        group.IsBeingMerged = false;
        return work;
    }

    private static NodeTable MergeOthers(
        PolicyRun run, List<PolicyColocation> others, PolicyResource target, NodeTable work, float factor,
        ScoreMerge merge)
    {
        foreach (var colocation in others)
        {
            if (!merge.ByPrimary && !HasInfluence(colocation))
            {
                continue;
            }

            if (run.MergeCount >= run.MergeLimit)
            {
                return work;
            }

            var other = merge.ByPrimary ? colocation.Primary : colocation.Dependent;
            var otherFactor = factor * colocation.Score / Scores.Infinity;
            work = Merge(run, other, target, work, colocation, otherFactor, merge);
        }

        return work;
    }

    private static NodeTable Finish(PolicyRun run, NodeTable work, ScoreMerge merge)
    {
        if (merge.OnlyPositive)
        {
            foreach (var node in run.Nodes)
            {
                if (work.Has(node.Index) && work[node.Index] == Unusable)
                {
                    work.Set(node.Index, 1);
                }
            }
        }

        return work;
    }

    private static void AddMatching(
        PolicyRun run, NodeTable work, PolicyResource source, PolicyResource target, PolicyColocation? colocation,
        float factor, bool onlyPositive)
    {
        var attribute = colocation?.NodeAttribute ?? NodeAttributes.Name;
        var isByName = attribute == NodeAttributes.Name && !NodeAttributes.IsBundled(source)
            && !NodeAttributes.IsBundled(target);

        // A group's location constraints are applied only to its first member, but they bind the other members too.
        var group = colocation is { IsExplicit: true } && colocation.Dependent == source
            && source.Parent is { Kind: ResourceKind.Group, Parent: null } parent && parent.Children[0] != source
                ? parent : null;
        foreach (var node in run.Nodes)
        {
            if (!work.Has(node.Index))
            {
                continue;
            }

            var score = isByName
                ? ScoreOn(source, node)
                : BestMatching(run, source, attribute, NodeAttributes.ForColocation(node, attribute, target));
            score = group is null ? score : Scores.Add(score, isByName ? ScoreOn(group, node)
                : BestMatching(run, group, attribute, NodeAttributes.ForColocation(node, attribute, target)));
            if (factor < 0 && score < 0 && ShouldSkipDoubleNegative(run, colocation!, score))
            {
                continue;
            }

            var before = work[node.Index];
            if (before == Unusable)
            {
                continue;
            }

            var after = Scores.Add(Weigh(factor, score), before);
            if (onlyPositive && after < 0 && before >= 0)
            {
                if (before > 0)
                {
                    work.Set(node.Index, Unusable);
                }

                continue;
            }

            work.Set(node.Index, after);
        }
    }

    private static int ScoreOn(PolicyResource source, PolicyNode node) =>
        source.Allowed.Has(node.Index) && PlacementQueries.CanRun(
            node) ? source.Allowed[node.Index] : Scores.MinusInfinity;

    private static int BestMatching(PolicyRun run, PolicyResource source, string attribute, string? value)
    {
        var best = Scores.MinusInfinity;
        foreach (var node in run.Nodes)
        {
            if (source.Allowed.Has(node.Index) && source.Allowed[node.Index] > best && PlacementQueries.CanRun(node)
                && ColocationScores.IsSame(NodeAttributes.ForColocation(node, attribute, source), value))
            {
                best = source.Allowed[node.Index];
            }
        }

        return best;
    }

    // True if a dependent's negative score must be ignored in an anti-colocation. The product of two negative scores
    // would attract the primary to the nodes that the dependent avoids. That is wanted only if the dependent is allowed
    // on a single node, the colocation has influence, and the score outweighs the primary's stickiness.
    private static bool ShouldSkipDoubleNegative(PolicyRun run, PolicyColocation colocation, int score) =>
        colocation.Primary.Stickiness >= -score || !HasInfluence(colocation)
        || !IsAllowedOnOne(run, colocation.Dependent);

    private static bool IsAllowedOnOne(PolicyRun run, PolicyResource resource)
    {
        var count = 0;
        foreach (var node in run.Nodes)
        {
            if (resource.Allowed.Has(node.Index) && resource.Allowed[node.Index] >= 0)
            {
                count++;
            }
        }

        return count == 1;
    }

    // Multiplies in single precision and rounds half away from zero. A nonzero product never rounds to zero.
    private static int Weigh(float factor, int score)
    {
        var exact = factor * score;
        var rounded = (int)(exact < 0 ? exact - 0.5f : exact + 0.5f);
        return rounded != 0 || score == 0 || factor == 0 ? rounded
            : factor > 0 ? 1
            : -1;
    }
}

/// <summary>Options for merging colocation scores.</summary>
internal readonly record struct ScoreMerge
{
    /// <summary>True to recurse into the resources that the merged resource is colocated with (its primaries); false to
    /// recurse into its dependents.</summary>
    public bool ByPrimary { get; init; }

    /// <summary>True to keep the merged scores from making an allowed node's score negative.</summary>
    public bool OnlyPositive { get; init; }

    /// <summary>True to skip a resource whose scores, if merged, would leave no usable node.</summary>
    public bool MustBeUsable { get; init; }
}
