using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Simulation.Invariants;

namespace Ha.Simulation.Faults;

/// <summary>Faults that are armed in advance and fire on a cluster event, at the moment when they do the most
/// harm.</summary>
/// <param name="cluster">The cluster to observe.</param>
/// <param name="inject">Injects a fault.</param>
internal sealed class TriggeredFaults(SimulatedCluster cluster, Action<Fault> inject) : Checker(cluster)
{
    private static readonly FaultKind[] s_joins =
    [
        FaultKind.Split, FaultKind.Split, FaultKind.PowerLoss, FaultKind.ProgramKill, FaultKind.EngineCrash,
        FaultKind.Clog,
    ];

    // The faults that can be injected while a start or promote is queued. Each ends the epoch, on one node or on all.
    private static readonly FaultKind[] s_epochEndingKinds =
        [FaultKind.ProgramKill, FaultKind.ProgramKill, FaultKind.EngineCrash];

    private readonly Queue<Fault> _joins = new();
    private readonly Queue<Fault> _results = new();
    private readonly Queue<Fault> _queuedActions = new();
    private readonly Queue<Fault> _failures = new();
    private readonly HashSet<(string Host, string Resource)> _busy = [];
    private int _members;
    private int _generation;

    /// <summary>Queues a fault until the event that its kind waits for occurs.</summary>
    public void Arm(Fault ambush) => (ambush.Kind switch
    {
        FaultKind.AmbushResult => _results,
        FaultKind.AmbushTurn => _queuedActions,
        FaultKind.AmbushFailure => _failures,
        _ => _joins,
    }).Enqueue(ambush);

    /// <summary>Disarms all faults, including those that have been triggered but have not fired yet.</summary>
    public void Clear()
    {
        _generation++;
        _joins.Clear();
        _results.Clear();
        _queuedActions.Clear();
        _failures.Clear();
    }

    /// <summary>Called when an epoch begins. Triggers an armed fault if the membership has grown.</summary>
    public void OnEpoch(EpochState.Active epoch)
    {
        if (epoch.Members.Count > _members && _joins.TryDequeue(out var ambush))
        {
            var kind = s_joins[ambush.Salt % s_joins.Length];
            Cluster.Scheduler.After(TimeSpan.FromMicroseconds(ambush.Amount), FireUnlessCleared(
                ambush with { Kind = kind, Amount = kind == FaultKind.Split ? 1 : 3000 }));
        }

        _members = epoch.Members.Count;
    }

    public override void AgentBegins(SimulatedHost host, AgentRequest request) =>
        _busy.Add((host.Name, request.ResourceId));

    public override void DaemonEnded(SimulatedHost host) => _busy.RemoveWhere(busy => busy.Host == host.Name);

    // The daemon's next message will carry the operation's result, so drop that message at the other nodes.
    public override void AgentEnds(SimulatedHost host, AgentRequest request, AgentResult result)
    {
        _busy.Remove((host.Name, request.ResourceId));
        if (request.Interval == TimeSpan.Zero && host.View is { IsActive: true } && _results.TryDequeue(out var ambush))
        {
            Cluster.Record(host.Name, $"nobody hears of {request.Action} of {request.ResourceId}");
            foreach (var other in Cluster.Hosts.Where(other => other != host))
            {
                Cluster.Network.DropMessages(other.Number, host.Number, 1 + (ambush.Salt % 2));
            }
        }
    }

    public override void ViewChanged(SimulatedHost host, ReplicaView? before, ReplicaEvent.StateChanged moved)
    {
        TriggerOnQueuedAction(host, moved);
        if (_failures.Count > 0 && moved.Changes.Any(committed => committed is
            { Refusal: "", Change: CibChange.RecordResult { Failure: not null, Entry.Operation: OperationName.Stop } }))
        {
            var ambush = _failures.Dequeue();
            Cluster.Scheduler.After(TimeSpan.FromMicroseconds(ambush.Amount), FireUnlessCleared(
                ambush with { Kind = FaultKind.Cleanup, Amount = 0 }));
        }
    }

    private Action FireUnlessCleared(Fault fault)
    {
        var generation = _generation;
        return () =>
        {
            if (generation == _generation)
            {
                inject(fault);
            }
        };
    }

    // Triggers an armed fault when a start or promote has just been committed as an intent but must wait for a running
    // operation, such as a monitor, on the same resource.
    private void TriggerOnQueuedAction(SimulatedHost host, ReplicaEvent.StateChanged moved)
    {
        if (_queuedActions.Count == 0 || !moved.Changes.Any(committed => committed is
            { Refusal: "", Change: CibChange.RecordIntent intent } && intent.Operations.Any(operation =>
                operation.Node == host.Name
                    && operation.Entry is { Interval.Ticks: 0, Operation: OperationName.Start or OperationName.Promote }
                && _busy.Contains((host.Name, operation.ResourceId)))))
        {
            return;
        }

        var ambush = _queuedActions.Dequeue();
        var kind = s_epochEndingKinds[ambush.Salt % s_epochEndingKinds.Length];
        var hosts = Cluster.Hosts.Count();
        var victim = kind == FaultKind.EngineCrash ? (int)host.Number : 1 + ((int)host.Number % hosts);
        Cluster.Scheduler.After(TimeSpan.FromMilliseconds(ambush.Amount), FireUnlessCleared(
            ambush with { Kind = kind, Node = victim, Amount = 3000 }));
    }
}
