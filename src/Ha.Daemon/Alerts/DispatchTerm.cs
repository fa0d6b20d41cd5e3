using System.Collections.Immutable;
using Ha.Actors.Replication;
using Ha.Databases;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Daemon.Alerts;

/// <summary>The dependencies of alert delivery.</summary>
/// <param name="Backlog">The events to deliver.</param>
/// <param name="Receiver">Delivers notifications.</param>
/// <param name="Time">The clock.</param>
/// <param name="Log">Logs delivery problems.</param>
/// <param name="SaveCursor">Stores a cursor in this node's <see cref="DeliveryCursor.Attribute"/>.</param>
/// <param name="Count">Adds to the counters of delivered and lost notifications.</param>
/// <param name="End">Canceled when the daemon exits.</param>
internal sealed record AlertPorts(
    AlertBacklog Backlog, IAlertReceiver Receiver, TimeProvider Time, Action<string> Log, Func<string, Task> SaveCursor,
    Action<AlertCounts> Count, CancellationToken End);

/// <summary>One period in which this node, as coordinator, delivers the cluster's alerts. It is unrelated to a Raft
/// term. Runs a worker for each recipient and commits their progress as a <see cref="DeliveryCursor"/>.</summary>
internal sealed class DispatchTerm
{
    /// <summary>How long a node that shuts down or hands over waits for deliveries in progress.</summary>
    public static readonly TimeSpan HandoverTimeout = TimeSpan.FromSeconds(2);

    // A short delay batches related deliveries into one cursor update. If the host crashes, notifications sent since
    // the last update are sent again.
    private static readonly TimeSpan s_cursorDelay = TimeSpan.FromMilliseconds(10);

    private readonly AlertPorts _ports;
    private readonly string? _predecessor;
    private readonly TaskCompletionSource _finalCursor = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _handedOver;
    private volatile ImmutableDictionary<string, DeliveryWorker> _workers = [];
    private volatile TaskCompletionSource _inEpoch = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ReplicaView _view;
    private volatile bool _isClosed;
    private CursorSaveState _saveState;

    /// <summary>Starts the delivery workers.</summary>
    /// <param name="ports">The dependencies.</param>
    /// <param name="view">The current cluster state.</param>
    /// <param name="from">The cursor from which to resume.</param>
    /// <param name="predecessor">The previous coordinator, if it is still running and can commit a final cursor;
    /// otherwise null.</param>
    public DispatchTerm(AlertPorts ports, ReplicaView view, DeliveryCursor from, string? predecessor)
    {
        (_ports, _view, _predecessor) = (ports, view, predecessor);
        _handedOver = predecessor is null
            ? Task.CompletedTask : _finalCursor.Task.EndsWithin(HandoverTimeout * 2, ports.Time);
        ReconcileWorkers(view.Cib.Configuration, from);
    }

    private enum CursorSaveState
    {
        Idle,
        Due,
        Busy,
    }

    /// <summary>The most recently received CIB.</summary>
    public Cib Cib => _view.Cib;

    /// <summary>Returns the open conditions, or none if the state is older than an event that was delivered.</summary>
    public ValueList<ConditionRecord> OpenConditions(long handled) => _view is var view
        && AlertEntry.EndOf(view.CommitIndex) >= handled ? ConditionRecord.AllOf(view.Cib.Configuration) : [];

    /// <summary>One worker for each recipient of each alert.</summary>
    public IEnumerable<DeliveryWorker> Workers => _workers.Values;

    /// <summary>The current progress of all workers.</summary>
    public DeliveryCursor Cursor
    {
        get
        {
            var positions = _workers.Select(pair => (pair.Key, pair.Value.Handled)).ToList();
            return DeliveryCursor.Of(positions.Max(position => position.Handled), positions);
        }
    }

    /// <summary>Applies a new cluster state, which must still have alerts configured.</summary>
    /// <param name="view">The new state.</param>
    /// <param name="startAfter">The event number after which delivery starts for newly added recipients.</param>
    public void Update(ReplicaView view, long startAfter)
    {
        var isConfigurationChanged = !ReferenceEquals(view.Cib.Configuration, Cib.Configuration);
        _view = view;
        if (isConfigurationChanged)
        {
            ReconcileWorkers(view.Cib.Configuration, new DeliveryCursor(startAfter, default));
        }

        // Without an active epoch, another node may have become coordinator, so delivery pauses until this node is in
        // an epoch again.
        if (view.IsActive)
        {
            _inEpoch.TrySetResult();
            // Save the cursor again if needed: the write may have failed, or the node's attributes may have been
            // cleared.
            OnProgress();
        }
        else if (_inEpoch.Task.IsCompleted)
        {
            _inEpoch = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Handles a delivery cursor that a node committed. If that node is the previous coordinator, the workers
    /// skip the events that it has already delivered.</summary>
    public void OnCursor(string node, DeliveryCursor cursor)
    {
        if (node != _predecessor)
        {
            return;
        }

        foreach (var (name, worker) in _workers)
        {
            worker.AdvanceTo(cursor.PositionOf(name));
        }

        if (cursor.IsFinal)
        {
            _finalCursor.TrySetResult();
        }
    }

    /// <summary>Completes when the workers may send: the previous coordinator's final cursor has arrived (or the wait
    /// for it timed out), and this node is in an active epoch.</summary>
    public async Task WaitUntilMaySend(CancellationToken cancel)
    {
        await _handedOver.WaitAsync(cancel);
        await _inEpoch.Task.WaitAsync(cancel);
        cancel.ThrowIfCancellationRequested();
    }

    /// <summary>Schedules a cursor update after a worker has made progress. Does not block.</summary>
    public void OnProgress()
    {
        if (Interlocked.Exchange(ref _saveState, CursorSaveState.Due) == CursorSaveState.Idle)
        {
            _ = SaveCursorSoon();
        }
    }

    /// <summary>Stops the workers from starting new deliveries.</summary>
    public void Close()
    {
        _isClosed = true;
        foreach (var worker in Workers)
        {
            worker.Close();
        }
    }

    /// <summary>Closes the workers, waits briefly for deliveries in progress, and publishes the final cursor.</summary>
    public async Task HandOver()
    {
        Close();
        await Task.WhenAll(Workers.Select(worker => worker.Ended)).WaitAsync(HandoverTimeout, _ports.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        await _ports.SaveCursor((Cursor with { IsFinal = true }).ToString());
    }

    // Starts and stops workers to match the configured recipients. Existing workers get the new alert settings, because
    // the old settings may be why their deliveries were failing.
    private void ReconcileWorkers(Configuration configuration, DeliveryCursor from)
    {
        var workers = ImmutableDictionary.CreateBuilder<string, DeliveryWorker>();
        foreach (var alert in configuration.Alerts)
        {
            foreach (var recipient in alert.Recipients.DefaultIfEmpty("").Distinct())
            {
                var name = DeliveryCursor.NameOf(alert, recipient);
                workers[name] = _workers.GetValueOrDefault(name)
                    ?? new DeliveryWorker(alert, recipient, from.PositionOf(name), _ports, this);
                workers[name].Alert = alert;
            }
        }

        foreach (var (_, worker) in _workers.Where(worker => !workers.ContainsKey(worker.Key)))
        {
            worker.Close();
        }

        _workers = workers.ToImmutable();
    }

    private async Task SaveCursorSoon()
    {
        do
        {
            await Task.Delay(s_cursorDelay, _ports.Time).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            Interlocked.Exchange(ref _saveState, CursorSaveState.Busy);
            if (!_isClosed && _view is { IsActive: true } view && Cursor.ToString() is var text
                && text != DeliveryCursor.TextOf(view.Cib.Status.Find(view.Self)))
            {
                await _ports.SaveCursor(text);
            }
        }
        while (Interlocked.CompareExchange(
            ref _saveState, CursorSaveState.Idle, CursorSaveState.Busy) != CursorSaveState.Busy);
    }
}
