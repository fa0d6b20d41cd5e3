using System.Collections.Concurrent;
using Ha.Actors.Replication;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Node.Events;

namespace Ha.Node.Alerts;

/// <summary>Of one alert: how many notices were told, were lost, and wait.</summary>
internal sealed record AlertCounts(string Alert, long Told, long Lost, int Waiting)
{
    /// <summary>Both together.</summary>
    public AlertCounts With(AlertCounts other) =>
        new(Alert, Told + other.Told, Lost + other.Lost, Waiting + other.Waiting);
}

/// <summary>Tells people of events by `alerts { }`. Every node numbers the events alike, and the cluster's log says up
/// to which number each recipient was told. The coordinator goes on from there, whoever was it before.</summary>
internal sealed class AlertDesk : IDisposable
{
    // The mark follows the log where nothing is to be told, too: no node has to look far back to learn that.
    private const int ChangesBetweenMarks = 500;

    // What a coordinator that is gone may not have told any more, where nobody left a mark.
    private static readonly TimeSpan s_inherited = TimeSpan.FromSeconds(5);

    private readonly AlertHands _hands;
    private readonly CancellationTokenSource _end = new();
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, AlertCounts> _counts = new(StringComparer.Ordinal);
    private readonly EventTimes _times = new();

    // All marks that were heard of. The state forgets that of a node which is fenced, leaves, or starts anew.
    private AlertMark? _mark;
    private AlertShift? _shift;
    private string? _predecessor;
    private long _index = -1;
    private long _askedAt;
    private bool _isOver;

    /// <summary>Begins.</summary>
    /// <param name="past">The node's history; null where it keeps none.</param>
    /// <param name="receiver">The way out.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">What should be read.</param>
    /// <param name="mark">Puts a text into the cluster's state, as <see cref="AlertMark.Attribute"/> of this node,
    /// where that is possible.</param>
    public AlertDesk(
        AlertPast? past, IAlertReceiver receiver, TimeProvider time, Action<string> log, Func<string, Task> mark) =>
        _hands = new AlertHands(
            new AlertBook(past), receiver, time, log, mark,
            more => _counts.AddOrUpdate(more.Alert, more, (_, known) => known.With(more)), _end.Token);

    /// <summary>By alert: how many notices were told, were lost, and wait.</summary>
    public IReadOnlyList<AlertCounts> Counts =>
    [
        .. (Volatile.Read(ref _shift)?.Ways ?? []).Select(way => new AlertCounts(way.Alert.Id, 0, 0, way.Waiting))
            .Concat(_counts.Values).GroupBy(counts => counts.Alert)
            .Select(all => all.Aggregate((one, other) => one.With(other))),
    ];

    /// <summary>True until everything that can be told is; asked again and again by whoever wants to leave, and may be
    /// the last one, for 2 s at most.</summary>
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

    /// <summary>Tells whoever asked of what was committed.</summary>
    /// <param name="before">What was known before it.</param>
    /// <param name="view">The cluster after it.</param>
    /// <param name="changes">What was committed, in order.</param>
    /// <param name="now">The time of day.</param>
    /// <param name="behind">How far the cluster's clock is behind it.</param>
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

    /// <summary>The program ends in order: it tells no more, and the others hear how far it came.</summary>
    public Task Leave()
    {
        lock (_gate)
        {
            _isOver = true;
            return HandOver();
        }
    }

    /// <summary>Ends what is under way.</summary>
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

    // Nobody has to be told of a time without alerts.
    private void Forget(long index)
    {
        _hands.Book.BeginAfter(index);
        _mark = null;
    }

    // The log goes on at a place up to which this program has not heard it: it has just begun, or was away for long.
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
