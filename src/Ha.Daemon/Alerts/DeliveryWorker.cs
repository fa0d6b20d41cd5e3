using Ha.Health.Alerts;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Alerts;

/// <summary>Delivers events to one recipient of one alert, one at a time and in order. Temporary failures are retried
/// with exponential backoff until the alert's retry period has passed.</summary>
internal sealed class DeliveryWorker
{
    private static readonly TimeSpan s_firstDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromMinutes(1);

    private readonly string _recipient;
    private readonly AlertPorts _ports;
    private readonly DispatchTerm _term;
    private readonly CancellationTokenSource _closed = new();
    private readonly Lock _gate = new();
    private readonly ResolvedAlerts _resolved = new();
    private volatile Alert _alert;
    private volatile bool _isUnresponsive;
    private long _handled;
    private Task? _repeatPause;

    /// <summary>Starts the worker.</summary>
    /// <param name="alert">The alert's settings.</param>
    /// <param name="recipient">The recipient; empty if the alert has none.</param>
    /// <param name="handled">Delivery starts after this event number.</param>
    /// <param name="ports">The dependencies.</param>
    /// <param name="term">The owner of this worker, which controls when it may send and records its progress.</param>
    public DeliveryWorker(Alert alert, string recipient, long handled, AlertPorts ports, DispatchTerm term)
    {
        (_alert, _recipient, _handled, _ports, _term) = (alert, recipient, handled, ports, term);
        Ended = Task.Run(RunLoop);
    }

    /// <summary>The alert's settings, replaced when the configuration changes.</summary>
    public Alert Alert
    {
        get => _alert;
        set => _alert = value;
    }

    /// <summary>The event number up to which every event has been delivered, dropped or filtered out.</summary>
    public long Handled => Volatile.Read(ref _handled);

    /// <summary>The number of events in memory that are pending for this recipient.</summary>
    public int Waiting =>
        _ports.Backlog.QueuedAfter(Handled).Count(entry => AlertChecks.IsSubscribed(_alert, entry.Event));

    /// <summary>True if events are pending and the recipient is responsive, that is, the last attempt did not end in a
    /// retryable error.</summary>
    public bool IsDelivering => !_isUnresponsive && Waiting > 0;

    /// <summary>Completes when the worker is closed and any delivery in progress has finished.</summary>
    public Task Ended { get; }

    /// <summary>Stops the worker from starting new deliveries.</summary>
    public void Close() => _ = _closed.CancelAsync();

    /// <summary>Marks all events up to the given number as handled.</summary>
    public void AdvanceTo(long number)
    {
        lock (_gate)
        {
            Volatile.Write(ref _handled, Math.Max(_handled, number));
        }
    }

    /// <summary>The pause before the first retry.</summary>
    public static TimeSpan FirstDelay => s_firstDelay;

    /// <summary>Returns the pause before the next retry.</summary>
    public static TimeSpan NextDelay(TimeSpan delay) => delay * 2 < s_maxDelay ? delay * 2 : s_maxDelay;

    // Ends only when the worker is closed, because another node takes over delivery or the recipient was removed.
    private async Task RunLoop()
    {
        while (!_closed.IsCancellationRequested && !_ports.End.IsCancellationRequested)
        {
            try
            {
                await DeliverBatch();
            }
            catch (Exception e)
            {
                if (!_closed.IsCancellationRequested && !_ports.End.IsCancellationRequested)
                {
                    Log($"delivery failed and will be retried, because of an error inside the ha daemon (for example, in reading its own event history): {e.Message}");
                    await Task.Delay(s_firstDelay, _ports.Time, _closed.Token)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
    }

    private async Task DeliverBatch()
    {
        await _term.WaitUntilMaySend(_closed.Token);
        var reading = _ports.Backlog.ReadAfter(Handled, _closed.Token);
        while (_alert.Path == Alert.Alertmanager && await Task.WhenAny(RepeatPause(), reading) != reading)
        {
            _closed.Token.ThrowIfCancellationRequested();
            await RepeatConditions();
            _repeatPause = null;
        }

        var page = await reading;
        if (!page.IsComplete)
        {
            RecordLoss("some alerts may not have been sent, because events are missing from this node's history. Run 'ha events' on another node to see the missing events.");
        }

        foreach (var entry in page.Entries)
        {
            await Deliver(entry);
            AdvanceTo(entry.Number);
            _term.OnProgress();
        }

        AdvanceTo(page.Through);
        _term.OnProgress();
    }

    private Task RepeatPause() => _repeatPause ??= Task.Delay(PagerFormats.RepeatInterval, _ports.Time, _closed.Token);

    // This runs between deliveries, so that a repetition cannot follow a later change of its condition.
    private async Task RepeatConditions()
    {
        await _term.WaitUntilMaySend(_closed.Token);
        var (alert, now, open) = (_alert, _ports.Time.GetUtcNow(), _term.OpenConditions(Handled));
        var firing = open.Select((one, place) =>
            new AlertEntry(place, ConditionAlerts.Of(new(one, IsOver: false)), now, now.ToUnixTimeSeconds()));
        foreach (var entry in firing.Concat(_resolved.Due(open, now))
            .Where(one => AlertChecks.IsSubscribed(alert, one.Event)))
        {
            if (_closed.IsCancellationRequested || await Send(alert, entry) is { IsFinal: false })
            {
                return;
            }
        }
    }

    private async Task<DeliveryResult> Send(Alert alert, AlertEntry entry)
    {
        var result = await AlertReceivers.Guarded(
            () => _ports.Receiver.Send(AlertNotification.Of(alert, _recipient, entry, _term.Cib), _ports.End),
            _ports.End);
        if (alert.Path == Alert.Alertmanager)
        {
            _resolved.OnSent(entry, isDelivered: result.Error.Length == 0, _ports.Time.GetUtcNow());
        }

        return result;
    }

    private async Task Deliver(AlertEntry entry)
    {
        var began = _ports.Time.GetTimestamp();
        for (var delay = s_firstDelay; ; delay = NextDelay(delay))
        {
            await _term.WaitUntilMaySend(_closed.Token);
            var alert = _alert;
            if (entry.Number <= Handled || !AlertChecks.IsSubscribed(alert, entry.Event))
            {
                return;
            }

            var answer = await Send(alert, entry);
            _isUnresponsive = answer is { IsFinal: false, Error.Length: > 0 };
            if (answer.Error.Length == 0)
            {
                _ports.Count(new AlertCounts(alert.Id, Delivered: 1, Lost: 0, Waiting: 0));
                if (delay > s_firstDelay)
                {
                    Log("delivery succeeded after retrying");
                }

                return;
            }

            if (answer.IsFinal || _ports.Time.GetElapsedTime(began) + delay > alert.RetryFor)
            {
                RecordLoss($"delivery failed ({answer.Error}). Giving up on the alert for this event: {AlertText.Of(entry.Event)}");
                return;
            }

            if (delay == s_firstDelay)
            {
                Log($"delivery failed ({answer.Error}). Retrying for up to {alert.RetryFor.TotalMinutes:0.#} min.");
            }

            await Task.Delay(delay, _ports.Time, _closed.Token);
        }
    }

    private void RecordLoss(string why)
    {
        _ports.Count(new AlertCounts(_alert.Id, Delivered: 0, Lost: 1, Waiting: 0));
        Log(why);
    }

    private void Log(string text) => _ports.Log($"alert {_alert.Id}: {text}");
}
