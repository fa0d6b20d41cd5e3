using System.Globalization;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Determines the order in which clone instances are assigned. Healthy instances that are active on an allowed
/// node come first, so that they can stay there.</summary>
internal static class InstanceOrder
{
    /// <summary>Sorts instances into assignment order. The sort is stable.</summary>
    public static void Sort(PolicyRun run, List<PolicyResource> instances) =>
        Sort(instances, (one, other) => Compare(run, one, other));

    /// <summary>Sorts with a stable merge sort, which tolerates comparisons that are not transitive.</summary>
    public static void Sort(List<PolicyResource> instances, Comparison<PolicyResource> compare)
    {
        if (instances.Count < 2)
        {
            return;
        }

        // For an odd count, the first half is the smaller one.
        var half = instances.Count / 2;
        var left = instances.GetRange(0, half);
        var right = instances.GetRange(half, instances.Count - half);
        Sort(left, compare);
        Sort(right, compare);
        int at = 0, i = 0, j = 0;
        while (i < left.Count && j < right.Count)
        {
            instances[at++] = compare(left[i], right[j]) <= 0 ? left[i++] : right[j++];
        }

        while (i < left.Count)
        {
            instances[at++] = left[i++];
        }

        while (j < right.Count)
        {
            instances[at++] = right[j++];
        }
    }

    public static int Compare(PolicyRun run, PolicyResource one, PolicyResource other)
    {
        int leftCount = PlacementQueries.ActiveCount(one), rightCount = PlacementQueries.ActiveCount(other);
        if (leftCount > 0 && rightCount > 0 && leftCount != rightCount)
        {
            return leftCount.CompareTo(rightCount);
        }

        PolicyNode? left = PlacementQueries.Current(one), right = PlacementQueries.Current(other);
        bool isLeftAllowed = IsAllowed(one, ref left), isRightAllowed = IsAllowed(other, ref right);
        if (isLeftAllowed != isRightAllowed)
        {
            return isLeftAllowed ? -1 : 1;
        }

        if (one.Priority != other.Priority)
        {
            return one.Priority > other.Priority ? -1 : 1;
        }

        if (left is null || right is null)
        {
            return left == right ? 0 : left is null ? 1 : -1;
        }

        return CompareActive(run, one, left, other, right);
    }

    private static int CompareActive(
        PolicyRun run, PolicyResource one, PolicyNode left, PolicyResource other, PolicyNode right)
    {
        if (PlacementQueries.CanRun(left) != PlacementQueries.CanRun(right))
        {
            return PlacementQueries.CanRun(left) ? -1 : 1;
        }

        NodeTable leftTop = PlacementQueries.ParentTable(one), rightTop = PlacementQueries.ParentTable(other);
        bool hasLeft = leftTop.Has(left.Index), hasRight = rightTop.Has(right.Index);
        if (!hasLeft || !hasRight)
        {
            return hasLeft == hasRight ? 0 : hasLeft ? -1 : 1;
        }

        var order = leftTop.CountOn(left.Index).CompareTo(rightTop.CountOn(right.Index));
        if (order != 0)
        {
            return order;
        }

        bool hasLeftFailed = PlacementQueries.HasFailed(one), hasRightFailed = PlacementQueries.HasFailed(other);
        if (hasLeftFailed != hasRightFailed)
        {
            return hasLeftFailed ? 1 : -1;
        }

        order = CompareColocations(run, one, left, other, right);
        return order != 0 ? order : Number(one.Id).CompareTo(Number(other.Id));
    }

    // If the instance is no longer allowed on its current node, treat it as having no node.
    private static bool IsAllowed(PolicyResource resource, ref PolicyNode? node)
    {
        if (node is null || (resource.Allowed.Has(node.Index) && resource.Allowed[node.Index] >= 0))
        {
            return true;
        }

        node = null;
        return false;
    }

    private static int CompareColocations(
        PolicyRun run, PolicyResource one, PolicyNode left, PolicyResource other, PolicyNode right)
    {
        if (one.Parent is not { ColocationsAsDependent.Count: 0, ColocationsAsPrimary.Count: 0, Parent: null })
        {
            var leftScore = WithColocations(run, one, left);
            var rightScore = WithColocations(run, other, right);
            return rightScore.CompareTo(leftScore);
        }

        return right.InitialScore.CompareTo(left.InitialScore);
    }

    // Returns the score of an instance's current node after adding the scores of the resources colocated with the
    // clone.
    private static int WithColocations(PolicyRun run, PolicyResource instance, PolicyNode node)
    {
        var table = new NodeTable(run.Nodes.Count);
        table.Set(node.Index, node.InitialScore);
        foreach (var colocation in ColocationLists.AsDependent(instance))
        {
            table = DependentScores.Merge(
                run, colocation.Primary, instance, table, colocation, DependentScores.FactorOf(colocation), default);
        }

        foreach (var colocation in ColocationLists.AsPrimary(instance))
        {
            if (DependentScores.HasInfluence(colocation, instance))
            {
                table = DependentScores.Merge(
                    run, colocation.Dependent, instance, table, colocation, DependentScores.FactorOf(colocation),
                    new ScoreMerge { OnlyPositive = true });
            }
        }

        return table[node.Index];
    }

    /// <summary>Returns the instance number from an ID; 0 if the ID has none.</summary>
    public static int Number(string id)
    {
        var at = id.LastIndexOf(':');
        return at >= 0 && int.TryParse(
            id.AsSpan(at + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;
    }
}
