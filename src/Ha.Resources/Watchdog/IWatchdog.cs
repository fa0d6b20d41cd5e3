namespace Ha.Resources.Watchdog;

/// <summary>A timer outside the daemon that resets the host unless it is fed in time. It is implemented by the kernel's
/// watchdog device, and by fakes in tests.</summary>
public interface IWatchdog : IDisposable
{
    /// <summary>Feeds the watchdog, which restarts its timer.</summary>
    void Feed();

    /// <summary>Disarms the watchdog. Without this call, the timer keeps running after the daemon exits and resets the
    /// host.</summary>
    void Disarm();
}
