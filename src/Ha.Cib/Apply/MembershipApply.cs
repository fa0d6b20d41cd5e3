using Ha.InformationBase.Model;

namespace Ha.InformationBase.Apply;

/// <summary>Applies membership changes: the start of an epoch, the report with which a node joins it
/// (<c>ReportNode</c>), and clean shutdowns.</summary>
internal static class MembershipApply
{
    private const string Member = "member";
    private const string Down = "down";

    public static ApplyResult StartEpoch(Cib cib, CibChange.StartEpoch start)
    {
        var status = cib.Status;
        foreach (var state in cib.Status.Nodes)
        {
            if (!start.Members.Any(member => member.Node == state.Name))
            {
                status = status.With(
                    start.FenceBasis.Contains(state.Name) ? Fenced(state)
                    : start.Ring.Contains(state.Name) ? WithoutDaemon(state, start.At)
                    : Absent(state));
            }
        }

        foreach (var member in start.Members)
        {
            status = status.With(Present(CibChanges.StateOf(cib with { Status = status }, member.Node), member,
                start.At));
        }

        return CibChanges.Done(cib, status with
        {
            HasQuorum = true,
            CoordinatorId = CibChanges.IdOf(cib, start.Coordinator),
        });
    }

    public static ApplyResult Report(Cib cib, CibChange.ReportNode report)
    {
        if (cib.Status.Find(report.Node) is not { IsMember: true } state)
        {
            return CibChanges.Refuse(cib, $"{report.Node} is not currently a member of the cluster");
        }

        var isSameIncarnation = state.Incarnation == report.Incarnation;
        var next = state with
        {
            Incarnation = report.Incarnation,
            IsProcessUp = true,
            ProcessSince = state.IsProcessUp == true && isSameIncarnation ? state.ProcessSince : report.At,
            Join = Member,
            Expected = Member,
            Attributes = isSameIncarnation ? state.Attributes : [],
            History = isSameIncarnation ? WithoutAbandoned(state.History, report) : OnlyLaterIntents(
                state.History, report),
        };
        var status = cib.Status.With(next);
        return CibChanges.Done(cib, isSameIncarnation ? status : WithoutFencing(status, report));
    }

    // Cancels pending fencing of a node that has rejoined with a new incarnation. Its resources are probed again, so
    // its state is no longer unknown.
    private static Status WithoutFencing(Status status, CibChange.ReportNode report) => status with
    {
        Fencing = status.Fencing
            .Select(record => record is { State: FencingState.Pending, Action: not "on" } && record.Target == report.Node
                ? record with
                {
                    State = FencingState.Failed,
                    Error = FencingRecord.JoinedAgain,
                    CompletedAt = report.At,
                }
                : record)
            .ToValueList(),
    };

    public static ApplyResult Leave(Cib cib, CibChange.LeaveNode leave) =>
        cib.Status.Find(leave.Node) is not { } state
            ? CibChanges.Refuse(cib, $"the cluster has no status for node {leave.Node} (the node has possibly not joined yet)")
            : CibChanges.Done(cib, cib.Status.With(state with
            {
                IsProcessUp = false,
                Join = Down,
                Expected = Down,
                Attributes = [],
                History = [],
                Incarnation = "",
            }));

    /// <summary>Returns the state of a node that is confirmed off: cleanly down, without history or transient
    /// attributes.</summary>
    public static NodeState Fenced(NodeState state) => new()
    {
        Name = state.Name,
        Id = state.Id,
        IsRemote = state.IsRemote,
        IsRemoteFenced = state.IsRemote,
        IsMember = false,
        IsProcessUp = false,
        Join = Down,
        Expected = Down,
    };

    private static NodeState Absent(NodeState state) =>
        state.IsRemote ? state : state with { IsMember = false, MemberSince = 0, IsProcessUp = false, Join = Down };

    // Returns the state of a node whose host is up but whose daemon is down. Its resources keep running, and it is
    // fenced if the daemon does not return in time.
    private static NodeState WithoutDaemon(NodeState state, long at) => state with
    {
        IsMember = true,
        IsProcessUp = false,
        ProcessSince = state.IsProcessUp == true || state.ProcessSince == 0 ? at : state.ProcessSince,
        Join = "pending",
    };

    // Returns the state of a member of the new epoch. A node that had joined with the same incarnation stays joined.
    // Any other node is pending until its ReportNode change is committed.
    private static NodeState Present(NodeState state, EpochMember member, long at)
    {
        var stays = state is { IsMember: true, IsProcessUp: true, Join: Member }
            && state.Incarnation.StartsWith(member.Incarnation, StringComparison.Ordinal);
        return state with
        {
            IsMember = true,
            MemberSince = state.IsMember == true ? state.MemberSince : at,
            IsProcessUp = stays,
            ProcessSince = stays ? state.ProcessSince : at,
            Join = stays ? Member : "pending",
        };
    }

    // Discards the operation history of a node that has joined with a new incarnation. Intents that were committed
    // after the node prepared its ReportNode change are kept, because the node will still run them.
    private static ValueList<ResourceHistory> OnlyLaterIntents(
        ValueList<ResourceHistory> history, CibChange.ReportNode report) =>
        history
            .Select(resource => resource with
            {
                Entries = resource.Entries
                    .Where(entry => entry.Status == OperationStatus.Pending && entry.IntendedAt > report.Known)
                    .ToValueList(),
            })
            .Where(resource => !resource.Entries.IsEmpty)
            .ToValueList();

    /// <summary>Drops the pending entries that the node's <c>ReportNode</c> change does not list, although the node
    /// already had their intents. They will never run.</summary>
    private static ValueList<ResourceHistory> WithoutAbandoned(
        ValueList<ResourceHistory> history, CibChange.ReportNode report)
    {
        var listed = report.RunningOperations.ToHashSet(StringComparer.Ordinal);
        Func<HistoryEntry, bool> isKept = entry => entry.Status != OperationStatus.Pending
            || entry.IntendedAt > report.Known || listed.Contains(entry.TransitionKey);
        return history
            .Select(one => one.Entries.All(isKept) ? one : one with { Entries = [.. one.Entries.Where(isKept)] })
            .Where(one => !one.Entries.IsEmpty)
            .ToValueList();
    }
}
