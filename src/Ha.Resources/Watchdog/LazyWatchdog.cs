namespace Ha.Resources.Watchdog;

/// <summary>Opens the watchdog device only when it is first fed. Opening the device restarts its timer. That could
/// postpone a reset that the previous daemon process left pending and that other nodes rely on.</summary>
/// <param name="open">Opens the device.</param>
/// <param name="timeout">The timeout to assume until then.</param>
public sealed class LazyWatchdog(Func<IWatchdog> open, TimeSpan timeout) : IWatchdog
{
    private IWatchdog? _device;

    /// <inheritdoc/>
    public TimeSpan Timeout => _device?.Timeout ?? timeout;

    /// <inheritdoc/>
    public void Feed() => (_device ??= open()).Feed();

    /// <inheritdoc/>
    public bool TrySetTimeout(TimeSpan timeout) => _device?.TrySetTimeout(timeout) is true;

    /// <inheritdoc/>
    public void Disarm() => _device?.Disarm();

    /// <inheritdoc/>
    public void Dispose() => _device?.Dispose();
}
