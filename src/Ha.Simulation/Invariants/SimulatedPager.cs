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
    private readonly HashSet<(string Host, int Incarnation)> _joined = [];
    private (long Epoch, long Index) _last;

    /// <summary>All alerts so far.</summary>
    public List<ConditionChange> Alerts { get; } = [];

    /// <summary>The alerts that have not been resolved.</summary>
    public IEnumerable<ConditionRecord> Open => _open.Values;

    public void Connect(SimulatedHost host, string incarnation) => host.Daemon!.System.ActorOf(
        ConditionActor.PropsOf(host.Node!, new ConditionPorts(
            incarnation,
            (view, now) => Task.FromResult(new HealthInput(view, PolicyEngine.Plan(view.Cib, now), now, host.Local)),
            () => host.Local.HasLostQuorum, Receive)),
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

        // A real daemon ends the alerts of its predecessor from a file, which is not simulated.
        if (moved.View.IsActive && _joined.Add((host.Name, host.Incarnation)))
        {
            _open.Keys.Where(key => key.EndsWith($"@{host.Name}", StringComparison.Ordinal)).ToList()
                .ForEach(key => _open.Remove(key));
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
