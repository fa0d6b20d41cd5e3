using Ha.InformationBase.Model;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy;

/// <summary>The actions that the scheduler would take for a given CIB, with the reasons. Used by commands that explain
/// a plan without running it.</summary>
public sealed record PolicyReport
{
    /// <summary>The current state of each node.</summary>
    public required ValueList<NodePlan> Nodes { get; init; }

    /// <summary>The current and planned state of each primitive. Clone instances are listed individually.</summary>
    public required ValueList<ResourcePlan> Resources { get; init; }

    /// <summary>The runnable actions in execution order, followed by the unrunnable ones.</summary>
    public required ValueList<PlannedStep> Steps { get; init; }

    /// <summary>True if the input CIB has quorum.</summary>
    public required bool HasQuorum { get; init; }

    /// <summary>True if fencing is enabled.</summary>
    public required bool IsFencingEnabled { get; init; }

    /// <summary>Warnings about the configuration.</summary>
    public ValueList<string> Warnings { get; init; }

    /// <summary>Runs the scheduler and returns its decisions with the reasons. Has no side effects.</summary>
    /// <param name="cib">The configuration and status.</param>
    /// <param name="now">Unix time in seconds.</param>
    public static PolicyReport Of(Cib cib, long now)
    {
        var run = Scheduler.Run(cib, now, withReasons: true);
        return Of(run, run.Nodes.Count == 0 ? [] : GraphSelection.Select(run));
    }

    internal static PolicyReport Of(PolicyRun run, List<Synapse> synapses)
    {
        var report = SchedulerReport.Read(run);
        return new PolicyReport
        {
            Nodes = report.Nodes,
            Resources = report.Resources,
            Steps = StepOrder.Of(run, synapses, report),
            HasQuorum = run.HasQuorum,
            IsFencingEnabled = run.Options.IsFencingEnabled,
            Warnings = run.Warnings.Distinct().ToValueList(),
        };
    }
}

/// <summary>One action in a <see cref="PolicyReport"/>, runnable or not.</summary>
public sealed record PlannedStep
{
    /// <summary>The position in the execution order, starting at 1. Steps with the same number may run in parallel. 0
    /// if the step is unrunnable.</summary>
    public required int Number { get; init; }

    /// <summary>The action's name, such as start, stop, promote or monitor. For fencing it is reboot, off or
    /// on.</summary>
    public required string Task { get; init; }

    /// <summary>The resource or instance; empty for an action on a node.</summary>
    public required string Resource { get; init; }

    /// <summary>The node that runs the action or is its target.</summary>
    public required string Node { get; init; }

    /// <summary>The interval of a recurring operation; otherwise zero.</summary>
    public TimeSpan Interval { get; init; }

    /// <summary>True if the step fences or unfences a node.</summary>
    public bool IsFencing { get; init; }

    /// <summary>The reason for the step.</summary>
    public required WaitPlan Why { get; init; }

    /// <summary>What the step waits for or, if it is unrunnable, what blocks it.</summary>
    public ValueList<WaitPlan> WaitsFor { get; init; }
}
