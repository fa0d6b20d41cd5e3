using Ha.Resources.Watchdog;

namespace Ha.Simulation.Fakes;

/// <summary>The watchdog of one host: it restarts the host when nobody pats it in time, whatever became of the program.
/// It keeps the record for the next program, too, as long as the host has power.</summary>
/// <param name="scheduler">The world.</param>
/// <param name="timeout">Its time.</param>
/// <param name="bite">Restarts the host.</param>
internal sealed class SimulatedWatchdog(SimulatedScheduler scheduler, TimeSpan timeout, Action bite)
    : IWatchdog, IWatchdogRecord
{
    private (TimeSpan Promise, TimeSpan HeardAt)? _record;
    private int _pats;

    /// <summary>A program opens it, which begins its time.</summary>
    public (IWatchdog Device, TimeSpan Timeout) Open()
    {
        Pat();
        return (this, timeout);
    }

    /// <inheritdoc/>
    public void Pat()
    {
        var pat = ++_pats;
        scheduler.After(timeout, () =>
        {
            if (pat == _pats)
            {
                bite();
            }
        });
    }

    /// <inheritdoc/>
    public void Disarm() => _pats++;

    /// <summary>Nothing is left of it but itself.</summary>
    public void LosePower() => (_pats, _record) = (_pats + 1, null);

    /// <inheritdoc/>
    public WatchdogLegacy? Read() => _record is { } left
        ? new WatchdogLegacy(left.Promise, scheduler.Now - left.HeardAt) : null;

    /// <inheritdoc/>
    public bool Write(WatchdogLegacy? legacy)
    {
        _record = legacy is null ? null : (legacy.Promise, scheduler.Now - legacy.SinceHeard);
        return true;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // Its time goes on.
    }
}
