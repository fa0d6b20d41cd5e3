using Ha.InformationBase.Model;
using Ha.Policy.Live;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy;

/// <summary>The scheduler's entry point for a running cluster: a pure function from the CIB and the time to a plan.
/// <see cref="Scheduler"/> makes the decisions. This class adapts its input and output for a cluster that can replan at
/// any time, while operations are still in progress.</summary>
public static class PolicyEngine
{
    /// <summary>How long a member may be without its daemon before it counts as failed.</summary>
    public const int DaemonGraceSeconds = LiveInput.DaemonGraceSeconds;

    /// <summary>Computes a plan.</summary>
    /// <param name="cib">The configuration and status.</param>
    /// <param name="now">Unix time in seconds, used for example to expire failures.</param>
    /// <param name="withReasons">True to include nodes and resources with their score contributions and causes. If
    /// false, the plan has only the graph, plus the resources if a move is in progress.</param>
    /// <param name="keptOrder">The <see cref="TransitionGraph.AssignmentOrder"/> of an aborted transition whose work
    /// this plan continues; otherwise empty.</param>
    public static Plan Plan(Cib cib, long now, bool withReasons = true, ValueList<string> keptOrder = default)
    {
        var streaks = FailureStreaks.Of(cib);
        (cib, var expiresAt) = DefaultExpiry.Of(
            cib, streaks, now, trial => RunsOf(trial, FailureStreaks.Of(trial), now, false, keptOrder).Run);
        var runs = RunsOf(cib, streaks, now, withReasons, keptOrder);
        var (run, holds) = (runs.Run, new LiveHolds(runs.Run, cib.Status, streaks));
        ValueList<ResourcePlan> Report(PolicyRun of, LiveHolds waits) =>
            LiveResources.Of(of, waits, withReasons ? SchedulerReport.Read(of, waits.Of) : null);
        var graph = LiveGraph.Of(run, cib.Status, run.Nodes.Count == 0 ? [] : GraphSelection.Select(run), holds);
        return new Plan
        {
            Graph = graph with
            {
                RecheckAt = Rules.RuleOutcome.Earlier(RecheckAt(runs, cib, now), expiresAt),
                AssignmentOrder = PlacementOrder.Of(run),
            },
            Nodes = withReasons ? LiveNodes.Of(run) : [],
            Resources = withReasons || !cib.Status.Moves.IsEmpty
                ? runs.Explain(Report(run, holds), other => Report(other, new LiveHolds(other, cib.Status, streaks)))
                : [],
        };
    }

    /// <summary>Returns the CIB to preview a change on. A plan only completes a live migration in progress, so the
    /// effects of a change appear in the plan after it. Fencing does not wait for a migration.</summary>
    public static Cib BaseOfPreview(Cib cib, CibChange change) =>
        change is CibChange.RequestFencing or CibChange.ConfirmOff or CibChange.StartEpoch
            ? cib : LiveMigrations.AsFinished(cib);

    /// <summary>Returns true if the two CIBs differ in nothing that the scheduler reads, so that they give the same
    /// plan at any given time. Such differences are common, because agents store their own data in the cluster
    /// properties.</summary>
    public static bool YieldsSamePlan(Cib one, Cib other) =>
        ReferenceEquals(one, other)
        || (one.Status with { Sequence = other.Status.Sequence } == other.Status
            && one.ImportedAttributes == other.ImportedAttributes
            && one.Configuration with { Properties = other.Configuration.Properties } == other.Configuration
            && HaveSameOptions(one.Configuration, other.Configuration));

    /// <summary>Returns true if two configurations have the same values for the cluster options that the scheduler
    /// reads.</summary>
    public static bool HaveSameOptions(Configuration one, Configuration other) =>
        one.Properties == other.Properties
        || (OptionReading.HaveSameOptions(one.Properties, other.Properties)
            && Witnesses.Of(one) == Witnesses.Of(other));

    private static MissingDependencies RunsOf(
        Cib cib, List<FailureStreak> streaks, long now, bool withReasons, ValueList<string> keptOrder)
    {
        PolicyRun Schedule(Cib input) =>
            Scheduler.Run(input, now, withReasons: withReasons, isLive: true, keptOrder: keptOrder);
        PolicyRun AvoidFlapping(Cib input) => FlappingMoves.Schedule(input, streaks, now, Schedule);
        PolicyRun AvoidUnready(Cib input) => ReadinessPlacement.Schedule(cib, input, AvoidFlapping);
        PolicyRun Retry(Cib input) => BannedRetries.Schedule(cib, input, streaks, now, AvoidUnready);
        return MissingDependencies.Schedule(cib, LiveInput.Of(cib, now), Retry);
    }

    // Returns the next time at which the plan can change without a CIB change; null for never.
    private static long? RecheckAt(MissingDependencies runs, Cib cib, long now)
    {
        var earliest = Rules.RuleOutcome.Earlier(runs.Run.RecheckAt, runs.Strict.RecheckAt);
        earliest = Rules.RuleOutcome.Earlier(earliest, DateSpecRecheck.NextRecheck(cib.Configuration, now));
        earliest = Rules.RuleOutcome.Earlier(earliest, DampenedValues.NextDue(cib.Status, now));
        foreach (var state in cib.Status.Nodes)
        {
            if ((LiveInput.GraceEndsAt(state) ?? LiveInput.OfflineAt(state)) is { } end
                && end > now && (earliest is null || end < earliest))
            {
                earliest = end;
            }
        }

        return earliest;
    }
}
