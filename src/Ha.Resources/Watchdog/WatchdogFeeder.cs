namespace Ha.Resources.Watchdog;

/// <summary>Feeds the watchdog as long as <see cref="WatchdogChecks"/> allows it. If the daemon hangs, is frozen or is
/// killed, feeding stops and the host is reset.</summary>
/// <param name="timeout">The configured timeout.</param>
public sealed class WatchdogFeeder(IWatchdog device, WatchdogDriver driver, TimeSpan timeout) : IDisposable
{
    // The watchdog is fed four times before it can expire, so that a few late feeds do not reset the host.
    private const int FeedsPerTimeout = 4;

    private readonly Lock _gate = new();
    private bool _isGivenUp;
    private bool _isOver;
    private TimeSpan? _beforeExtension;

    /// <summary>The device's driver.</summary>
    public WatchdogDriver Driver => driver;

    /// <summary>The configured timeout, or the driver's if it has chosen a longer one. An extension for a restart does
    /// not change it.</summary>
    public TimeSpan Timeout => UsualTimeout > timeout ? UsualTimeout : timeout;

    /// <summary>The shortest time from a feed to the reset.</summary>
    public TimeSpan Earliest => driver.Earliest(UsualTimeout);

    /// <summary>The longest time from the daemon's last feed to the reset, without an extension.</summary>
    public TimeSpan WorstCase => driver.WorstCase(Timeout);

    /// <summary>The interval at which the watchdog is fed.</summary>
    public TimeSpan Interval => Earliest / FeedsPerTimeout;

    private TimeSpan UsualTimeout => _beforeExtension ?? device.Timeout;

    /// <summary>Feeds the watchdog once if <see cref="WatchdogChecks.ShouldFeed"/> allows it. Without watchdog fencing,
    /// one skipped feed is final and the host will be reset. With watchdog fencing, feeding resumes if the other nodes
    /// confirm contact in time.</summary>
    /// <returns>False if the watchdog is being left to expire.</returns>
    /// <exception cref="IOException">Writing to the device failed.</exception>
    public bool TryFeed(WatchdogView view)
    {
        lock (_gate)
        {
            var mayLive = WatchdogChecks.ShouldFeed(view, Timeout, driver.WorstCase(device.Timeout));
            _isGivenUp |= !mayLive && view.Promise is null;
            if (mayLive && !_isGivenUp && !_isOver)
            {
                device.Feed();
            }

            return mayLive && !_isGivenUp;
        }
    }

    /// <summary>Gives the next daemon <see cref="WatchdogChecks.RestartTimeout"/> to open the device, if the driver
    /// supports that. Call it only after a successful feed, because it feeds the watchdog too.</summary>
    public void ExtendForRestart()
    {
        lock (_gate)
        {
            if (!_isOver && Timeout < WatchdogChecks.RestartTimeout)
            {
                _beforeExtension = UsualTimeout;
                _ = device.TrySetTimeout(WatchdogChecks.RestartTimeout);
            }
        }
    }

    /// <summary>Disarms the watchdog when the daemon exits with no resources running, so that the host is not reset. It
    /// stays armed if feeding has already been given up permanently.</summary>
    public void DisarmOnExit()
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
