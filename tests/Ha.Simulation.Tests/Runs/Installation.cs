namespace Ha.Simulation.Tests.Runs;

/// <summary>The cluster of an <see cref="AvailabilityRun"/>.</summary>
/// <param name="Timings">The speed of its engine, fence device and hosts.</param>
/// <param name="Nodes">The number of nodes.</param>
/// <param name="FencingAction">The value of fencing-action.</param>
/// <param name="IsEmbedded">True for the embedded engine, false for corosync.</param>
/// <param name="ResetsConnections">See <see cref="Engine.EngineFaults.ResetsConnections"/>.</param>
/// <param name="HasWatchdogs">True if the hosts have watchdogs. Three nodes or more also use them for fencing.</param>
public sealed record Installation(
    Timings Timings, int Nodes, string FencingAction, bool IsEmbedded, bool ResetsConnections, bool HasWatchdogs)
{
    /// <summary>Draws an installation.</summary>
    public static Installation Draw(Random random) => new(
        Timings.Draw(random), random.Next(4) == 0 ? 4 + random.Next(4) : 2 + random.Next(2),
        random.Next(3) == 0 ? "off" : "reboot", random.Next(2) == 0, random.Next(2) == 0, random.Next(3) == 0);
}

/// <summary>The incidents that a test can ask an <see cref="AvailabilityRun"/> for.</summary>
public enum Incident
{
    /// <summary>A whole host is suspended for 2 s, and later for 5 s.</summary>
    HostPauses,

    /// <summary>All links are silent for 2 s, and later for 5 s.</summary>
    SwitchPauses,

    /// <summary>All links are silent for 10 to 30 s.</summary>
    SwitchReboots,

    /// <summary>The state disk of one host hangs.</summary>
    DiskHangs,

    /// <summary>The state disks of all hosts hang.</summary>
    AllDisksHang,

    /// <summary>The link of one host fails and returns several times.</summary>
    LinkFlaps,

    /// <summary>The paths of one host drop large packets. This needs the embedded engine.</summary>
    SmallMtu,

    /// <summary>An administrator fences a healthy node.</summary>
    ManualFencing,

    /// <summary>Two nodes lose contact before their fence device has ever been used.</summary>
    FirstSplit,
}
