using System.Collections.Concurrent;
using Ha.Actors.Replication;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Node.Events;

namespace Ha.Node.Alerts;

/// <summary>The numbers of delivered, lost and pending notifications of one alert.</summary>
internal sealed record AlertCounts(string Alert, long Told, long Lost, int Waiting)
{
    /// <summary>Returns the sum of both sets of counts.</summary>
    public AlertCounts With(AlertCounts other) =>
        new(Alert, Told + other.Told, Lost + other.Lost, Waiting + other.Waiting);
}

/// <summary>Sends the alerts configured in <c>alerts { }</c>. All nodes number events identically, and a
/// <see cref="AlertMark"/> in the replicated log records how far each recipient has been served. A new coordinator
/// resumes delivery from that cursor.</summary>
internal sealed class AlertDesk : IDisposable
{
    // The cursor also advances, every this many log entries, when there is nothing to send. A new coordinator then
    // never has to search far back in the history.
    private const int ChangesBetweenMarks = 500;

    // Without a cursor, a new coordinator sends the events of this period, which its predecessor may not have
    // delivered.
    private static readonly TimeSpan s_inherited = TimeSpan.FromSeconds(5);

    private readonly AlertHands _hands;
    private readonly CancellationTokenSource _end = new();
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, AlertCounts> _counts = new(StringComparer.Ordinal);
    private readonly EventTimes _times = new();

    // All cursors seen so far, merged. They are kept here because the CIB drops a node's cursor when the node is
    // fenced, leaves or restarts.
    private AlertMark? _mark;
    private AlertShift? _shift;
    private string? _predecessor;
    private long _index = -1;
    private long _askedAt;
    private bool _isOver;

    /// <summary>Creates the dispatcher.</summary>
    /// <param name="past">Rebuilds old events from the history; null if the node keeps none.</param>
    /// <param name="receiver">Delivers notifications.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">Logs delivery problems.</param>
    /// <param name="mark">Tries to store a cursor in this node's <see cref="AlertMark.Attribute"/>.</param>
    public AlertDesk(
        AlertPast? past, IAlertReceiver receiver, TimeProvider time, Action<string> log, Func<string, Task> mark) =>
        _hands = new AlertHands(
            new AlertBook(past), receiver, time, log, mark,
            more => _counts.AddOrUpdate(more.Alert, more, (_, known) => known.With(more)), _end.Token);

    /// <summary>The delivery counters of each alert.</summary>
    public IReadOnlyList<AlertCounts> Counts =>
    [
        .. (Volatile.Read(ref _shift)?.Ways ?? []).Select(way => new AlertCounts(way.Alert.Id, 0, 0, way.Waiting))
            .Concat(_counts.Values).GroupBy(counts => counts.Alert)
            .Select(all => all.Aggregate((one, other) => one.With(other))),
    ];

    /// <summary>True while notifications are pending for a responsive recipient, but for at most 2 s after the first
    /// such call. Polled during shutdown, because this node may be the last one that can deliver them.</summary>
    public bool IsTelling
    {
        get
        {
            lock (_gate)
            {
                if (_shift?.Ways.Any(way => way.IsTelling) != true)
                {
                    _askedAt = 0;
                    return false;
                }

                _askedAt = _askedAt == 0 ? _hands.Time.GetTimestamp() : _askedAt;
                return _hands.Time.GetElapsedTime(_askedAt) < AlertShift.LongestFarewell;
            }
        }
    }

    /// <summary>Queues the events of newly committed changes and, on the coordinator, starts their delivery.</summary>
    /// <param name="before">The CIB before the changes.</param>
    /// <param name="view">The cluster state after the changes.</param>
    /// <param name="changes">The committed changes, in log order.</param>
    /// <param name="now">This host's wall-clock time.</param>
    /// <param name="behind">How far the cluster clock lags behind <paramref name="now"/>.</param>
    public void Hear(
        Cib before, ReplicaView view, ValueList<CommittedChange> changes, DateTimeOffset now, TimeSpan behind = default)
    {
        lock (_gate)
        {
            var (heard, known) = (_index, view.CommitIndex - changes.Count);
            _index = view.CommitIndex;
            if (_isOver || view.Cib.Configuration.Alerts.IsEmpty)
            {
                _shift?.Close();
                (_shift, _predecessor) = (null, null);
                Forget(view.CommitIndex);
                return;
            }

            if (known != heard)
            {
                Skip(known, (changes.IsEmpty ? view.Cib : before).Status);
            }

            foreach (var committed in changes)
            {
                var after = committed.Index == view.CommitIndex
                    ? view.Cib : CibChanges.Apply(before, committed.Change).Cib;
                Take(committed, before.Status, after, view.Self, _times.Of(committed.Change, now, behind));
                before = after;
            }

            if (view.IsCoordinator)
            {
                _shift ??= new AlertShift(
                    _hands, view, _mark ?? new AlertMark(_hands.Book.Before(now - s_inherited), default), _predecessor);
            }

            _shift?.Follow(view, AlertEntry.EndOf(known));
        }
    }

    /// <summary>Stops delivery for a clean shutdown and publishes the final cursor for the next coordinator.</summary>
    public Task Leave()
    {
        lock (_gate)
        {
            _isOver = true;
            return HandOver();
        }
    }

    /// <summary>Cancels deliveries in progress.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isOver = true;
            _shift?.Close();
        }

        _end.Cancel();
        _end.Dispose();
    }

    // Events from a period in which no alerts were configured are never delivered.
    private void Forget(long index)
    {
        _hands.Book.BeginAfter(index);
        _mark = null;
    }

    // Handles a gap in the log entries seen by this daemon, which has just started or was disconnected for a long time.
    private void Skip(long index, Status status)
    {
        _ = HandOver();
        _hands.Book.BeginAfter(index);
        _mark = status.Nodes.Select(AlertMark.Of).Aggregate(_mark, (all, one) => one?.With(all) ?? all);
    }

    private void Take(CommittedChange committed, Status before, Cib after, string self, DateTimeOffset at)
    {
        if (after.Configuration.Alerts.IsEmpty)
        {
            Forget(committed.Index);
            return;
        }

        switch (committed.Change)
        {
            case CibChange.SetAttribute { Name: AlertMark.Attribute, Value: { } text } set:
                var mark = AlertMark.Read(text);
                _mark = mark.With(_mark);
                _predecessor = mark.IsLast && set.Node == _predecessor ? null : _predecessor;
                _shift?.Hear(set.Node, mark);
                break;
            case CibChange.StartEpoch start when start.Coordinator != self:
                _ = HandOver();
                break;
            case CibChange.StartEpoch:
                _predecessor = AlertChecks.Predecessor(before, after.Status, self);
                break;
        }

        var entries = AlertEntry.Of(committed, before, after, at).ToList();
        if (entries.Count > 0 || committed.Change is CibChange.StartEpoch || committed.Index % ChangesBetweenMarks == 0)
        {
            _hands.Book.Add(committed.Index, entries);
        }
    }

    private Task HandOver()
    {
        (var shift, _shift) = (_shift, null);
        _mark = shift?.Mark.With(_mark) ?? _mark;
        return shift?.HandOver() ?? Task.CompletedTask;
    }
}
