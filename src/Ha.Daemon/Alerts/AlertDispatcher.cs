using System.Collections.Concurrent;
using Ha.Actors.Replication;
using Ha.Daemon.Events;
using Ha.Health.Alerts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Alerts;

/// <summary>The numbers of delivered, lost and pending notifications of one alert.</summary>
internal sealed record AlertCounts(string Alert, long Delivered, long Lost, int Waiting)
{
    /// <summary>Returns the sum of both sets of counts.</summary>
    public AlertCounts Plus(AlertCounts other) =>
        new(Alert, Delivered + other.Delivered, Lost + other.Lost, Waiting + other.Waiting);
}

/// <summary>Sends the alerts configured in <c>alerts { }</c>. Only the coordinator sends them, but all nodes number the
/// events identically. A <see cref="DeliveryCursor"/> in the replicated log records the last event handled for each
/// recipient, and a new coordinator resumes from there.</summary>
/// <remarks>An alert can be sent twice after a crash. The cursor is committed only after delivery, so if the
/// coordinator crashes or loses quorum in between, the next coordinator sends the alert again. Both copies have the
/// same <see cref="AlertNotification.Id"/>, which lets recipients detect the duplicate.</remarks>
internal sealed class AlertDispatcher : IDisposable
{
    // Even when there is nothing to send, the delivery cursor is advanced once per this many log entries. A new
    // coordinator then never has to search far back in the history.
    private const int ChangesBetweenCursors = 500;

    // If no delivery cursor is known, a new coordinator sends all events of this recent period, because the previous
    // coordinator may not have delivered them.
    private static readonly TimeSpan s_resendWindow = TimeSpan.FromSeconds(5);

    private readonly AlertPorts _ports;
    private readonly CancellationTokenSource _end = new();
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, AlertCounts> _counts = new(StringComparer.Ordinal);
    private readonly EventTimes _times = new();

    // The merge of all delivery cursors seen so far. It is kept in memory because the CIB drops a node's cursor
    // attribute when the node is fenced, shuts down or restarts.
    private DeliveryCursor? _cursor;
    private DispatchTerm? _term;
    private string? _predecessor;
    private long _index = -1;
    private long _flushStartedAt;
    private bool _isStopped;

    /// <summary>Creates the dispatcher.</summary>
    /// <param name="past">Rebuilds old events from the history; null if the node keeps none.</param>
    /// <param name="receiver">Delivers notifications.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">Logs delivery problems.</param>
    /// <param name="saveCursor">Tries to commit a serialized delivery cursor to this node's
    /// <see cref="DeliveryCursor.Attribute"/>.</param>
    public AlertDispatcher(
        AlertReplay? past, IAlertReceiver receiver, TimeProvider time, Action<string> log,
        Func<string, Task> saveCursor) =>
        _ports = new AlertPorts(
            new AlertBacklog(past), receiver, time, log, saveCursor,
            more => _counts.AddOrUpdate(more.Alert, more, (_, known) => known.Plus(more)), _end.Token);

    /// <summary>The delivery counters of each alert.</summary>
    public IReadOnlyList<AlertCounts> Counts =>
    [
        .. (Volatile.Read(ref _term)?.Workers ?? []).Select(
            worker => new AlertCounts(worker.Alert.Id, 0, 0, worker.Waiting))
            .Concat(_counts.Values).GroupBy(counts => counts.Alert)
            .Select(all => all.Aggregate((one, other) => one.Plus(other))),
    ];

    /// <summary>True while shutdown should wait for pending notifications, because this node may be the last one that
    /// can deliver them. Recipients that do not respond are ignored. It stays true for at most 2 s after it is first
    /// polled.</summary>
    public bool IsFlushing
    {
        get
        {
            lock (_gate)
            {
                if (_term?.Workers.Any(worker => worker.IsDelivering) != true)
                {
                    _flushStartedAt = 0;
                    return false;
                }

                _flushStartedAt = _flushStartedAt == 0 ? _ports.Time.GetTimestamp() : _flushStartedAt;
                return _ports.Time.GetElapsedTime(_flushStartedAt) < DispatchTerm.HandoverTimeout;
            }
        }
    }

    /// <summary>Queues the events of newly committed changes and, on the coordinator, starts their delivery.</summary>
    /// <param name="before">The CIB before the changes.</param>
    /// <param name="view">The cluster state after the changes.</param>
    /// <param name="changes">The committed changes, in log order.</param>
    /// <param name="now">This host's wall-clock time.</param>
    /// <param name="clockOffset">This host's wall clock minus the cluster clock, which timestamps the changes.</param>
    public void OnCommitted(
        Cib before, ReplicaView view, ValueList<CommittedChange> changes, DateTimeOffset now,
        TimeSpan clockOffset = default)
    {
        lock (_gate)
        {
            var (lastSeenIndex, indexBefore) = (_index, view.CommitIndex - changes.Count);
            _index = view.CommitIndex;
            if (_isStopped || view.Cib.Configuration.Alerts.IsEmpty)
            {
                _term?.Close();
                (_term, _predecessor) = (null, null);
                DiscardThrough(view.CommitIndex);
                return;
            }

            if (indexBefore != lastSeenIndex)
            {
                HandleGap(indexBefore, (changes.IsEmpty ? view.Cib : before).Status);
            }

            foreach (var committed in changes)
            {
                var after = committed.Index == view.CommitIndex
                    ? view.Cib : CibChanges.Apply(before, committed.Change).Cib;
                ProcessChange(
                    committed, before.Status, after, view.Self, _times.Of(committed.Change, now, clockOffset));
                before = after;
            }

            if (view.IsCoordinator)
            {
                _term ??= new DispatchTerm(
                    _ports, view,
                    _cursor ?? new DeliveryCursor(_ports.Backlog.PositionBefore(now - s_resendWindow), default),
                    _predecessor);
            }

            _term?.Update(view, AlertEntry.EndOf(indexBefore));
        }
    }

    /// <summary>Stops delivery for a clean shutdown and commits the final delivery cursor, from which the next
    /// coordinator resumes.</summary>
    public Task Leave()
    {
        lock (_gate)
        {
            _isStopped = true;
            return HandOver();
        }
    }

    /// <summary>Cancels deliveries in progress.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isStopped = true;
            _term?.Close();
        }

        _end.Cancel();
        _end.Dispose();
    }

    // Events from a period in which no alerts were configured are never delivered.
    private void DiscardThrough(long index)
    {
        _ports.Backlog.ResetAfter(index);
        _cursor = null;
    }

    // Handles log entries that this daemon never saw, because it has just started or was disconnected for a long time.
    // The queue restarts after them, and the delivery cursors are read from the status.
    private void HandleGap(long index, Status status)
    {
        _ = HandOver();
        _ports.Backlog.ResetAfter(index);
        _cursor = status.Nodes.Select(DeliveryCursor.Of).Aggregate(_cursor, (all, one) => one?.Merge(all) ?? all);
    }

    private void ProcessChange(CommittedChange committed, Status before, Cib after, string self, DateTimeOffset at)
    {
        if (after.Configuration.Alerts.IsEmpty)
        {
            DiscardThrough(committed.Index);
            return;
        }

        switch (committed.Change)
        {
            case CibChange.SetAttribute { Name: DeliveryCursor.Attribute, Value: { } text } set:
                var cursor = DeliveryCursor.Parse(text);
                _cursor = cursor.Merge(_cursor);
                _predecessor = cursor.IsFinal && set.Node == _predecessor ? null : _predecessor;
                _term?.OnCursor(set.Node, cursor);
                break;
            case CibChange.StartEpoch start when start.Coordinator != self:
                _ = HandOver();
                break;
            case CibChange.StartEpoch:
                _predecessor = AlertChecks.Predecessor(before, after.Status, self);
                break;
        }

        var entries = AlertEntry.Of(committed, before, after, at).ToList();
        if (entries.Count > 0 || committed.Change is CibChange.StartEpoch
            || committed.Index % ChangesBetweenCursors == 0)
        {
            _ports.Backlog.Add(committed.Index, entries);
        }
    }

    private Task HandOver()
    {
        (var term, _term) = (_term, null);
        _cursor = term?.Cursor.Merge(_cursor) ?? _cursor;
        return term?.HandOver() ?? Task.CompletedTask;
    }
}
