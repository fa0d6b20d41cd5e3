using Ha.InformationBase.Model;
using Ha.Policy.Live;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy;

/// <summary>The scheduler's entry point for a running cluster: a pure function from the CIB and the time to a plan.
/// <see cref="Scheduler"/> makes the decisions. This class adapts its input and output for a cluster that replans after
/// every change, while operations are still in progress.</summary>
public static class PolicyEngine
{
    /// <summary>Computes a plan.</summary>
    /// <param name="cib">The configuration and status.</param>
    /// <param name="now">Unix time in seconds, used for example to expire failures.</param>
    /// <param name="withReasons">True to include nodes and resources with their score contributions and causes. If
    /// false, the plan has only the graph, plus the resources if a move is in progress.</param>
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

    /// <summary>Returns true if the two CIBs differ in nothing that the scheduler reads, so that they give the same
    /// plan at any given time. Such differences are common, because agents store their own data in the cluster
    /// properties.</summary>
    public static bool YieldsSamePlan(Cib one, Cib other) =>
        ReferenceEquals(one, other)
        || (one.Status with { Sequence = other.Status.Sequence } == other.Status
            && one.ImportedAttributes == other.ImportedAttributes
            && one.Configuration with { Properties = other.Configuration.Properties } == other.Configuration
            && OptionReading.HaveSameOptions(one.Configuration.Properties, other.Configuration.Properties));

    // Returns the next time at which the plan can change without a CIB change; null for never.
    private static long? RecheckAt(PolicyRun run, Cib cib, long now)
    {
        var earliest = Rules.RuleOutcome.Earlier(run.RecheckAt, DateSpecRecheck.NextRecheck(cib.Configuration, now));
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
