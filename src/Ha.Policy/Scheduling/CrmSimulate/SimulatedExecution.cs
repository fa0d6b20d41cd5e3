using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.CrmSimulate;

/// <summary>Simulates the execution of a transition graph and updates the status accordingly. Each action gets its
/// expected result unless the caller injects a failure.</summary>
internal sealed class SimulatedExecution(PolicyRun run, IReadOnlyList<Synapse> synapses, TextWriter text)
{
    private readonly StatusDraft _status = new(run.Cib.Status);
    private readonly long _doneAt = Math.Max(run.Now, LatestChangeOf(run.Cib.Status) + 1);
    private readonly HashSet<PolicyAction> _confirmed = [];
    private readonly HashSet<PolicyAction> _members = [];

    /// <summary>The injected results: exit codes by operation key and node.</summary>
    public IReadOnlyDictionary<(string Key, string Node), int> Failures { get; init; } =
        new Dictionary<(string Key, string Node), int>();

    /// <summary>True to also record the effects that <c>crm_simulate</c> prints but does not apply to the status:
    /// shutdowns, cleanups and unfencing.</summary>
    public bool RecordsAllEffects { get; init; }

    /// <summary>True if some actions could not run, because an input failed or is not in the graph.</summary>
    public bool IsIncomplete { get; private set; }

    /// <summary>Runs the graph until no more actions are ready.</summary>
    /// <returns>The resulting CIB.</returns>
    public Cib Run()
    {
        foreach (var synapse in synapses)
        {
            _members.Add(synapse.Action);
        }

        // Make repeated passes over the actions that have not run. An action that succeeds can make later ones ready
        // within the same pass.
        var open = synapses.ToList();
        var hasFired = true;
        while (open.Count > 0 && hasFired)
        {
            hasFired = false;
            var still = new List<Synapse>();
            foreach (var synapse in open)
            {
                if (IsReady(synapse))
                {
                    hasFired = true;
                    Fire(synapse.Action);
                }
                else
                {
                    still.Add(synapse);
                }
            }

            open = still;
        }

        IsIncomplete = open.Count > 0;
        return run.Cib with { Status = _status.Finish() };
    }

    private bool IsReady(Synapse synapse)
    {
        foreach (var input in synapse.Inputs)
        {
            if (!_confirmed.Contains(input))
            {
                return false;
            }
        }

        return true;
    }

    private void Fire(PolicyAction action)
    {
        var isGood = true;
        if (action.IsPseudo)
        {
            text.WriteLine(action.Is(Tasks.Fence) && action.Node is { } guest
                ? $"  * Pseudo action:   {action.Key} on {guest.Name}"
                : $"  * Pseudo action:   {GraphKeys.OperationKey(action)}");
            if (action.Is(Tasks.MaintenanceNodes))
            {
                RemoteMaintenance.Changed(run).ForEach(_status.RecordMaintenance);
            }
            else if (RecordsAllEffects && action is { Task: Tasks.Fence, Node: { } ended })
            {
                // A guest node is fenced by stopping its container, so nothing runs on it afterward.
                _status.TakeDown(ended);
            }
        }
        else if (action.Is(Tasks.Fence))
        {
            Fence(action);
        }
        else if (action.Is(Tasks.Shutdown) || action.Is(Tasks.ClearFailCount) || action.Is(Tasks.LrmDelete))
        {
            text.WriteLine(action.Resource is { } resource
                ? $"  * Cluster action:  {action.Task} for {GraphKeys.PrimitiveId(resource)} on {action.Node!.Name}"
                : $"  * Cluster action:  {action.Task} on {action.Node!.Name}");
            ApplyCleanup(action);
        }
        else
        {
            isGood = RunOperation(action);
        }

        if (isGood)
        {
            _confirmed.Add(action);
        }
    }

    private void Fence(PolicyAction action)
    {
        var kind = action.Meta?.GetValueOrDefault("stonith_action") ?? run.Options.FencingAction;
        text.WriteLine($"  * Fencing {action.Node!.Name} ({kind})");
        if (kind != "on")
        {
            _status.TakeDown(action.Node);
        }
        else if (RecordsAllEffects)
        {
            _status.SetAttribute(
                action.Node, Unfencing.UnfencedAttribute, run.Now.ToString(CultureInfo.InvariantCulture));
        }
    }

    private void ApplyCleanup(PolicyAction action)
    {
        if (!RecordsAllEffects)
        {
            return;
        }

        switch (action.Task)
        {
            case Tasks.Shutdown:
                _status.TakeDown(action.Node!);
                break;
            case Tasks.ClearFailCount:
                _status.ClearFailures(action.Resource!, action.Node!);
                break;
            default:
                _status.DeleteHistory(action.Resource!, action.Node!);
                break;
        }
    }

    private bool RunOperation(PolicyAction action)
    {
        var resource = action.Resource!;
        var node = action.Node!;
        var task = action.Task;
        var name = GraphKeys.ShownName(resource);
        text.WriteLine(action.IntervalMs > 0
            ? string.Create(CultureInfo.InvariantCulture,
                $"  * Resource action: {name,-15} {task}={action.IntervalMs} on {node.Name}")
            : $"  * Resource action: {name,-15} {task} on {node.Name}");
        if (task is Tasks.Delete)
        {
            ApplyCleanup(action);
            return true;
        }

        var expected = int.TryParse(
            action.Meta?.GetValueOrDefault("op_target_rc"), CultureInfo.InvariantCulture, out var code) ? code : 0;
        var key = GraphKeys.OperationKey(action);
        var exitCode = Failures.TryGetValue((action.Key, node.Name), out var wanted)
            || Failures.TryGetValue((key, node.Name), out wanted) ? wanted : expected;
        _status.Record(action, key, expected, exitCode, _doneAt, DigestOf(action, resource));
        if (RecordsAllEffects && action.Is(Tasks.Cancel))
        {
            _status.DeleteRecurring(resource, node, action.CancelledTask ?? Tasks.Monitor, action.IntervalMs);
        }

        return exitCode == expected;
    }

    // Returns the time of the newest history entry. Simulated results must be newer, because only timestamps order
    // operations across nodes.
    private static long LatestChangeOf(Status status)
    {
        long latest = 0;
        foreach (var node in status.Nodes)
        {
            foreach (var history in node.History)
            {
                foreach (var entry in history.Entries)
                {
                    latest = Math.Max(latest, entry.LastChange);
                }
            }
        }

        return latest;
    }

    // Returns the parameter digest to store in the operation history, so that the next plan can detect changed
    // parameters.
    private string DigestOf(PolicyAction action, PolicyResource resource) => OperationDigests.Of(
        run, resource, OperationDigests.TaskOfParameters(action.Task, action.IntervalMs), action.IntervalMs,
        action.Node);
}
