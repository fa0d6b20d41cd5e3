using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Ordering;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Applies a colocation whose primary is a clone or bundle to the dependent's scores.</summary>
internal static class CollectiveColocations
{
    public static void WithClone(
        PolicyRun run, PolicyResource dependent, PolicyResource clone, PolicyColocation colocation)
    {
        if (!clone.IsAssigned)
        {
            return;
        }

        if (clone.IsPromotable && colocation.PrimaryRole != Role.Unknown)
        {
            if (ColocationScores.EffectOf(dependent, clone, colocation, isPreview: false) == ColocationEffect.Promotion)
            {
                ApplyRoleToPromotion(dependent, clone, colocation);
            }
            else
            {
                ApplyRoleToPlacement(run, dependent, clone, colocation);
            }

            return;
        }

        if (CanInterleave(colocation) && AllowsInterleaving(colocation))
        {
            Interleave(run, dependent, clone, colocation);
            return;
        }

        if (colocation.Score < Scores.Infinity)
        {
            if (IsUnsatisfiable(run, dependent, clone, colocation))
            {
                return;
            }

            foreach (var instance in clone.Children)
            {
                // For a promotable clone, unassigned instances do not affect the dependent's scores.
                if (!clone.IsPromotable || Roles.NodeOf(instance, isCurrent: false) is not null)
                {
                    ColocationScores.WithPart(run, dependent, instance, colocation);
                }
            }

            return;
        }

        var hosts = new List<(PolicyNode, int)>();
        foreach (var instance in clone.Children)
        {
            if (Roles.NodeOf(instance, isCurrent: false) is { } node && !PlacementQueries.IsBlocked(instance))
            {
                hosts.Add((node, 0));
            }
        }

        RestrictToHosts(run, dependent, clone, colocation, hosts);
    }

    // True if an optional anti-colocation cannot be satisfied because the clone runs on every usable node. Applying it
    // to only some instances would move the dependent between their nodes with every plan.
    private static bool IsUnsatisfiable(
        PolicyRun run, PolicyResource dependent, PolicyResource clone, PolicyColocation colocation)
    {
        if (colocation.Score is >= 0 or <= Scores.MinusInfinity)
        {
            return false;
        }

        var table = dependent.Allowed.Copy();
        foreach (var instance in clone.Children)
        {
            if (Roles.NodeOf(instance, isCurrent: false) is not { } host)
            {
                continue;
            }

            var value = NodeAttributes.ForColocation(host, colocation.NodeAttribute, instance);
            foreach (var node in run.Nodes)
            {
                if (table.Has(node.Index) && ColocationScores.IsSame(
                    NodeAttributes.ForColocation(node, colocation.NodeAttribute, dependent), value))
                {
                    table.Add(node.Index, colocation.Score);
                }
            }
        }

        return !PlacementQueries.AnyAvailable(run, table);
    }

    public static void WithBundle(
        PolicyRun run, PolicyResource dependent, PolicyResource bundle, PolicyColocation colocation)
    {
        if (!bundle.IsAssigned)
        {
            return;
        }

        // A clone or bundle that is colocated with a bundle is always interleaved with its replicas.
        if (colocation.Dependent.IsCollective && AllowsInterleaving(colocation))
        {
            Interleave(run, dependent, bundle, colocation);
            return;
        }

        var hosts = new List<(PolicyNode, int)>();
        foreach (var replica in bundle.Bundle!.Replicas)
        {
            if (replica.Container is not { } container)
            {
                continue;
            }

            if (colocation.Score < Scores.Infinity)
            {
                ColocationScores.WithPart(run, dependent, container, colocation);
            }
            else if (Roles.NodeOf(container, isCurrent: false) is { } host && !PlacementQueries.IsBlocked(container)
                && (colocation.PrimaryRole != Role.Promoted || replica.Child is { NextRole: Role.Promoted }))
            {
                hosts.Add((host, 0));
            }
        }

        if (colocation.Score >= Scores.Infinity)
        {
            RestrictToHosts(run, dependent, bundle, colocation, hosts);
        }
    }

    // True unless the colocation is an anti-colocation, which must apply to all instances. If each dependent avoided
    // only one instance, it would move to another instance's node with every plan.
    private static bool AllowsInterleaving(PolicyColocation colocation) => colocation.Score >= 0;

    // With interleaving, each instance of the dependent is colocated with the primary's instance on the same node.
    private static bool CanInterleave(PolicyColocation colocation)
    {
        var dependent = colocation.Dependent;
        return dependent.IsCollective && IsInterleaved(dependent)
            && MaxPerNode(dependent) == MaxPerNode(colocation.Primary);
    }

    private static bool IsInterleaved(PolicyResource resource) =>
        resource.Clone?.IsInterleaved ?? BooleanText.Parse(resource.Meta.GetValueOrDefault("interleave"), false);

    private static int MaxPerNode(PolicyResource resource) =>
        resource.Clone?.NodeMax ?? resource.Bundle?.ReplicasPerHost ?? 1;

    private static void Interleave(
        PolicyRun run, PolicyResource dependent, PolicyResource primary, PolicyColocation colocation)
    {
        if (FindInstanceOnSameNode(run, dependent, primary, Role.Unknown) is { } partner)
        {
            ColocationScores.Apply(run, dependent, partner, colocation);
        }
        else if (colocation.Score >= Scores.Infinity)
        {
            Assignments.Set(dependent, null, force: true, stopIfFailed: true);
            if (run.Reasons is not null)
            {
                ColocationTexts.ExplainHosts(
                    run, dependent, primary, colocation, null, Scores.MinusInfinity, isNowhere: true);
            }
        }
    }

    /// <summary>Returns the instance of a clone or bundle on the node that <paramref name="match"/> is assigned to;
    /// null if there is none. If <paramref name="match"/> is unassigned, its allowed nodes are tried in order of
    /// preference.</summary>
    private static PolicyResource? FindInstanceOnSameNode(
        PolicyRun run, PolicyResource match, PolicyResource collection, Role role)
    {
        if (Roles.NodeOf(match, isCurrent: false) is { } place)
        {
            // A bundled resource counts as running on its container's host.
            var host = NodeAttributes.IsBundled(match) && NodeAttributes.IsOfBundle(place)
                ? place.RemoteResource!.Launcher?.AssignedTo
                : place;
            return host is null ? null : OnNode(collection, host, role);
        }

        foreach (var node in NodeChoice.InOrder(run, match.Allowed, null))
        {
            if (OnNode(collection, node, role) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    private static PolicyResource? OnNode(PolicyResource collection, PolicyNode node, Role role)
    {
        foreach (var instance in Roles.Parts(collection))
        {
            if (Roles.NodeOf(instance, isCurrent: false) == node && !PlacementQueries.IsBlocked(instance)
                && (role == Role.Unknown || Roles.Of(instance, isCurrent: false) == role))
            {
                return instance;
            }
        }

        return null;
    }

    private static void ApplyRoleToPlacement(
        PolicyRun run, PolicyResource dependent, PolicyResource clone, PolicyColocation colocation)
    {
        var hosts = new List<(PolicyNode, int)>();
        foreach (var instance in clone.Children)
        {
            if (Roles.NodeOf(instance, isCurrent: false) is { } node
                && Roles.Of(instance, isCurrent: false) == colocation.PrimaryRole)
            {
                if (colocation.Score < Scores.Infinity)
                {
                    AddToMatchingNodes(run, dependent, clone, node, colocation);
                }

                hosts.Add((node, ScoreOf(instance)));
            }
        }

        // If both roles are Promoted, the colocation restricts the dependent's promotion, not its placement.
        if (colocation.Score >= Scores.Infinity
            && (colocation.DependentRole != Role.Promoted || colocation.PrimaryRole != Role.Promoted))
        {
            RestrictToHosts(run, dependent, clone, colocation, hosts);
        }
    }

    // Returns an instance's score on its assigned node. For a cloned group, this is the score of the first member.
    private static int ScoreOf(PolicyResource instance)
    {
        var placed = instance;
        while (placed.Children.Count > 0)
        {
            placed = placed.Children[0];
        }

        return placed.AssignedScore;
    }

    private static void AddToMatchingNodes(
        PolicyRun run, PolicyResource dependent, PolicyResource primary, PolicyNode place, PolicyColocation colocation)
    {
        var wanted = NodeAttributes.ForColocation(place, colocation.NodeAttribute, primary);
        foreach (var node in run.Nodes)
        {
            if (dependent.Allowed.Has(node.Index) && ColocationScores.IsSame(
                NodeAttributes.ForColocation(node, colocation.NodeAttribute, dependent), wanted))
            {
                dependent.Allowed.Add(node.Index, colocation.Score);
                if (run.Reasons is not null)
                {
                    ColocationTexts.ExplainHosts(run, dependent, primary, colocation, node, colocation.Score, false);
                }
            }
        }
    }

    private static void ApplyRoleToPromotion(
        PolicyResource dependent, PolicyResource clone, PolicyColocation colocation)
    {
        if (colocation.DependentRole != Role.Promoted
            || ColocationScores.PromotableOf(ColocationScores.BundledResourceOf(dependent)) is not { } instance)
        {
            return;
        }

        if (IsWithRole(dependent, clone, colocation))
        {
            instance.Priority = Scores.Add(instance.Priority, colocation.Score);
        }
        else if (colocation.Score >= Scores.Infinity)
        {
            instance.Priority = Scores.MinusInfinity;
        }
    }

    // True if the primary has an instance in the colocation's role on the dependent's node.
    private static bool IsWithRole(PolicyResource dependent, PolicyResource clone, PolicyColocation colocation)
    {
        if (Roles.NodeOf(dependent, isCurrent: false) is not { } place)
        {
            return false;
        }

        var value = NodeAttributes.ForColocation(place, colocation.NodeAttribute, dependent);
        foreach (var instance in clone.Children)
        {
            if (Roles.NodeOf(instance, isCurrent: false) is { } node && !PlacementQueries.IsBlocked(instance)
                && Roles.Of(instance, isCurrent: false) == colocation.PrimaryRole
                && ColocationScores.IsSame(
                    NodeAttributes.ForColocation(node, colocation.NodeAttribute, clone), value))
            {
                return true;
            }
        }

        return false;
    }

    // Restricts the dependent to the nodes that run the primary's instances, or that have the same value of the
    // colocation's node attribute. Those nodes get the score listed in hosts, and all others are banned.
    private static void RestrictToHosts(
        PolicyRun run, PolicyResource dependent, PolicyResource primary, PolicyColocation colocation,
        List<(PolicyNode Node, int Score)> hosts)
    {
        var attribute = colocation.NodeAttribute;
        foreach (var node in run.Nodes)
        {
            if (!dependent.Allowed.Has(node.Index))
            {
                continue;
            }

            var value = NodeAttributes.ForColocation(node, attribute, dependent);
            int? score = null;
            foreach (var host in hosts)
            {
                if (value is null && attribute == NodeAttributes.Name
                    ? host.Node == node
                    : ColocationScores.IsSame(NodeAttributes.ForColocation(host.Node, attribute, primary), value))
                {
                    score = host.Score;
                    break;
                }
            }

            dependent.Allowed.Add(node.Index, score ?? Scores.MinusInfinity);
            if (run.Reasons is not null && score is not 0)
            {
                ColocationTexts.ExplainHosts(
                    run, dependent, primary, colocation, node, score, hosts.Count == 0);
            }
        }
    }
}
