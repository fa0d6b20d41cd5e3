using Ha.Resources.Fencing;
using Ha.Resources.Linux;

namespace Ha.Node.Takeover;

/// <summary>Ends and adapts sbd.service during a handover. Each manager's start starts it again.</summary>
/// <remarks>It ends while Pacemaker is frozen and before Pacemaker stops, because it could take that stop for a failure
/// and reset the host. Nothing is recovered until the handover ends, so no node relies on it meanwhile.</remarks>
internal sealed class SbdService(HostPrograms host)
{
    public const string Unit = "sbd.service";
    public const string DropIn = "/etc/systemd/system/sbd.service.d/ha-takeover.conf";

    private const string Variables = "/etc/systemd/system/sbd.service.d/ha-takeover.env";
    private const string Header = "# Written by 'ha takeover', and removed by 'ha takeover --undo'.\n";

    /// <summary>Ends the daemon, which disarms the watchdog. systemd stops the unit only together with
    /// corosync.</summary>
    public async Task End()
    {
        if (!await host.IsRunning(Unit))
        {
            return;
        }

        await host.Systemd("kill", "--kill-who=main", "--signal=TERM", Unit);
        await host.WaitFor(
            "sbd has ended", async () => !await host.IsRunning(Unit) && SbdDaemon.Find(new HostReader()) is null);
        await host.Systemd("reset-failed", "sbd*");
    }

    /// <summary>Keeps sbd from watching Pacemaker, or without a disk from starting at all. The administrator's settings
    /// stay as they are.</summary>
    /// <remarks>An sbd that waits for Pacemaker can survive the loss of its disks, and then miss a fencing.</remarks>
    public async Task AdaptToOwnManager(HostFencing fencing)
    {
        if (!fencing.IsSbdEnabled)
        {
            return;
        }

        Directory.CreateDirectory(Path.GetDirectoryName(DropIn)!);
        HostPrograms.Write(Variables, $"{Header}SBD_PACEMAKER=no\nSBD_SYNC_RESOURCE_STARTUP=no\n");
        HostPrograms.Write(DropIn, Header + (fencing.IsDiskless
            ? $"[Unit]\nConditionPathExists=!{DropIn}\n" : $"[Service]\nEnvironmentFile={Variables}\n"));
        File.SetUnixFileMode(DropIn, File.GetUnixFileMode(DropIn) | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
        await host.Systemd("daemon-reload");
    }

    /// <summary>Undoes <see cref="AdaptToOwnManager"/>.</summary>
    public async Task Restore()
    {
        if (!File.Exists(DropIn))
        {
            return;
        }

        await End();
        File.Delete(DropIn);
        File.Delete(Variables);
        await host.Systemd("daemon-reload");
    }
}
