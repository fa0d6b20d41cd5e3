using System.Collections.Immutable;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Node.Alerts;

/// <summary>The dependencies of alert delivery.</summary>
/// <param name="Book">The events to deliver.</param>
/// <param name="Receiver">Delivers notifications.</param>
/// <param name="Time">The clock.</param>
/// <param name="Log">Logs delivery problems.</param>
/// <param name="Mark">Stores a cursor in this node's <see cref="AlertMark.Attribute"/>.</param>
/// <param name="Count">Adds to the counters of delivered and lost notifications.</param>
/// <param name="End">Canceled when the daemon exits.</param>
internal sealed record AlertHands(
    AlertBook Book, IAlertReceiver Receiver, TimeProvider Time, Action<string> Log, Func<string, Task> Mark,
    Action<AlertCounts> Count, CancellationToken End);

/// <summary>One period in which this node, as coordinator, delivers the cluster's alerts. Runs a worker for each
/// recipient and publishes their progress as a cursor.</summary>
internal sealed class AlertShift
{
    /// <summary>How long a node that shuts down or hands over waits for deliveries in progress.</summary>
    public static readonly TimeSpan LongestFarewell = TimeSpan.FromSeconds(2);

    // A short delay batches related deliveries into one cursor update. If the host crashes, notifications sent since
    // the last update are sent again.
    private static readonly TimeSpan s_markDelay = TimeSpan.FromMilliseconds(10);

    private readonly AlertHands _hands;
    private readonly string? _predecessor;
    private readonly TaskCompletionSource _lastMark = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _handedOver;
    private volatile ImmutableDictionary<string, AlertWay> _ways = [];
    private volatile TaskCompletionSource _inEpoch = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ReplicaView _view;
    private volatile bool _isClosed;
    private Marking _marking;

    /// <summary>Starts the delivery workers.</summary>
    /// <param name="hands">The dependencies.</param>
    /// <param name="view">The current cluster state.</param>
    /// <param name="from">The cursor from which to resume.</param>
    /// <param name="predecessor">The previous coordinator, if it is still running and can publish a final cursor;
    /// otherwise null.</param>
    public AlertShift(AlertHands hands, ReplicaView view, AlertMark from, string? predecessor)
    {
        (_hands, _view, _predecessor) = (hands, view, predecessor);
        _handedOver = predecessor is null
            ? Task.CompletedTask : Task.WhenAny(_lastMark.Task, Task.Delay(LongestFarewell * 2, hands.Time));
        Open(view.Cib.Configuration, from);
    }

    private enum Marking
    {
        Idle,
        Due,
        Busy,
    }

    /// <summary>The most recently received CIB.</summary>
    public Cib Cib => _view.Cib;

    /// <summary>One worker for each recipient of each alert.</summary>
    public IEnumerable<AlertWay> Ways => _ways.Values;

    /// <summary>The current progress of all workers.</summary>
    public AlertMark Mark
    {
        get
        {
            var ways = _ways.Select(way => (way.Key, way.Value.Handled)).ToList();
            return AlertMark.Of(ways.Max(way => way.Handled), ways);
        }
    }

    /// <summary>Applies a new cluster state, which must still have alerts configured.</summary>
    /// <param name="view">The new state.</param>
    /// <param name="known">Newly added recipients receive the events after this number.</param>
    public void Follow(ReplicaView view, long known)
    {
        var isOther = !ReferenceEquals(view.Cib.Configuration, Cib.Configuration);
        _view = view;
        if (isOther)
        {
            Open(view.Cib.Configuration, new AlertMark(known, default));
        }

        // Outside an active epoch, another node may have become coordinator. Delivery pauses until the next epoch
        // settles that.
        if (view.IsActive)
        {
            _inEpoch.TrySetResult();
            // Save the cursor again if needed: the write may have failed, or the node's attributes may have been
            // cleared.
            Moved();
        }
        else if (_inEpoch.Task.IsCompleted)
        {
            _inEpoch = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Handles a cursor published by a node. If it is the previous coordinator's, skips the events that node
    /// has delivered.</summary>
    public void Hear(string node, AlertMark mark)
    {
        if (node != _predecessor)
        {
            return;
        }

        foreach (var (name, way) in _ways)
        {
            way.Pass(mark.HandledBy(name));
        }

        if (mark.IsLast)
        {
            _lastMark.TrySetResult();
        }
    }

    /// <summary>Completes when the previous coordinator has handed over (or timed out) and this node is in an active
    /// epoch.</summary>
    public async Task MayTell(CancellationToken cancel)
    {
        await _handedOver.WaitAsync(cancel);
        await _inEpoch.Task.WaitAsync(cancel);
        cancel.ThrowIfCancellationRequested();
    }

    /// <summary>Schedules a cursor update after a worker has made progress. Does not block.</summary>
    public void Moved()
    {
        if (Interlocked.Exchange(ref _marking, Marking.Due) == Marking.Idle)
        {
            _ = MarkSoon();
        }
    }

    /// <summary>Stops the workers from starting new deliveries.</summary>
    public void Close()
    {
        _isClosed = true;
        foreach (var way in Ways)
        {
            way.Close();
        }
    }

    /// <summary>Closes the workers, waits briefly for deliveries in progress, and publishes the final cursor.</summary>
    public async Task HandOver()
    {
        Close();
        await Task.WhenAll(Ways.Select(way => way.Ended)).WaitAsync(LongestFarewell, _hands.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        await _hands.Mark((Mark with { IsLast = true }).ToString());
    }

    // Existing workers get the new alert settings, because the old settings may be why their deliveries were failing.
    private void Open(Configuration configuration, AlertMark from)
    {
        var ways = ImmutableDictionary.CreateBuilder<string, AlertWay>();
        foreach (var alert in configuration.Alerts)
        {
            foreach (var recipient in alert.Recipients.DefaultIfEmpty("").Distinct())
            {
                var name = AlertMark.NameOf(alert, recipient);
                ways[name] = _ways.GetValueOrDefault(name)
                    ?? new AlertWay(alert, recipient, from.HandledBy(name), _hands, this);
                ways[name].Alert = alert;
            }
        }

        foreach (var (_, way) in _ways.Where(way => !ways.ContainsKey(way.Key)))
        {
            way.Close();
        }

        _ways = ways.ToImmutable();
    }

    private async Task MarkSoon()
    {
        do
        {
            await Task.Delay(s_markDelay, _hands.Time).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            Interlocked.Exchange(ref _marking, Marking.Busy);
            if (!_isClosed && _view is { IsActive: true } view && Mark.ToString() is var text
                && text != AlertMark.TextOf(view.Cib.Status.Find(view.Self)))
            {
                await _hands.Mark(text);
            }
        }
        while (Interlocked.CompareExchange(ref _marking, Marking.Idle, Marking.Busy) != Marking.Busy);
    }
}
