using System.Globalization;
using Ha.Health.Records;
using Ha.InformationBase.Model;

namespace Ha.Health.Alerts;

/// <summary>A cluster event that can trigger an alert.</summary>
/// <param name="Kind">Condition, or one of Pacemaker's kinds: node, fencing, resource or attribute.</param>
/// <param name="Node">The node that the event concerns.</param>
/// <param name="Details">Further environment variables for alert agents, keyed by name without the CRM_alert_
/// prefix.</param>
internal sealed record AlertEvent(string Kind, string Node, ValueMap<string> Details);

/// <summary>Derives alert events from committed changes. Source: "Pacemaker Explained", alerts.</summary>
internal static class AlertChecks
{
    /// <summary>Returns the alert events of a committed change, given the cluster status immediately before and after
    /// it.</summary>
    public static IEnumerable<AlertEvent> Of(CibChange change, Status before, Status after) =>
        change is CibChange.StartEpoch or CibChange.RecordFencing or CibChange.ConfirmOff or CibChange.ReportNode
            ? Of(change, after)
                .Concat(MembersOf(before).Except(MembersOf(after)).Select(node => OfLoss(change, before.Find(node)!)))
                .Concat(MembersOf(after).Except(MembersOf(before)).Select(node => OfReturn(change, node)))
            : change is CibChange.RecordResult result && IsRepeated(result, before) ? []
            : Of(change, after);

    // An executor sends a result again if the epoch ends before the outcome is known, so it can be committed twice.
    private static bool IsRepeated(CibChange.RecordResult result, Status before) =>
        result.Entry.Interval == TimeSpan.Zero && before.Find(result.Node)?.HistoryOf(result.ResourceId) is { } history
        && history.Entries.Any(entry =>
            entry.Status != OperationStatus.Pending && entry.TransitionKey == result.Entry.TransitionKey);

    /// <summary>Returns the previous epoch's coordinator if it is another node and its daemon is still running;
    /// otherwise null.</summary>
    public static string? Predecessor(Status before, Status after, string self) => after.Nodes.FirstOrDefault(node =>
        (node.Id == before.CoordinatorId || node.Name == before.CoordinatorId)
        && node.Name != self && node.IsProcessUp == true)?.Name;

    // A host that was shut down or fenced counts again only when its daemon has joined.
    private static IEnumerable<string> MembersOf(Status status) => status.Nodes
        .Where(node => node is { IsMember: true } and not { Expected: "down", Join: "pending" })
        .Select(node => node.Name);

    private static AlertEvent OfLoss(CibChange change, NodeState before) =>
        change is CibChange.StartEpoch && before is { Expected: "down", Name: var node }
            ? OfNode(node, "lost", $"{node} left the cluster cleanly") : OfNode(before.Name, "lost");

    private static AlertEvent OfReturn(CibChange change, string node) =>
        change is CibChange.StartEpoch start && start.Members.All(member => member.Node != node)
            ? OfNode(node, "member", $"{node} is reachable again, but has not rejoined the cluster yet. Check that ha is running there.") : OfNode(node, "member");

    private static IEnumerable<AlertEvent> Of(CibChange change, Status after) => change switch
    {
        CibChange.RecordFencing done when after.Fencing.FirstOrDefault(one => one.Id == done.RequestId)
            is { } record =>
            [OfFencing(record, done.State == FencingState.Succeeded, done.Error)],
        CibChange.ConfirmOff confirm => [new AlertEvent("fencing", confirm.Node, Map(
            ("task", "off"), ("rc", "0"), ("desc", TextOf(confirm))))],
        CibChange.RecordResult result when !IsExpectedMonitor(result) => [OfResult(result)],
        CibChange.SetProperty { Name: PatchLock.Option } set
            when PatchLock.Parse(set.Value) is { Phase: PatchPhase.Failed } failed =>
            [OfNode(failed.Node, "patch-failed", failed.Failure)],
        CibChange.SetProperty when ConditionChange.Of(change) is { } condition =>
            [ConditionAlerts.Of(condition), .. ConditionAlerts.AsMonitorResult(condition)],
        // Attributes whose names start with # are internal.
        CibChange.SetAttribute set when !set.Name.StartsWith('#') => [new AlertEvent("attribute", set.Node, Map(
            ("attribute_name", set.Name), ("attribute_value", set.Value ?? "")))],
        _ => [],
    };

    /// <summary>True if the alert subscribes to this event. Attributes and conditions must be selected
    /// explicitly.</summary>
    public static bool IsSubscribed(Alert alert, AlertEvent happened) => happened.Kind switch
    {
        "attribute" => alert.Events.Contains("attributes")
            && (alert.Attributes.IsEmpty || alert.Attributes.Contains(happened.Details["attribute_name"])),
        ConditionAlerts.Kind => ConditionAlerts.IsSubscribed(alert, happened),
        "fencing" => alert.Events.IsEmpty || alert.Events.Contains("fencing"),
        var kind => alert.Events.IsEmpty || alert.Events.Contains(kind + "s"),
    };

    /// <summary>Describes a manual confirmation, for its alert and its event.</summary>
    public static string TextOf(CibChange.ConfirmOff confirm) =>
        $"{confirm.Person} manually confirmed that {confirm.Node} is powered off";

    internal static AlertEvent OfNode(string node, string state) => new("node", node, Map(("desc", state)));

    internal static AlertEvent OfNode(string node, string state, string text) =>
        new("node", node, Map(("desc", state), (OutageEvents.TextDetail, text)));

    internal static AlertEvent OfFencing(FencingRecord record, bool isDone, string error) => new(
        "fencing", record.Target, Map(
            ("task", record.Action),
            ("rc", isDone ? "0" : "1"),
            ("desc", $"Operation {record.Action} of {record.Target} by {record.Executor} for {record.Origin}: "
                + (isDone ? "OK" : $"failed: {error}"))));

    internal static AlertEvent OfResult(CibChange.RecordResult result)
    {
        var entry = result.Entry;
        return new AlertEvent("resource", result.Node, Map(
            ("rsc", result.ResourceId),
            ("task", entry.Operation),
            ("interval", Text((long)entry.Interval.TotalMilliseconds)),
            ("rc", Text(entry.ExitCode)),
            ("target_rc", Text(entry.ExpectedExitCode)),
            ("status", Text((int)entry.Status)),
            ("exec_time", Text(entry.ExecTimeMs)),
            ("desc", entry.Status switch
            {
                OperationStatus.Done when entry.ExitCode == entry.ExpectedExitCode => "ok",
                OperationStatus.Done => entry.ExitReason.Length > 0 ? entry.ExitReason : "error",
                OperationStatus.Timeout => "Timed Out",
                _ => entry.ExitReason.Length > 0 ? entry.ExitReason : "error",
            })));
    }

    // A monitor that returns the expected result does not trigger an alert. Neither does a successful probe: every
    // daemon restart probes the running resources, although the scheduler expects "not running".
    private static bool IsExpectedMonitor(CibChange.RecordResult result) => result is
    {
        Failure: null,
        Entry: { Operation: OperationName.Monitor, Status: OperationStatus.Done } entry,
    } && (entry.ExitCode == entry.ExpectedExitCode
        || entry is { Interval.Ticks: 0, ExitCode: 0 or OcfExit.NotRunning or OcfExit.RunningPromoted });

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    internal static ValueMap<string> Map(params (string Name, string Value)[] values) =>
        values.ToValueMap(pair => pair.Name, pair => pair.Value);
}
