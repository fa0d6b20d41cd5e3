using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Compares the capacity of nodes with the utilization of resources. Source: Pacemaker Explained, "Utilization
/// and Placement Strategy".</summary>
internal static class Capacities
{
    public static void Take(PolicyNode node, PolicyResource resource) => Change(node.Utilization, resource, -1);

    public static void Release(PolicyNode node, PolicyResource resource) => Change(node.Utilization, resource, 1);

    /// <summary>Returns a negative number if the first node has more free capacity in more utilization attributes than
    /// the second.</summary>
    public static int Compare(PolicyNode one, PolicyNode other)
    {
        var result = 0;
        foreach (var (name, amount) in one.Utilization ?? [])
        {
            result -= Math.Sign(amount.CompareTo(Remaining(other, name)));
        }

        foreach (var (name, amount) in other.Utilization ?? [])
        {
            if (one.Utilization is null || !one.Utilization.ContainsKey(name))
            {
                result += Math.Sign(amount.CompareTo(0));
            }
        }

        return result;
    }

    /// <summary>Bans the nodes that lack capacity for a resource and everything that must run with it. If no node has
    /// that much, bans only the nodes that lack capacity for the resource itself.</summary>
    /// <returns>The node with the most free capacity if no node can hold all the resources; otherwise null.</returns>
    public static PolicyNode? BanWhereTooSmall(PolicyRun run, PolicyResource resource)
    {
        if (run.Options.Placement == "default")
        {
            return null;
        }

        var together = new List<PolicyResource>();
        Gather(run, resource, resource, together);
        if (!together.Contains(resource))
        {
            together.Add(resource);
        }

        var needs = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var each in together)
        {
            if (!each.IsAssigned)
            {
                AddNeeds(each, together, needs);
            }
        }

        PolicyNode? freest = null;
        var hasCapacity = false;
        foreach (var node in run.Nodes)
        {
            if (PlacementQueries.CanRun(resource.Allowed, node))
            {
                hasCapacity |= Fits(node, needs);
                freest = freest is null || Compare(node, freest) < 0 ? node : freest;
            }
        }

        foreach (var node in run.Nodes)
        {
            if (PlacementQueries.CanRun(resource.Allowed, node) && !Fits(
                node, hasCapacity ? needs : resource.Utilization))
            {
                Locations.ApplyNow(
                    run, resource, node, Scores.MinusInfinity, Cause.UtilizationLacking,
                    run.Reasons is null ? "" : LackText(node, resource, hasCapacity ? needs : resource.Utilization),
                    SettingOrigins.OfUtilization(resource));
            }
        }

        return hasCapacity ? null : freest;
    }

    private static int Remaining(PolicyNode node, string name) => node.Utilization?.GetValueOrDefault(name) ?? 0;

    private static bool Fits(PolicyNode node, Dictionary<string, int>? needs)
    {
        foreach (var (name, amount) in needs ?? [])
        {
            if (amount > Remaining(node, name))
            {
                return false;
            }
        }

        return true;
    }

    private static string LackText(PolicyNode node, PolicyResource resource, Dictionary<string, int>? needs)
    {
        foreach (var (name, amount) in needs ?? [])
        {
            var left = Remaining(node, name);
            if (amount > left)
            {
                var who = resource.Utilization?.GetValueOrDefault(name) == amount
                    ? "it needs" : "this resource and those colocated with it need";
                return $"{who} utilization {name}={amount} and the node has only {left} free";
            }
        }

        return "the node has too little free capacity for the resource's utilization";
    }

    private static void Change(Dictionary<string, int>? left, PolicyResource resource, int sign)
    {
        if (left is null || resource.Utilization is null)
        {
            return;
        }

        foreach (var (name, amount) in resource.Utilization)
        {
            if (left.TryGetValue(name, out var before))
            {
                left[name] = before + (sign * amount);
            }
        }
    }

    /// <summary>Collects a resource and all resources that must run on the same node.</summary>
    private static void Gather(
        PolicyRun run, PolicyResource resource, PolicyResource origin, List<PolicyResource> together)
    {
        if (together.Contains(resource))
        {
            return;
        }

        if (resource.Kind == ResourceKind.Group && (Assigner.IsColocated(resource) || resource.Parent is not null))
        {
            together.Add(resource);
            foreach (var member in resource.Children)
            {
                Gather(run, member, origin, together);
            }

            return;
        }

        together.Add(resource);
        foreach (var colocation in ColocationLists.AsDependent(resource))
        {
            if (colocation.Primary != origin && colocation.Score >= Scores.Infinity
                && ColocationScores.EffectOf(resource, colocation.Primary, colocation, isPreview: true)
                    == ColocationEffect.Place)
            {
                Gather(run, colocation.Primary, origin, together);
            }
        }

        foreach (var colocation in ColocationLists.AsPrimary(resource))
        {
            if (colocation.Dependent != origin && colocation.Score >= Scores.Infinity
                && (!resource.IsCollective || colocation.Dependent.IsCollective)
                && ColocationScores.EffectOf(colocation.Dependent, resource, colocation, isPreview: true)
                    == ColocationEffect.Place)
            {
                Gather(run, colocation.Dependent, origin, together);
            }
        }
    }

    private static void AddNeeds(
        PolicyResource resource, List<PolicyResource> together, Dictionary<string, int> needs)
    {
        if (resource.IsAssigned)
        {
            return;
        }

        switch (resource.Kind)
        {
            case ResourceKind.Primitive:
                foreach (var (name, amount) in resource.Utilization ?? [])
                {
                    needs[name] = needs.GetValueOrDefault(name) + amount;
                }

                break;
            case ResourceKind.Group:
                var isWhole = Assigner.IsColocated(resource) || resource.Parent is not null;
                foreach (var member in isWhole ? resource.Children : resource.Children.Take(1))
                {
                    if (!member.IsAssigned && !together.Contains(member))
                    {
                        AddNeeds(member, together, needs);
                    }
                }

                break;
            case ResourceKind.Clone:
                // Count the utilization of one instance, unless an instance is already in the list.
                if (resource.Children.Count > 0 && !resource.Children.Exists(child =>
                    together.Contains(child) || child.Children.Exists(together.Contains)))
                {
                    AddNeeds(resource.Children[0], together, needs);
                }

                break;
            case ResourceKind.Bundle:
                if (resource.Bundle!.Replicas is [{ Container: { } container }, ..]
                    && !resource.Bundle.Replicas.Exists(replica => replica.Container is { } one
                        && together.Contains(one)))
                {
                    AddNeeds(container, together, needs);
                }

                break;
        }
    }
}
