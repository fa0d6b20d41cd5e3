namespace Ha.Resources.Watchdog;

/// <summary>Feeds a configured device that may not reset the host, and another one that does.</summary>
/// <remarks>The doubtful device is not left alone. An earlier daemon may have armed it, and if it works, it resets a
/// host whose kernel hangs, which softdog cannot.</remarks>
internal sealed class WatchdogPair(IWatchdog reliable, IWatchdog doubtful) : IWatchdog
{
    public TimeSpan Timeout => reliable.Timeout;

    /// <summary>Opens both devices, or leaves neither open.</summary>
    /// <param name="mayDisarm">False if other nodes rely on the watchdog, so it must stay armed after a
    /// failure.</param>
    public static WatchdogPair Open(Func<IWatchdog> reliable, Func<IWatchdog> doubtful, bool mayDisarm)
    {
        var first = reliable();
        try
        {
            return new WatchdogPair(first, doubtful());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (mayDisarm)
            {
                first.Disarm();
            }

            first.Dispose();
            throw;
        }
    }

    public void Feed()
    {
        reliable.Feed();
        doubtful.Feed();
    }

    public bool TrySetTimeout(TimeSpan timeout) => reliable.TrySetTimeout(timeout) && doubtful.TrySetTimeout(timeout);

    public void Disarm()
    {
        reliable.Disarm();
        doubtful.Disarm();
    }

    public void Dispose()
    {
        reliable.Dispose();
        doubtful.Dispose();
    }
}
