using Ha.Health.Facts;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Health.Sources;

/// <summary>Services that the scheduler counts as running, although a check that used to pass now fails.</summary>
internal static class CheckConditions
{
    public static IEnumerable<Condition> Of(HealthInput input) =>
        !input.View.IsActive ? [] : [.. FailingOnTheirNodes(input), .. RejectingOtherNodes(input.Cib)];

    private static IEnumerable<Condition> FailingOnTheirNodes(HealthInput input) =>
        from planned in input.Plan.Resources
        let id = planned.Id
        where planned.IsWanted && CheckAttributes.Of(input.Cib.Configuration).ContainsKey(id)
        let serving = planned.PromotedOn.IsEmpty ? planned.ActiveOn : planned.PromotedOn
        where !serving.IsEmpty && serving.All(node => IsFailing(input, planned, node))
        let resource = HealthRules.WithLocalResults(input.View, planned, input.Local)
        where !HealthRules.IsDown(input.View, input.Plan, resource, input.Local)
        let reason = LastMonitor(input.Cib, serving[0], id)?.ExitReason is [_, ..] text
            ? text : "its check has not passed since it failed"
        select ResourceConditions.Down.Of(
            id, $"{id} runs on {CauseText.Join(serving)}, but is down, because {reason}", $"ha logs {id}") with
        {
            Trigger = $"{id}@{serving[0]}", FailedAt = CheckRecord.Of(input.Cib, id)!.FailedAt,
        };

    // Without a monitor nothing runs the check, and a monitor that succeeds is newer than the record. After a start or
    // a probe, the first monitor is still to come.
    private static bool IsFailing(HealthInput input, ResourcePlan resource, string node) =>
        CheckRecord.IsFailing(input.Cib, node, resource.Id)
        && !HealthRules.IsUnmonitored(input.Cib, input.Plan, resource)
        && (LastMonitor(input.Cib, node, resource.Id) is { } monitor
            ? monitor.Status == OperationStatus.Pending || !HasSucceeded(monitor) : !input.IsSettled);

    // A status from 400 to 499 moves nothing, because it may be meant only for the nodes.
    private static IEnumerable<Condition> RejectingOtherNodes(Cib cib) =>
        from endpoint in ServiceEndpoint.AllOf(cib.Configuration).Values
        let run = RemoteChecks.RunOf(cib, endpoint)
        where run is not null && RemoteChecks.Of(cib, endpoint).State == RemoteChecks.NotVerified
            && LastMonitor(cib, run.Node, endpoint.Resource) is { } monitor && HasSucceeded(monitor)
        from one in RemoteChecks.ResultsOf(cib, endpoint, run)
            .Where(checker => checker.Result?.Stage == RemoteChecks.Rejected).Take(1)
        select ServiceConditions.Unreachable.Of(
            endpoint.Resource,
            $"{endpoint.Resource} runs on {run.Node}, but rejects the check from {one.Node}, which used to pass: {one.Result!.Reason}.",
            $"Connect to {endpoint.Target} from a client, and correct the service's access rules or rate limits.");

    private static bool HasSucceeded(HistoryEntry monitor) =>
        monitor is { Status: OperationStatus.Done, ExitCode: OcfExit.Ok or OcfExit.RunningPromoted };

    private static HistoryEntry? LastMonitor(Cib cib, string node, string id) => (
        from history in cib.Status.Find(node)?.History ?? []
        where InstanceId.ResourceOf(history.ResourceId) == id
        from entry in history.Entries
        where entry is { Interval.Ticks: > 0, Status: not OperationStatus.Cancelled }
        select entry).MaxBy(entry => (entry.LastChange, entry.CallId));
}
