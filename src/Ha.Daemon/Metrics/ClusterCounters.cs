using System.Diagnostics.Metrics;
using Ha.Actors.Replication;
using Ha.Daemon.Events;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Metrics;

/// <summary>Counters and histograms of the changes committed while this daemon is in an epoch. Older changes, replayed
/// at startup or on rejoining, are skipped because other nodes counted them.</summary>
/// <param name="incarnation">This daemon's incarnation ID.</param>
/// <param name="meter">Receives the duration histograms.</param>
internal sealed class ClusterCounters(string incarnation, Meter meter)
{
    private const int MaxSeriesWithProbes = 5000;

    private const string Admin = "admin";
    private const string NodeLost = "node-lost";
    private const string Failure = "failure";

    /// <summary>The values of the cause label of a move: an administrator's request, a lost node, a resource failure,
    /// or a better placement.</summary>
    public static readonly string[] Causes = [Admin, NodeLost, Failure, "placement"];

    private static readonly InstrumentAdvice<double> s_buckets = new()
    {
        HistogramBucketBoundaries = [0.01, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 120, 300, 900],
    };

    // How long the ratio of an operation's duration to its timeout is reported. It must expire, because otherwise a
    // high ratio would remain after the timeout was raised, until the operation ran again.
    private static readonly TimeSpan s_ratioRetention = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();
    private readonly Histogram<double> _operationTimes = Timer(meter, ClusterMetrics.OperationDuration);
    private readonly Histogram<double> _transitionTimes = Timer(meter, ClusterMetrics.TransitionDuration);
    private readonly Histogram<double> _fencingTimes = Timer(meter, ClusterMetrics.FencingDuration);
    private readonly Dictionary<(string Resource, string Node, string Operation, string Result), long> _operations = [];
    private readonly Dictionary<string, long> _failures = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Resource, string Cause), long> _moves = [];
    private readonly Dictionary<(string Target, string Result), long> _fencings = [];
    private readonly Dictionary<string, long> _transitions = new(StringComparer.Ordinal) { ["ok"] = 0, ["failed"] = 0 };
    private readonly Dictionary<string, TimeSpan> _timeouts = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Resource, string Operation), (double Ratio, DateTimeOffset At)> _ratios = [];
    private readonly DowntimeTracker _downtime = new();
    private readonly OutageTimes _outages = new();

    // The current transition: its ID, the times of its first and latest activity, and whether any operation failed.
    private (string Id, DateTimeOffset From, DateTimeOffset To, bool HasFailed)? _transition;

    // The cause label for moves in the current transition. _trigger holds the label of the latest event that may cause
    // the next transition.
    private string _cause = Causes[^1];
    private string? _trigger;

    // True while the changes being processed belong to an epoch of which this daemon is a member.
    private bool _isOwnEpoch;

    // True while the node is in an active epoch and so receives every change.
    private bool _isFollowing;

    /// <summary>Updates the counters from committed changes.</summary>
    /// <param name="view">The state after the changes.</param>
    /// <param name="changes">The changes, in log order.</param>
    /// <param name="now">The current wall-clock time.</param>
    public void OnCommitted(ReplicaView view, ValueList<CommittedChange> changes, DateTimeOffset now)
    {
        lock (_gate)
        {
            _outages.Update(view.IsActive ? view.Cib.Configuration : null, now);
            if (!view.IsActive)
            {
                _isFollowing = false;
                _downtime.Pause(now);
                return;
            }

            _downtime.UpdateConfiguration(view.Cib.Configuration, now);
            foreach (var change in changes.Where(committed => committed.Refusal.Length == 0)
                .SelectMany(committed => OperationResults.Of(committed.Change).DefaultIfEmpty(committed.Change)))
            {
                _isOwnEpoch = change is CibChange.StartEpoch start
                    ? EventOrigin.IsMemberOf(start, incarnation) : _isOwnEpoch;
                if (_isOwnEpoch)
                {
                    Count(change, view.Cib.Status, now);
                }

                if (_downtime.Apply(change) is { } moved && _isOwnEpoch)
                {
                    Add(_moves, (moved, _cause));
                }
            }

            if (!_isFollowing)
            {
                _isFollowing = true;
                _downtime.Begin(view.Cib.Status, now);
            }

            _downtime.UpdateDowntime(now);
            if (changes.Any(committed => committed.Change is CibChange.SetConfiguration))
            {
                ForgetRemoved(_operations, key => key.Resource);
                ForgetRemoved(_failures, key => key);
                ForgetRemoved(_moves, key => key.Resource);
                ForgetRemoved(_ratios, key => key.Resource);
            }
        }
    }

    /// <summary>Adds the counters to a metrics snapshot.</summary>
    /// <param name="snapshot">The snapshot.</param>
    /// <param name="cib">The current CIB. Configured resources and nodes are reported even if their count is zero, and
    /// removed ones are omitted.</param>
    /// <param name="isSettled">True if the cluster is idle, which ends the current transition.</param>
    /// <param name="now">The current wall-clock time.</param>
    public void AddTo(MetricsSnapshot snapshot, Cib cib, bool isSettled, DateTimeOffset now)
    {
        lock (_gate)
        {
            if (isSettled)
            {
                EndTransition();
            }

            AddResources(snapshot, now);

            AddFencing(snapshot, cib);
            foreach (var (result, count) in _transitions)
            {
                snapshot.Add(ClusterMetrics.Transitions, count, ("result", result));
            }
        }
    }

    /// <summary>Counts a fencing result that will not be in the log.</summary>
    public void OnUnloggedFencing(FencingRecord record)
    {
        lock (_gate)
        {
            Add(_fencings, (record.Target, record.State == FencingState.Succeeded ? "ok" : "failed"));
        }
    }

    /// <summary>Adds only the fencing counters, which are valid without an epoch too.</summary>
    public void AddFencing(MetricsSnapshot snapshot, Cib cib)
    {
        lock (_gate)
        {
            foreach (var node in cib.Configuration.Nodes.Where(node => node.Kind == NodeKind.Member))
            {
                foreach (var result in (string[])["ok", "failed"])
                {
                    snapshot.Add(
                        ClusterMetrics.Fencing, _fencings.GetValueOrDefault((node.Name, result)), ("target", node.Name), ("result", result));
                }
            }
        }
    }

    private void AddResources(MetricsSnapshot snapshot, DateTimeOffset now)
    {
        foreach (var resource in _downtime.Resources)
        {
            snapshot.Add(ClusterMetrics.Failures, _failures.GetValueOrDefault(resource), ("resource", resource));
            snapshot.Add(ClusterMetrics.Outage, _outages.Of(resource, now).TotalSeconds, ("resource", resource));
            snapshot.Add(ClusterMetrics.Unavailable, _downtime.DowntimeOf(resource, now).TotalSeconds, ("resource", resource));
        }

        foreach (var resource in _downtime.Movable)
        {
            foreach (var cause in Causes)
            {
                snapshot.Add(
                    ClusterMetrics.Moves, _moves.GetValueOrDefault((resource, cause)), ("resource", resource), ("cause", cause));
            }
        }

        foreach (var (key, count) in _operations.Where(pair => _downtime.IsKnown(pair.Key.Resource)))
        {
            snapshot.Add(
                ClusterMetrics.Operations, count, ("resource", key.Resource), ("node", key.Node), ("op", key.Operation),
                ("result", key.Result));
        }

        foreach (var (key, last) in _ratios.Where(pair =>
            now - pair.Value.At < s_ratioRetention && _downtime.IsKnown(pair.Key.Resource)))
        {
            snapshot.Add(ClusterMetrics.TimeoutRatio, last.Ratio, ("resource", key.Resource), ("op", key.Operation));
        }
    }

    private void ForgetRemoved<TKey, TValue>(Dictionary<TKey, TValue> values, Func<TKey, string> resourceOf)
        where TKey : notnull =>
        values.Keys.Where(key => !_downtime.IsKnown(resourceOf(key))).ToList().ForEach(key => values.Remove(key));

    private static Histogram<double> Timer(Meter meter, Metric metric) =>
        meter.CreateHistogram(metric.Name, metric.Unit, metric.Help, tags: null, s_buckets);

    private static void Add<TKey>(Dictionary<TKey, long> counts, TKey key) where TKey : notnull =>
        counts[key] = counts.GetValueOrDefault(key) + 1;

    private void Count(CibChange change, Status status, DateTimeOffset at)
    {
        switch (change)
        {
            case CibChange.RequestMove or CibChange.SetConfiguration or CibChange.SetMeta or CibChange.Cleanup
                or CibChange.SetAttribute { IsPermanent: true, Name: "standby" or "maintenance" } or CibChange.LeaveNode:
                _trigger = Admin;
                break;
            case CibChange.StartEpoch start when _downtime.LosesActiveNode(start):
                _trigger = NodeLost;
                break;
            case CibChange.RecordIntent intent:
                Begin(intent, at);
                break;
            case CibChange.RecordResult result:
                Count(result, at);
                break;
            case CibChange.RecordFencing { State: not FencingState.Pending } done:
                Count(done, status);
                break;
        }
    }

    private void Begin(CibChange.RecordIntent intent, DateTimeOffset at)
    {
        if (_transition?.Id != intent.TransitionId)
        {
            EndTransition();
            _transition = (intent.TransitionId, at, at, false);
            _cause = Causes[^1];
        }

        (_cause, _trigger) = (_trigger ?? _cause, null);
        foreach (var operation in intent.AllOperations().Where(operation =>
            operation.Entry.Interval == TimeSpan.Zero && operation.Timeout > TimeSpan.Zero))
        {
            _timeouts[operation.Id] = operation.Timeout;
        }
    }

    private void EndTransition()
    {
        if (_transition is { } last)
        {
            Add(_transitions, last.HasFailed ? "failed" : "ok");
            _transitionTimes.Record((last.To - last.From).TotalSeconds);
            // Drop the entries of operations on lost nodes, which never report a result.
            _timeouts.Clear();
            _transition = null;
        }
    }

    private void Count(CibChange.RecordResult result, DateTimeOffset at)
    {
        var (entry, resource) = (result.Entry, InstanceId.ResourceOf(result.ResourceId));
        var took = TimeSpan.FromMilliseconds(entry.ExecTimeMs);
        var outcome = result.Failure is null ? "ok" : entry.Status == OperationStatus.Timeout ? "timeout" : "failed";

        // A large cluster would otherwise have a series for every resource on every node.
        if (_operations.Count < MaxSeriesWithProbes || result.Failure is not null
            || entry is not { Operation: OperationName.Monitor, Interval.Ticks: 0, ExitCode: OcfExit.NotRunning })
        {
            Add(_operations, (resource, result.Node, entry.Operation, outcome));
        }

        _operationTimes.Record(took.TotalSeconds, new("op", entry.Operation), new("result", outcome));
        if (_timeouts.Remove(entry.TransitionKey, out var timeout))
        {
            _ratios[(resource, entry.Operation)] = (took / timeout, at);
        }

        if (result.Failure is not null)
        {
            Add(_failures, resource);
            _trigger = Failure;
        }

        if (_transition is { } transition)
        {
            _transition = transition with { To = at, HasFailed = transition.HasFailed || result.Failure is not null };
        }
    }

    private void Count(CibChange.RecordFencing done, Status status)
    {
        if (status.Fencing.FirstOrDefault(record => record.Id == done.RequestId) is { } record
            && record.Error != FencingRecord.JoinedAgain)
        {
            Add(_fencings, (record.Target, done.State == FencingState.Succeeded ? "ok" : "failed"));
            _fencingTimes.Record(Math.Max(0, done.At - record.RequestedAt));
        }
    }
}
