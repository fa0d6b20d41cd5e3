using Ha.InformationBase.Model;

namespace Ha.InformationBase.Apply;

/// <summary>Records a promotion that a virtual router made on its own, without an intent from the
/// coordinator.</summary>
internal static class RoleApply
{
    private const string Taken = "0:0:0:taken-";

    public static ApplyResult Take(Cib cib, CibChange.TakeRole take)
    {
        if (cib.Status.Find(take.Node) is not { IsMember: true, IsProcessUp: true } state)
        {
            return CibChanges.Refuse(cib, $"the update was refused, because the CIB does not list node {take.Node} as a cluster member");
        }

        if (state.History.FirstOrDefault(item => item.ResourceId == take.ResourceId) is not { } history
            || Last(history) is not { } last || last.Operation == OperationName.Stop || last.ExitCode is not (0 or 8))
        {
            return CibChanges.Refuse(cib, $"the update was refused, because the CIB does not record resource {take.ResourceId} as running on {take.Node}");
        }

        if (last.TransitionKey == Taken + take.Id)
        {
            return new ApplyResult(cib, "");
        }

        if (history.Entries.FirstOrDefault(entry => entry is
            { Status: OperationStatus.Pending, Interval.Ticks: 0 }) is { } busy)
        {
            return CibChanges.Refuse(cib, $"the update was refused, because the {busy.Operation} operation of resource {take.ResourceId} on {take.Node} has not finished");
        }

        var status = cib.Status.With(WithRoleChange(state, history, last, "promote", take));
        foreach (var other in cib.Status.Nodes.Where(other => other.Name != take.Node))
        {
            if (other.History.FirstOrDefault(item => item.ResourceId == take.ResourceId) is { } theirs
                && Last(theirs) is { } was && IsPromoted(was))
            {
                status = status.With(WithRoleChange(other, theirs, was, "demote", take));
            }
        }

        return CibChanges.Done(cib, status);
    }

    /// <summary>Returns true if the <see cref="CibChange.TakeRole"/> change promoted or demoted the resource in the
    /// history of the given node.</summary>
    public static bool AffectsHistory(Cib cib, string node, CibChange.TakeRole take) =>
        cib.Status.Find(node)?.History.FirstOrDefault(item => item.ResourceId == take.ResourceId)?.Entries
            .Any(entry => entry.TransitionKey == Taken + take.Id) ?? false;

    private static bool IsPromoted(HistoryEntry entry) => entry is { Operation: OperationName.Promote, ExitCode: 0 }
        or { Operation: OperationName.Monitor, ExitCode: OcfExit.RunningPromoted };

    // Returns the last finished, non-recurring operation.
    private static HistoryEntry? Last(ResourceHistory history) => history.Entries
        .Where(entry => entry.Interval == TimeSpan.Zero && entry.Status == OperationStatus.Done
            && !OperationApply.IsFailureRecord(entry))
        .MaxBy(entry => entry.CallId);

    private static NodeState WithRoleChange(
        NodeState state, ResourceHistory history, HistoryEntry last, string operation, CibChange.TakeRole take)
    {
        var entry = last with
        {
            Id = $"{take.ResourceId}_last_0",
            Operation = operation,
            OperationKey = $"{take.ResourceId}_{operation}_0",
            CallId = 1 + state.History.SelectMany(item => item.Entries).Max(item => item.CallId),
            ExitCode = 0,
            ExitReason = "",
            TransitionKey = Taken + take.Id,
            TransitionMagic = "",
            OnNode = state.Name,
            LastChange = take.At,
            LastRun = take.At,
            ExecTimeMs = 0,
            QueueTimeMs = 0,
        };
        var changed = history with
        {
            Entries = history.Entries.Where(item => item.Id != entry.Id).Append(entry).ToValueList(),
        };
        return state with
        {
            History = state.History.Select(item => item.ResourceId == take.ResourceId ? changed : item).ToValueList(),
        };
    }
}
