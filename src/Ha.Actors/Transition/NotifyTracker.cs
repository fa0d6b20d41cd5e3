using System.Collections.Immutable;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Transition;

/// <summary>Tracks clone notifications across scheduler runs: which pre-notifications were sent and which
/// post-notifications are outstanding. A plan contains a notification only while it contains the related action, so the
/// plan alone cannot trigger a post-notification. Only the coordinator holds this state, and a new coordinator sends
/// the pre-notifications again.</summary>
public sealed record NotifyTracker
{
    private const string Notify = "notify";
    private const string Promoted = "notify_promote_uname";

    /// <summary>The state in which no notification has been sent.</summary>
    public static NotifyTracker Empty { get; } = new();

    /// <summary>The pre-notifications that were sent, identified by action, node and notify variables.</summary>
    private ImmutableHashSet<string> Sent { get; init; } = [];

    /// <summary>The actions that were started and are not known to have finished, by resource, key and node.</summary>
    private ImmutableHashSet<string> Begun { get; init; } = [];

    /// <summary>The post-notifications that wait for their actions to finish, by resource, key and node.</summary>
    private ImmutableSortedDictionary<string, PendingNotification> Pending { get; init; } =
        ImmutableSortedDictionary.Create<string, PendingNotification>(StringComparer.Ordinal);

    /// <summary>For each resource, the notify variables from the first plan that contained its current
    /// promotion.</summary>
    private ImmutableSortedDictionary<string, ValueMap<string>> FirstVariables { get; init; } =
        ImmutableSortedDictionary.Create<string, ValueMap<string>>(StringComparer.Ordinal);

    /// <summary>The post-notifications whose actions have finished. Each must be sent once.</summary>
    public ImmutableList<GraphAction> Due { get; private init; } = [];

    /// <summary>True if no post-notification is pending or due.</summary>
    public bool IsEmpty => Pending.IsEmpty && Due.IsEmpty;

    /// <summary>Updates the state from a new plan and its CIB. A post-notification becomes due when its actions have
    /// finished.</summary>
    public NotifyTracker Update(Plan plan, Cib cib)
    {
        var notifications = plan.Graph.Actions
            .Where(action => action is { Kind: ActionKind.Operation, Task: Notify })
            .ToList();
        if (notifications.Count == 0 && IsEmpty)
        {
            return Sent.IsEmpty && Begun.IsEmpty ? this : Empty;
        }

        var planned = plan.Graph.Actions
            .Where(IsRealAction)
            .Select(KeyOf)
            .ToHashSet(StringComparer.Ordinal);
        var ended = Begun.Where(place => !planned.Contains(place)).ToImmutableHashSet();
        var pending = Pending.ToBuilder();
        foreach (var notice in notifications.Where(notice => !IsPreNotification(notice)))
        {
            var steps = AwaitedActions(plan.Graph, notice);
            var place = KeyOf(notice);
            pending[place] = pending.TryGetValue(place, out var known)
                ? known with { Steps = known.Steps.Union(steps) }
                : new PendingNotification(notice with { Inputs = [] }, steps, false);
        }

        var due = Due.RemoveAll(call => IsUnmanaged(cib, call));
        foreach (var (place, notice) in pending.ToList())
        {
            var next = new PendingNotification(
                notice.Call, notice.Steps.Where(planned.Contains).ToImmutableHashSet(),
                notice.HasHappened || notice.Steps.Overlaps(ended));
            pending[place] = next;
            if (next.Steps.IsEmpty)
            {
                pending.Remove(place);
                due = next.HasHappened && IsJoined(cib, next.Call.Node) && !IsUnmanaged(cib, next.Call)
                    ? due.Add(next.Call) : due;
            }
        }

        // When an action on a resource finishes, forget that resource's pre-notifications, so that they are sent again
        // before its next action.
        var over = ended.Select(ResourceOfKey).ToHashSet(StringComparer.Ordinal);
        return this with
        {
            Sent = over.Count == 0 ? Sent : Sent.Where(signature => !over.Contains(ResourceOfKey(signature)))
                .ToImmutableHashSet(),
            Begun = Begun.Except(ended),
            Pending = pending.ToImmutable(),
            Due = due,
            FirstVariables = FirstOf(notifications),
        };
    }

    /// <summary>Returns a promote notification with the notify variables from the first plan that contained the
    /// promotion. Later plans no longer contain the demote, which agents need to distinguish recovery in place from a
    /// switchover. Other actions are returned unchanged.</summary>
    public GraphAction WithOriginalVariables(GraphAction action) =>
        action.Task == Notify && action.Meta.GetValueOrDefault("notify_operation") == "promote"
        && FirstVariables.TryGetValue(WithoutInstance(action.ResourceId), out var variables)
            ? action with
            {
                Meta = variables.Where(pair => IsInstanceList(pair.Key))
                    .Aggregate(action.Meta, (meta, pair) => meta.SetItem(pair.Key, pair.Value)),
            }
            : action;

    private ImmutableSortedDictionary<string, ValueMap<string>> FirstOf(List<GraphAction> notifications)
    {
        var first = FirstVariables;
        foreach (var notice in notifications)
        {
            var resource = WithoutInstance(notice.ResourceId);
            if (!first.TryGetValue(resource, out var known)
                || known.GetValueOrDefault(Promoted) != notice.Meta.GetValueOrDefault(Promoted))
            {
                first = first.SetItem(resource, notice.Meta);
            }
        }

        return first;
    }

    private static bool IsInstanceList(string name) => name.StartsWith("notify_", StringComparison.Ordinal)
        && (name.EndsWith("_uname", StringComparison.Ordinal) || name.EndsWith("_resource", StringComparison.Ordinal));

    /// <summary>Returns true for a pre-notification that was sent and has finished, so the actions that depend on it
    /// may proceed.</summary>
    public bool IsFinishedPreNotification(GraphAction action) =>
        action is { Kind: ActionKind.Operation, Task: Notify, Hold: "" } && IsPreNotification(action)
        && Sent.Contains(SignatureOf(action));

    /// <summary>Returns true for a notification that must not be sent directly from the plan. Post-notifications are
    /// sent through <see cref="Due"/>, and pre-notifications only if the plan has an operation for the
    /// resource.</summary>
    public static bool IsLeftOut(GraphAction action, Plan plan) =>
        action is { Kind: ActionKind.Operation, Task: Notify }
        && (!IsPreNotification(action)
            || !plan.Graph.Actions.Any(step => step.Kind == ActionKind.Operation && IsRealAction(step)
            && step.Interval == TimeSpan.Zero && WithoutInstance(step.ResourceId) == WithoutInstance(
                action.ResourceId)));

    /// <summary>Returns true if an operation must wait because notifications for its resource are due or still
    /// running.</summary>
    public bool IsHeld(GraphAction action, Cib cib) =>
        action is { Kind: ActionKind.Operation, Task: not Notify }
        && (Due.Any(call => WithoutInstance(call.ResourceId) == WithoutInstance(action.ResourceId))
            || IsNotifying(cib, WithoutInstance(action.ResourceId)));

    /// <summary>Records that these actions have been started.</summary>
    public NotifyTracker Begin(IReadOnlyCollection<GraphAction> actions)
    {
        if (actions.Count == 0)
        {
            return this;
        }

        var calls = actions.Where(action => action.Task == Notify).ToList();
        return this with
        {
            Sent = Sent.Union(calls.Where(IsPreNotification).Select(SignatureOf)),
            Due = Due.RemoveAll(call => calls.Exists(begun => KeyOf(begun) == KeyOf(call))),
            Begun = Begun.Union(actions.Where(action => IsRealAction(action) && action.Interval == TimeSpan.Zero)
                .Select(KeyOf)),
        };
    }

    // Returns the real actions that a notification depends on, following inputs through pseudo-actions.
    private static ImmutableHashSet<string> AwaitedActions(TransitionGraph graph, GraphAction notification)
    {
        var steps = ImmutableHashSet.CreateBuilder<string>(StringComparer.Ordinal);
        var seen = new HashSet<int>();
        var open = new Stack<int>(notification.Inputs);
        while (open.TryPop(out var number))
        {
            if (!seen.Add(number))
            {
                continue;
            }

            var action = graph.Actions[number];
            if (IsRealAction(action))
            {
                steps.Add(KeyOf(action));
            }
            else if (action.Kind == ActionKind.Pseudo)
            {
                foreach (var input in action.Inputs)
                {
                    open.Push(input);
                }
            }
        }

        return steps.ToImmutable();
    }

    private static bool IsRealAction(GraphAction action) =>
        action.Kind == ActionKind.Fence || action is { Kind: ActionKind.Operation, Task: not Notify };

    private static bool IsNotifying(Cib cib, string resource) => cib.Status.Nodes.Any(node => IsJoined(cib, node.Name)
        && node.History.Any(history => WithoutInstance(history.ResourceId) == resource
            && history.Entries.Any(entry => entry is { Status: OperationStatus.Pending, Operation: Notify })));

    private static bool IsJoined(Cib cib, string node) =>
        cib.Status.Find(node) is { IsMember: true, IsProcessUp: true, Join: "member" };

    // Maintenance mode also suppresses a resource's notifications.
    private static bool IsUnmanaged(Cib cib, GraphAction call) =>
        MaintenanceRules.IsUnmanaged(cib, call.ResourceId, call.Node);

    private static bool IsPreNotification(GraphAction notification) => notification.Meta.GetValueOrDefault("notify_type") == "pre";

    private static string KeyOf(GraphAction action) => $"{WithoutInstance(action.ResourceId)} {action.Key} {action.Node}";

    private static string ResourceOfKey(string place) => place[..place.IndexOf(' ', StringComparison.Ordinal)];

    private static string SignatureOf(GraphAction action) => KeyOf(action) + string.Concat(action.Meta
        .Where(pair => pair.Key.StartsWith("notify_", StringComparison.Ordinal))
        .Select(pair => $" {pair.Key}={pair.Value}"));

    private static string WithoutInstance(string resource)
    {
        var colon = resource.IndexOf(':', StringComparison.Ordinal);
        return colon < 0 ? resource : resource[..colon];
    }
}

/// <summary>A post-notification that waits for its actions to finish.</summary>
/// <param name="Call">The notification, with the variables of the plan in which it first appeared.</param>
/// <param name="Steps">The actions that are still planned or running.</param>
/// <param name="HasHappened">True if at least one action has finished, so there is something to report.</param>
internal sealed record PendingNotification(GraphAction Call, ImmutableHashSet<string> Steps, bool HasHappened);
