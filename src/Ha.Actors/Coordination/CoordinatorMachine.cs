using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Coordination;

/// <summary>What the coordinator does beside planning: pure.</summary>
public static class CoordinatorMachine
{
    /// <summary>How long a promoted role that has moved is held where it is while its agents' promotion scores still
    /// speak for the node that it left: they learn of it at their next monitor.</summary>
    public const long ScoresGraceSeconds = 60;

    /// <summary>Moves that are over: the resource is where it was to go and stays there by itself, or nothing is left
    /// that could bring it there.</summary>
    /// <param name="plan">The plan for this state.</param>
    /// <param name="cib">The committed state.</param>
    /// <param name="now">Seconds since 1970.</param>
    public static IEnumerable<CibChange> EndedMoves(Plan plan, Cib cib, long now)
    {
        // Without moves the plan tells nothing of resources.
        var isQuiet = plan.IsSettled && plan.Resources.All(resource => resource.InFlight.Length == 0);
        foreach (var move in cib.Status.Moves)
        {
            var parts = Primitives(cib, move.ResourceId).ToHashSet(StringComparer.Ordinal);
            var resources = plan.Resources.Where(resource => parts.Contains(resource.Id)).ToList();
            var isByRole = cib.Configuration.Resources.Any(resource =>
                resource.Id == move.ResourceId && resource is Clone { IsPromotable: true });
            var arrived = resources.Count > 0 && resources.All(resource =>
                HasArrived(move, resource, isByRole ? resource.PromotedOn : resource.ActiveOn));
            var isHeld = arrived && isByRole && now < move.At + ScoresGraceSeconds && !Stays(cib, move, parts, now);
            if (!isHeld && (arrived || isQuiet))
            {
                yield return new CibChange.EndMove(move.ResourceId, arrived ? "it has moved" : "it cannot move");
            }
        }
    }

    /// <summary>When moves that are held are over at the latest.</summary>
    public static IEnumerable<long?> MoveLimits(Cib cib, long now) => cib.Status.Moves
        .Select(move => move.At + ScoresGraceSeconds).Where(at => at > now).Select(at => (long?)at);

    private static bool Stays(Cib cib, MoveRequest move, HashSet<string> parts, long now) =>
        !PolicyEngine.Plan(CibChanges.Apply(cib, new CibChange.EndMove(move.ResourceId, "")).Cib, now, withReasons: false)
            .Graph.Actions.Any(action => action.Task == "demote" && parts.Contains(action.ResourceId.Split(':')[0]));

    private static bool HasArrived(MoveRequest move, ResourcePlan resource, ValueList<string> places) =>
        places.Count >= 1 && (places.Count == 1 || resource.IsCloned) && resource.InFlight.Length == 0
        && (move.ToNode is { } to ? places.Contains(to) : !places.Any(move.FromNodes.Contains));

    /// <summary>The plan for a state is still the plan for it. That nothing is to be done holds until the second at
    /// which the plan itself asks for another look.</summary>
    public static bool StillHolds(Plan plan, long plannedAt, long now) =>
        now == plannedAt || (now > plannedAt && plan.IsSettled && !(plan.Graph.RecheckAt <= now));

    /// <summary>A first look found nothing, and others at the same resource are still under way, on nodes that can
    /// answer: a node that is gone would be waited for in vain.</summary>
    public static bool IsOneLookOfSeveral(CibChange.RecordResult result, Cib cib) =>
        result is { Failure: null, Entry: { Operation: "monitor", Interval.Ticks: 0, ExitCode: 7 } }
        && cib.Status.Nodes.Any(state => state is { IsMember: true, IsProcessUp: true }
            && state.History.Any(history => history.ResourceId == result.ResourceId && history.Entries.Any(entry =>
                entry is { Operation: "monitor", Interval.Ticks: 0, Status: OperationStatus.Pending })));

    /// <summary>What is waited for: an operation's end, or a person's wish. What follows from it is planned while it is
    /// being written.</summary>
    public static bool IsPlannedAhead(CibChange change) => change is CibChange.RecordResult or CibChange.RecordFencing
        or CibChange.RequestMove or CibChange.SetAttribute { Name: "standby" };

    /// <summary>An operation is likely to begin on some node within moments of this change.</summary>
    public static bool LeadsToOperations(CibChange change) => change switch
    {
        CibChange.RecordIntent intent => intent.Operations.Any(operation => operation.Entry.Operation != "monitor"),
        CibChange.RecordResult result => result.Failure is not null || result.Entry.Operation != "monitor",
        _ => change is CibChange.RequestFencing || IsPlannedAhead(change),
    };

    /// <summary>Changes that may be asked for behind an entry that is not committed yet: operations alone. Fencing, and
    /// the end of a move, wait until it is.</summary>
    public static bool MayStandBehind(ValueList<CibChange> changes) =>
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
