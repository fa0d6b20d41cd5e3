using Ha.Resources.Watchdog;

namespace Ha.Simulation.Fakes;

/// <summary>One host's hardware watchdog: it reboots the host unless it is fed in time, even if the daemon has died.
/// This class also stores the <see cref="SavedWatchdogState"/> that a daemon leaves for its successor, until the host
/// loses power.</summary>
/// <param name="scheduler">The simulation's event loop.</param>
/// <param name="timeout">The watchdog timeout.</param>
/// <param name="delayOf">Returns the time from a feed to the reset, for a timeout.</param>
/// <param name="reboot">Reboots the host.</param>
internal sealed class SimulatedWatchdog(
    SimulatedScheduler scheduler, TimeSpan timeout, Func<TimeSpan, TimeSpan> delayOf, Action reboot)
    : IWatchdog, IWatchdogRecord
{
    private (TimeSpan Promise, TimeSpan HeardAt)? _record;
    private int _feedCount;
    private TimeSpan? _changedTimeout;
    private bool _isOpenAndArmed;

    /// <inheritdoc/>
    public TimeSpan Timeout => _changedTimeout ?? timeout;

    /// <summary>Opens the device, which starts the countdown.</summary>
    public IWatchdog Open()
    {
        (_changedTimeout, _isOpenAndArmed) = (null, true);
        Feed();
        return this;
    }

    /// <inheritdoc/>
    public void Feed()
    {
        var feedNumber = ++_feedCount;
        scheduler.After(delayOf(Timeout), () =>
        {
            if (feedNumber == _feedCount)
            {
                reboot();
            }
        });
    }

    /// <inheritdoc/>
    public bool TrySetTimeout(TimeSpan timeout)
    {
        _changedTimeout = timeout;
        Feed();
        return true;
    }

    /// <inheritdoc/>
    public void Disarm() => (_feedCount, _isOpenAndArmed) = (_feedCount + 1, false);

    /// <summary>Cancels the countdown and erases the saved watchdog state.</summary>
    public void LosePower() => (_feedCount, _isOpenAndArmed, _record) = (_feedCount + 1, false, null);

    /// <inheritdoc/>
    public SavedWatchdogState? Read() => _record is { } left
        ? new SavedWatchdogState(left.Promise, scheduler.Now - left.HeardAt) : null;

    /// <inheritdoc/>
    public bool Write(SavedWatchdogState? state)
    {
        _record = state is null ? null : (state.Promise, scheduler.Now - state.SinceContact);
        return true;
    }

    /// <summary>Closes the device. As in Linux, that feeds it once more unless it is disarmed.</summary>
    public void Dispose()
    {
        if (_isOpenAndArmed)
        {
            _isOpenAndArmed = false;
            Feed();
        }
    }
}
