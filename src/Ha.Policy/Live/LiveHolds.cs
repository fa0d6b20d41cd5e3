using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Determines which actions must wait although the graph's ordering would let them run. For example, the
/// resource may have an operation in progress on the node, or may be active on a node that has not been
/// probed.</summary>
internal sealed class LiveHolds
{
    private readonly Dictionary<(string Resource, string Node), HistoryEntry> _inProgress = [];
    private readonly HashSet<(string Key, string Node)> _recurring = [];
    private readonly List<PolicyNode> _pendingNodes = [];
    private readonly HashSet<PolicyNode> _probingNodes = [];
    private readonly PolicyNode? _uncleanNode;
    private readonly PolicyRun _run;

    public LiveHolds(PolicyRun run)
    {
        _run = run;
        foreach (var action in run.Actions)
        {
            // Find recently joined nodes that are still probing. Planned and running probes both appear as actions in
            // the run.
            if (action is { IntervalMs: 0, IsOptional: false, IsRunnable: true, Node: { State: { } seen } probedNode }
                && action.Is(Tasks.Monitor) && run.Now < seen.ProcessSince + LiveInput.DaemonGraceSeconds)
            {
                _probingNodes.Add(probedNode);
            }
        }

        foreach (var node in run.Nodes)
        {
            if (node.IsOnline && node.State is { } state)
            {
                Collect(state);
            }

            if (node is { IsPending: true, State: { IsMember: true, Expected: "member" } })
            {
                _pendingNodes.Add(node);
            }

            if (_uncleanNode is null && run.Options.IsFencingEnabled && node is { IsUnclean: true, IsRemoteKind: false }
                && !node.IsToBeFenced)
            {
                _uncleanNode = node;
            }
        }
    }

    /// <summary>Returns the operation in progress for a resource (given by its history ID) on a node; null if there is
    /// none.</summary>
    public HistoryEntry? InProgress(string resource, string node) => _inProgress.GetValueOrDefault((resource, node));

    /// <summary>Returns why an action must wait. The result has an empty cause code if the action need not
    /// wait.</summary>
    public Why Of(PolicyAction action)
    {
        if (action.IsPseudo || action.Resource is not { } resource || action.Node is not { } node)
        {
            return new Why(Cause.None, "");
        }

        if (InProgress(resource.HistoryId, node.Name) is { } busy)
        {
            return new Why(Cause.Running, $"{busy.Operation} is running on {node.Name}");
        }

        if (action.IntervalMs > 0 && !action.Is(Tasks.Cancel)
            && _recurring.Contains((ActionTable.Key(resource.HistoryId, action.Task, action.IntervalMs), node.Name)))
        {
            return new Why(Cause.Running, $"it is being set up on {node.Name}");
        }

        if ((action.Is(Tasks.Stop) || action.Is(Tasks.Demote)) && resource.ActiveOn.Count == 1
            && _probingNodes.Contains(node))
        {
            // A newly started daemon probes resources one after another. A resource that has not been probed yet may be
            // one that this resource depends on.
            return new Why(Cause.WaitsForProbe, $"not all is known yet of what runs on {node.Name}");
        }

        if (action.Is(Tasks.Promote) && PromotedOnPendingNode(resource) is { } held)
        {
            return new Why(Cause.NodePending, $"it may be promoted on {held.Name}, whose program has not joined yet");
        }

        if (action.Is(Tasks.Promote) && UnprobedNode(resource) is { } unknown)
        {
            return new Why(Cause.WaitsForProbe, $"its state on {unknown.Name} is not known yet");
        }

        return (action.Is(Tasks.Start) || action.Is(Tasks.Promote)) && resource.Requires == Requirement.Fencing
            ? OfStart(resource)
            : new Why(Cause.None, "");
    }

    // Returns a node where the resource has not been probed yet and so might already be promoted. Starts are ordered
    // after probes anyway, but the promotion of a running instance is not.
    private PolicyNode? UnprobedNode(PolicyResource resource)
    {
        if (!_run.Options.IsProbing)
        {
            return null;
        }

        foreach (var node in _run.Nodes)
        {
            if (node is { IsOnline: true, IsPending: false, IsRemoteKind: false, IsDiscoveryEnabled: true,
                State: { } state }
                && resource.Allowed.Discovery(node.Index) == DiscoveryMode.Always
                && !HasHistory(state, resource.HistoryId))
            {
                return node;
            }
        }

        return null;
    }

    // Returns a pending node (one whose daemon has not joined) with a promoted instance, if another promotion would
    // exceed promoted-max; otherwise null. That instance cannot be demoted yet but still counts. The "demote before
    // promote" ordering does not help, because it applies only if both actions are scheduled.
    private static PolicyNode? PromotedOnPendingNode(PolicyResource resource)
    {
        var clone = resource.Parent;
        while (clone is not null && clone.Kind != ResourceKind.Clone)
        {
            clone = clone.Parent;
        }

        if (clone?.Clone is not { IsPromotable: true } settings)
        {
            return null;
        }

        var count = 0;
        PolicyNode? first = null;
        foreach (var other in PolicyRun.AllOf(clone))
        {
            if (other.Source.Id != resource.Source.Id)
            {
                continue;
            }

            var lost = other.Role == Role.Promoted ? other.ActiveOn.Find(node => node.IsPending) : null;
            first ??= lost;
            count += lost is not null || other.NextRole == Role.Promoted ? 1 : 0;
        }

        return count > settings.PromotedMax ? first : null;
    }

    private Why OfStart(PolicyResource resource)
    {
        if (_uncleanNode is not null)
        {
            return new Why(Cause.NodeUnclean, $"{_uncleanNode.Name} is unclean: {NodeCauses.UncleanText(_run, _uncleanNode)}");
        }

        foreach (var node in _pendingNodes)
        {
            if (!HasHistory(node.State!, resource.HistoryId))
            {
                return new Why(Cause.WaitsForProbe, $"its state on {node.Name} is not known yet");
            }
        }

        return new Why(Cause.None, "");
    }

    private static bool HasHistory(NodeState state, string resource)
    {
        foreach (var history in state.History)
        {
            if (history.ResourceId == resource)
            {
                foreach (var entry in history.Entries)
                {
                    if (entry.Status != OperationStatus.Pending || entry.Operation != Tasks.Monitor)
                    {
                        return true;
                    }
                }
            }
        }

        return false;
    }

    private void Collect(NodeState state)
    {
        foreach (var history in state.History)
        {
            foreach (var entry in history.Entries)
            {
                if (entry.Status != OperationStatus.Pending)
                {
                    continue;
                }

                if (entry.Interval == TimeSpan.Zero)
                {
                    _inProgress.TryAdd((history.ResourceId, state.Name), entry);
                }
                else
                {
                    _recurring.Add((entry.OperationKey, state.Name));
                }
            }
        }
    }
}
