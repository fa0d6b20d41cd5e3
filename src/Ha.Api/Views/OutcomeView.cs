using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.Health.Sources;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy;
using Ha.Resources.Agents.Vip.Bgp;

namespace Ha.Api.Views;

/// <summary>Checks whether a change has had the requested effect, once the cluster is idle.</summary>
internal static class OutcomeView
{
    /// <summary>Returns the resources that did not reach the state that the change requested.</summary>
    /// <param name="change">The committed change.</param>
    /// <param name="before">The CIB before the change.</param>
    /// <param name="after">The CIB of the idle cluster.</param>
    /// <param name="now">The current time in Unix seconds.</param>
    public static IReadOnlyList<FailedResourceReply> Failures(CibChange change, Cib before, Cib after, long now)
    {
        if (FailuresOfRequest(change, after) is [_, ..] refused)
        {
            return refused;
        }

        var named = NamedResource(change);
        var all = after.Configuration.Resources.SelectMany(ResourceTree.Of).ToList();
        var ids = all.Where(one => one.Id == named).SelectMany(ResourceTree.Of).Select(one => one.Id).ToList();
        var isByRole = all.Exists(one => one.Id == named && one is Clone { IsPromotable: true });
        var earlier = new Lazy<Plan>(() => PolicyEngine.Plan(before, now));
        ValueList<string> PlacesOf(ResourcePlan resource) => isByRole ? resource.PromotedOn : resource.ActiveOn;
        ValueList<string> EarlierPlacesOf(ResourcePlan resource) =>
            earlier.Value.Resources.FirstOrDefault(one => one.Id == resource.Id) is { } old ? PlacesOf(old) : [];

        // Not checked after a start, because an agent may set its promotion score only when the cluster is idle.
        string? ProblemOfPromoted(ResourcePlan resource) => HealthRules.LacksPromotion(resource)
            && earlier.Value.Resources.Any(one => one.Id == resource.Id && !one.PromotedOn.IsEmpty)
                ? "is not promoted on any node" : null;

        string? ProblemOf(ResourcePlan resource) => change switch
        {
            CibChange.SetMeta { Name: "target-role", Value: "Stopped" } =>
                resource.ActiveOn.IsEmpty ? null : "did not stop",
            CibChange.SetMeta { Name: RestartRequests.Attribute }
                when !resource.IsManaged || (!resource.IsWanted && resource.Id == named)
                    || (!resource.ActiveOn.IsEmpty && IsUntouched(resource.Id, before, after)) =>
                "was not restarted",

            // Nothing has failed, so the resource that this one depends on was stopped on purpose or is reported
            // itself.
            CibChange.Cleanup when !FailCounts.Of(after).Any()
                && resource.Code is Cause.GroupPredecessor or Cause.ColocationWith or Cause.PartnerCannotStart => null,
            CibChange.SetMeta { Name: "target-role" or RestartRequests.Attribute } or CibChange.Cleanup =>
                ProblemOfRunning(resource),
            CibChange.SetConfiguration => !resource.IsManaged ? null : ProblemOfRunning(resource)
                ?? (resource.Code is Cause.NoPromotionScore or Cause.PromotionScoreNegative
                    ? null : ProblemOfPromoted(resource)),
            CibChange.RequestMove when !resource.IsWanted => null,
            CibChange.RequestMove { ToNode: { } to } => PlacesOf(resource).Contains(to) ? null : $"did not move to {to}",
            CibChange.RequestMove => ProblemOfRunning(resource) ?? ProblemOfPromoted(resource)
                ?? (PlacesOf(resource) == EarlierPlacesOf(resource) ? "did not move" : null),
            CibChange.SetAttribute { Name: AttributeName.Standby, Value: not null } drain
                when resource.ActiveOn.Contains(drain.Node) => $"is still active on {drain.Node}",
            CibChange.SetAttribute { Name: AttributeName.Standby, Value: not null } => ProblemOfPromoted(resource),
            _ when FencedBy(change) is { } node && EarlierPlacesOf(resource).Contains(node)
                && !all.Exists(one => one.Id == resource.Id && one is Primitive { IsFencingDevice: true }) =>
                ProblemOfRunning(resource),
            _ => null,
        };

        // A change can also stop a resource that it does not name, which then fails to start again. After a drain or
        // a move, an earlier failure on the new node has the same effect.
        var known = change is CibChange.SetAttribute { Name: "standby", Value: not null } or CibChange.RequestMove
            ? [] : FailCounts.Of(before);
        var failed = FailCounts.Of(after).Except(known).Select(one => one.Resource).ToHashSet();
        return
        [
            .. from resource in PolicyEngine.Plan(after, now).Resources
               let problem = (named is null || ids.Contains(resource.Id) ? ProblemOf(resource) : null)
                   ?? (failed.Contains(resource.Id) && (AllowsStarts(change) || !EarlierPlacesOf(resource).IsEmpty)
                       ? ProblemOfRunning(resource) : null)
               where problem is not null
               let setback = change is CibChange.RequestMove ? FailureDuringMove(resource, before, after) : null
               let reason = ReasonOf(resource, change, after, now)
               orderby setback is null
               select new FailedResourceReply(
                   resource.Id, resource.Code, setback ?? $"{resource.Id} {problem}{(reason.Length > 0 ? $" ({reason})" : "")}"),
            .. InterruptionView.Of(before, after),
            .. Unserved(change, after),
        ];
    }

    private static FailedResourceReply[] FailuresOfRequest(CibChange change, Cib after) => change switch
    {
        CibChange.RequestFencing fencing => FailuresOfFencing(fencing.Record, after),
        CibChange.RequestMove move when SwitchoverAnswer.RefusalOf(after, move.ResourceId, move.At) is { } refusal =>
            [new(move.ResourceId, Cause.NotReady, $"the primary has not moved, because {refusal}")],
        _ => [],
    };

    // The service has started, but its clients cannot reach it.
    private static IEnumerable<FailedResourceReply> Unserved(CibChange change, Cib after)
    {
        if (change is not (CibChange.RequestMove or CibChange.SetMeta { Value: "Started" })
            || ServiceSet.Of(after.Configuration, NamedResource(change)!) is not { IsClone: false } set)
        {
            return [];
        }

        var unadvertised =
            from member in set.Members
            from node in after.Status.Nodes
            where RoutedAddressRules.IsUnadvertised(after, member.Id, node.Name)
            select new FailedResourceReply(member.Id, Cause.NotReady, $"{node.Name} does not advertise {member.Id}");
        return ServiceConditions.Unreached(after).Where(one => set.Needs.Concat(set.Followed).Contains(one.Subject))
            .Select(one => new FailedResourceReply(one.Subject, Cause.NotReady, one.Text)).Concat(unadvertised);
    }

    // The resource was started on a node that then turned out not to be ready.
    private static string? ReturnDuringMove(ResourcePlan resource, Cib before, Cib after) => (
        from node in after.Status.Nodes
        where !resource.ActiveOn.Contains(node.Name)
            && node.HistoryOf(resource.Id) != before.Status.Find(node.Name)?.HistoryOf(resource.Id)
        let obstacle = Obstacle.OfReadiness(after, node.Name, resource.Id)
        where obstacle is not null
        select $"{obstacle.Text}. The service is back on {CauseText.Join(resource.ActiveOn)} after an interruption. Repair {node.Name}, then repeat the move")
        .FirstOrDefault();

    // After such a failure the resource is back on its old node, where the plan finds nothing wrong with it.
    private static string? FailureDuringMove(ResourcePlan resource, Cib before, Cib after)
    {
        var node = FailCounts.Of(after).Except(FailCounts.Of(before))
            .FirstOrDefault(one => one.Resource == resource.Id && !resource.ActiveOn.Contains(one.Node)).Node;
        if (node is null || resource.ActiveOn.IsEmpty)
        {
            return resource.ActiveOn.IsEmpty ? null : ReturnDuringMove(resource, before, after);
        }

        var reason = after.Status.Find(node)?.HistoryOf(resource.Id)?.Entries
            .LastOrDefault(entry => entry.ExitReason.Length > 0)?.ExitReason;
        return $"{resource.Id} failed on {node}{(reason is null ? "" : $" ({reason})")} and runs on {CauseText.Join(resource.ActiveOn)} after an interruption. "
            + $"Repair {node}, then run 'ha cleanup {resource.Id}'";
    }

    // The coordinator drops a restart that it cannot carry out, so the idle cluster no longer shows the obstacle.
    private static string ReasonOf(ResourcePlan resource, CibChange change, Cib after, long now) =>
        resource.Text.Length == 0 && change is CibChange.SetMeta { Name: RestartRequests.Attribute }
            ? PolicyEngine.Plan(CibChanges.Apply(after, change).Cib, now).Resources
                .First(one => one.Id == resource.Id).Text
            : resource.Text;

    private static string? NamedResource(CibChange change) => change switch
    {
        CibChange.SetMeta set => set.ResourceId,
        CibChange.RequestMove move => move.ResourceId,
        CibChange.Cleanup cleanup => cleanup.ResourceId,
        _ => null,
    };

    private static string? FencedBy(CibChange change) =>
        (change as CibChange.RequestFencing)?.Record.Target ?? (change as CibChange.ConfirmOff)?.Node;

    private static bool AllowsStarts(CibChange change) =>
        change is CibChange.SetProperty { Name: MaintenanceRules.Option, Value: null }
            or CibChange.SetMeta { Name: "maintenance", Value: null }
            or CibChange.SetAttribute { Name: AttributeName.Standby or AttributeName.Maintenance, Value: null };

    // The coordinator repeats a failed attempt while the node is unclean, so any success counts. A request is canceled
    // if its target reboots and rejoins before the result is committed.
    private static FailedResourceReply[] FailuresOfFencing(FencingRecord request, Cib after) =>
        after.Status.Fencing.SkipWhile(record => record.Id != request.Id)
            .Where(record => record.Target == request.Target).ToList()
            is [{ State: FencingState.Failed, Error: not FencingRecord.JoinedAgain } failed, ..] attempts
        && attempts.TrueForAll(record => record.State == FencingState.Failed)
            ? [new FailedResourceReply(request.Target, Cause.WaitsForFencing, $"fencing of {request.Target} failed ({failed.Error})")]
            : [];

    // True if no operation other than a monitor has run for the resource in between.
    private static bool IsUntouched(string id, Cib before, Cib after)
    {
        IEnumerable<(string Node, HistoryEntry Entry)> Operations(Cib cib) =>
            from node in cib.Status.Nodes
            from history in node.History
            where InstanceId.ResourceOf(history.ResourceId) == id
            from entry in history.Entries
            where entry.Operation != OperationName.Monitor
            select (node.Name, entry);

        return !Operations(after).Except(Operations(before)).Any();
    }

    private static string? ProblemOfRunning(ResourcePlan resource) =>
        resource.IsBlocked ? "is blocked"
        : resource.IsWanted && resource.ActiveOn.IsEmpty ? "is not running"
        : null;
}
