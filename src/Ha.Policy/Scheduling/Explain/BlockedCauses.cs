using Ha.Policy.Live;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Explain;

/// <summary>Explains why a resource is blocked.</summary>
internal static class BlockedCauses
{
    /// <summary>Returns the most important cause of the block.</summary>
    public static Why Of(PolicyRun run, PolicyResource resource) =>
        OfFailures(run, resource) ?? OfSettings(run, resource);

    private static Why? OfFailures(PolicyRun run, PolicyResource resource)
    {
        foreach (var failure in run.Failures)
        {
            if (failure.ResourceId != resource.HistoryId)
            {
                continue;
            }

            var entry = failure.Entry;
            var isStop = entry.Operation == Tasks.Stop;
            var text = $"its {entry.Operation} operation failed on {failure.Node.Name}{FailureTexts.ExitReasonSuffix(entry)}";
            if (isStop && !run.CanFence(failure.Node))
            {
                return new Why(
                    Cause.StopFailedBlocked,
                    $"{text} and the node cannot be fenced, so the resource may still be running there. Make sure that the resource has stopped, and run 'ha cleanup {resource.Source.Id}'", entry.Origin);
            }

            if (FenceLoopGuard.IsMisconfigured(run, resource, failure.Node))
            {
                return new Why(
                    Cause.StopFailedBlocked,
                    $"{text}, because the agent rejects the resource's parameters. Fencing would not help. Correct the parameters, and the cluster tries again. Or remove the resource, and "
                        + $"run 'ha cleanup {resource.Source.Id}'",
                    entry.Origin);
            }

            if (FenceLoopGuard.IsLooping(run, resource, failure.Node))
            {
                return new Why(
                    Cause.StopFailedBlocked,
                    $"{text}; this failure has already caused fencing twice in a row, so the node is not fenced again and the resource may still be running there. Fix the cause and "
                        + $"run 'ha cleanup {resource.Source.Id}'",
                    entry.Origin);
            }

            if (FailureSettings.Of(run, resource, entry.Operation, entry.Interval) == FailureResponse.Block)
            {
                return new Why(
                    isStop ? Cause.StopFailedBlocked : Cause.OnFailBlock,
                    $"{text} and on-fail is block, so the cluster does not recover the resource. Fix the cause and run 'ha cleanup {resource.Source.Id}'", entry.Origin);
            }
        }

        return null;
    }

    private static Why OfSettings(PolicyRun run, PolicyResource resource)
    {
        if (resource.ActiveOn.Count > 1 && resource.MultipleActive == MultipleActive.Block)
        {
            return new Why(
                Cause.ActiveOnSeveral,
                $"it is active on {CauseText.Join(SchedulerReport.Names(resource.ActiveOn))}, "
                    + "and multiple-active is block, so the cluster leaves it alone. Stop it by hand on all nodes but one, and "
                    + $"run 'ha cleanup {resource.Source.Id}'",
                SettingOrigins.OfMeta(run, resource, "multiple-active"));
        }

        for (var each = resource; each is not null; each = each.Parent)
        {
            foreach (var ticket in each.Tickets)
            {
                if (!TicketConstraints.IsUsable(ticket) && ticket.LossPolicy == "freeze")
                {
                    return new Why(
                        Cause.TicketLost,
                        $"ticket {ticket.TicketName} is not granted or is in standby, and the loss-policy of constraint {ticket.Id} is freeze, so the resource is left as it is",
                        ticket.Origin);
                }
            }
        }

        var member = resource.Parent is { Kind: ResourceKind.Group or ResourceKind.Bundle } whole
            && whole.MultipleActive == MultipleActive.Block
            ? whole.Children.Find(other => other != resource && other.ActiveOn.Count > 1)
            : null;
        var kind = resource.Parent?.Kind switch
        {
            ResourceKind.Group => "group",
            ResourceKind.Bundle => "bundle",
            _ => "clone",
        };
        var cause = member is null
            ? $"a failure has blocked {resource.Id}{(resource.Parent is { } parent ? $" or the {kind} '{parent.Id}' that contains it" : "")} (see the failures in 'ha status')"
            : $"{member.Id}, another member of {(resource.Parent!.Kind == ResourceKind.Group ? "group" : "bundle")} {resource.Parent!.Id}, is active on several nodes and multiple-active is block";
        return new Why(Cause.OnFailBlock, $"{cause}, so the cluster does not start or stop {resource.Id}");
    }
}
