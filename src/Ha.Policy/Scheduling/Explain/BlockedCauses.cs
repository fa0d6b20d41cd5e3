using Ha.Policy.Live;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Explain;

/// <summary>Explains why a resource is blocked.</summary>
internal static class BlockedCauses
{
    /// <summary>Returns the most important cause of the block.</summary>
    public static Why Of(PolicyRun run, PolicyResource resource)
    {
        foreach (var failure in run.Failures)
        {
            if (failure.ResourceId != resource.HistoryId)
            {
                continue;
            }

            var entry = failure.Entry;
            var isStop = entry.Operation == Tasks.Stop;
            var exitReason = entry.ExitReason.Length > 0 ? $": {entry.ExitReason}" : "";
            var text = $"{entry.Operation} failed on {failure.Node.Name}{exitReason}";
            if (isStop && !run.CanFence(failure.Node))
            {
                return new Why(
                    Cause.StopFailedBlocked, $"{text}; nothing can make sure that it is stopped", entry.Origin);
            }

            if (FenceLoopGuard.IsLooping(run, resource, failure.Node))
            {
                return new Why(
                    Cause.StopFailedBlocked,
                    $"{text}; {failure.Node.Name} was fenced for it again and again, which does not help: mend it, then "
                        + $"ha cleanup {resource.Source.Id}",
                    entry.Origin);
            }

            if (FailureSettings.Of(run, resource, entry.Operation, entry.Interval) == FailureResponse.Block)
            {
                return new Why(
                    isStop ? Cause.StopFailedBlocked : Cause.OnFailBlock, text, entry.Origin);
            }
        }

        if (resource.ActiveOn.Count > 1 && resource.MultipleActive == MultipleActive.Block)
        {
            return new Why(
                Cause.ActiveOnSeveral,
                $"it is active on {string.Join(" and ", SchedulerReport.Names(resource.ActiveOn))}, "
                    + "and multiple-active is block",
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
                        $"ticket {ticket.TicketName} is not here, and the loss-policy of {ticket.Id} is freeze",
                        ticket.Origin);
                }
            }
        }

        return new Why(Cause.OnFailBlock, "what it belongs to is blocked");
    }
}
