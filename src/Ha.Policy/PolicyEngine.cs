using Ha.InformationBase.Model;
using Ha.Policy.Live;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy;

/// <summary>What shall be done in a running cluster, and why: a pure function of the information base and the time. The
/// decisions are those of <see cref="Scheduler"/>; here they are put into the words of a cluster that plans after every
/// change, while operations are under way.</summary>
public static class PolicyEngine
{
    /// <summary>Plans.</summary>
    /// <param name="cib">All that is known and wanted.</param>
    /// <param name="now">Seconds since 1970, for failures that expire.</param>
    /// <param name="withReasons">Tell of nodes and resources, with the parts of scores and the causes: people want
    /// that. Without it there is the graph alone, and the resources where a move is under way.</param>
    public static Plan Plan(Cib cib, long now, bool withReasons = true)
    {
        var run = Scheduler.Run(LiveInput.Of(cib, now), now, withReasons: withReasons, isLive: true);
        var holds = new LiveHolds(run);
        var synapses = run.Nodes.Count == 0 ? [] : GraphSelection.Select(run);
        return new Plan
        {
            Graph = LiveGraph.Of(run, cib.Status, synapses, holds, RecheckAt(run, cib, now)),
            Nodes = withReasons ? LiveNodes.Of(run) : [],
            Resources = withReasons || !cib.Status.Moves.IsEmpty
                ? LiveResources.Of(run, holds, withReasons ? SchedulerReport.Read(run, holds.Of) : null) : [],
        };
    }

    /// <summary>True when the plan for one state is that for the other at the same time: nothing differs that planning
    /// reads. What changes beside it is common: agents keep notes among the cluster's properties.</summary>
    public static bool IsAlike(Cib one, Cib other) =>
        ReferenceEquals(one, other)
        || (one.Status with { Sequence = other.Status.Sequence } == other.Status
            && one.ImportedAttributes == other.ImportedAttributes
            && one.Configuration with { Properties = other.Configuration.Properties } == other.Configuration
            && OptionsView.IsAlike(one.Configuration.Properties, other.Configuration.Properties));

    // When something changes by itself.
    private static long? RecheckAt(PolicyRun run, Cib cib, long now)
    {
        var earliest = Rules.RuleOutcome.Earlier(run.RecheckAt, HoursAndDays.NextLook(cib.Configuration, now));
        earliest = Rules.RuleOutcome.Earlier(earliest, DampenedValues.NextDue(cib.Status, now));
        foreach (var state in cib.Status.Nodes)
        {
            if (LiveInput.GraceEndsAt(state) is { } end && end > now && (earliest is null || end < earliest))
            {
                earliest = end;
            }
        }

        return earliest;
    }
}
