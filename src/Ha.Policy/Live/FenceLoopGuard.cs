using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Detects a fencing loop: a node is fenced because a resource failed there, rejoins, and the resource fails
/// again before it has run. Further fencing would repeat forever and disrupt the node's other resources each time. The
/// node is therefore not fenced again, and the failed resource is blocked until an administrator intervenes.</summary>
internal static class FenceLoopGuard
{
    /// <summary>How many times in a row a node may be fenced for a failed operation. It is more than one because the
    /// first failure may have been transient.</summary>
    public const int Limit = 2;

    /// <summary>Text contained in the reason of every fencing that a failed operation causes.</summary>
    public const string FailureMarker = " failed there";

    /// <summary>A failure within this many seconds after a fencing is assumed to have the same cause as the failure
    /// before it.</summary>
    private const long SoonSeconds = 600;

    /// <summary>Returns true if <see cref="Limit"/> fencings in a row have not cured the failure. They are those of this
    /// node, and those that the same resource caused on other nodes.</summary>
    public static bool IsLooping(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        if (!run.IsLive || node.State is not { } state || FailedAt(state, resource.HistoryId) is not { } next)
        {
            return false;
        }

        var count = 0;
        foreach (var record in run.Cib.Status.Fencing.Reverse())
        {
            // A resource that can stop nowhere would otherwise get each node fenced in turn.
            var isRelated = record.Target == node.Name
                || record.Reason.Contains($" of {resource.HistoryId}{FailureMarker}", StringComparison.Ordinal);
            if (!isRelated || record.Action == "on" || !HasRestartedOrRejoined(record))
            {
                continue;
            }

            if (!record.Reason.Contains(FailureMarker, StringComparison.Ordinal)
                || next - record.CompletedAt > SoonSeconds)
            {
                break;
            }

            count++;
            next = record.RequestedAt;
        }

        return count >= Limit;
    }

    /// <summary>Returns true if a probe has failed, and the agent has then refused the stop because of the resource's
    /// parameters. The same happens on every node, so fencing would reset them all and recover nothing.</summary>
    public static bool IsMisconfigured(PolicyRun run, PolicyResource resource, PolicyNode node) =>
        run.IsLive && node.State is { } state && state.HistoryOf(resource.HistoryId) is { } history
        && history.Entries.Any(entry => entry is { Operation: OperationName.Stop, ExitCode: OcfExit.Misconfigured })
        && state.Attributes.FindFirst($"fail-count-{InstanceId.ResourceOf(resource.HistoryId)}#monitor_0") is not null;

    // True if the node restarted or rejoined after this fencing request. A request that no device carried out changed
    // nothing and is retried, so it does not count toward a fencing loop.
    private static bool HasRestartedOrRejoined(FencingRecord record) =>
        record.State == FencingState.Succeeded
        || (record.State == FencingState.Failed && record.Error == FencingRecord.JoinedAgain);

    // Returns the time of the resource's last operation on the node. Returns null if a recurring monitor is recorded,
    // because the resource has then run since the node rejoined.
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
