using Ha.Actors.Transition;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Coordination;

/// <summary>The coordinator's decisions other than scheduling, as pure functions: when to plan again, when to plan for
/// an uncommitted entry, and when a requested move is finished.</summary>
/// <remarks>
/// <para>A one-time move ends when the resource has arrived, or when the cluster is idle and the resource has not
/// moved. Otherwise its temporary constraint would pin or ban the resource indefinitely.</para>
/// <para>The move of a promoted role stays in force until the promotion scores agree with it, or for a grace period.
/// Otherwise stale scores would move the role straight back.</para>
/// <para>For an unchanged CIB, a plan is reused only within the same second, or while it is empty and its recheck time
/// has not arrived. Otherwise failure timeouts and date rules would be missed.</para>
/// <para>Only operation intents and history removals may be proposed on the basis of an uncommitted entry. Fencing and
/// the end of a move wait for the commit.</para>
/// </remarks>
public static class CoordinatorRules
{
    /// <summary>The maximum time, counted from the request, for which the move of a promoted role stays in force while
    /// the promotion scores still favor the old node. Agents update their scores at their next monitor.</summary>
    public const long ScoresGraceSeconds = 60;

    /// <summary>Returns the changes that end finished restarts and moves.</summary>
    /// <param name="plan">Returns the plan for this state. It is called only if there is such a request.</param>
    /// <param name="cib">The committed state.</param>
    /// <param name="now">The cluster time in Unix seconds.</param>
    /// <param name="running">The transition in progress. Ending a move aborts it, so that waits for the actions on
    /// the resources that move along.</param>
    public static IEnumerable<CibChange> CompletedRequests(
        Func<Plan> plan, Cib cib, long now, RunningTransition running) =>
        RestartRequests.Of(cib.Configuration).Any() ? RestartRules.Completed(plan(), cib, now)
        : MoveRules.Returns(cib, now).ToList() is [_, ..] returns ? returns
        : cib.Status.Moves.IsEmpty || running.HasActionsToBegin ? [] : EndedMoves(plan(), cib, now);

    /// <summary>Returns the changes that end finished moves: the resource has arrived and will stay without the move,
    /// or the cluster is idle and the resource cannot move.</summary>
    /// <param name="plan">The plan for this state.</param>
    /// <param name="cib">The committed state.</param>
    /// <param name="now">The cluster time in Unix seconds.</param>
    public static IEnumerable<CibChange> EndedMoves(Plan plan, Cib cib, long now)
    {
        // plan.Resources is filled only while a move is requested, so isQuiet is meaningful only inside the loop.
        var isQuiet = plan.IsSettled && plan.Resources.All(resource => resource.InFlight is null);
        foreach (var move in cib.Status.Moves)
        {
            var parts = Primitives(cib, move.ResourceId).ToHashSet(StringComparer.Ordinal);
            var resources = plan.Resources.Where(resource => parts.Contains(resource.Id)).ToList();
            var isByRole = cib.Configuration.Resources.Any(resource =>
                resource.Id == move.ResourceId && resource is Clone { IsPromotable: true });
            var isMigrating =
                plan.Graph.Actions.Any(action => action is { Task: OperationName.Stop, NeedsNewPlan: true }
                && parts.Contains(InstanceId.ResourceOf(action.ResourceId)));
            var arrived = resources.Count > 0 && !isMigrating && resources.All(resource =>
                HasArrived(move, resource, isByRole ? resource.PromotedOn : resource.ActiveOn));
            var isHeld = arrived && isByRole && now < move.At + ScoresGraceSeconds && !StaysPromotedWithoutMove(
                cib, move, parts, now);
            isHeld |= arrived && MoveRules.IsBeingVerified(plan, cib, move, now);
            if (!arrived && isByRole && SwitchoverAnswer.RefusalOf(cib, move.ResourceId, move.At) is { } refusal)
            {
                yield return new CibChange.EndMove(move.ResourceId, refusal);
            }
            else if (!isHeld && (arrived || isQuiet || HasFailedSince(cib, parts, move.At)))
            {
                yield return new CibChange.EndMove(move.ResourceId, arrived ? "it has moved" : "it cannot move");
            }
        }
    }

    /// <summary>Returns the future times at which the grace periods of moves expire.</summary>
    public static IEnumerable<long?> MoveDeadlines(Cib cib, long now) => cib.Status.Moves
        .SelectMany(move => new[] { move.At + ScoresGraceSeconds, MoveRules.Deadline(cib, move) })
        .Where(at => at > now);

    /// <summary>Returns true if the promoted role would stay where it is after the move has ended.</summary>
    private static bool StaysPromotedWithoutMove(Cib cib, MoveRequest move, HashSet<string> parts, long now) =>
        !PolicyEngine.Plan(CibChanges.Apply(cib, new CibChange.EndMove(move.ResourceId, "")).Cib, now, withReasons: false)
            .Graph.Actions.Any(action => action.Task == OperationName.Demote && parts.Contains(
                InstanceId.ResourceOf(action.ResourceId)));

    // The move would keep the resource from returning to a node on which it works.
    private static bool HasFailedSince(Cib cib, HashSet<string> parts, long at) => cib.Status.Nodes
        .SelectMany(node => node.History).Where(history => parts.Contains(InstanceId.ResourceOf(history.ResourceId)))
        .SelectMany(history => history.Entries).Any(entry =>
            entry is { ExitCode: not 0, Status: not OperationStatus.Pending } && entry.LastChange > at
            && entry.Operation is OperationName.Start or OperationName.Promote);

    private static bool HasArrived(MoveRequest move, ResourcePlan resource, ValueList<string> places) =>
        places.Count >= 1 && (places.Count == 1 || resource.IsCloned) && resource.InFlight is null
        && (move.ToNode is { } to ? places.Contains(to) : !places.Any(move.FromNodes.Contains));

    /// <summary>Returns true if a plan made for an unchanged CIB is still valid. An empty plan stays valid until its
    /// recheck time, and any other plan only within the same second.</summary>
    public static bool IsStillValid(Plan plan, long plannedAt, long now) =>
        now == plannedAt || (now > plannedAt && plan.IsSettled && !(plan.Graph.RecheckAt <= now));

    /// <summary>Returns true for the latency-critical changes: operation results, fencing results, moves and drains.
    /// The coordinator plans their consequences while the change is still being written to disk.</summary>
    public static bool IsPlannedAhead(CibChange change) => change is CibChange.RecordResult or CibChange.RecordFencing
        or CibChange.RequestMove or CibChange.SetAttribute { Name: AttributeName.Standby };

    /// <summary>Returns true if an operation is likely to start on some node shortly after this change.</summary>
    public static bool LeadsToOperations(CibChange change) => change switch
    {
        CibChange.RecordIntent intent => intent.Operations.Any(
            operation => operation.Entry.Operation != OperationName.Monitor),
        CibChange.RecordResult result => result.Failure is not null || result.Entry.Operation != OperationName.Monitor,
        _ => change is CibChange.RequestFencing || IsPlannedAhead(change),
    };

    /// <summary>Returns true if these changes may be proposed after an entry that is not committed yet. That holds only
    /// for operation intents and history removals. Fencing and the end of a move wait for the commit.</summary>
    public static bool MayFollowUncommitted(ValueList<CibChange> changes) =>
        !changes.IsEmpty && changes.All(change => change is CibChange.RecordIntent or CibChange.ForgetHistory);

    private static IEnumerable<string> Primitives(Cib cib, string id)
    {
        foreach (var resource in cib.Configuration.Resources)
        {
            if (resource is Clone clone && clone.Id == id)
            {
                return clone.Child is Group members ? members.Members.Select(member => member.Id) : [clone.Child.Id];
            }

            if (resource is Group group && (group.Id == id || group.Members.Any(member => member.Id == id)))
            {
                return group.Id == id ? group.Members.Select(member => member.Id) : [id];
            }
        }

        return [id];
    }
}
