using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy;

namespace Ha.Actors.Coordination;

/// <summary>Keeps a requested move open until clients are served, and otherwise returns the service to its old node.
/// Pure functions.</summary>
public static class MoveRules
{
    private const string ReturnReason = "return after a failed move";

    // Covers the damping of readiness, in addition to the time that the checks themselves need.
    private const int VerificationSeconds = 20;

    /// <summary>Returns the requests that undo the moves which have failed.</summary>
    public static IEnumerable<CibChange> Returns(Cib cib, long now) =>
        from move in cib.Status.Moves
        where SetOf(cib, move) is { } set && cib.Status.Nodes.Any(node => HasFailedOn(node, move, set))
            && cib.Status.Find(move.FromNodes[0]) is { IsMember: true, IsProcessUp: true } old
            && !set.Needs.Any(id => ResourceReadiness.Of(old, id).IsNotReady)
        select new CibChange.RequestMove(move.ResourceId, move.FromNodes[0], ReturnReason, now);

    /// <summary>Returns the request that takes a resource back to a node, although that node is not ready.</summary>
    public static CibChange Return(Cib cib, string resource, string node, long now) => new CibChange.RequestMove(
        cib.Configuration.Resources.First(top => ResourceTree.Of(top).Any(part => part.Id == resource)).Id, node,
        ReturnReason, now);

    /// <summary>True if the service has arrived, but it is not known yet whether its clients are served.</summary>
    public static bool IsBeingVerified(Plan plan, Cib cib, MoveRequest move, long now)
    {
        if (SetOf(cib, move) is not { } set || now >= Deadline(cib, move))
        {
            return false;
        }

        var hasOutage = cib.Status.Nodes.Any(node => HasArrivedOn(node, move, set)
            && set.Needs.Any(id => ResourceReadiness.Of(node, id) is { MustLeave: true, IsChanging: true }));
        return hasOutage || EndpointsOf(cib, set).Any(endpoint =>
            RemoteChecks.Of(cib, endpoint).State is RemoteChecks.Pending or RemoteChecks.Unreachable
            || plan.Graph.Actions.Any(action => action.ResourceId == endpoint.Resource));
    }

    /// <summary>Returns the Unix time at which a move ends without a verification; null if it needs none.</summary>
    public static long? Deadline(Cib cib, MoveRequest move)
    {
        if (SetOf(cib, move) is not { } set || cib.Status.Nodes.All(node => ResourceReadiness.Report.Of(node) is null))
        {
            return null;
        }

        var startedAt = cib.Status.Nodes.SelectMany(node => StartsOn(node, set)).Max(entry => (long?)entry.LastChange);
        var checks = EndpointsOf(cib, set).Select(one => (one.Check.Interval + one.Check.Timeout) * one.Check.Fall);
        return Math.Max(move.At, startedAt ?? 0) + VerificationSeconds + (long)checks.DefaultIfEmpty().Max()
            .TotalSeconds;
    }

    private static ServiceSet? SetOf(Cib cib, MoveRequest move) =>
        move is { FromNodes: [var from], Reason: not (ReturnReason or RestartRequests.MoveReason) }
            && from != move.ToNode
        && ServiceSet.Of(cib.Configuration, move.ResourceId) is { IsClone: false } set ? set : null;

    private static IEnumerable<ServiceEndpoint> EndpointsOf(Cib cib, ServiceSet set) => set.Needs.Concat(set.Followed)
        .SelectMany(id => ServiceEndpoint.Of(cib.Configuration, id));

    private static IEnumerable<HistoryEntry> StartsOn(NodeState node, ServiceSet set) => set.Members
        .SelectMany(one => node.HistoryOf(one.Id)?.Entries ?? [])
        .Where(entry => entry.Operation == OperationName.Start);

    private static bool HasArrivedOn(NodeState node, MoveRequest move, ServiceSet set) =>
        node.Name != move.FromNodes[0] && node.Name == (move.ToNode ?? node.Name)
        && StartsOn(node, set).Any(entry => entry.LastChange >= move.At);

    private static bool HasFailedOn(NodeState node, MoveRequest move, ServiceSet set) => HasArrivedOn(node, move, set)
        && (set.Needs.Any(id => ResourceReadiness.Of(node, id) is { MustLeave: true, IsChanging: false })
            || StartsOn(node, set).Any(entry => entry.LastChange >= move.At
                && entry.Status is not (OperationStatus.Done or OperationStatus.Pending)));
}
