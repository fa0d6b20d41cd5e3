using System.Collections.Immutable;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Transition;

/// <summary>Keeps clone notifications correct when one graph replaces another. Pure functions.</summary>
/// <remarks>A plan contains a notification only while it contains the related action. A new graph would therefore
/// repeat the pre-notifications for actions that have not finished, and lack the post-notifications for those that
/// have. Agents cause this case all the time, by setting a promotion score during a start or promotion.</remarks>
internal static class NotificationRules
{
    // The order in which a clone's actions, and so their notifications, happen.
    private static readonly string[] s_tasks =
        [OperationName.Demote, OperationName.Stop, OperationName.Start, OperationName.Promote];

    public static bool IsPre(GraphAction action) =>
        IsNotification(action) && action.Meta.GetValueOrDefault("notify_type") == "pre";

    /// <summary>Returns the action that a notification is about.</summary>
    public static string TaskOf(GraphAction notification) => notification.Meta.GetValueOrDefault("notify_operation") ?? "";

    /// <summary>Returns the nodes of the actions that a notification is about.</summary>
    public static string[] SubjectsOf(GraphAction notification) =>
        (notification.Meta.GetValueOrDefault($"notify_{TaskOf(notification)}_uname") ?? "")
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Turns notifications into pseudo-actions if they were already sent, or are about nothing that the graph
    /// does. Otherwise every plan would send them again.</summary>
    public static (TransitionGraph Graph, NotificationHistory History) SkipNeedless(
        TransitionGraph graph, RunningTransition before, PendingWork pending)
    {
        var notifications = graph.Actions.Where(IsNotification).ToList();
        if (notifications.Count == 0)
        {
            return (graph, NotificationHistory.Empty);
        }

        var changes = RoleChangesOf(graph);
        var actions = graph.Actions.ToArray();
        var announced = before.Notifications.Announced;
        foreach (var notification in notifications.Where(one => pending.IdOf(one) is null || !IsPre(one)))
        {
            var causes = CausesOf(notification, changes);
            if (causes.Count == 0 || (IsPre(notification) && Announcement.AllOf(notification).All(one =>
                announced.Contains(one) || causes.Exists(cause => cause.Kind == ActionKind.Operation
                    && cause.Node == one.Subject && pending.IdOf(cause) is not null))))
            {
                actions[notification.Id] = notification with { Kind = ActionKind.Pseudo };
            }
        }

        var first = before.Notifications.FirstVariables;
        return (graph with { Actions = actions.ToValueList() }, new NotificationHistory
        {
            Announced = announced.Intersect(notifications.Where(IsPre).SelectMany(Announcement.AllOf)),
            FirstVariables = notifications.Where(one => TaskOf(one) == OperationName.Promote)
                .DistinctBy(one => one.TopLevelId).ToImmutableDictionary(
                    one => one.TopLevelId,
                    one => first.ContainsKey(one.TopLevelId) ? before.Notifications.MetaOf(one) : one.Meta),
        });
    }

    /// <summary>Adds the old graph's post-notifications to the new one, if they are running or their actions
    /// have started. The actions that depended on them still do.</summary>
    public static RunningTransition CarryOver(
        RunningTransition before, Cib cib, PendingWork pending, RunningTransition next)
    {
        var posts = before.Graph.Actions
            .Where(action => IsPost(action) && !before.Done.Contains(action.Id) && CanReceive(cib, action))
            .OrderBy(action => Array.IndexOf(s_tasks, TaskOf(action))).ToList();
        if (posts.Count == 0)
        {
            return next;
        }

        var (changes, followers) = (RoleChangesOf(before.Graph), FollowersOf(before.Graph));
        var ids = before.Running.ToDictionary(pair => pair.Value, pair => pair.Key);
        var actions = next.Graph.Actions.ToList();
        var owed = next.Notifications.Owed;
        foreach (var post in posts)
        {
            var causes = CausesOf(post, changes).FindAll(cause => cause.Kind == ActionKind.Fence
                ? cib.Status.Find(cause.Node)?.Expected == "down" : before.Begun.Contains(cause.Id));
            var runningAs = ids.GetValueOrDefault(post.Id) is { } id && pending.Contains(id) ? id : null;
            var isOwed = before.Notifications.Owed.TryGetValue(post.Id, out var awaited) || causes.Count > 0;
            if (runningAs is null && (!isOwed || before.Begun.Contains(post.Id)))
            {
                continue;
            }

            // One notification is enough if the new graph only has the rest of the same actions.
            var call = post with { Meta = before.Notifications.MetaOf(post) };
            var same = runningAs is not null ? null : next.Graph.Actions.FirstOrDefault(other => IsPost(other)
                && other.Key == post.Key && other.Node == post.Node && !owed.ContainsKey(other.Id)
                && !SubjectsOf(other).Except(SubjectsOf(post)).Any());
            var place = same?.Id ?? Append(actions, call, next, followers(post));
            actions[place] = actions[place] with { Meta = call.Meta };
            owed = owed.Add(place, awaited
                .Concat(causes.Select(cause => ids.GetValueOrDefault(cause.Id)).OfType<string>())
                .Where(pending.Contains).Distinct().ToValueList());
            next = runningAs is null ? next : next.Begin(actions[place], runningAs);
        }

        return next with
        {
            Graph = next.Graph with { Actions = actions.ToValueList() },
            Notifications = next.Notifications with { Owed = owed },
        };
    }

    // Appends a post-notification. It follows the clone's appended notifications about earlier actions, and precedes
    // the clone's other operations and the given followers.
    private static int Append(
        List<GraphAction> actions, GraphAction post, RunningTransition next, HashSet<(string, string)> followers)
    {
        var (id, planned) = (actions.Count, next.Graph.Actions.Count);
        for (var index = 0; index < planned; index++)
        {
            var action = actions[index];
            if (action.Kind == ActionKind.Operation && !next.Begun.Contains(index)
                && (action.TopLevelId == post.TopLevelId || followers.Contains((action.ResourceId, action.Task))))
            {
                actions[index] = action with { Inputs = action.Inputs.Add(id) };
            }
        }

        actions.Add(post with
        {
            Id = id,
            Hold = "",
            Inputs = actions.Skip(planned)
                .Where(other => other.TopLevelId == post.TopLevelId && TaskOf(other) != TaskOf(post))
                .Select(other => other.Id).ToValueList(),
        });
        return id;
    }

    // Returns a function that lists the resource and task of all operations that wait for an action.
    private static Func<GraphAction, HashSet<(string, string)>> FollowersOf(TransitionGraph graph)
    {
        var successors = graph.Actions.SelectMany(action => action.Inputs.Select(input => (input, action)))
            .ToLookup(edge => edge.input, edge => edge.action);
        return first =>
        {
            var (seen, open) = (new HashSet<int>(), new Stack<GraphAction>(successors[first.Id]));
            var followers = new HashSet<(string, string)>();
            while (open.TryPop(out var action))
            {
                if (seen.Add(action.Id))
                {
                    followers.Add((action.ResourceId, action.Task));
                    foreach (var successor in successors[action.Id])
                    {
                        open.Push(successor);
                    }
                }
            }

            return followers;
        };
    }

    private static List<GraphAction> RoleChangesOf(TransitionGraph graph) => [.. graph.Actions.Where(action =>
        action.Kind == ActionKind.Fence || (action.Kind == ActionKind.Operation && s_tasks.Contains(action.Task)))];

    // Returns the actions that a notification reports. Fencing implies the demote and the stop on its target.
    private static List<GraphAction> CausesOf(GraphAction notification, List<GraphAction> changes)
    {
        var task = TaskOf(notification);
        return changes.FindAll(action => action.Kind == ActionKind.Fence
            ? task is OperationName.Stop or OperationName.Demote && SubjectsOf(notification).Contains(action.Node)
            : action.TopLevelId == notification.TopLevelId && action.Task == task);
    }

    private static bool IsNotification(GraphAction action) =>
        action is { Kind: ActionKind.Operation, Task: OperationName.Notify };

    private static bool IsPost(GraphAction action) => IsNotification(action) && !IsPre(action);

    // Maintenance mode also suppresses a resource's notifications.
    private static bool CanReceive(Cib cib, GraphAction notification) =>
        cib.Status.Find(notification.Node) is { IsMember: true, IsProcessUp: true, Join: "member" }
        && !MaintenanceRules.IsUnmanaged(cib, notification.ResourceId, notification.Node);
}
