using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Ordering;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Chooses the instances of a promotable clone to promote, after all instances have been assigned.</summary>
internal static class Promotion
{
    public static void Decide(PolicyRun run, PolicyResource clone)
    {
        foreach (var node in run.Nodes)
        {
            if (clone.Allowed.Has(node.Index))
            {
                clone.Allowed.SetCount(node.Index, 0);
            }
        }

        foreach (var instance in clone.Children)
        {
            ComputePriority(run, clone, instance);
        }

        Sort(run, clone);
        var count = 0;
        foreach (var instance in clone.Children)
        {
            Decide(run, clone, instance, ref count);
        }

        clone.Clone!.PromotedCount = count;
    }

    // Computes an instance's promotion priority from its promotion score and the location and colocation constraints
    // for the promoted role.
    private static void ComputePriority(PolicyRun run, PolicyResource clone, PolicyResource instance)
    {
        if (Roles.Of(instance, isCurrent: true) == Role.Started)
        {
            MarkUnpromoted(instance);
        }

        if (Roles.NodeOf(instance, isCurrent: false) is not { } chosen)
        {
            return;
        }

        var next = Roles.Of(instance, isCurrent: false);
        switch (next)
        {
            case Role.Started or Role.Unknown:
                // Without a promotion score the priority is -1, so the instance is promoted only if a constraint raises
                // it.
                instance.Priority = PromotionScores.Of(run, instance, chosen) ?? -1;
                break;
            case Role.Unpromoted or Role.Stopped:
                instance.Priority = Scores.MinusInfinity;
                break;
        }

        AddLocations(instance, instance.Locations, chosen);
        AddLocations(instance, clone.Locations, chosen);
        foreach (var colocation in ColocationLists.AsDependent(instance))
        {
            ColocationScores.Apply(run, instance, colocation.Primary, colocation);
        }

        instance.PromotionPriority = next == Role.Promoted ? Scores.Infinity : instance.Priority;
    }

    private static void MarkUnpromoted(PolicyResource resource)
    {
        if (resource.Role == Role.Started)
        {
            resource.Role = Role.Unpromoted;
        }

        foreach (var child in resource.Children)
        {
            MarkUnpromoted(child);
        }
    }

    private static void AddLocations(PolicyResource instance, List<PolicyLocation> locations, PolicyNode chosen)
    {
        foreach (var location in locations)
        {
            if (location.Role != Role.Promoted)
            {
                continue;
            }

            foreach (var (node, score) in location.Nodes)
            {
                if (node == chosen)
                {
                    instance.Priority = Scores.Add(instance.Priority, score);
                    break;
                }
            }
        }
    }

    // Sorts the instances by promotion priority. From here on, the clone's score table holds scores for the promoted
    // role: each instance's priority and the scores of that role's colocations are added to it.
    private static void Sort(PolicyRun run, PolicyResource clone)
    {
        if (clone.Clone!.IsPromotionSorted)
        {
            return;
        }

        clone.Clone.IsPromotionSorted = true;
        clone.IsBeingMerged = true;
        foreach (var instance in clone.Children)
        {
            if (instance.PromotionPriority >= 0 && Roles.NodeOf(instance, isCurrent: false) is { } chosen)
            {
                clone.Allowed.Add(chosen.Index, instance.PromotionPriority);
            }
        }

        foreach (var colocation in ColocationLists.AsDependent(clone))
        {
            if (colocation.DependentRole == Role.Promoted
                && colocation.Score >= Scores.Infinity)
            {
                Merge(run, clone, colocation.Primary, colocation, new ScoreMerge());
            }
        }

        foreach (var colocation in ColocationLists.AsPrimary(clone))
        {
            if (colocation.PrimaryRole == Role.Promoted && DependentScores.HasInfluence(colocation))
            {
                var merge = new ScoreMerge { MustBeUsable = true, OnlyPositive = true };
                Merge(run, clone, colocation.Dependent, colocation, merge);
            }
        }

        foreach (var ticket in clone.Tickets)
        {
            if (ticket.Role == Role.Promoted && !TicketConstraints.IsUsable(ticket))
            {
                Locations.BanEverywhere(run, clone);
                run.ExplainPromotion(
                    clone, null, Cause.TicketLost, Scores.MinusInfinity,
                    $"ticket {ticket.TicketName} is not granted or is in standby, and constraint {ticket.Id} requires the ticket for promotion", ticket.Origin);
            }
        }

        foreach (var instance in clone.Children)
        {
            TakeNodeScore(run, clone, instance);
        }

        clone.IsBeingMerged = false;
        InstanceOrder.Sort(clone.Children, (one, other) => Compare(run, one, other));
    }

    private static void Merge(
        PolicyRun run, PolicyResource clone, PolicyResource source, PolicyColocation colocation, ScoreMerge merge) =>
        clone.Allowed = DependentScores.Merge(
            run, source, clone, clone.Allowed, colocation, DependentScores.FactorOf(colocation), merge);

    private static void TakeNodeScore(PolicyRun run, PolicyResource clone, PolicyResource instance)
    {
        if (!instance.IsManaged && instance.NextRole == Role.Promoted)
        {
            instance.PromotionPriority = Scores.Infinity;
        }
        else if (instance.PromotionPriority >= 0 && Roles.NodeOf(instance, isCurrent: false) is { } chosen
            && clone.Allowed.Has(chosen.Index))
        {
            instance.PromotionPriority = clone.Allowed[chosen.Index];
        }
    }

    private static int Compare(PolicyRun run, PolicyResource one, PolicyResource other)
    {
        var order = other.PromotionPriority.CompareTo(one.PromotionPriority);
        if (order == 0)
        {
            order = Roles.Of(other, isCurrent: true).CompareTo(Roles.Of(one, isCurrent: true));
        }

        return order != 0 ? order : InstanceOrder.Compare(run, one, other);
    }

    private static void Decide(PolicyRun run, PolicyResource clone, PolicyResource instance, ref int count)
    {
        ScoreLines.ShowPromotion(run, instance, Roles.NodeOf(instance, isCurrent: false));
        var node = instance.PromotionPriority >= 0 && (count < clone.Clone!.PromotedMax || !clone.IsManaged)
            ? NodeFor(clone, instance)
            : null;
        if (node is null)
        {
            KeepUnpromoted(instance);
            return;
        }

        if (instance.Role < Role.Promoted && !run.HasQuorum && run.Options.NoQuorum == QuorumPolicy.Freeze)
        {
            KeepUnpromoted(instance);
            return;
        }

        clone.Allowed.SetCount(node.Index, clone.Allowed.CountOn(node.Index) + 1);
        Promote(instance);
        count++;
    }

    // Returns the instance's node if the instance can be promoted there; otherwise null.
    private static PolicyNode? NodeFor(PolicyResource clone, PolicyResource resource)
    {
        foreach (var child in resource.Children)
        {
            if (NodeFor(clone, child) is null)
            {
                return null;
            }
        }

        if (Roles.NodeOf(resource, isCurrent: false) is not { } node)
        {
            return null;
        }

        if (!resource.IsManaged)
        {
            if (Roles.Of(resource, isCurrent: true) != Role.Promoted)
            {
                return null;
            }
        }
        else if (resource.Priority < 0 || !PlacementQueries.CanRun(node))
        {
            return null;
        }

        return !clone.Allowed.Has(node.Index)
            || (resource.IsManaged && clone.Allowed.CountOn(node.Index) >= clone.Clone!.PromotedNodeMax)
            ? null
            : node;
    }

    private static void KeepUnpromoted(PolicyResource resource)
    {
        if (resource.NextRole is Role.Started or Role.Unknown)
        {
            var isPlaced = Roles.NodeOf(resource, isCurrent: false) is not null;
            Assignments.SetNextRole(
                resource, isPlaced ? Role.Unpromoted : Role.Stopped, isPlaced ? "unpromoted instance" : "no node");
        }

        foreach (var child in resource.Children)
        {
            KeepUnpromoted(child);
        }
    }

    private static void Promote(PolicyResource resource)
    {
        if (resource.NextRole is Role.Unknown or Role.Started)
        {
            Assignments.SetNextRole(resource, Role.Promoted, "promoted instance");
        }

        foreach (var child in resource.Children)
        {
            Promote(child);
        }
    }
}
