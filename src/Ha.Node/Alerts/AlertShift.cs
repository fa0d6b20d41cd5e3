using System.Collections.Immutable;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Node.Alerts;

/// <summary>What telling needs.</summary>
/// <param name="Book">What there is to tell.</param>
/// <param name="Receiver">The way out.</param>
/// <param name="Time">The clock.</param>
/// <param name="Log">What should be read.</param>
/// <param name="Mark">Puts a text into the cluster's state, as <see cref="AlertMark.Attribute"/> of this node.</param>
/// <param name="Count">Adds to what was told or lost.</param>
/// <param name="End">The program ends.</param>
internal sealed record AlertHands(
    AlertBook Book, IAlertReceiver Receiver, TimeProvider Time, Action<string> Log, Func<string, Task> Mark,
    Action<AlertCounts> Count, CancellationToken End);

/// <summary>The time for which one node tells, for the whole cluster: a way to each recipient, and marks of how far
/// they are.</summary>
internal sealed class AlertShift
{
    /// <summary>How long an answer is waited for by a node that leaves, or hands over.</summary>
    public static readonly TimeSpan LongestFarewell = TimeSpan.FromSeconds(2);

    // What belongs together is marked together. What was told since the last mark is told again when the host dies.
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

    /// <summary>Begins.</summary>
    /// <param name="hands">What it works with.</param>
    /// <param name="view">The cluster.</param>
    /// <param name="from">Where it goes on.</param>
    /// <param name="predecessor">The node that told until now, where that is still there to say how far it came.
    /// </param>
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

    /// <summary>The cluster's state as it was last heard.</summary>
    public Cib Cib => _view.Cib;

    /// <summary>One for each recipient of each alert.</summary>
    public IEnumerable<AlertWay> Ways => _ways.Values;

    /// <summary>How far they are.</summary>
    public AlertMark Mark
    {
        get
        {
            var ways = _ways.Select(way => (way.Key, way.Value.Handled)).ToList();
            return AlertMark.Of(ways.Max(way => way.Handled), ways);
        }
    }

    /// <summary>The cluster has changed; it still has alerts.</summary>
    /// <param name="view">How it is now.</param>
    /// <param name="known">Recipients who are new hear of what comes after this number.</param>
    public void Follow(ReplicaView view, long known)
    {
        var isOther = !ReferenceEquals(view.Cib.Configuration, Cib.Configuration);
        _view = view;
        if (isOther)
        {
            Open(view.Cib.Configuration, new AlertMark(known, default));
        }

        // Without an epoch others may have taken over: what waits, waits until that is known.
        if (view.IsActive)
        {
            _inEpoch.TrySetResult();
            // A mark may have come to nothing, or gone with the node's other attributes.
            Moved();
        }
        else if (_inEpoch.Task.IsCompleted)
        {
            _inEpoch = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>A node says how far it came.</summary>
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

    /// <summary>Completes when no other node tells.</summary>
    public async Task MayTell(CancellationToken cancel)
    {
        await _handedOver.WaitAsync(cancel).ConfigureAwait(false);
        await _inEpoch.Task.WaitAsync(cancel).ConfigureAwait(false);
        cancel.ThrowIfCancellationRequested();
    }

    /// <summary>A way has come further. Returns at once.</summary>
    public void Moved()
    {
        if (Interlocked.Exchange(ref _marking, Marking.Due) == Marking.Idle)
        {
            _ = MarkSoon();
        }
    }

    /// <summary>Begins nothing more.</summary>
    public void Close()
    {
        _isClosed = true;
        foreach (var way in Ways)
        {
            way.Close();
        }
    }

    /// <summary>Closes, waits for what is under way, and says how far it came.</summary>
    public async Task HandOver()
    {
        Close();
        await Task.WhenAll(Ways.Select(way => way.Ended)).WaitAsync(LongestFarewell, _hands.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        await _hands.Mark((Mark with { IsLast = true }).ToString()).ConfigureAwait(false);
    }

    // What waits goes by the settings of now: they may have been the reason why it waits.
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
                await _hands.Mark(text).ConfigureAwait(false);
            }
        }
        while (Interlocked.CompareExchange(ref _marking, Marking.Idle, Marking.Busy) != Marking.Busy);
    }
}
