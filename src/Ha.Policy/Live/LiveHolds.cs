using System.Runtime.InteropServices;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Live;

/// <summary>A reason why an action must wait.</summary>
/// <param name="Why">The cause and its explanation.</param>
/// <param name="EndsAfter">The actions that end the wait; null if only a new plan can end it.</param>
internal sealed record Hold(Why Why, IReadOnlyList<PolicyAction>? EndsAfter);

/// <summary>Determines which actions must wait although the graph's ordering would let them run. For example, the
/// resource may have an operation in progress on the node, or may be active on a node that has not been
/// probed.</summary>
internal sealed class LiveHolds
{
    private readonly Dictionary<(string Resource, string Node), HistoryEntry> _inProgress = [];
    private readonly HashSet<(string Key, string Node)> _recurring = [];
    private readonly List<PolicyNode> _pendingNodes = [];
    private readonly Dictionary<PolicyNode, List<PolicyAction>> _firstProbes = [];
    private readonly Dictionary<string, List<PolicyAction>> _probes = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _reprobed = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<string>> _known = new(StringComparer.Ordinal);
    private readonly RemovedProbes _removedProbes;
    private readonly List<PolicyAction> _cloneStarts = [];
    private readonly List<FailureStreak> _streaks;
    private readonly Dictionary<PolicyNode, UnfencingReport> _unfencing;
    private readonly FailedFencings _failedFencings;
    private readonly PolicyNode? _uncleanNode;
    private readonly PolicyRun _run;
    private readonly ILookup<(Holding, PolicyNode?), (PolicyResource Holder, PolicyNode Node)> _unreleased;
    private RelatedProbes? _related;

    /// <param name="run">The finished scheduler run.</param>
    /// <param name="status">The status as recorded, before <see cref="LiveInput"/> has adapted it.</param>
    /// <param name="streaks">The failure streaks.</param>
    public LiveHolds(PolicyRun run, Status status, List<FailureStreak> streaks)
    {
        (_run, _unreleased) = (run, HandoverOrders.Unreleased(run));
        _unfencing = UnfenceableNodes.ReportsOf(run);
        _failedFencings = new FailedFencings(run);
        _removedProbes = new RemovedProbes(run, status);
        _streaks = streaks.FindAll(streak => streak.RetryAt > run.Now && streak.Count > 1);
        _streaks.ForEach(streak => run.Recheck(streak.RetryAt, "back-off after repeated failures"));
        Migrations = LiveMigrations.Of(status.Nodes);
        foreach (var node in run.Nodes)
        {
            if (node.IsOnline && status.Find(node.Name) is { } state)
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

        foreach (var action in run.Actions)
        {
            Collect(action);
        }
    }

    /// <summary>Returns true for a probe of a daemon that has just started. Stops on its node wait for it, except if
    /// the resource may have been renamed.</summary>
    public static bool IsFirstProbe(PolicyRun run, PolicyAction probe) =>
        run.Now < probe.Node?.State?.ProcessSince + LiveInput.DaemonGraceSeconds
        && !RenamedResources.HasOldName(run.Cib, probe) && !RenamedResources.HasStartedRemoved(run, probe.Node!);

    /// <summary>The live migrations whose source has not been stopped yet.</summary>
    public List<OpenMigration> Migrations { get; }

    private RelatedProbes Related => _related ??= new RelatedProbes(_run, _probes.Values.SelectMany(list => list));

    /// <summary>Returns the operation in progress for a resource (given by its history ID) on a node; null if there is
    /// none.</summary>
    public HistoryEntry? InProgress(string resource, string node) => _inProgress.GetValueOrDefault((resource, node));

    /// <summary>True if a probe of a resource (given by its history ID) is planned or in progress on a node.</summary>
    public bool IsUnprobed(string resource, PolicyNode node) =>
        _probes.GetValueOrDefault(resource)?.Exists(probe => probe.Node == node) == true;

    /// <summary>Returns why an action must wait. The result has an empty cause code if the action need not
    /// wait.</summary>
    public Why Of(PolicyAction action) => AllOf(action) is [var first, ..] ? first.Why : new Why(Cause.None, "");

    /// <summary>Returns all reasons why an action must wait, the most significant first.</summary>
    public List<Hold> AllOf(PolicyAction action)
    {
        var holds = new List<Hold>();
        if (action.IsPseudo || action.Resource is not { } resource || action.Node is not { } node)
        {
            return holds;
        }

        if (InProgress(resource.HistoryId, node.Name) is { } busy)
        {
            holds.Add(new Hold(Why.InProgress(busy.Operation, node.Name), []));
        }
        else if (action.IntervalMs > 0 && !action.Is(Tasks.Cancel)
            && _recurring.Contains((ActionTable.Key(resource.HistoryId, action.Task, action.IntervalMs), node.Name)))
        {
            holds.Add(new Hold(new Why(Cause.Running, $"this recurring monitor of {resource.Id} was already requested on {node.Name}, and its first result is still pending"), []));
        }

        if (!action.Is(Tasks.Monitor) && !action.Is(Tasks.Cancel) && _reprobed.TryGetValue(
            resource.HistoryId, out var probed))
        {
            holds.Add(new Hold(OfRepeatedProbe(resource.HistoryId, probed), null));
        }

        AddMigrationHolds(action, resource, node, holds);
        AddBackOff(action, resource, node, holds);
        AddUnfencingHold(action, node, holds);
        if (_failedFencings.WaitOf(action, () => Related) is { } wait)
        {
            holds.Add(new Hold(wait, null));
        }

        if (action.Is(Tasks.Stop) || action.Is(Tasks.Demote))
        {
            AddStopHolds(resource, node, holds);
        }

        if (action.Is(Tasks.Demote) && _run.HasQuorum && !resource.HasFailed
            && SwitchoverAnswer.IsAwaited(_run.Cib, node.Name, resource.HistoryId))
        {
            holds.Add(new Hold(new Why(Cause.Running, $"{node.Name} is preparing the switchover"), null));
        }

        if (action.Is(Tasks.Promote))
        {
            AddPromotionHolds(resource, holds);
        }

        if ((action.Is(Tasks.Start) || action.Is(Tasks.Promote)) && resource.Requires == Requirement.Fencing
            && OfStart(resource) is { Code.Length: > 0 } why)
        {
            holds.Add(new Hold(why, null));
        }

        if (_unreleased.Count > 0 && (action.Is(Tasks.Start) || (action.Is(Tasks.Monitor) && action.IntervalMs == 0)))
        {
            holds.AddRange(HolderHolds(resource, node, isProbe: !action.Is(Tasks.Start)));
        }

        if (action.Is(Tasks.Start) && CloneLimits.OfStart(resource) is { } limit)
        {
            holds.Add(new Hold(limit, null));
        }

        if (action.Is(Tasks.Start) && resource.Top().Kind != ResourceKind.Clone && resource.ActiveOn.Count == 0)
        {
            AddAttributeHolds(resource, node, holds);
        }

        return holds;
    }

    // A probe would take what a changed resource still holds for its own, and the cluster would then stop that.
    private IEnumerable<Hold> HolderHolds(PolicyResource resource, PolicyNode node, bool isProbe) =>
        from held in HandoverOrders.HeldBy(resource, node, Parameters.Of(_run, resource, node))
        from old in _unreleased[held]
        where old.Holder.Source.Id != resource.Source.Id && (!isProbe || (old.Node == node && !old.Holder.IsRemoved))
        let cause = old.Holder.IsManaged ? "" : ", which maintenance mode prevents"
        select new Hold(
            new Why(Cause.WaitsFor, $"{old.Holder.Id} still has the {held.Thing.Kind} {held.Thing.Value} on {old.Node.Name}, and must stop first{cause}"),
            null);

    private static Why OfRepeatedProbe(string subject, string node) =>
        new(Cause.WaitsForProbe, $"{subject} is being probed again on {node}, and the result may change the planned actions");

    private static string DescribeRelated(string id, PolicyResource resource) => id == resource.HistoryId ? id
        : $"{id} (linked to {resource.HistoryId} by a group or by constraints)";

    // A probe waits only for the first attempt. Otherwise one node without storage would block every start.
    private void AddUnfencingHold(PolicyAction action, PolicyNode node, List<Hold> holds)
    {
        if (_unfencing.Count == 0)
        {
            return;
        }

        var user = action.Is(Tasks.MigrateTo)
            ? _run.FindNode(action.Meta?.GetValueOrDefault("migrate_target") ?? "") ?? node : node;
        var state = _unfencing.GetValueOrDefault(user)?.State ?? UnfencingState.Ready;
        if (action.Task is Tasks.Start or Tasks.Promote or Tasks.MigrateTo ? state != UnfencingState.Ready
            : action is { Task: Tasks.Monitor, IntervalMs: 0 } && state == UnfencingState.Pending)
        {
            holds.Add(new Hold(new Why(Cause.NodeNotUnfenced, $"it is waiting for {user.Name} to be unfenced"), null));
        }
    }

    private void AddStopHolds(PolicyResource resource, PolicyNode node, List<Hold> holds)
    {
        if (resource.ActiveOn.Count == 1 && _firstProbes.TryGetValue(node, out var probes))
        {
            // A newly started daemon probes resources one after another. A resource that has not been probed yet may be
            // one that this resource depends on.
            holds.Add(new Hold(new Why(Cause.WaitsForProbe, $"the probes on {node.Name} have not finished yet"), probes));
        }

        if (_removedProbes.DelayStop(resource, node))
        {
            holds.Add(new Hold(new Why(Cause.WaitsForProbe, $"the probes on {node.Name} have not finished yet"), null));
        }

        // A node without quorum runs no probes, and must stop its resources all the same.
        if (!_run.HasQuorum || resource is not { HasFailed: false, IsRemoved: false })
        {
            return;
        }

        // After maintenance mode, some results may be new and others old, as if a group had moved only in part.
        foreach (var (id, probed) in _reprobed)
        {
            if (_run.Find(id) is { } other && Related.AreRelated(resource, other))
            {
                holds.Add(new Hold(OfRepeatedProbe(DescribeRelated(id, resource), probed), null));
                break;
            }
        }

        if (_probes.Count > 0 && Related.Of(resource) is [var first, ..] related)
        {
            var text = $"{DescribeRelated(first.Resource!.HistoryId, resource)} has yet to be probed on {first.Node!.Name}, and the result may change the planned actions";
            holds.Add(new Hold(new Why(Cause.WaitsForProbe, text), related));
        }
    }

    private void AddMigrationHolds(PolicyAction action, PolicyResource resource, PolicyNode node, List<Hold> holds)
    {
        foreach (var migration in Migrations)
        {
            // The resource was renamed during its migration, and is about to arrive here under its old name.
            if (migration.Target == node.Name && !migration.HasFailed && action.IntervalMs == 0
                && action.Is(Tasks.Monitor) && !resource.IsRemoved && !IsFirstProbe(_run, action)
                && _run.Find(migration.ResourceId) is { } old && RenamedResources.MayBeOldName(_run, old, resource))
            {
                holds.Add(new Hold(new Why(Cause.Running, $"{old.Id} is migrating to {node.Name}"), null));
            }

            if (migration.ResourceId != resource.HistoryId || migration.Target != node.Name
                || _run.FindNode(migration.Source.Name) is not { } source)
            {
                continue;
            }

            // Until the source has finished or is fenced, the resource can still arrive on the target.
            if (source.IsUnclean)
            {
                var fencing = _run.Actions.FindAll(other => other.Is(Tasks.Fence) && other.Node == source);
                var incomplete = $"the migration of {resource.Id} from {source.Name} to {node.Name} is incomplete, and {source.Name} must be fenced before {resource.Id} can be recovered";
                var why = new Why(Cause.WaitsForFencing, incomplete) { Subject = source.Name };
                holds.Add(new Hold(why, fencing.Count > 0 ? fencing : null));
            }
            else if (source.IsOnline && migration.Departure.Status == OperationStatus.Pending)
            {
                holds.Add(new Hold(Why.InProgress(Tasks.MigrateTo, source.Name), null));
            }
            else if (!action.Is(Tasks.MigrateFrom) && LiveMigrations.IsArrivalAssumed(node.State, resource.HistoryId))
            {
                holds.Add(new Hold(new Why(Cause.Running, $"the migration of {resource.Id} from {source.Name} to {node.Name} must finish first"), null));
            }
        }

        // A daemon that has restarted no longer records its migrate_to, but its probe waits for that operation. The
        // other nodes are probed after it, in case one of them is the target.
        if (resource.IsAllowedToMigrate && action.IntervalMs == 0 && action.Is(Tasks.Monitor)
            && _probes.GetValueOrDefault(resource.HistoryId)?.FindAll(
                probe => probe.Node!.State?.ProcessSince > node.State?.ProcessSince && !WaitsForOldName(probe))
                is [var first, ..] earlier)
        {
            var other = first.Node!.Name;
            var text = $"{resource.Id} must be probed on {other} first, in case {other} is still live-migrating it to {node.Name}. "
                + $"The ha daemon on {other} started later than the one on {node.Name}, so it may have lost track of such a migration";
            holds.Add(new Hold(new Why(Cause.WaitsForProbe, text), earlier));
        }
    }

    // RenameOrders runs such a probe after stops that may wait for the probes on other nodes.
    private bool WaitsForOldName(PolicyAction probe) => !IsFirstProbe(_run, probe) && _run.All().Any(
        old => old.ActiveOn.Contains(probe.Node!)
            && RenamedResources.MayBeOldName(_run, old, probe.Resource!));

    private void AddBackOff(PolicyAction action, PolicyResource resource, PolicyNode node, List<Hold> holds)
    {
        foreach (var streak in _streaks)
        {
            // Only a stop or demote that is itself failing is delayed.
            var failed = streak.Failure.Operation;
            if (streak.ResourceId == resource.HistoryId && streak.Node == node.Name && action.IntervalMs == 0
                && (action.Is(Tasks.Start) || action.Is(Tasks.Promote)
                    || (action.Task == failed && failed != Tasks.Monitor)))
            {
                var text = $"it failed {streak.Count} times in a row on {node.Name}; the next attempt is in {streak.RetryAt - _run.Now} s";
                holds.Add(new Hold(new Why(Cause.Flapping, text), null));
            }
        }
    }

    // An instance may already be promoted on a node that has not been probed. Starts are ordered after probes anyway,
    // but the promotion of a running instance is not.
    private void AddPromotionHolds(PolicyResource resource, List<Hold> holds)
    {
        if (CloneLimits.OfPromotion(resource) is { } limit)
        {
            holds.Add(new Hold(limit, null));
        }

        foreach (var node in _run.Options.IsProbing ? _run.Nodes : [])
        {
            if (node is { IsOnline: true, IsPending: false, IsRemoteKind: false, IsDiscoveryEnabled: true,
                State: { } state }
                && resource.Allowed.Discovery(node.Index) == DiscoveryMode.Always
                && !HasHistory(state, resource.HistoryId))
            {
                var probes = _probes.GetValueOrDefault(resource.HistoryId)?.FindAll(probe => probe.Node == node);
                var why = new Why(Cause.WaitsForProbe, $"its state on {node.Name} is not known yet (waiting for a probe there)");
                holds.Add(new Hold(why, probes is [_, ..] ? probes : null));
            }
        }
    }

    private void AddAttributeHolds(PolicyResource resource, PolicyNode node, List<Hold> holds)
    {
        foreach (var start in _cloneStarts)
        {
            var other = start.Node!;
            var endsAt = InProgress(start.Resource!.HistoryId, other.Name)!.LastChange + AttributeWaits.LimitSeconds;
            if (endsAt > _run.Now && AttributeWaits.IsMissing(_run, resource, node, other))
            {
                _run.Recheck(endsAt, "wait for a node attribute");
                var text = $"its location depends on a node attribute that is not set yet; the cluster is waiting for resource {start.Resource.HistoryId}, which is starting on {other.Name} and might set that attribute";
                holds.Add(new Hold(new Why(Cause.WaitsForAttribute, text), [start]));
            }
        }
    }

    // Planned and running operations both appear as actions in the run.
    private void Collect(PolicyAction action)
    {
        if (action is not { IntervalMs: 0, IsOptional: false, IsRunnable: true, Resource: { } resource,
            Node: { State: not null } node })
        {
            return;
        }

        if (action.Is(Tasks.Monitor))
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_probes, resource.HistoryId, out _) ??= []).Add(action);
            if (IsFirstProbe(_run, action))
            {
                (CollectionsMarshal.GetValueRefOrAddDefault(_firstProbes, node, out _) ??= []).Add(action);
            }
        }
        else if (action.Is(Tasks.Start) && resource.IsPrimitive && resource.Top().Kind == ResourceKind.Clone
            && InProgress(resource.HistoryId, node.Name) is { Operation: Tasks.Start })
        {
            _cloneStarts.Add(action);
        }
    }

    private Why OfStart(PolicyResource resource)
    {
        if (_uncleanNode is not null)
        {
            return NodeCauses.OfUnclean(_run, _uncleanNode);
        }

        foreach (var node in _pendingNodes)
        {
            if (!HasHistory(node.State!, resource.HistoryId))
            {
                return new Why(Cause.WaitsForProbe, $"its state on {node.Name} is not known yet (waiting for {node.Name} to join the cluster and probe it)");
            }
        }

        return new Why(Cause.None, "");
    }

    private bool HasHistory(NodeState state, string resource)
    {
        if (!_known.TryGetValue(state.Name, out var resources))
        {
            _known[state.Name] = resources = [.. state.History.Where(HasHistory).Select(one => one.ResourceId)];
        }

        return resources.Contains(resource);
    }

    private static bool HasHistory(ResourceHistory history) =>
        history.Entries.Any(entry => entry.Status != OperationStatus.Pending || entry.Operation != Tasks.Monitor);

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

                    // The scheduler orders actions only after the probes for nodes without history.
                    if (entry.Operation == Tasks.Monitor && HasHistory(history))
                    {
                        _reprobed.TryAdd(history.ResourceId, state.Name);
                    }
                    else if (entry.Operation == Tasks.Monitor && _run.Find(history.ResourceId) is { IsRemoved: true })
                    {
                        _removedProbes.Add(state, history.ResourceId);
                    }
                }
                else
                {
                    _recurring.Add((entry.OperationKey, state.Name));
                }
            }
        }
    }
}
