using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Graph;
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
    /// <param name="keptOrder">See <see cref="PolicyRun.KeptOrder"/>.</param>
    public static PolicyRun Run(
        Cib cib, long now, bool withScores = false, bool withReasons = false, bool isLive = false,
        ValueList<string> keptOrder = default)
    {
        PolicyRun Read()
        {
            var run = UnpackStages.Read(cib, now, withScores, withReasons, isLive);
            run.KeptOrder = keptOrder;
            return run;
        }

        return Decide(Read(), Read);
    }

    /// <summary>Runs the remaining stages on an unpacked run, and returns the finished run.</summary>
    /// <param name="run">The unpacked run.</param>
    /// <param name="unpack">Unpacks the same CIB again, for a second scheduler run.</param>
    public static PolicyRun Decide(PolicyRun run, Func<PolicyRun> unpack)
    {
        if (run.Nodes.Count == 0)
        {
            return run;
        }

        RunStages(run, []);
        var migrates = run.Actions.Exists(action => action is { Task: Tasks.MigrateTo, IsOptional: false });
        return migrates && UnsafeMigrations(unpack) is { Count: > 0 } found ? RunStages(unpack(), found) : run;
    }

    // A resource cannot migrate if what it depends on has to restart around it. That shows only as a cycle in the
    // finished graph, so trial runs find such resources, which are then stopped and started instead.
    private static HashSet<string> UnsafeMigrations(Func<PolicyRun> unpack)
    {
        var found = new HashSet<string>(StringComparer.Ordinal);
        for (var count = -1; count < found.Count;)
        {
            count = found.Count;
            var trial = RunStages(unpack(), found);
            GraphSelection.Select(trial);
            found.UnionWith(trial.UnsafeMigrations);
        }

        return found;
    }

    private static PolicyRun RunStages(PolicyRun run, HashSet<string> withoutMigration)
    {
        foreach (var id in withoutMigration)
        {
            run.Find(id)!.IsAllowedToMigrate = false;
        }

        foreach (var (_, work) in Stages)
        {
            work(run);
        }

        return run;
    }
}
