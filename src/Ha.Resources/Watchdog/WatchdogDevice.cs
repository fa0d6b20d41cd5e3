using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Ha.Resources.Watchdog;

/// <summary>The kernel's watchdog: while it is open and not patted its time runs out, and the host restarts. Source:
/// the kernel's watchdog API (any byte pats, the letter V before the end disarms).</summary>
public sealed partial class WatchdogDevice : IWatchdog
{
    private const uint SetTimeout = 0xC0045706;
    private const byte Alive = (byte)'.';
    private const byte Farewell = (byte)'V';

    // Not RandomAccess: it refuses devices in which nobody can seek, as this one.
    private readonly FileStream _file;

    private WatchdogDevice(SafeFileHandle file, TimeSpan timeout) =>
        (_file, Timeout) = (new FileStream(file, FileAccess.Write, bufferSize: 0), timeout);

    /// <summary>Its time as the driver has set it: some know only certain lengths.</summary>
    public TimeSpan Timeout { get; }

    /// <summary>Opens it, which begins its time.</summary>
    /// <param name="path">Such as /dev/watchdog.</param>
    /// <param name="timeout">Whole seconds, 1 at least.</param>
    /// <exception cref="IOException">There is none, somebody else has it, or it knows no such time.</exception>
    /// <exception cref="UnauthorizedAccessException">The caller may not.</exception>
    public static WatchdogDevice Open(string path, TimeSpan timeout)
    {
        var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        var seconds = (int)Math.Max(1, Math.Ceiling(timeout.TotalSeconds));
        if (Control(file, SetTimeout, ref seconds) != 0)
        {
            var error = Marshal.GetLastPInvokeError();
            file.Dispose();
            throw new IOException($"{path} is no watchdog, or cannot wait {timeout.TotalSeconds:0} s: error {error}");
        }

        return new WatchdogDevice(file, TimeSpan.FromSeconds(seconds));
    }

    /// <inheritdoc/>
    public void Pat() => _file.Write([Alive]);

    /// <inheritdoc/>
    public void Disarm() => _file.Write([Farewell]);

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, nuint request, ref int value);
}
