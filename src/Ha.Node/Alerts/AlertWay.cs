using Ha.InformationBase.Model;

namespace Ha.Node.Alerts;

/// <summary>Delivers events to one recipient of one alert, one at a time and in order. Temporary failures are retried
/// with exponential backoff until the alert's retry period has passed.</summary>
internal sealed class AlertWay
{
    private static readonly TimeSpan s_firstDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_longestDelay = TimeSpan.FromMinutes(1);

    private readonly string _recipient;
    private readonly AlertHands _hands;
    private readonly AlertShift _shift;
    private readonly CancellationTokenSource _closed = new();
    private readonly Lock _gate = new();
    private volatile Alert _alert;
    private volatile bool _isSilent;
    private long _handled;

    /// <summary>Starts the worker.</summary>
    /// <param name="alert">The alert's settings.</param>
    /// <param name="recipient">The recipient; empty if the alert has none.</param>
    /// <param name="handled">Delivery starts after this event number.</param>
    /// <param name="hands">The dependencies.</param>
    /// <param name="shift">Controls when the worker may send, and records its progress.</param>
    public AlertWay(Alert alert, string recipient, long handled, AlertHands hands, AlertShift shift)
    {
        (_alert, _recipient, _handled, _hands, _shift) = (alert, recipient, handled, hands, shift);
        Ended = Task.Run(Carry);
    }

    /// <summary>The alert's settings, replaced when the configuration changes.</summary>
    public Alert Alert
    {
        get => _alert;
        set => _alert = value;
    }

    /// <summary>The number up to which every event has been delivered, dropped or filtered out.</summary>
    public long Handled => Volatile.Read(ref _handled);

    /// <summary>The number of events in memory that are pending for this recipient.</summary>
    public int Waiting => _hands.Book.Above(Handled).Count(entry => AlertChecks.IsAsked(_alert, entry.Happened));

    /// <summary>True if events are pending and the last attempt did not fail temporarily.</summary>
    public bool IsTelling => !_isSilent && Waiting > 0;

    /// <summary>Completes when the worker is closed and any delivery in progress has finished.</summary>
    public Task Ended { get; }

    /// <summary>Stops the worker from starting new deliveries.</summary>
    public void Close() => _ = _closed.CancelAsync();

    /// <summary>Marks all events up to the given number as handled.</summary>
    public void Pass(long number)
    {
        lock (_gate)
        {
            Volatile.Write(ref _handled, Math.Max(_handled, number));
        }
    }

    private async Task Carry()
    {
        try
        {
            while (true)
            {
                await _shift.MayTell(_closed.Token);
                var page = await _hands.Book.After(Handled, _closed.Token);
                if (!page.IsWhole)
                {
                    Lose("this node's history lacks events that may not have been told; see: ha events");
                }

                foreach (var entry in page.Entries)
                {
                    await Carry(entry);
                    Pass(entry.Number);
                    _shift.Moved();
                }

                Pass(page.Through);
                _shift.Moved();
            }
        }
        catch (OperationCanceledException)
        {
            // Closed: another node takes over, or the recipient was removed.
        }
    }

    private async Task Carry(AlertEntry entry)
    {
        var began = _hands.Time.GetTimestamp();
        for (var delay = s_firstDelay; ; delay = delay * 2 < s_longestDelay ? delay * 2 : s_longestDelay)
        {
            await _shift.MayTell(_closed.Token);
            var alert = _alert;
            if (entry.Number <= Handled || !AlertChecks.IsAsked(alert, entry.Happened))
            {
                return;
            }

            var answer = await _hands.Receiver.Tell(AlertNotice.Of(alert, _recipient, entry, _shift.Cib), _hands.End);
            _isSilent = answer is { IsFinal: false, Trouble.Length: > 0 };
            if (answer.Trouble.Length == 0)
            {
                _hands.Count(new AlertCounts(alert.Id, Told: 1, Lost: 0, Waiting: 0));
                if (delay > s_firstDelay)
                {
                    Say("its receiver takes what waited");
                }

                return;
            }

            if (answer.IsFinal || _hands.Time.GetElapsedTime(began) + delay > alert.RetryFor)
            {
                Lose($"{answer.Trouble}; it was about: {AlertText.Of(entry.Happened)}");
                return;
            }

            if (delay == s_firstDelay)
            {
                Say($"{answer.Trouble}; it is tried again for {alert.RetryFor.TotalMinutes:0.#} min");
            }

            await Task.Delay(delay, _hands.Time, _closed.Token);
        }
    }

    private void Lose(string why)
    {
        _hands.Count(new AlertCounts(_alert.Id, Told: 0, Lost: 1, Waiting: 0));
        Say(why);
    }

    private void Say(string text) => _hands.Log($"alert {_alert.Id}: {text}");
}
