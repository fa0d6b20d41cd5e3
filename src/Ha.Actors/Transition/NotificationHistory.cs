using System.Collections.Immutable;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Transition;

/// <summary>What the coordinator remembers about clone notifications from one graph to the next.</summary>
internal sealed record NotificationHistory
{
    public static NotificationHistory Empty { get; } = new();

    /// <summary>What pre-notifications have announced and has not happened yet.</summary>
    public ImmutableHashSet<Announcement> Announced { get; init; } = [];

    /// <summary>The post-notifications in the graph that must be sent because of an earlier graph's actions, with the
    /// IDs of those operations that were still running.</summary>
    public ImmutableDictionary<int, ValueList<string>> Owed { get; init; } =
        ImmutableDictionary<int, ValueList<string>>.Empty;

    /// <summary>For each clone, the notify variables from the first plan that contained its current
    /// promotion.</summary>
    public ImmutableDictionary<string, ValueMap<string>> FirstVariables { get; init; } =
        ImmutableDictionary<string, ValueMap<string>>.Empty;

    public NotificationHistory AfterBegin(GraphAction action) => NotificationRules.IsPre(action)
        ? this with { Announced = Announced.Union(Announcement.AllOf(action)) } : this;

    // Once an action has finished, its next occurrence is announced again.
    public NotificationHistory AfterEnd(GraphAction action) => Announced.IsEmpty ? this : this with
    {
        Announced = Announced.Except(Announced.Where(one => one.Subject == action.Node
            && (action.Kind == ActionKind.Fence || (one.CloneId == action.TopLevelId && one.Task == action.Task)))),
    };

    /// <summary>Returns the meta attributes for an action. A promote notification gets the instance lists of the first
    /// plan. Later plans no longer contain the demote, which agents need to distinguish recovery in place from a
    /// switchover.</summary>
    public ValueMap<string> MetaOf(GraphAction action) =>
        action.Task == OperationName.Notify && NotificationRules.TaskOf(action) == OperationName.Promote
        && FirstVariables.TryGetValue(action.TopLevelId, out var first)
        && first.GetValueOrDefault("notify_promote_uname") == action.Meta.GetValueOrDefault("notify_promote_uname")
            ? first.Where(pair => IsInstanceList(pair.Key))
                .Aggregate(action.Meta, (meta, pair) => meta.SetItem(pair.Key, pair.Value))
            : action.Meta;

    private static bool IsInstanceList(string name) => name.StartsWith("notify_", StringComparison.Ordinal)
        && (name.EndsWith("_uname", StringComparison.Ordinal) || name.EndsWith("_resource", StringComparison.Ordinal));
}

/// <summary>The fact that one instance was notified of an upcoming action on one node.</summary>
/// <param name="CloneId">The clone's ID.</param>
/// <param name="Task">The announced action.</param>
/// <param name="Subject">The node of that action; empty if the notification names none.</param>
/// <param name="Key">The notification's action key.</param>
/// <param name="Recipient">The node of the notified instance.</param>
internal sealed record Announcement(string CloneId, string Task, string Subject, string Key, string Recipient)
{
    public static IEnumerable<Announcement> AllOf(GraphAction notification) =>
        NotificationRules.SubjectsOf(notification).DefaultIfEmpty("").Select(subject => new Announcement(
            notification.TopLevelId, NotificationRules.TaskOf(notification), subject, notification.Key,
            notification.Node));
}
