using System.Runtime.InteropServices;
using Ha.Resources.Linux;
using Microsoft.Win32.SafeHandles;

namespace Ha.Resources.Watchdog;

/// <summary>The kernel's watchdog device, which once opened resets the host unless it is fed in time. Source: the
/// kernel's watchdog API (writing any byte feeds it, and writing "V" before closing disarms it).</summary>
public sealed class WatchdogDevice : IWatchdog
{
    internal const uint SetTimeout = 0xC0045706, SetPretimeout = 0xC0045708, GetPretimeout = 0x80045709;

    private const int NotThisKindOfDevice = 25; // ENOTTY
    private const byte Alive = (byte)'.';
    private const byte MagicClose = (byte)'V';

    // A FileStream is used because RandomAccess rejects non-seekable files such as this device.
    private readonly FileStream _file;
    private readonly Ioctl _ioctl;

    private WatchdogDevice(SafeFileHandle file, Ioctl ioctl) =>
        (_file, _ioctl) = (new FileStream(file, FileAccess.Write, bufferSize: 0), ioctl);

    // Returns the errno, or 0 and the driver's answer.
    internal delegate (int Error, int Seconds) Ioctl(SafeFileHandle file, uint request, int seconds);

    /// <inheritdoc/>
    public TimeSpan Timeout { get; private set; }

    /// <summary>Opens the device, which starts its timer.</summary>
    /// <param name="path">The device path, such as /dev/watchdog.</param>
    /// <param name="timeout">The timeout, which is rounded up to whole seconds and is at least 1 s.</param>
    /// <param name="mayDisarm">False if other nodes rely on this watchdog, so it must stay armed after a
    /// failure.</param>
    /// <exception cref="IOException">The device does not exist, is in use, does not support the timeout, or keeps a
    /// pretimeout.</exception>
    /// <exception cref="UnauthorizedAccessException">Permission to open the device was denied.</exception>
    public static WatchdogDevice Open(string path, TimeSpan timeout, bool mayDisarm = true) =>
        Open(path, timeout, mayDisarm, static (file, request, seconds) =>
            (Libc.ioctl(file, request, ref seconds) == 0 ? 0 : Marshal.GetLastPInvokeError(), seconds));

    internal static WatchdogDevice Open(string path, TimeSpan timeout, bool mayDisarm, Ioctl ioctl)
    {
        var device = new WatchdogDevice(
            File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite), ioctl);

        // A pretimeout can panic the host that long before the timeout: hpwdt's does, and is 9 s by default. Drivers
        // without one reject the request, so only the value that is read back counts.
        device.Request(SetPretimeout, 0);
        var (error, seconds) = device.Request(SetTimeout, (int)Math.Max(1, Math.Ceiling(timeout.TotalSeconds)));
        var pretimeout = device.Request(GetPretimeout, 0) is (0, var kept) ? kept : 0;
        if (error == 0 && pretimeout == 0)
        {
            device.Timeout = TimeSpan.FromSeconds(seconds);
            return device;
        }

        using (device)
        {
            if (error == NotThisKindOfDevice)
            {
                throw new IOException($"{path} is not a watchdog device");
            }

            // Opening the device has armed it.
            if (mayDisarm)
            {
                device.Disarm();
            }

            throw new IOException(error == 0
                ? $"The driver of {path} keeps a pretimeout of {pretimeout} s, which could stop this host although the watchdog is fed in time. See the driver's documentation for how to turn that off"
                : $"The driver of {path} does not accept a watchdog-timeout of {timeout.TotalSeconds:0} s ({Marshal.GetPInvokeErrorMessage(error)}). "
                    + "See the driver's documentation for the timeouts that it supports");
        }
    }

    /// <inheritdoc/>
    public void Feed() => _file.Write([Alive]);

    /// <inheritdoc/>
    public bool TrySetTimeout(TimeSpan timeout)
    {
        var (error, seconds) = Request(SetTimeout, (int)timeout.TotalSeconds);
        if (error != 0)
        {
            return false;
        }

        // A driver that rounds up would reset the host later than the caller allows.
        if (seconds > timeout.TotalSeconds)
        {
            Request(SetTimeout, (int)Timeout.TotalSeconds);
            return false;
        }

        Timeout = TimeSpan.FromSeconds(seconds);
        return true;
    }

    /// <inheritdoc/>
    public void Disarm() => _file.Write([MagicClose]);

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private (int Error, int Seconds) Request(uint request, int seconds) =>
        _ioctl(_file.SafeFileHandle, request, seconds);
}
