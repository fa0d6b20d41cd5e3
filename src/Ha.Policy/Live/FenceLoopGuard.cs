using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Actions;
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

    /// <summary>Returns true if a probe or a start has failed, and the agent has then refused the stop because of the
    /// resource's parameters. The same happens on every node, so fencing would reset them all and recover
    /// nothing.</summary>
    public static bool IsMisconfigured(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        if (!run.IsLive || node.State is not { } state || state.HistoryOf(resource.HistoryId) is not { } history
            || !history.Entries.Any(IsRefusedStop))
        {
            return false;
        }

        bool HasFailed(string operation) =>
            state.Attributes.FindFirst($"fail-count-{InstanceId.ResourceOf(resource.HistoryId)}#{operation}_0") is not null;
        return HasFailed(OperationName.Monitor)
            || (HasFailed(OperationName.Start) && FailedAt(state, resource.HistoryId) is not null);
    }

    /// <summary>Returns the actions that clean up each misconfigured resource whose parameters have changed since. It
    /// starts nowhere until the node has probed it again, first with the parameters of its start.</summary>
    /// <param name="run">The scheduler run.</param>
    /// <param name="firstId">The ID of the first action.</param>
    public static List<GraphAction> Cleanups(PolicyRun run, int firstId)
    {
        var actions = new List<GraphAction>();
        foreach (var (node, resource, id, entry) in run.Failures)
        {
            if (!IsRefusedStop(entry) || resource is not { IsRemoved: false, IsInMaintenance: false }
                || node is not { IsOnline: true, IsUnclean: false, IsInMaintenance: false }
                || !IsMisconfigured(run, resource, node) || entry.Digest is null
                || entry.Digest == OperationDigests.Of(run, resource, Tasks.Start, 0, node))
            {
                continue;
            }

            // The history goes first, because a failed stop without its fail counts would get the node fenced.
            var delete = new GraphAction
            {
                Id = firstId + actions.Count, Kind = ActionKind.Event, Task = Tasks.LrmDelete, Key = $"{id}_delete_0",
                Node = node.Name, ResourceId = id, TopLevelId = resource.Top().Id,
                Reason = "its parameters have changed since the agent rejected them",
            };
            actions.Add(delete);
            actions.Add(delete with
            {
                Id = delete.Id + 1, Task = Tasks.ClearFailCount, Key = $"{id}_{Tasks.ClearFailCount}_0", Inputs = [delete.Id],
                NeedsNewPlan = true,
            });
        }

        return actions;
    }

    private static bool IsRefusedStop(HistoryEntry entry) =>
        entry is { Operation: OperationName.Stop, ExitCode: OcfExit.Misconfigured };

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
