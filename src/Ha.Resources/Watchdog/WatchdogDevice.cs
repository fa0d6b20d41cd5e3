using System.Runtime.InteropServices;
using Ha.Resources.Linux;
using Microsoft.Win32.SafeHandles;

namespace Ha.Resources.Watchdog;

/// <summary>The kernel's watchdog device, which once opened resets the host unless it is fed in time. Source: the
/// kernel's watchdog API (writing any byte feeds it, and writing "V" before closing disarms it).</summary>
public sealed class WatchdogDevice : IWatchdog
{
    private const uint SetTimeout = 0xC0045706;
    private const int NotThisKindOfDevice = 25; // ENOTTY
    private const byte Alive = (byte)'.';
    private const byte MagicClose = (byte)'V';

    // A FileStream is used because RandomAccess rejects non-seekable files such as this device.
    private readonly FileStream _file;
    private readonly TimeoutSetter _setTimeout;

    private WatchdogDevice(SafeFileHandle file, TimeSpan timeout, TimeoutSetter setTimeout) =>
        (_file, Timeout, _setTimeout) = (new FileStream(file, FileAccess.Write, bufferSize: 0), timeout, setTimeout);

    // Returns the errno, or 0 and the timeout that the driver chose.
    internal delegate (int Error, int Seconds) TimeoutSetter(SafeFileHandle file, int seconds);

    /// <summary>The timeout that the driver actually set. Some drivers support only certain values.</summary>
    public TimeSpan Timeout { get; private set; }

    /// <summary>Opens the device, which starts its timer.</summary>
    /// <param name="path">The device path, such as /dev/watchdog.</param>
    /// <param name="timeout">The timeout, which is rounded up to whole seconds and is at least 1 s.</param>
    /// <param name="mayDisarm">False if other nodes rely on this watchdog, so it must stay armed after a
    /// failure.</param>
    /// <exception cref="IOException">The device does not exist, is in use, or does not support the timeout.</exception>
    /// <exception cref="UnauthorizedAccessException">Permission to open the device was denied.</exception>
    public static WatchdogDevice Open(string path, TimeSpan timeout, bool mayDisarm = true) =>
        Open(path, timeout, mayDisarm, static (file, seconds) =>
            (Libc.ioctl(file, SetTimeout, ref seconds) == 0 ? 0 : Marshal.GetLastPInvokeError(), seconds));

    internal static WatchdogDevice Open(string path, TimeSpan timeout, bool mayDisarm, TimeoutSetter setTimeout)
    {
        var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        var (error, seconds) = setTimeout(file, (int)Math.Max(1, Math.Ceiling(timeout.TotalSeconds)));
        if (error != 0)
        {
            using var refused = new WatchdogDevice(file, timeout, setTimeout);
            if (error == NotThisKindOfDevice)
            {
                throw new IOException($"{path} is not a watchdog device");
            }

            // Opening the device has armed it with the driver's default timeout.
            if (mayDisarm)
            {
                refused.Disarm();
            }

            throw new IOException($"The driver of {path} does not accept a watchdog-timeout of {timeout.TotalSeconds:0} s ({Marshal.GetPInvokeErrorMessage(error)}). "
                + "See the driver's documentation for the timeouts that it supports");
        }

        return new WatchdogDevice(file, TimeSpan.FromSeconds(seconds), setTimeout);
    }

    /// <inheritdoc/>
    public void Feed() => _file.Write([Alive]);

    /// <inheritdoc/>
    public bool TrySetTimeout(TimeSpan timeout)
    {
        var (error, seconds) = _setTimeout(_file.SafeFileHandle, (int)timeout.TotalSeconds);
        if (error != 0)
        {
            return false;
        }

        // A driver that rounds up would reset the host later than the caller allows.
        if (seconds > timeout.TotalSeconds)
        {
            _setTimeout(_file.SafeFileHandle, (int)Timeout.TotalSeconds);
            return false;
        }

        Timeout = TimeSpan.FromSeconds(seconds);
        return true;
    }

    /// <inheritdoc/>
    public void Disarm() => _file.Write([MagicClose]);

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();
}
