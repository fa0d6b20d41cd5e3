namespace Ha.Resources.Watchdog;

/// <summary>A watchdog driver of Linux, and when its device resets the host. The timeout says that only roughly.
/// Source: drivers/watchdog and drivers/char/ipmi in Linux 6.12.</summary>
/// <param name="Name">The kernel module.</param>
/// <param name="Identity">What sysfs calls the device.</param>
/// <param name="TickMs">The step of its counter. The driver rounds the timeout down to whole ticks, and a feed can
/// fall anywhere within one.</param>
/// <param name="Factor">How many timeouts the reset can take.</param>
public sealed record WatchdogDriver(string Name, string Identity, int TickMs, double Factor)
{
    /// <summary>A timer of the kernel. It is exact, but cannot reset a host whose kernel hangs.</summary>
    public static readonly WatchdogDriver Softdog = new("softdog", "Software Watchdog", 0, 1);

    /// <summary>The timer of Intel's chipsets. Many of them reset only at its second expiry, and so does QEMU's. The
    /// driver allows for that only with the first version of the hardware.</summary>
    public static readonly WatchdogDriver Tco = new("iTCO_wdt", "iTCO_wdt", 600, 2);

    /// <summary>The timer of a BMC. It has no entry in sysfs, and no numbered device.</summary>
    public static readonly WatchdogDriver Ipmi = new("ipmi_watchdog", "IPMI", 100, 1);

    /// <summary>Intel AMT's timer, which only sends an event.</summary>
    public static readonly WatchdogDriver Amt = new("mei_wdt", "iamt_wdt", 1000, 1);

    /// <summary>Any other driver gets twice its timeout, as sbd(8) advises.</summary>
    public static readonly WatchdogDriver Unknown = new("an unknown driver", "", 0, 2);

    /// <summary>The drivers that the daemon may load, with the preferred ones first.</summary>
    public static IReadOnlyList<WatchdogDriver> Loadable { get; } =
    [
        // An administrator has added this one to a guest on purpose. It counts 1,024 ticks for a second, at 1,017 Hz.
        new("i6300esb", "i6300ESB timer", 0, 1.01),

        // The firmware describes the hardware, which is often the chipset's timer.
        Tco with { Name = "wdat_wdt", Identity = "wdat_wdt", TickMs = 1000 },
        Tco,
        new("sp5100_tco", "SP5100 TCO timer", 1000, 1),
        new("hpwdt", "HPE iLO2+ HW Watchdog Timer", 128, 1),

        // It has two stages, but the driver halves the timeout unless the first one panics.
        new("sbsa_gwdt", "SBSA Generic Watchdog", 0, 1),
        Ipmi,
        Softdog,
    ];

    /// <summary>Returns the driver with this identity or module.</summary>
    public static WatchdogDriver Of(string identity, string module) =>
        Loadable.Append(Amt).FirstOrDefault(one => one.Identity == identity || one.Name == module) ?? Unknown;

    /// <summary>Returns the shortest time from a feed to the reset. It sets the pace of feeding.</summary>
    public TimeSpan Earliest(TimeSpan timeout) =>
        TimeSpan.FromMilliseconds(Math.Max(timeout.TotalMilliseconds - (2 * TickMs), timeout.TotalMilliseconds / 2));

    /// <summary>Returns the longest time from a feed to the reset.</summary>
    public TimeSpan Latest(TimeSpan timeout) => (timeout * Factor) + TimeSpan.FromMilliseconds(TickMs);

    /// <summary>Returns the longest time from the daemon's last feed to the reset, in whole seconds. Promises are made
    /// by it.</summary>
    /// <remarks>The kernel feeds the device once more when it is closed while armed (watchdog_release, ipmi_close). A
    /// daemon that has hung or has stopped feeding can be killed just before the reset.</remarks>
    public TimeSpan WorstCase(TimeSpan timeout) => TimeSpan.FromSeconds(Math.Ceiling(2 * Latest(timeout).TotalSeconds));
}
