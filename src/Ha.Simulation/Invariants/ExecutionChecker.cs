using Ha.Actors.Replication;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;

namespace Ha.Simulation.Invariants;

/// <summary>Checks operation execution: agents run only committed intents, one operation at a time per resource and
/// node, and each result is recorded faithfully and counted once (invariants S4, S9 and S14 to S17).</summary>
internal sealed class ExecutionChecker(SimulatedCluster cluster) : Checker(cluster)
{
    /// <summary>How long after a resource becomes unmanaged its operations are still tolerated. They may come from a
    /// scheduler plan that was computed earlier.</summary>
    private static readonly TimeSpan s_planGrace = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, List<Intent>> _intents = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Host, string Resource), (int Program, string Action)> _running = [];
    private readonly Dictionary<string, (string Node, string Resource)> _keys = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _counted = new(StringComparer.Ordinal);
    private readonly HashSet<(string, string, string, int, bool, long)> _agentResults = [];
    private Configuration? _noted;
    private readonly Dictionary<string, TimeSpan> _unmanagedSince = new(StringComparer.Ordinal);

    public override void DaemonStarted(SimulatedHost host) => _intents[host.Name] = [];

    public override void DaemonEnded(SimulatedHost host)
    {
        foreach (var key in _running.Keys.Where(key => key.Host == host.Name).ToList())
        {
            _running.Remove(key);
        }
    }

    public override void ViewChanged(SimulatedHost host, ReplicaView? before, ReplicaEvent.StateChanged moved)
    {
        NoteUnmanaged(moved.View.Cib);
        foreach (var change in moved.Changes.Where(change => change.Refusal.Length == 0))
        {
            switch (change.Change)
            {
                case CibChange.RecordIntent intent:
                    foreach (var operation in intent.AllOperations())
                    {
                        _keys.TryAdd(operation.Id, (operation.Node, operation.ResourceId));
                        if (operation.Node == host.Name)
                        {
                            _intents[host.Name].Add(
                                new Intent(operation.ResourceId, operation.Entry.Operation, change.Epoch));
                        }
                    }

                    break;
                default:
                    foreach (var result in OperationResults.Of(change.Change))
                    {
                        CheckResult(change.Index, result, before, moved);
                        CheckAnswer(result, moved.View.Cib.Configuration);
                    }

                    break;
            }
        }
    }

    public override void AgentBegins(SimulatedHost host, AgentRequest request)
    {
        var key = (host.Name, request.ResourceId);
        Cluster.Evaluated("S15");
        if (_running.TryGetValue(key, out var other) && other.Program == host.Incarnation)
        {
            Violate("S15", $"{request.Action} of {request.ResourceId} starts on {host.Name} during its {other.Action}");
        }

        _running[key] = (host.Incarnation, request.Action);
        if (request.Action is OperationName.Stop or OperationName.Demote or OperationName.Monitor or OperationName.Notify or "meta-data" or "validate-all")
        {
            CheckUnmanaged(host, request);
            return;
        }

        CheckIntent(host, request);
        CheckUnmanaged(host, request);
    }

    public override void AgentEnds(SimulatedHost host, AgentRequest request, AgentResult result)
    {
        var key = (host.Name, request.ResourceId);
        if (_running.TryGetValue(key, out var running) && running.Program == host.Incarnation)
        {
            _running.Remove(key);
        }

        if (request.Interval == TimeSpan.Zero)
        {
            _agentResults.Add(ResultKey(host.Name, request.ResourceId, request.Action, result.ExitCode,
                result.Status is OperationStatus.Done or OperationStatus.Error, (long)result.Took.TotalMilliseconds));
        }
    }

    // Checks that no fail counts remain. By the end of a run, the cluster has been healthy for longer than the failure
    // timeout, so all must have expired.
    public override void AtEnd()
    {
        var (host, blocked) = (Cluster.Hosts.First(), new List<string>());
        if (host.View is { } view)
        {
            // Exception: a resource that is blocked by a failed stop, which fencing did not resolve, keeps its fail
            // count until an administrator intervenes.
            blocked.AddRange(PolicyEngine.Plan(view.Cib, host.Seconds).Resources
                .Where(resource => resource.IsBlocked).Select(resource => $"fail-count-{resource.Id}#stop_0"));
        }

        foreach (var state in host.View?.Cib.Status.Nodes ?? [])
        {
            if (state.Attributes.SelectMany(set => set.Values).FirstOrDefault(pair => !blocked.Contains(pair.Name)
                && pair.Name.StartsWith("fail-count-", StringComparison.Ordinal)) is { Name: not null } kept)
            {
                Violate("L1", $"{kept.Name} of {state.Name} is still {kept.Value}, although the failures should have expired");
            }
        }
    }

    // A result in the replicated log must match what the agent really returned, including its duration in milliseconds.
    private void CheckAnswer(CibChange.RecordResult result, Configuration configuration)
    {
        // A check decides such a result, and ServiceScene judges it by the clients.
        var entry = result.Entry;
        if (entry.Operation == OperationName.Start && CheckAttributes.Of(configuration).ContainsKey(result.ResourceId))
        {
            return;
        }

        var isDone = entry.Status is OperationStatus.Done or OperationStatus.Error;
        Cluster.Evaluated("S16");
        if (entry.Interval == TimeSpan.Zero && entry.Status != OperationStatus.Pending && !_agentResults.Contains(
            ResultKey(result.Node, result.ResourceId, Reloads.ActionOf(entry), entry.ExitCode, isDone,
                entry.ExecTimeMs)))
        {
            Violate("S16", $"the log records {entry.Status} {entry.ExitCode} for {entry.Operation} of {result.ResourceId} on {result.Node}, but no agent returned that result");
        }
    }

    private static (string, string, string, int, bool, long) ResultKey(
        string host, string resource, string action, int code, bool isDone, long took) =>
        (host, resource, action, code, isDone, took);

    // An intent authorizes one run of its operation, and only during the epoch in which it was committed. An epoch that
    // ended at this very instant is tolerated, because the executor may not have received the change yet.
    private void CheckIntent(SimulatedHost host, AgentRequest request)
    {
        var intents = _intents[host.Name];
        var epoch = host.View?.Epoch is EpochState.Active active ? active.Number : 0;
        bool Fits(Intent intent) => intent.Resource == request.ResourceId && intent.Action == request.Action;
        var at = intents.FindIndex(intent => Fits(intent) && intent.Epoch == epoch);
        at = at < 0 ? intents.FindLastIndex(Fits) : at;
        Cluster.Evaluated("S4");
        if (at < 0)
        {
            Violate("S4", $"{request.Action} of {request.ResourceId} starts on {host.Name} without a committed intent");
            return;
        }

        var found = intents[at];
        intents.RemoveAt(at);
        if (found.Epoch != epoch && host.InterruptedAt != Now)
        {
            Violate("S4", $"{request.Action} of {request.ResourceId} starts on {host.Name} with an intent from epoch {found.Epoch}, but the current epoch is {host.View?.Epoch}");
        }
    }

    private void CheckUnmanaged(SimulatedHost host, AgentRequest request)
    {
        Cluster.Evaluated("S14", _unmanagedSince.ContainsKey(request.ResourceId));
        if (request.Action != OperationName.Monitor && host.View is { IsActive: true }
            && _unmanagedSince.TryGetValue(request.ResourceId, out var since) && Now - since > s_planGrace
            && !request.Agent.IsFencing && host.InterruptedAt < since)
        {
            Violate("S14", $"{request.Action} of {request.ResourceId} on {host.Name}, which has been unmanaged since {since.TotalSeconds:0.0} s");
        }
    }

    private void NoteUnmanaged(Cib cib)
    {
        if (ReferenceEquals(cib.Configuration, _noted))
        {
            return;
        }

        _noted = cib.Configuration;
        var all = IsSet(cib.Configuration.Properties, "maintenance-mode");
        var configured = cib.Configuration.Resources.SelectMany(Flatten).ToList();
        _unmanagedSince.Keys.Except(configured.Select(one => one.Primitive.Id)).Where(_ => !all).ToList()
            .ForEach(id => _unmanagedSince.Remove(id));
        foreach (var (owner, primitive) in configured)
        {
            var isUnmanaged = all || HasValue(owner.Meta, "is-managed", "false")
                || HasValue(primitive.Meta, "is-managed", "false")
                || IsSet(primitive.Meta, "maintenance") || IsSet(owner.Meta, "maintenance");
            if (!isUnmanaged)
            {
                _unmanagedSince.Remove(primitive.Id);
            }
            else
            {
                _unmanagedSince.TryAdd(primitive.Id, Now);
            }
        }
    }

    private void CheckResult(
        long index, CibChange.RecordResult result, ReplicaView? before, ReplicaEvent.StateChanged moved)
    {
        var key = result.Entry.TransitionKey;
        Cluster.Evaluated("S9");
        if (result.Entry.Interval == TimeSpan.Zero && !key.EndsWith("local", StringComparison.Ordinal)
            && (!_keys.TryGetValue(key, out var intent) || intent != (result.Node, result.ResourceId)))
        {
            Violate("S9", $"a result of {result.ResourceId} on {result.Node} is committed at {index} for {key}, which has no intent");
        }

        if (result.Failure is null || moved.Changes.Count != 1 || before?.CommitIndex != index - 1)
        {
            return;
        }

        var failureKey = string.Create(null, $"{result.Node} {key} {result.Entry.LastRun} {result.Entry.ExecTimeMs}");
        var grew = FailCount(moved.View.Cib, result) > FailCount(before.Cib, result);
        Cluster.Evaluated("S17", grew);
        if (grew && !_counted.TryAdd(failureKey, index) && _counted[failureKey] != index)
        {
            Violate("S17", $"one failure of {result.ResourceId} on {result.Node} was counted twice, the second time at index {index}");
        }
    }

    private static int FailCount(Cib cib, CibChange.RecordResult result) =>
        cib.Status.Find(result.Node)?.Attributes.SelectMany(set => set.Values)
            .Where(pair => pair.Name.StartsWith($"fail-count-{InstanceId.ResourceOf(result.ResourceId)}#", StringComparison.Ordinal))
            .Sum(pair => pair.Value == "INFINITY" ? Score.InfinityValue : int.TryParse(pair.Value, out var count)
                ? count : 0) ?? 0;

    private static IEnumerable<(Resource Owner, Primitive Primitive)> Flatten(Resource resource) => resource switch
    {
        Primitive primitive => [(primitive, primitive)],
        Group group => group.Members.Select(member => ((Resource)group, member)),
        Clone { Child: Primitive primitive } clone => [(clone, primitive)],
        _ => [],
    };

    private static bool IsSet(ValueList<AttributeSet> sets, string name) => HasValue(sets, name, "true");

    private static bool HasValue(ValueList<AttributeSet> sets, string name, string value) =>
        sets.Any(set => set.Values.Any(pair => pair.Name == name && pair.Value == value));

    private sealed record Intent(string Resource, string Action, long Epoch);
}
