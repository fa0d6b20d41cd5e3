using Ha.Resources.Readiness;

namespace Ha.Actors.Readiness;

/// <summary>Decides when a change of readiness has lasted long enough to move a running service. The rule is the same
/// for all agents, and all times are monotonic.</summary>
/// <remarks>Nodes notice a common fault, and its end, at different times. A change therefore counts only when the
/// others would have reported it too. Problems less than a minute apart add up, so that a flapping node is left
/// too.</remarks>
/// <param name="Earlier">The sum of the recent problems that have ended.</param>
/// <param name="Since">When the current problem was first observed; null if there is none.</param>
/// <param name="EndedAt">When the last problem was found to have ended; null if there was none.</param>
internal readonly record struct Damping(TimeSpan Earlier, TimeSpan? Since, TimeSpan? EndedAt)
{
    /// <summary>A restart of a routing daemon must fit into this time, and BIRD waits 5 s before it connects.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(10);

    /// <summary>The time in which another node publishes what it has observed.</summary>
    public static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan s_memory = TimeSpan.FromMinutes(1);

    public Damping After(bool hasProblem, TimeSpan now) => (hasProblem, Since) switch
    {
        (true, null) => new(now - EndedAt < s_memory ? Earlier : TimeSpan.Zero, now, EndedAt),
        (false, { } since) => new(new[] { Earlier + now - since, Delay / 2 }.Min(), null, now),
        _ => this,
    };

    public bool IsChanging(Observation found, TimeSpan now) => Since is { } since
        ? found.Readiness.MustLeave && (Earlier + now - since < Delay || now - since < ReportDelay + found.Spread)
        : now - EndedAt < Delay + found.Spread;
}
