using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Reads the operation histories of all nodes. A remote or guest node's history is read after the histories
/// that show the state of its connection. Used only while the CIB is unpacked.</summary>
internal sealed class HistoryReading(PolicyRun run, ResourceReading resources)
{
    private readonly InstanceFinding _instances = new(run, resources);
    private readonly List<PolicyResource> _containersToStop = [];
    private readonly List<HistoryEntry> _sorted = [];

    public PolicyRun Run => run;

    /// <summary>Makes one pass over the nodes and reads each unread history that can be interpreted yet (see
    /// <see cref="IsReady"/>).</summary>
    /// <param name="isLast">True to read all remaining histories regardless.</param>
    /// <returns>True if any history was read, which may make further nodes ready.</returns>
    public bool ReadRound(bool isLast)
    {
        var hasRead = false;
        foreach (var state in run.Cib.Status.Nodes)
        {
            if (NodeStates.Find(run, state) is not { IsHistoryRead: false } node || (!isLast && !IsReady(node)))
            {
                continue;
            }

            if (node.IsRemoteKind)
            {
                NodeStates.ReadRemoteState(node);
                NodeStates.ReadRemoteAttributes(run, node, state);
            }

            node.IsHistoryRead = true;
            ReadNode(node, state);
            hasRead = true;
        }

        return hasRead;
    }

    /// <summary>Requires a stop for the containers whose connection failed. Their nodes are known only after all
    /// histories have been read.</summary>
    public void Finish()
    {
        foreach (var container in _containersToStop)
        {
            if (container.CurrentNode is { } node && !container.MustStopOn.Contains(node))
            {
                container.MustStopOn.Add(node);
            }
        }
    }

    /// <summary>Records a container that must be stopped because a resource in it failed.</summary>
    public void StopContainer(PolicyResource container) => _containersToStop.Add(container);

    // True if the node's history can be read now. A remote or guest node is ready once its connection is known to be
    // started. Without fencing, offline nodes are skipped, so that active clone instances get the lower instance
    // numbers.
    private bool IsReady(PolicyNode node)
    {
        var connection = node.RemoteResource;
        if (node.IsGuest)
        {
            return connection!.Role == Role.Started && connection.Launcher!.Role == Role.Started;
        }

        if (node.IsRemoteKind)
        {
            return connection is not null && (run.Options.IsShutdownLock || connection.Role == Role.Started);
        }

        return run.Options.IsFencingEnabled || run.Options.IsShutdownLock || node.IsOnline;
    }

    private void ReadNode(PolicyNode node, NodeState state)
    {
        var hasRemovedLaunched = false;

        // Without fencing, an offline node is assumed to run nothing. A running cluster reads only its shutdown locks.
        var hasOnlyLocks = run.IsLive && !run.Options.IsFencingEnabled && !node.IsOnline;
        var histories = hasOnlyLocks ? state.History.Where(one => one.ShutdownLock > 0).ToValueList() : state.History;
        foreach (var history in histories)
        {
            hasRemovedLaunched |= ReadResource(node, history) is { IsRemoved: true, IsRemovedLaunched: true };
        }

        if (!hasRemovedLaunched)
        {
            return;
        }

        // Attach removed resources to the container that they ran in, if it still exists.
        foreach (var history in state.History)
        {
            if (history.Container is { } id && run.Find(id) is { } container
                && run.Find(history.ResourceId) is { IsRemovedLaunched: true, Launcher: null } removed)
            {
                removed.Launcher = container;
                container.Launched.Add(removed);
            }
        }
    }

    private PolicyResource? ReadResource(PolicyNode node, ResourceHistory history)
    {
        if (history.Entries.IsEmpty && !run.Options.IsShutdownLock)
        {
            return null;
        }

        var resource = _instances.Find(node, history.ResourceId);
        if (resource is null)
        {
            var id = _instances.FormerInstanceId(history.ResourceId) ?? history.ResourceId;
            if (history.Entries.IsEmpty || resources.AddRemoved(history, id) is not { } removed)
            {
                return null;
            }

            resource = removed;
        }

        if (run.Options.IsShutdownLock && history.ShutdownLock > 0)
        {
            ReadLock(resource, node, history.ShutdownLock);
        }

        var before = resource.Role;
        resource.Role = Role.Unknown;
        var sorted = _sorted;
        HistoryOrder.Sort(history.Entries, sorted);
        var walk = new HistoryReplay(this, resource, node);
        foreach (var entry in sorted)
        {
            walk.Read(entry);
        }

        AddRecurring(resource, node, sorted);
        HistoryOutcome.Apply(this, resource, node, walk.OnFailure);
        if (ResourceSettings.TargetRole(resource) is { } target
            && (resource.NextRole == Role.Unknown || target < resource.NextRole))
        {
            resource.NextRole = target;
            resource.NextRoleReason = "target-role";
        }

        if (before > resource.Role)
        {
            resource.Role = before;
        }

        return resource;
    }

    private void ReadLock(PolicyResource resource, PolicyNode node, long lockedAt)
    {
        var limit = run.Options.ShutdownLockLimit;
        if (limit > 0 && run.Now > lockedAt + limit)
        {
            run.ExpiredLocks.Add((resource, node));
            return;
        }

        resource.LockNode = node;
        resource.LockTime = lockedAt;
    }

    private void AddRecurring(PolicyResource resource, PolicyNode node, List<HistoryEntry> sorted)
    {
        if (!node.IsOnline)
        {
            return;
        }

        // Only recurring operations since the last start or stop are active. After a stop, these are monitors for the
        // Stopped role.
        var (start, stop) = HistoryOrder.ActiveRange(sorted);
        for (var place = 0; place < sorted.Count; place++)
        {
            if ((start < stop && place <= stop) || place < start)
            {
                continue;
            }

            var entry = sorted[place];
            if (entry.Interval > TimeSpan.Zero && entry.Status != OperationStatus.Pending)
            {
                run.ActiveRecurring.Add((resource, node, entry));
            }
        }
    }
}
