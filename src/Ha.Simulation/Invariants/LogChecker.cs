using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Simulation.Invariants;

/// <summary>Checks the replicated log: all replicas agree on entries and state, each epoch has one coordinator, and
/// nothing durable is lost or goes backward (invariants S3, S7, S10, S18, S19, S20 and S23).</summary>
internal sealed class LogChecker(SimulatedCluster cluster) : Checker(cluster)
{
    /// <summary>On every Nth state update of the coordinator, the plan is computed twice to check that the scheduler is
    /// deterministic; this is N.</summary>
    private const int PlansBetweenChecks = 64;

    private readonly SortedDictionary<long, Committed> _log = [];
    private readonly SortedDictionary<long, Activation> _epochs = [];
    private readonly List<(string RequestId, long Epoch, long Index)> _acknowledged = [];
    private readonly Dictionary<string, long> _commits = new(StringComparer.Ordinal);
    private readonly HashSet<string> _damaged = new(StringComparer.Ordinal);
    private long _moves;

    /// <summary>The highest log index that was acknowledged to any client.</summary>
    public long AcknowledgedIndex => _acknowledged.Count == 0 ? 0 : _acknowledged.Max(item => item.Index);

    /// <summary>The highest epoch that was active on any node.</summary>
    public long LastEpoch => _epochs.Count == 0 ? 0 : _epochs.Keys.Last();

    public override void ViewChanged(SimulatedHost host, ReplicaView? before, ReplicaEvent.StateChanged moved)
    {
        var view = moved.View;
        foreach (var change in moved.Changes)
        {
            CheckEntry(host, change);
        }

        CheckState(host, before, moved);
        // A replica whose log diverged from the majority discards the whole log and becomes inactive, so its commit
        // index may return to 0.
        var hasDiverged = Cluster.HasCorruptedEntry && view is { CommitIndex: 0, IsActive: false };
        Cluster.Evaluated("S18");
        Cluster.Evaluated("S28", hasDiverged);
        if (view.CommitIndex < _commits.GetValueOrDefault(host.Name) && !hasDiverged)
        {
            Violate("S18", $"the commit index of {host.Name} decreased from {_commits[host.Name]} to {view.CommitIndex}");
        }

        _commits[host.Name] = view.CommitIndex;
        if (view.Epoch is EpochState.Active active)
        {
            CheckEpoch(host, view, active);
        }

        if (view.IsCoordinator && ++_moves % PlansBetweenChecks == 0)
        {
            var now = Cluster.Scheduler.WallClock.ToUnixTimeSeconds();
            Cluster.Evaluated("S20");
            if (!PolicyEngine.Plan(view.Cib, now).Graph.Equals(PolicyEngine.Plan(view.Cib, now).Graph))
            {
                Violate("S20", $"the scheduler returned two different plans at index {view.CommitIndex}");
            }
        }
    }

    public override void ChangeAnswered(SimulatedHost host, string requestId, ChangeOutcome outcome)
    {
        if (outcome is not ChangeOutcome.Ok ok)
        {
            return;
        }

        Cluster.Evaluated("S3");
        if (!_log.TryGetValue(ok.Index, out var entry) || entry.RequestId != requestId)
        {
            Violate("S3", $"{requestId} was acknowledged at {ok.Index}, where {entry?.RequestId ?? "nothing"} is committed");
        }

        foreach (var (number, activation) in _epochs.Where(epoch => epoch.Key > ok.Epoch))
        {
            if (activation.CommitIndex < ok.Index)
            {
                Violate("S3", $"{requestId} was acknowledged at {ok.Index} in epoch {ok.Epoch}; epoch {number} began at {activation.CommitIndex}");
            }
        }

        _acknowledged.Add((requestId, ok.Epoch, ok.Index));
    }

    public override void DaemonStarted(SimulatedHost host) => _commits.Remove(host.Name);

    public override void DaemonEnded(SimulatedHost host)
    {
        _commits.Remove(host.Name);
        if (host.Disk.Peek() is not LogOpening.Opened opened)
        {
            if (!host.Disk.IsCorrupted && host.Disk.Peek() is LogOpening.Damaged damaged)
            {
                Violate("S19", $"the log of {host.Name} is corrupt, although no disk fault was injected: {damaged.Reason}");
            }

            return;
        }

        var (log, damage) = ReplicaLog.Read(opened);
        Cluster.Evaluated("S19");
        if (damage.Length > 0)
        {
            Violate("S19", $"the log of {host.Name} cannot be read back: {damage}");
        }
        else if (_log.TryGetValue(log.CommitIndex, out var entry) && entry.Cib is { } cib && !cib.Equals(log.Cib))
        {
            Violate("S19", $"the state that {host.Name} read from disk at index {log.CommitIndex} differs from the committed state");
        }
    }

    public override void Stored(SimulatedHost host, LogMeta before, LogMeta? after)
    {
        if (after is null || (Cluster.HasCorruptedEntry && after is { LogEpoch: 0, Commit: 0 }))
        {
            _damaged.Add(host.Name);
            return;
        }

        var wasDamaged = after.LogEpoch > before.LogEpoch ? _damaged.Remove(host.Name) : _damaged.Contains(host.Name);
        if (after.Promised < before.Promised || (!wasDamaged && after.LogEpoch < before.LogEpoch)
            || (!wasDamaged && after.Commit < before.Commit))
        {
            Violate("S18", $"the state on the disk of {host.Name} regressed from {before} to {after}");
        }
    }

    public override void AtEnd()
    {
        foreach (var host in Cluster.Hosts)
        {
            var known = host.View!.Cib.Configuration.Properties.SelectMany(set => set.Values).Select(pair => pair.Name)
                .ToHashSet(StringComparer.Ordinal);
            foreach (var (request, _, index) in _acknowledged)
            {
                // FaultKind.Alter can corrupt an entry in memory before a majority has stored it. If a later epoch
                // adopts the corrupted copy, the original change is lost. That loss is tolerated.
                if (request.StartsWith("add-", StringComparison.Ordinal) && !known.Contains(request)
                    && !known.Contains("altered"))
                {
                    Violate("S3", $"{request} was acknowledged at {index} and is not on {host.Name}");
                }
            }
        }
    }

    private void CheckEntry(SimulatedHost host, CommittedChange change)
    {
        Cluster.Evaluated("S7", _log.ContainsKey(change.Index));
        if (!_log.TryGetValue(change.Index, out var entry))
        {
            _log.Add(change.Index, new Committed(change.Epoch, change.RequestId, change.Refusal));
            Cluster.Evaluated("S10");
            if (_log.TryGetValue(change.Index - 1, out var earlier) && earlier.Epoch > change.Epoch)
            {
                Violate("S10", $"entry {change.Index} of epoch {change.Epoch} follows one of epoch {earlier.Epoch}");
            }
        }
        else if (entry.Epoch != change.Epoch || entry.RequestId != change.RequestId || entry.Refusal != change.Refusal)
        {
            Violate("S7", $"{host.Name} has {change.RequestId} of epoch {change.Epoch} at {change.Index}; {entry.RequestId} of epoch {entry.Epoch} was committed there");
        }
    }

    private void CheckState(SimulatedHost host, ReplicaView? before, ReplicaEvent.StateChanged moved)
    {
        var view = moved.View;
        if (ReferenceEquals(before?.Cib, view.Cib) || !_log.TryGetValue(view.CommitIndex, out var entry))
        {
            return;
        }

        if (entry.Cib is null)
        {
            entry.Cib = view.Cib;
        }
        else if (!ReferenceEquals(entry.Cib, view.Cib) && !entry.Cib.Equals(view.Cib))
        {
            Violate("S7", $"the state of {host.Name} at index {view.CommitIndex} differs from that of other nodes");
        }

        Cluster.Evaluated("S23", moved.Changes is [{ Refusal.Length: > 0 }]);
        if (moved.Changes is [{ Refusal.Length: > 0 } refused] && before?.CommitIndex == view.CommitIndex - 1
            && before.Cib with { Status = view.Cib.Status } != view.Cib)
        {
            Violate("S23", $"{refused.RequestId} was rejected but changed the configuration");
        }
    }

    private void CheckEpoch(SimulatedHost host, ReplicaView view, EpochState.Active active)
    {
        if (!_epochs.TryGetValue(active.Number, out var known))
        {
            _epochs.Add(active.Number, new Activation(active.Coordinator, active.Members, view.CommitIndex));
            foreach (var (request, epoch, index) in _acknowledged)
            {
                if (epoch < active.Number && index > view.CommitIndex)
                {
                    Violate("S3", $"{request} was acknowledged at {index}; epoch {active.Number} begins at {view.CommitIndex} without it");
                }
            }
        }
        else if (known.Coordinator != active.Coordinator || known.Members != active.Members)
        {
            Violate("S10", $"epoch {active.Number} has two coordinators: {known.Coordinator} and {active.Coordinator} (reported by {host.Name})");
        }
    }

    private sealed record Committed(long Epoch, string RequestId, string Refusal)
    {
        /// <summary>The CIB after this entry, taken from the first replica that reported exactly this commit
        /// index.</summary>
        public Cib? Cib { get; set; }
    }

    private sealed record Activation(string Coordinator, ValueList<string> Members, long CommitIndex);
}
