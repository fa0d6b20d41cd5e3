using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>A node that is fenced since something failed there, comes back, and fails in the same way before anything
/// of it has run: fencing it once more would go on for ever, and take along whatever else runs there. It is left alone,
/// and what failed is blocked until a person has seen to it.</summary>
internal static class FencedInVain
{
    /// <summary>Fencings in a row that a node gets for such failures: the first may have been bad luck.</summary>
    public const int Limit = 2;

    /// <summary>Part of the reason of each fencing that a failed operation asks for.</summary>
    public const string FailedThere = " failed there";

    /// <summary>What fails so soon after a fencing fails for the same reason as before it.</summary>
    private const long SoonSeconds = 600;

    /// <summary>True where fencing the node has not helped, and will not.</summary>
    public static bool Is(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        if (!run.IsLive || node.State is not { } state || FailedAt(state, resource.HistoryId) is not { } next)
        {
            return false;
        }

        var count = 0;
        foreach (var record in run.Cib.Status.Fencing.Reverse())
        {
            if (record.Target != node.Name || record.Action == "on" || !CameBack(record))
            {
                continue;
            }

            if (!record.Reason.Contains(FailedThere, StringComparison.Ordinal)
                || next - record.CompletedAt > SoonSeconds)
            {
                break;
            }

            count++;
            next = record.RequestedAt;
        }

        return count >= Limit;
    }

    // A request that no device carried out changed nothing: it is repeated.
    private static bool CameBack(FencingRecord record) =>
        record.State == FencingState.Succeeded
        || (record.State == FencingState.Failed && record.Error == FencingRecord.JoinedAgain);

    // When it failed last; null where it has been watched since the node came back, and so has run.
    private static long? FailedAt(NodeState state, string resourceId)
    {
        long? last = null;
        foreach (var history in state.History)
        {
            if (history.ResourceId != resourceId)
            {
                continue;
            }

            foreach (var entry in history.Entries)
            {
                if (entry.Interval > TimeSpan.Zero)
                {
                    return null;
                }

                last = Math.Max(last ?? 0, entry.LastRun);
            }
        }

        return last;
    }
}
