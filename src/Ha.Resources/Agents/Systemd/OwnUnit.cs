using Ha.Resources.Linux.Dbus;

namespace Ha.Resources.Agents.Systemd;

/// <summary>What systemd is about to do with the unit that this program runs in.</summary>
public enum OwnUnitJob
{
    /// <summary>systemd did not answer in time: not known.</summary>
    Unknown,

    /// <summary>systemd does not run here, or the program runs in none of its units.</summary>
    NoSystemd,

    /// <summary>No job that ends us.</summary>
    None,

    /// <summary>We end, and stay so: <c>systemctl stop</c>, or the host shuts down.</summary>
    Stop,

    /// <summary>We end, and begin again at once: <c>systemctl restart</c>, also of what our unit needs.</summary>
    Restart,
}

/// <summary>The unit of systemd that this program runs in.</summary>
public static class OwnUnit
{
    /// <summary>How long systemd may take for the answer: who is to end asks, and has no time to lose.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(1);

    /// <summary>Which job systemd has for our own unit now. Ask it after SIGTERM has come: the job is there before.
    /// </summary>
    /// <param name="runFolder">/run, or a stand-in for it.</param>
    /// <param name="needed">A unit without which we are nobody: when it ends, too, we stop, whatever comes then; null for
    /// none.</param>
    /// <returns>Within a second.</returns>
    public static async Task<OwnUnitJob> Job(string runFolder = SystemdBus.DefaultRunFolder, string? needed = null)
    {
        using var bus = new SystemdBus(runFolder);
        if (!bus.IsThere)
        {
            return OwnUnitJob.NoSystemd;
        }

        using var limit = new CancellationTokenSource(s_limit);
        var (connection, _) = await bus.Connect(limit.Token).ConfigureAwait(false);
        if (connection is null)
        {
            return OwnUnitJob.Unknown;
        }

        var unit = await bus.FindByProcess(connection, Environment.ProcessId, limit.Token).ConfigureAwait(false);
        if (unit is not UnitReply<string>.Answered path)
        {
            return unit is UnitReply<string>.Refused ? OwnUnitJob.NoSystemd : OwnUnitJob.Unknown;
        }

        return await bus.JobKind(connection, path.Value, limit.Token).ConfigureAwait(false) switch
        {
            UnitReply<string>.Answered { Value: "stop" } => OwnUnitJob.Stop,
            UnitReply<string>.Answered { Value: "restart" or "try-restart" } =>
                needed is not null && await IsEnding(bus, connection, needed, limit.Token).ConfigureAwait(false)
                    ? OwnUnitJob.Stop : OwnUnitJob.Restart,
            UnitReply<string>.Answered => OwnUnitJob.None,
            _ => OwnUnitJob.Unknown,
        };
    }

    private static async Task<bool> IsEnding(
        SystemdBus bus, DbusConnection connection, string unit, CancellationToken cancel) =>
        await bus.Find(connection, unit, cancel).ConfigureAwait(false) is UnitReply<string>.Answered path
        && await bus.JobKind(connection, path.Value, cancel).ConfigureAwait(false)
            is UnitReply<string>.Answered { Value: "stop" or "restart" or "try-restart" };
}
