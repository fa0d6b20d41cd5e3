using Ha.Resources.Linux.Dbus;

namespace Ha.Resources.Agents.Systemd;

/// <summary>The job that systemd has queued for the daemon's own unit.</summary>
public enum OwnUnitJob
{
    /// <summary>systemd did not respond in time.</summary>
    Unknown,

    /// <summary>systemd is not running, or the daemon does not run in a systemd unit.</summary>
    NoSystemd,

    /// <summary>There is no job that stops the daemon.</summary>
    None,

    /// <summary>The daemon is being stopped, by <c>systemctl stop</c> or a host shutdown.</summary>
    Stop,

    /// <summary>The daemon is being restarted, by <c>systemctl restart</c> of its own unit or of a unit that it
    /// requires.</summary>
    Restart,
}

/// <summary>Queries systemd about the unit in which the daemon runs.</summary>
public static class OwnUnit
{
    /// <summary>The query timeout. It must suffice on a busy host, because a restart that is taken for a stop would
    /// stop the resources. It must also stay below the stop timeout of ha-vrrp.service.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(5);

    /// <summary>Returns the current job of the daemon's own unit. Call this after receiving SIGTERM, because systemd
    /// creates the job before it sends the signal.</summary>
    /// <param name="runDirectory">The runtime directory that contains systemd's sockets, normally /run.</param>
    /// <param name="needed">A unit that the daemon cannot work without, or null. If that unit is also being stopped or
    /// restarted, a restart of the daemon is reported as a stop.</param>
    /// <param name="timeout">How long to wait for systemd; null for the default.</param>
    public static async Task<OwnUnitJob> Job(
        string runDirectory = SystemdBus.DefaultRunDirectory, string? needed = null, TimeSpan? timeout = null)
    {
        using var bus = new SystemdBus(runDirectory);
        if (!bus.IsAvailable)
        {
            return OwnUnitJob.NoSystemd;
        }

        using var limit = new CancellationTokenSource(timeout ?? s_limit);
        var (connection, _) = await bus.Connect(limit.Token);
        if (connection is null)
        {
            return OwnUnitJob.Unknown;
        }

        var unit = await bus.FindByProcess(connection, Environment.ProcessId, limit.Token);
        if (unit is not UnitReply<string>.Answered path)
        {
            return unit is UnitReply<string>.Refused ? OwnUnitJob.NoSystemd : OwnUnitJob.Unknown;
        }

        return await bus.JobKind(connection, path.Value, limit.Token) switch
        {
            UnitReply<string>.Answered { Value: "stop" } => OwnUnitJob.Stop,
            UnitReply<string>.Answered { Value: "restart" or "try-restart" } =>
                needed is not null && await IsEnding(bus, connection, needed, limit.Token)
                    ? OwnUnitJob.Stop : OwnUnitJob.Restart,
            UnitReply<string>.Answered => OwnUnitJob.None,
            _ => OwnUnitJob.Unknown,
        };
    }

    private static async Task<bool> IsEnding(
        SystemdBus bus, DbusConnection connection, string unit, CancellationToken cancel) =>
        await bus.Find(connection, unit, cancel) is UnitReply<string>.Answered path
        && await bus.JobKind(connection, path.Value, cancel)
            is UnitReply<string>.Answered { Value: "stop" or "restart" or "try-restart" };
}
