using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Creates the notify actions for the individual instances of a clone.</summary>
internal static class NotifyActions
{
    public static void Create(PolicyRun run, PolicyResource resource, NotifyData notice)
    {
        if (resource.Children.Count > 0)
        {
            foreach (var child in resource.Children)
            {
                Create(run, child, notice);
            }

            return;
        }

        for (var index = 0; index < resource.Actions.Count; index++)
        {
            var action = resource.Actions[index];
            if (!action.IsOptional && action.Node is not null
                && action.Task is Tasks.Start or Tasks.Stop or Tasks.Promote or Tasks.Demote)
            {
                AddVariables(notice, action);
            }
        }

        // Stop notifications are created even if no instance has a stop of its own, because fencing can imply a stop.
        var isNeeded = notice.Task switch
        {
            Tasks.Start => notice.Starting.Count > 0,
            Tasks.Promote => notice.Promoting.Count > 0,
            Tasks.Demote => notice.Demoting.Count > 0,
            _ => true,
        };
        if (!isNeeded)
        {
            return;
        }

        if (notice.Task is Tasks.Stop or Tasks.Demote)
        {
            CreateForStopOrDemote(run, resource, notice);
        }
        else
        {
            CreateForStartOrPromote(run, resource, notice);
        }
    }

    private static void CreateForStopOrDemote(PolicyRun run, PolicyResource resource, NotifyData notice)
    {
        if (resource.Role == Role.Stopped)
        {
            return;
        }

        foreach (var node in resource.ActiveOn)
        {
            var stop = ActionTable.FindTask(resource, Tasks.Stop, node);
            if (stop is { IsPseudo: true } && (node.IsUnclean || node.IsToBeFenced))
            {
                continue;
            }

            Add(run, resource, node, notice, notice.Pre, notice.PreDone);
            if (notice.Task == Tasks.Demote || stop is null || stop.IsOptional)
            {
                AddPostNotification(run, resource, node, notice);
            }
        }
    }

    private static void CreateForStartOrPromote(PolicyRun run, PolicyResource resource, NotifyData notice)
    {
        if (resource.NextRole == Role.Stopped || resource.AssignedTo is not { } node)
        {
            return;
        }

        // An instance whose start is unrunnable will not be there to receive the notification.
        var start = ActionTable.FindTask(resource, Tasks.Start);
        if (start is { IsOptional: false, IsRunnable: false })
        {
            return;
        }

        if (notice.Task != Tasks.Start || start is null || start.IsOptional)
        {
            Add(run, resource, node, notice, notice.Pre, notice.PreDone);
        }

        AddPostNotification(run, resource, node, notice);
    }

    private static PolicyAction? Add(
        PolicyRun run, PolicyResource resource, PolicyNode node, NotifyData notice, PolicyAction? point,
        PolicyAction? done)
    {
        if (point is null || !node.IsOnline || !point.IsRunnable)
        {
            return null;
        }

        var key = Notifications.Key(resource, point.Meta!["notify_type"], point.Meta["notify_operation"]);
        var call = ActionTable.Get(run, resource, key, Tasks.Notify, node, point.IsOptional);
        foreach (var (name, value) in point.Meta)
        {
            call.SetMeta(name, value);
        }

        AddVariables(notice, call);
        ActionTable.Order(point, call, OrderKind.Ordered);
        if (done is not null)
        {
            ActionTable.Order(call, done, OrderKind.Ordered);
        }

        return call;
    }

    private static void AddPostNotification(PolicyRun run, PolicyResource resource, PolicyNode node, NotifyData notice)
    {
        var call = Add(run, resource, node, notice, notice.Post, notice.PostDone);
        if (call is not null)
        {
            call.Priority = Scores.Infinity;
        }

        if (notice.PostDone is not { } done)
        {
            return;
        }

        // Recurring monitors start only after all post notifications are done.
        foreach (var action in resource.Actions)
        {
            if (action.IntervalMs > 0 && !action.Is(Tasks.Cancel))
            {
                ActionTable.Order(done, action, OrderKind.Ordered);
            }
        }
    }

    private static void AddVariables(NotifyData notice, PolicyAction action) =>
        action.SetMeta(notice.PrefixedVariables);
}
