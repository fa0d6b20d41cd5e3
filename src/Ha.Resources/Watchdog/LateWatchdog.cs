namespace Ha.Resources.Watchdog;

/// <summary>A watchdog that is opened with the first pat: opening it begins its time anew, and the one before this
/// program may be about to keep a promise.</summary>
/// <param name="open">Opens it.</param>
public sealed class LateWatchdog(Func<IWatchdog> open) : IWatchdog
{
    private IWatchdog? _device;

    /// <inheritdoc/>
    public void Pat() => (_device ??= open()).Pat();

    /// <inheritdoc/>
    public void Disarm() => _device?.Disarm();

    /// <inheritdoc/>
    public void Dispose() => _device?.Dispose();
}
