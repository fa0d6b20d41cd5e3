using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Adds a group's implicit orderings: members start in sequence and stop in reverse order.</summary>
internal static class GroupConstraints
{
    private const OrderKind Follows = OrderKind.FirstImpliesThen | OrderKind.UnrunnableFirstBlocks;

    public static void Add(PolicyRun run, PolicyResource group)
    {
        InternalConstraints.Order(
            run, group, Tasks.Stop, group, Tasks.Stopped, OrderKind.UnrunnableFirstBlocks);
        InternalConstraints.Order(run, group, Tasks.Stopped, group, Tasks.Start, OrderKind.Ordered);
        InternalConstraints.Order(
            run, group, Tasks.Start, group, Tasks.Started, OrderKind.UnrunnableFirstBlocks);

        var shape = new GroupOptions(
            IsOrdered: BooleanText.Parse(group.Meta.GetValueOrDefault("ordered"), otherwise: true),
            IsPromotable: group.Top().IsPromotable);
        PolicyResource? previous = null;
        PolicyResource? lastActive = null;
        foreach (var member in group.Children)
        {
            InternalConstraints.AddFor(run, member);
            OrderWithGroup(run, group, member, previous is null, shape);
            OrderWithPrevious(run, group, member, previous, shape);
            if (member.ActiveOn.Count > 0)
            {
                // A partially active group also stops in reverse order, skipping its inactive members.
                if (shape.IsOrdered && previous is { ActiveOn.Count: 0 } && lastActive is { ActiveOn.Count: > 0 })
                {
                    InternalConstraints.Order(
                        run, member, Tasks.Stop, lastActive, Tasks.Stop, OrderKind.Ordered);
                }

                lastActive = member;
            }

            previous = member;
        }
    }

    private static void OrderWithGroup(
        PolicyRun run, PolicyResource group, PolicyResource member, bool isFirst, GroupOptions shape)
    {
        const OrderKind Completes =
            OrderKind.UnrunnableFirstBlocks | OrderKind.FirstImpliesThen | OrderKind.FirstImpliesThenGraphed;
        var beginKind = OrderKind.ThenImpliesFirstGraphed | (isFirst && shape.IsOrdered ? OrderKind.Ordered : 0);
        var endKind = isFirst && shape.IsOrdered ? OrderKind.FirstImpliesThen : OrderKind.FirstImpliesThenGraphed;
        if (shape.IsPromotable)
        {
            InternalConstraints.Order(run, group, Tasks.Demote, member, Tasks.Demote, beginKind);
            InternalConstraints.Order(run, member, Tasks.Demote, group, Tasks.Demoted, endKind);
            InternalConstraints.Order(run, member, Tasks.Promote, group, Tasks.Promoted, Completes);
            InternalConstraints.Order(
                run, group, Tasks.Promote, member, Tasks.Promote, OrderKind.ThenImpliesFirstGraphed);
        }

        InternalConstraints.Order(run, group, Tasks.Stop, member, Tasks.Stop, beginKind);
        InternalConstraints.Order(run, member, Tasks.Stop, group, Tasks.Stopped, endKind);
        InternalConstraints.Order(
            run, group, Tasks.Start, member, Tasks.Start, OrderKind.ThenImpliesFirstGraphed);
        InternalConstraints.Order(run, member, Tasks.Start, group, Tasks.Started, Completes);
    }

    private static void OrderWithPrevious(
        PolicyRun run, PolicyResource group, PolicyResource member, PolicyResource? previous, GroupOptions shape)
    {
        if (!shape.IsOrdered)
        {
            const OrderKind WithGroup = Follows | OrderKind.ThenImpliesFirstGraphed;
            InternalConstraints.Order(run, group, Tasks.Start, member, Tasks.Start, WithGroup);
            if (shape.IsPromotable)
            {
                InternalConstraints.Order(run, group, Tasks.Promote, member, Tasks.Promote, WithGroup);
            }

            return;
        }

        if (previous is null)
        {
            return;
        }

        InternalConstraints.Order(run, previous, Tasks.Start, member, Tasks.Start, Follows);
        InternalConstraints.Order(
            run, member, Tasks.Stop, previous, Tasks.Stop, OrderKind.Ordered | OrderKind.IntermediateStop);

        // If an inactive member (such as a newly inserted one) precedes an active member, the active member must stop
        // before the inactive one starts.
        if (member.ActiveOn.Count > 0 && previous.ActiveOn.Count == 0)
        {
            InternalConstraints.Order(run, member, Tasks.Stop, previous, Tasks.Start,
                OrderKind.ThenImpliesFirst | OrderKind.UnrunnableFirstBlocks);
        }

        if (shape.IsPromotable)
        {
            InternalConstraints.Order(run, previous, Tasks.Promote, member, Tasks.Promote, Follows);
            InternalConstraints.Order(run, member, Tasks.Demote, previous, Tasks.Demote, OrderKind.Ordered);
        }
    }

    private readonly record struct GroupOptions(bool IsOrdered, bool IsPromotable);
}
