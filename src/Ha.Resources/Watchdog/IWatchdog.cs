namespace Ha.Resources.Watchdog;

/// <summary>A timer outside of the program that restarts the host unless it is patted in time. The kernel's device is
/// one implementation, a test's another.</summary>
public interface IWatchdog : IDisposable
{
    /// <summary>Begins its time anew.</summary>
    void Pat();

    /// <summary>Stops it: the host is not restarted any more. Without it the time goes on after the program's
    /// end.</summary>
    void Disarm();
}
