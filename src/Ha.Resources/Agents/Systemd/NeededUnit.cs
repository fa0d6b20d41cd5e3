namespace Ha.Resources.Agents.Systemd;

/// <summary>A unit of systemd that our program cannot do without. Nobody starts it again when it dies: its own unit
/// file may not say so, and <c>Requires=</c> counts only while ours starts.</summary>
/// <param name="unit">Its name.</param>
/// <param name="runFolder">/run, or a stand-in for it.</param>
public sealed class NeededUnit(string unit, string runFolder = SystemdBus.DefaultRunFolder)
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(5);

    /// <summary>Looks after it until our program ends.</summary>
    /// <param name="isMissed">True while our program cannot do without it, and seems to have to.</param>
    /// <param name="interval">How often that is asked.</param>
    /// <param name="say">Takes what was done.</param>
    /// <param name="end">Ends it.</param>
    public async Task Keep(Func<bool> isMissed, TimeSpan interval, Action<string> say, Task end)
    {
        using var timer = new PeriodicTimer(interval);
        while (!end.IsCompleted && await timer.WaitForNextTickAsync().ConfigureAwait(false))
        {
            if (isMissed() && await Ensure().ConfigureAwait(false) is { Length: > 0 } done)
            {
                say(done);
            }
        }
    }

    /// <summary>Starts it where it is down.</summary>
    /// <returns>What was done, as a sentence; empty for nothing.</returns>
    public async Task<string> Ensure()
    {
        using var bus = new SystemdBus(runFolder);
        if (!bus.IsThere)
        {
            return "";
        }

        using var limit = new CancellationTokenSource(s_limit);
        var (connection, _) = await bus.Connect(limit.Token).ConfigureAwait(false);
        if (connection is null
            || await bus.Find(connection, unit, limit.Token).ConfigureAwait(false)
                is not UnitReply<string>.Answered path
            || await bus.Read(connection, unit, path.Value, limit.Token).ConfigureAwait(false)
                is not UnitReply<UnitState>.Answered { Value.Active: "failed" or "inactive" })
        {
            return "";
        }

        return await bus.Submit(connection, "StartUnit", unit, "replace", limit.Token).ConfigureAwait(false)
            is UnitReply<string>.Refused refused
                ? $"{unit} is down, and systemd does not start it: {refused.Text}"
                : $"{unit} was down: it is started again";
    }
}
