using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Ordering;
using Ha.Policy.Scheduling.Placement;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling;

/// <summary>The scheduler. It implements Pacemaker's scheduling semantics as a sequence of stages that all work on one
/// <see cref="PolicyRun"/>. This class is the best starting point for reading the scheduler's code.</summary>
internal static class Scheduler
{
    /// <summary>The stages that run after the CIB has been unpacked, in order.</summary>
    public static IReadOnlyList<(string Name, Action<PolicyRun> Work)> Stages { get; } =
    [
        ("constraints", ConstraintStages.Unpack), // health, locations, colocations, orders, tickets
        ("criteria", PlacementStages.ApplyCriteria), // shutdown locks, locations, stickiness, fail counts, discovery
        ("internals", InternalConstraints.Add), // implicit constraints of groups, clones, bundles and agents
        ("changes", ChangeStages.Check), // history compared with the configuration: digests, monitors, cleanup
        ("placement", PlacementStages.Assign),
        ("actions", ActionStages.Create), // probes, starts, stops, recurring, notifications; remote orderings; fencing
        ("orderings", OrderStages.Apply), // orderings expanded and their flags propagated to a fixed point
        ("notices", Notifications.Finish), // clone notifications
    ];

    /// <summary>Unpacks the CIB into the current cluster state without making any scheduling decisions.</summary>
    public static PolicyRun Unpack(Cib cib, long now, bool withScores = false, bool withReasons = false) =>
        UnpackStages.Read(cib, now, withScores, withReasons, isLive: false);

    /// <summary>Runs all stages. The transition graph, the summary and the scores are derived from the returned
    /// run.</summary>
    /// <param name="cib">The configuration and status.</param>
    /// <param name="now">Unix time in seconds.</param>
    /// <param name="withScores">True to record the score lines for display.</param>
    /// <param name="withReasons">True to record the contributions to each score.</param>
    /// <param name="isLive">True for a running cluster, where operations may be in progress. See
    /// <see cref="PolicyRun.IsLive"/>.</param>
    public static PolicyRun Run(
        Cib cib, long now, bool withScores = false, bool withReasons = false, bool isLive = false)
    {
        var run = UnpackStages.Read(cib, now, withScores, withReasons, isLive);
        Decide(run);
        return run;
    }

    /// <summary>Runs the remaining stages on a run that has already been unpacked.</summary>
    public static void Decide(PolicyRun run)
    {
        if (run.Nodes.Count == 0)
        {
            return;
        }

        foreach (var (_, work) in Stages)
        {
            work(run);
        }
    }
}
