using Ha.InformationBase.Model;

namespace Ha.Actors.Readiness;

/// <summary>What a standby's probes have shown about one primitive.</summary>
/// <param name="Setting">The circumstances of those probes. Any other makes them worthless.</param>
internal sealed record CopyProbes(CopyProbes.Circumstances Setting)
{
    /// <summary>When the next probe is due, in monotonic time.</summary>
    public TimeSpan DueAt { get; init; }

    /// <summary>True if a probe has said "not running" while the resource ran elsewhere.</summary>
    public bool IsLocal { get; init; }

    /// <summary>How many of the latest probes in a row have said "running".</summary>
    public int Sightings { get; init; }

    /// <summary>All that could make an agent mistake something else for a second copy.</summary>
    /// <param name="Primitive">The definition.</param>
    /// <param name="Run">The node and the operation of the sound copy.</param>
    /// <param name="Neighbors">The resources that may run on this node.</param>
    public sealed record Circumstances(Primitive Primitive, (string Node, long Call) Run, ValueList<string> Neighbors);
}

/// <summary>Decides when a standby probes for a copy of an OCF or LSB service, and what it concludes. Pure
/// functions.</summary>
/// <remarks>Some agents report a state of the whole cluster, or find the process of another resource. Their stop would
/// end a sound service. A copy is therefore stopped only if the same probe has said "not running" before, in the same
/// circumstances. Otherwise it is only reported.</remarks>
internal static class CopyProbeRules
{
    /// <summary>The least time between two probes of a node, which bounds their load.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private const int SightingsNeeded = 2;

    private static readonly TimeSpan s_interval = TimeSpan.FromMinutes(1);

    /// <summary>Returns the state of each primitive that this node probes for, given the earlier states.</summary>
    public static Dictionary<string, CopyProbes> Follow(
        Dictionary<string, CopyProbes> known, Cib cib, string self, IEnumerable<Primitive> primitives)
    {
        var neighbors = cib.Status.Find(self) is { } node ? ActivityChecks.PossiblyRunning(node).ToValueList() : [];
        return (
            from primitive in primitives
            where primitive.Agent is { Class: "ocf" or "lsb" or "service" }
                && SecondCopyRules.WouldBeSecond(cib, self, primitive)
                && !SecondCopyRules.IsPaused(cib, self, primitive.Id)
            from run in RunsOf(cib, primitive.Id).Take(1)
            let setting = new CopyProbes.Circumstances(primitive, run, neighbors)
            let earlier = known.GetValueOrDefault(primitive.Id)
            select earlier?.Setting == setting ? earlier! : new CopyProbes(setting))
            .ToDictionary(state => state.Setting.Primitive.Id, StringComparer.Ordinal);
    }

    /// <summary>Returns the state whose probe is most urgent, or null if none is due.</summary>
    public static CopyProbes? Next(IEnumerable<CopyProbes> states, TimeSpan now) => states
        .Where(state => state.DueAt <= now).OrderByDescending(state => state.Sightings > 0).ThenBy(state => state.DueAt)
        .ThenBy(state => state.Setting.Primitive.Id, StringComparer.Ordinal).FirstOrDefault();

    /// <summary>Returns the state after a probe, whose exit code is null if it was not run to its end.</summary>
    public static CopyProbes After(CopyProbes state, int? exitCode, TimeSpan now) => exitCode switch
    {
        null => state with { DueAt = now + Pause },
        OcfExit.NotRunning => state with { DueAt = now + s_interval, IsLocal = true, Sightings = 0 },
        OcfExit.Ok or OcfExit.Degraded => state with
        {
            DueAt = state.Sightings + 1 < SightingsNeeded ? now : now + s_interval,
            Sightings = Math.Min(state.Sightings + 1, SightingsNeeded),
        },
        _ => state with { DueAt = now + s_interval, Sightings = 0 },
    };

    /// <summary>True if a copy runs that this node may stop.</summary>
    public static bool HasCopy(CopyProbes? state) => state is { IsLocal: true, Sightings: SightingsNeeded };

    /// <summary>True if a copy seems to run, but a stop might end the sound one.</summary>
    public static bool HasDoubtfulCopy(CopyProbes? state, Cib cib, string self) =>
        state is { IsLocal: false, Sightings: SightingsNeeded }
        && !SecondCopyRules.RunsSameAgent(cib, self, state.Setting.Primitive);

    private static IEnumerable<(string Node, long Call)> RunsOf(Cib cib, string resource) =>
        from node in cib.Status.Nodes
        let since = ActivityChecks.HealthySince(node.HistoryOf(resource))
        where since is not null
        select (node.Name, (long)since.CallId);
}
