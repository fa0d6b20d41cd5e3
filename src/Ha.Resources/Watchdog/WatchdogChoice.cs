using Ha.Hocon;

namespace Ha.Resources.Watchdog;

/// <summary>A watchdog device, as far as it can be known without opening it.</summary>
/// <param name="Path">The device file.</param>
/// <param name="Driver">Its driver.</param>
public sealed record FoundWatchdog(string Path, WatchdogDriver Driver)
{
    /// <summary>Why it may not reset the host, as a clause; empty if nothing speaks against it.</summary>
    public string Doubt { get; init; } = "";

    /// <summary>The timeout with which it is counting down; null if it is not armed, or does not tell.</summary>
    public TimeSpan? ArmedTimeout { get; init; }
}

/// <summary>The devices that the daemon feeds.</summary>
/// <param name="Configured">The device that node.conf names.</param>
/// <param name="Substitute">The device that the node relies on instead, because the configured one may not reset the
/// host; null if there is no need, or no such device.</param>
public sealed record WatchdogChoice(FoundWatchdog Configured, FoundWatchdog? Substitute = null)
{
    /// <summary>The device by which promises are made, unless it has a doubt.</summary>
    public FoundWatchdog Relied => Substitute ?? Configured;

    /// <summary>Says which device resets the host, and when.</summary>
    public string Describe(TimeSpan timeout)
    {
        var (path, driver) = Relied;
        var doubt = $"{Configured.Path} may not reset this host, because {Configured.Doubt}. ";
        return Relied.Doubt.Length > 0 ? $"{doubt}This node therefore has no watchdog fencing."
            : (Substitute is null ? "" : doubt)
                + $"This node relies on {path} ({driver.Name}), which resets it within {HoconUnits.Show(driver.WorstCase(timeout))} of the daemon's last feed.";
    }
}
