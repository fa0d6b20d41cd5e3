using Ha.InformationBase.Model;

namespace Ha.Balancing;

/// <summary>Tracks whether a director has a server in service, other than the fallback server.</summary>
/// <param name="SettlesAt">The monotonic time by which all directors have detected the same change, if the servers
/// caused it. A difference that remains then is a fault of one director.</param>
internal sealed record ServerAvailability(bool HasServers, TimeSpan SettlesAt)
{
    private const int FlappingLosses = 3;

    private static readonly TimeSpan s_margin = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan s_flappingMargin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_memory = TimeSpan.FromMinutes(1);

    // The number of recent losses of all servers. Repeated losses settle sooner, or they might never move the address.
    private int Losses { get; init; }

    /// <summary>Returns the state after an update of the servers.</summary>
    public static ServerAvailability After(ServerAvailability? before, List<ServerStatus> regular, TimeSpan now)
    {
        var hasServers = regular.Exists(one => one.State == ServerState.In);
        var round = regular.Max(one => one.Server.Check?.Interval + one.Server.Check?.Timeout) ?? TimeSpan.Zero;
        var losses = before is null ? 0 : hasServers ? before.Losses
            : now - before.SettlesAt < s_memory ? before.Losses + 1 : 1;
        var wait = round + (!hasServers && losses >= FlappingLosses ? s_flappingMargin : s_margin);
        return before?.HasServers == hasServers ? before
            : new ServerAvailability(hasServers, before is null && hasServers ? now : now + wait) { Losses = losses };
    }

    /// <summary>Returns the <see cref="DirectorReadiness"/>.</summary>
    public string ReadinessAt(TimeSpan now) => now < SettlesAt ? DirectorReadiness.Changing
        : HasServers ? DirectorReadiness.Ready : DirectorReadiness.NoServers;
}
