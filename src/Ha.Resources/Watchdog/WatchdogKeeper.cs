namespace Ha.Resources.Watchdog;

/// <summary>Pats a watchdog for as long as the host may live. A program that hangs, is killed or is frozen pats
/// nothing.</summary>
/// <param name="device">The watchdog.</param>
/// <param name="timeout">Its time.</param>
public sealed class WatchdogKeeper(IWatchdog device, TimeSpan timeout) : IDisposable
{
    // Three pats may come late before the fourth is missed.
    private const int PatsInTime = 4;

    private readonly Lock _gate = new();
    private bool _isGivenUp;
    private bool _isOver;

    /// <summary>The watchdog's time.</summary>
    public TimeSpan Timeout => timeout;

    /// <summary>How often it is patted.</summary>
    public TimeSpan Interval => timeout / PatsInTime;

    /// <summary>One pat, if the host may live. Once it may not, it never may again, unless the others count on this
    /// watchdog: then they say in time whether they have.</summary>
    /// <returns>False where the watchdog is left to itself.</returns>
    /// <exception cref="IOException">It cannot be patted.</exception>
    public bool Round(WatchdogView view)
    {
        lock (_gate)
        {
            var mayLive = WatchdogChecks.MayLive(view, timeout);
            _isGivenUp |= !mayLive && view.Promise is null;
            if (mayLive && !_isGivenUp && !_isOver)
            {
                device.Pat();
            }

            return mayLive && !_isGivenUp;
        }
    }

    /// <summary>The end of a program after which nothing of the cluster's runs here: the host goes on.</summary>
    public void Farewell()
    {
        lock (_gate)
        {
            _isOver = true;
            if (!_isGivenUp)
            {
                device.Disarm();
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _isOver = true;
            device.Dispose();
        }
    }
}
