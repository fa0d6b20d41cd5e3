namespace Ha.Resources.Agents.Systemd;

/// <summary>Restarts a systemd unit that the daemon depends on. systemd may not do so itself: the unit may have no
/// <c>Restart=</c> setting, and <c>Requires=</c> starts it only when the daemon's unit starts.</summary>
/// <param name="unit">The unit's name.</param>
/// <param name="runDirectory">The runtime directory that contains systemd's sockets, normally /run.</param>
public sealed class NeededUnit(string unit, string runDirectory = SystemdBus.DefaultRunDirectory)
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(5);

    /// <summary>Periodically restarts the unit if it is down, until the daemon exits.</summary>
    /// <param name="isMissed">Returns true while the daemon needs the unit and the unit appears to be down.</param>
    /// <param name="interval">How often to check.</param>
    /// <param name="log">Logs what was done.</param>
    /// <param name="end">Ends the loop when it completes.</param>
    public async Task Supervise(Func<bool> isMissed, TimeSpan interval, Action<string> log, Task end)
    {
        using var timer = new PeriodicTimer(interval);
        while (!end.IsCompleted && await timer.WaitForNextTickAsync())
        {
            if (isMissed() && await Ensure() is { Length: > 0 } done)
            {
                log(done);
            }
        }
    }

    /// <summary>Starts the unit if it is inactive or has failed.</summary>
    /// <returns>A log message that describes what was done, or empty if nothing was.</returns>
    public async Task<string> Ensure()
    {
        using var bus = new SystemdBus(runDirectory);
        if (!bus.IsAvailable)
        {
            return "";
        }

        using var limit = new CancellationTokenSource(s_limit);
        var (connection, _) = await bus.Connect(limit.Token);
        if (connection is null
            || await bus.Find(connection, unit, limit.Token)
                is not UnitReply<string>.Answered path
            || await bus.Read(connection, unit, path.Value, limit.Token)
                is not UnitReply<UnitState>.Answered { Value.Active: "failed" or "inactive" })
        {
            return "";
        }

        return await bus.Submit(connection, "StartUnit", unit, "replace", limit.Token)
            is UnitReply<string>.Refused refused
                ? $"{unit} is not running, and systemd refused to start it: {refused.Text}"
                : $"{unit} was not running. Starting it again.";
    }
}
