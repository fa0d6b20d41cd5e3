using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Creates the pseudo-actions for clone notifications. They mark the beginning and end of the pre and post
/// notifications around each start, stop, promote and demote of a clone. Source: Pacemaker Administration, "Clone
/// resource agent requirements".</summary>
internal static class Notifications
{
    public static void AddStartAndStop(
        PolicyRun run, PolicyResource clone, PolicyAction start, PolicyAction started, PolicyAction stop,
        PolicyAction stopped)
    {
        if (clone.Clone is not { IsNotifying: true })
        {
            return;
        }

        var notifications = Of(clone);
        notifications.Start ??= Add(run, clone, Tasks.Start, start, started);
        if (notifications.Stop is null)
        {
            notifications.Stop = Add(run, clone, Tasks.Stop, stop, stopped);
            ActionTable.Order(notifications.Stop.PostDone!, notifications.Start.Pre!, OrderKind.Ordered);
        }
    }

    public static void AddPromote(PolicyRun run, PolicyResource clone, PolicyAction promote, PolicyAction promoted)
    {
        if (clone.Clone is { IsNotifying: true })
        {
            Of(clone).Promote ??= Add(run, clone, Tasks.Promote, promote, promoted);
        }
    }

    public static void AddDemote(PolicyRun run, PolicyResource clone, PolicyAction demote, PolicyAction demoted)
    {
        if (clone.Clone is not { IsNotifying: true })
        {
            return;
        }

        var notifications = Of(clone);
        if (notifications.Demote is not null)
        {
            return;
        }

        notifications.Demote = Add(run, clone, Tasks.Demote, demote, demoted);
        if (notifications is { Promote: { } promote, Start: { } start, Stop: { } stop })
        {
            ActionTable.Order(stop.PostDone!, promote.Pre!, OrderKind.Ordered);
            ActionTable.Order(start.PostDone!, promote.Pre!, OrderKind.Ordered);
            ActionTable.Order(notifications.Demote.PostDone!, promote.Pre!, OrderKind.Ordered);
            ActionTable.Order(notifications.Demote.PostDone!, start.Pre!, OrderKind.Ordered);
            ActionTable.Order(notifications.Demote.PostDone!, stop.Pre!, OrderKind.Ordered);
        }
    }

    private static CloneNotifyData Of(PolicyResource clone)
    {
        if (clone.Notifications is CloneNotifyData notices)
        {
            return notices;
        }

        notices = new CloneNotifyData();
        clone.Notifications = notices;
        return notices;
    }

    private static NotifyData Add(
        PolicyRun run, PolicyResource owner, string task, PolicyAction? action, PolicyAction? complete)
    {
        var notification = new NotifyData { Task = task };
        if (action is not null)
        {
            notification.Pre = AddPseudoAction(run, owner, action, Tasks.Notify, "pre", "pre", task);
            notification.PreDone = AddPseudoAction(run, owner, action, Tasks.Notified, "confirmed-pre", "pre", task);
            notification.Pre.IsRunnable = true;
            notification.PreDone.IsRunnable = true;
            ActionTable.Order(notification.Pre, notification.PreDone, OrderKind.Ordered);
            ActionTable.Order(notification.PreDone, action, OrderKind.Ordered);
        }

        if (complete is not null)
        {
            notification.Post = AddPseudoAction(run, owner, complete, Tasks.Notify, "post", "post", task);
            notification.PostDone = AddPseudoAction(run, owner, complete, Tasks.Notified, "confirmed-post", "post", task);
            foreach (var point in (ReadOnlySpan<PolicyAction>)[notification.Post, notification.PostDone])
            {
                point.Priority = Scores.Infinity;
                point.IsRunnable = complete.IsRunnable;
            }

            ActionTable.Order(complete, notification.Post, OrderKind.FirstImpliesThen);
            ActionTable.Order(notification.Post, notification.PostDone, OrderKind.FirstImpliesThen);
        }

        if (notification is { PreDone: { } beforeDone, Post: { } after })
        {
            ActionTable.Order(beforeDone, after, OrderKind.Ordered);
        }

        return notification;
    }

    private static PolicyAction AddPseudoAction(
        PolicyRun run, PolicyResource owner, PolicyAction about, string task, string keyType, string type,
        string operation)
    {
        var key = Key(owner, keyType, about.Task);
        var point = ActionTable.Get(run, owner, key, task, null, about.IsOptional);
        point.IsPseudo = true;
        point.SetMeta("notify_key_type", keyType);
        point.SetMeta("notify_key_operation", about.Task);
        point.SetMeta("notify_type", type);
        point.SetMeta("notify_operation", operation);
        return point;
    }

    public static string Key(PolicyResource resource, string type, string operation) =>
        string.Concat(resource.Id, "_", type, "_notify_") + operation + "_0";

    /// <summary>Schedules a post-stop notification for an instance that was stopped by fencing its node. The other
    /// instances receive it right after the fencing, because other resources may be unable to stop until it is
    /// handled.</summary>
    public static void AddAfterFencing(
        PolicyRun run, PolicyResource resource, PolicyAction stop, PolicyAction fencing)
    {
        var notification = Add(run, resource, Tasks.Stop, null, fencing);
        NotifyVariables.Collect(resource, notification, withActions: false);
        notification.Variables["stop_resource"] = resource.Id;
        notification.Variables["stop_uname"] = stop.Node?.Name ?? "";
        NotifyActions.Create(run, resource.Top(), notification);
    }

    /// <summary>Creates the notify actions for all clones. This runs last, because the notifications describe the final
    /// set of actions.</summary>
    public static void Finish(PolicyRun run)
    {
        foreach (var resource in run.Resources)
        {
            Finish(run, resource);
        }
    }

    private static void Finish(PolicyRun run, PolicyResource resource)
    {
        if (resource.Bundle?.Child is { } child)
        {
            Finish(run, child);
        }

        if (resource.Notifications is not CloneNotifyData notices)
        {
            return;
        }

        foreach (var notice in (ReadOnlySpan<NotifyData?>)[notices.Start, notices.Stop, notices.Promote,
            notices.Demote])
        {
            if (notice is not null)
            {
                NotifyVariables.Collect(resource, notice, withActions: true);
                NotifyVariables.Add(run, resource, notice);
                NotifyActions.Create(run, resource, notice);
            }
        }
    }
}
