namespace Ha.Resources.Watchdog;

/// <summary>A timer outside the daemon that resets the host unless it is fed in time. It is implemented by the kernel's
/// watchdog device, and by fakes in tests.</summary>
public interface IWatchdog : IDisposable
{
    /// <summary>The timeout that the driver has set. Some drivers support only certain values.</summary>
    TimeSpan Timeout { get; }

    /// <summary>Feeds the watchdog, which restarts its timer.</summary>
    void Feed();

    /// <summary>Changes the timeout until the device is opened again. This also feeds the watchdog.</summary>
    /// <returns>False if the device keeps its timeout, because it does not support the new one.</returns>
    bool TrySetTimeout(TimeSpan timeout);

    /// <summary>Disarms the watchdog. Without this call, the timer starts anew when the daemon exits, and then
    /// resets the host.</summary>
    void Disarm();
}
