using Ha.Resources.Fencing;
using Ha.Resources.Linux;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Ends and adapts sbd.service during a handover. Each manager's start starts it again.</summary>
/// <remarks>It ends while Pacemaker is frozen and before Pacemaker stops, because it could take that stop for a failure
/// and reset the host. Nothing is recovered until the handover ends, so no node relies on it meanwhile.</remarks>
internal sealed class SbdService(HostPrograms host)
{
    public const string Unit = "sbd.service";
    public const string DropIn = "/etc/systemd/system/sbd.service.d/ha-takeover.conf";

    private const string Variables = "/etc/systemd/system/sbd.service.d/ha-takeover.env";
    private const string NoDelayDropIn = "/run/systemd/system/sbd.service.d/ha-handover.conf";
    private const string NoDelayVariables = "/run/systemd/system/sbd.service.d/ha-handover.env";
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

    /// <summary>Starts a manager's unit, and with it sbd, without <c>SBD_DELAY_START</c>. That delay is for a host that
    /// boots before its fencing is confirmed. Here it would only prolong the time in which nothing is
    /// recovered.</summary>
    public async Task StartWith(string managerUnit)
    {
        if (await host.Property(Unit, "UnitFileState") is not ("enabled" or "generated"))
        {
            await host.Systemd("start", managerUnit);
            return;
        }

        WriteDropIn(NoDelayDropIn, $"[Service]\nEnvironmentFile=-{NoDelayVariables}\n");
        HostPrograms.Write(NoDelayVariables, "SBD_DELAY_START=no\n");
        try
        {
            await host.Systemd("daemon-reload");
            await host.Systemd("start", managerUnit);
        }
        finally
        {
            File.Delete(NoDelayVariables);
        }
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
        WriteDropIn(DropIn, Header + (fencing.IsDiskless
            ? $"[Unit]\nConditionPathExists=!{DropIn}\n" : $"[Service]\nEnvironmentFile={Variables}\n"));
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

    private static void WriteDropIn(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        HostPrograms.Write(path, text);
        File.SetUnixFileMode(path, File.GetUnixFileMode(path) | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
    }
}
