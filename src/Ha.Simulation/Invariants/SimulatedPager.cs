using Ha.Actors.Replication;
using Ha.Health;
using Ha.InformationBase.Records;
using Ha.Policy;

namespace Ha.Simulation.Invariants;

/// <summary>Runs a <see cref="ConditionActor"/> in each daemon, and opens and resolves its alerts by key. Add it before
/// the hosts boot.</summary>
internal sealed class SimulatedPager(SimulatedCluster cluster) : Checker(cluster)
{
    private readonly SortedDictionary<string, ConditionRecord> _open = new(StringComparer.Ordinal);
    private (long Epoch, long Index) _last;

    /// <summary>All alerts so far.</summary>
    public List<ConditionChange> Alerts { get; } = [];

    /// <summary>The alerts that have not been resolved.</summary>
    public IEnumerable<ConditionRecord> Open => _open.Values;

    public void Connect(SimulatedHost host, string incarnation) => host.Daemon!.System.ActorOf(
        ConditionActor.PropsOf(host.Node!, new ConditionPorts(
            incarnation,
            (view, now) => Task.FromResult(new HealthInput(view, PolicyEngine.Plan(view.Cib, now), now, host.Local)),
            () => host.Local.HasLostQuorum, Receive)
        {
            Inherited = [.. Open.Where(one => one.Key.EndsWith($"@{host.Name}", StringComparison.Ordinal))
                .Select(ConditionMachine.WithoutObserver)],
        }),
        "conditions");

    /// <inheritdoc/>
    public override void ViewChanged(SimulatedHost host, ReplicaView? before, ReplicaEvent.StateChanged moved)
    {
        foreach (var committed in moved.Changes.Where(one => (one.Epoch, one.Index).CompareTo(_last) > 0))
        {
            _last = (committed.Epoch, committed.Index);
            if (committed.Refusal.Length == 0 && ConditionChange.Of(committed.Change) is { } change)
            {
                Receive(change);
            }
        }
    }

    private void Receive(ConditionChange change)
    {
        Alerts.Add(change);
        if (change.IsOver)
        {
            _open.Remove(change.Record.Key);
            return;
        }

        _open[change.Record.Key] = change.Record;
    }
}
