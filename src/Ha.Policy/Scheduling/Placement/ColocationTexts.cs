using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Ordering;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Records the explanations for the score changes that colocations cause. Used only if reasons were
/// requested.</summary>
internal static class ColocationTexts
{
    /// <summary>Records how the primary's placement changes the dependent's score on each node.</summary>
    /// <param name="run">The scheduler run.</param>
    /// <param name="dependent">The dependent, or its member or instance that is being assigned.</param>
    /// <param name="primary">The primary, or its member or instance that the colocation uses.</param>
    /// <param name="colocation">The colocation.</param>
    /// <param name="wanted">The value of the colocation's node attribute on the primary's node; null if the primary is
    /// unassigned.</param>
    public static void ExplainPlacement(
        PolicyRun run, PolicyResource dependent, PolicyResource primary, PolicyColocation colocation, string? wanted)
    {
        var place = primary.AssignedTo;
        var whole = Describe(dependent, primary, colocation)
            + (place is null ? NowhereSuffix(primary) : $", which is placed on {place.Name}");
        foreach (var node in run.Nodes)
        {
            if (!dependent.Allowed.Has(node.Index))
            {
                continue;
            }

            var isThere = place is not null && ColocationScores.IsSame(
                NodeAttributes.ForColocation(node, colocation.NodeAttribute, dependent), wanted);
            var score = (isThere, colocation.Score) switch
            {
                (true, < Scores.Infinity) => colocation.Score,
                (true, _) => 0,
                (false, >= Scores.Infinity) => Scores.MinusInfinity,
                (false, _) => place is null ? -colocation.Score : 0,
            };
            if (score != 0)
            {
                run.Explain(
                    dependent, node, CodeOf(dependent, colocation), score, whole, OriginOf(dependent, colocation));
            }
        }
    }

    /// <summary>Records how the placement of a clone's or bundle's instances changes the dependent's score on a
    /// node.</summary>
    /// <param name="run">The scheduler run.</param>
    /// <param name="dependent">The dependent.</param>
    /// <param name="primary">The clone or bundle.</param>
    /// <param name="colocation">The colocation.</param>
    /// <param name="node">The node; null for all nodes.</param>
    /// <param name="score">The score added; null if the node has no instance.</param>
    /// <param name="isNowhere">True if no node has an instance.</param>
    public static void ExplainHosts(
        PolicyRun run, PolicyResource dependent, PolicyResource primary, PolicyColocation colocation, PolicyNode? node,
        int? score, bool isNowhere)
    {
        var isPromoted = colocation.PrimaryRole == Role.Promoted;
        var where = (isNowhere, score) switch
        {
            (true, _) => isPromoted ? ", but no instance is promoted" : NowhereSuffix(primary),
            (_, null) => $", and {colocation.Primary.Id} {(isPromoted ? "is not promoted" : "does not run")} there",
            (_, <= Scores.MinusInfinity) => $", and {colocation.Primary.Id} {(isPromoted ? "is promoted" : "runs")} there",
            _ => isPromoted ? ", which is promoted on that node" : ", which runs on that node",
        };
        run.Explain(
            dependent, node, CodeOf(dependent, colocation), score ?? Scores.MinusInfinity,
            Describe(dependent, primary, colocation) + where, OriginOf(dependent, colocation));
    }

    /// <summary>Records how the dependent's node preferences changed the primary's scores.</summary>
    /// <param name="run">The scheduler run.</param>
    /// <param name="primary">The primary.</param>
    /// <param name="colocation">The colocation.</param>
    /// <param name="before">The primary's scores before the change.</param>
    public static void ExplainDependentScores(
        PolicyRun run, PolicyResource primary, PolicyColocation colocation, NodeTable before)
    {
        if (ReferenceEquals(before, primary.Allowed))
        {
            return;
        }

        var isWith = colocation.Score >= 0;
        var relation = colocation.IsExplicit
            ? $"{colocation.Dependent.Id} is {(isWith ? "colocated" : "anti-colocated")} with {colocation.Primary.Id} (constraint {colocation.Id})"
            : $"{colocation.Dependent.Id} must run with {colocation.Primary.Id}";
        foreach (var node in run.Nodes)
        {
            if (!before.Has(node.Index) || before[node.Index] == primary.Allowed[node.Index])
            {
                continue;
            }

            var after = primary.Allowed[node.Index];
            var change = after <= Scores.MinusInfinity || after >= Scores.Infinity ? after : after - before[node.Index];
            var effect = $"so {colocation.Primary.Id} scores {(change > 0 ? "higher" : "lower")} on that node";
            var preference = change <= Scores.MinusInfinity && isWith ? $"and cannot run on that node, so {colocation.Primary.Id} avoids that node too"
                : (change > 0) == isWith ? $"and prefers that node, {effect}"
                : $"and prefers to avoid that node, {effect}";
            run.Explain(
                primary, node, Cause.DependentWishes, change, $"{relation} {preference}",
                OriginOf(colocation.Dependent, colocation));
        }
    }

    /// <summary>Records a colocation's contribution to an instance's promotion score.</summary>
    public static void ExplainPromotion(
        PolicyRun run, PolicyResource instance, PolicyColocation colocation, int score) =>
        run.ExplainPromotion(
            instance, Roles.NodeOf(instance, isCurrent: false),
            colocation.Score < 0 ? Cause.AntiColocation : Cause.ColocationWith, score,
            run.PromotionReasons is null ? "" : $"in the {(colocation.DependentRole == Role.Unpromoted ? "unpromoted" : "promoted")} role, "
                + Describe(instance, colocation.Primary, colocation)
                + (score > Scores.MinusInfinity ? ""
                    : colocation.DependentRole == Role.Unpromoted ? $". {colocation.Primary.Id} is placed on this instance's node, so this instance must stay unpromoted"
                    : $", and {colocation.Primary.Id} is {(colocation.Score < 0 ? "" : "not ")}placed with this instance"),
            colocation.Origin);

    private static string NowhereSuffix(PolicyResource primary) => ResourceSettings.TargetRole(primary) == Role.Stopped
        ? $", and {primary.Id} is disabled by target-role = Stopped" : $", and {primary.Id} cannot run anywhere";

    private static string Describe(PolicyResource dependent, PolicyResource primary, PolicyColocation colocation)
    {
        if (!colocation.IsExplicit)
        {
            return IsInGroup(dependent, colocation)
                ? $"it must run with {primary.Id} (group {dependent.Parent!.Id})"
                : dependent.Launcher != colocation.Primary ? $"it must run with {primary.Id} (required by its bundle)"
                : dependent.RemoteNode is { } guest ? $"it must run with {primary.Id} (the resource that hosts guest node {guest.Name})"
                : $"it must run with {primary.Id} (its container)";
        }

        var attribute = colocation.NodeAttribute == NodeAttributes.Name ? "" : $", by node attribute {colocation.NodeAttribute}";
        var role = colocation.PrimaryRole switch
        {
            Role.Promoted => "promoted ",
            Role.Unpromoted => "unpromoted ",
            _ => "",
        };
        var relation = colocation.Score switch
        {
            >= Scores.Infinity => "must run",
            >= 0 => "prefers to run",
            > Scores.MinusInfinity => "prefers not to run",
            _ => "must not run",
        };
        return $"{colocation.Dependent.Id} {relation} with {role}{colocation.Primary.Id} (constraint {colocation.Id}{attribute})";
    }

    private static string CodeOf(PolicyResource dependent, PolicyColocation colocation) =>
        IsInGroup(dependent, colocation) ? Cause.GroupPredecessor
        : !colocation.IsExplicit ? Cause.ContainerMissing
        : colocation.Score < 0 ? Cause.AntiColocation
        : Cause.ColocationWith;

    private static bool IsInGroup(PolicyResource dependent, PolicyColocation colocation) =>
        !colocation.IsExplicit && dependent.Parent is { Kind: ResourceKind.Group } group
        && colocation.Primary.Parent == group;

    private static Origin OriginOf(PolicyResource dependent, PolicyColocation colocation) =>
        colocation.IsExplicit ? colocation.Origin : dependent.Source.Origin;
}
