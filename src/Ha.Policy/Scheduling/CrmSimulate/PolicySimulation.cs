using Ha.InformationBase.Model;
using Ha.Policy.Live;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.CrmSimulate;

/// <summary>The options for a scheduler simulation.</summary>
public sealed record SimulationRequest
{
    /// <summary>The Unix time in seconds to use as the current time.</summary>
    public required long Now { get; init; }

    /// <summary>A message that says where <see cref="Now"/> came from, such as the CIB's execution-date; empty to print
    /// none.</summary>
    public string TimeRemark { get; init; } = "";

    /// <summary>Messages to print before all other output.</summary>
    public ValueList<string> Remarks { get; init; }

    /// <summary>The events to inject into the CIB before planning.</summary>
    public ValueList<SimulationEvent> Events { get; init; }

    /// <summary>The operation results to inject during the simulated execution, in place of the expected exit
    /// codes.</summary>
    public ValueList<SimulationEvent.OperationResult> Failures { get; init; }

    /// <summary>True to produce the graph in Graphviz DOT format.</summary>
    public bool WithDot { get; init; }

    /// <summary>True to include actions in the DOT output that are not in the transition graph.</summary>
    public bool WithAllActions { get; init; }

    /// <summary>True to produce the transition graph as XML.</summary>
    public bool WithGraph { get; init; }

    /// <summary>Opens a writer that receives the graph XML once the graph is computed, because that text can be very
    /// large. If null, the XML is returned in the result.</summary>
    public Func<TextWriter>? GraphTo { get; init; }

    /// <summary>True to produce the scores.</summary>
    public bool WithScores { get; init; }

    /// <summary>True to simulate the execution of the graph.</summary>
    public bool WithExecution { get; init; } = true;

    /// <summary>True if <see cref="SimulationResult.After"/> should also include the effects that <c>crm_simulate</c>
    /// leaves out: cleared failures, deleted history, shutdowns and unfencing. The text output is unaffected.</summary>
    public bool AppliesAllEffects { get; init; }

    /// <summary>True if the CIB comes from a running cluster and must first be translated into Pacemaker's
    /// form.</summary>
    public bool IsLive { get; init; }

    /// <summary>True to produce a report with the reasons.</summary>
    public bool WithReport { get; init; }
}

/// <summary>The output of a simulation, in the formats of <c>crm_simulate</c>.</summary>
public sealed record SimulationResult
{
    /// <summary>Why the simulation could not run; empty on success.</summary>
    public string Error { get; init; } = "";

    /// <summary>The text output: current status, transition summary, simulated execution and revised status.</summary>
    public required string Summary { get; init; }

    /// <summary>The transition graph as XML; empty if it was not requested or was written to
    /// <see cref="SimulationRequest.GraphTo"/>.</summary>
    public required string Graph { get; init; }

    /// <summary>The scores, one per line; empty if they were not requested.</summary>
    public required string Scores { get; init; }

    /// <summary>The graph in Graphviz DOT format; empty if it was not requested.</summary>
    public string Dot { get; init; } = "";

    /// <summary>The number of actions in the graph, excluding pseudo-actions.</summary>
    public required int Actions { get; init; }

    /// <summary>The CIB after the simulated execution or, without execution, the CIB that the plan was computed
    /// from.</summary>
    public required Cib After { get; init; }

    /// <summary>The planned actions with their reasons; null if no report was requested.</summary>
    public PolicyReport? Report { get; init; }

    /// <summary>The report for the state after the simulated execution; null unless both a report and execution were
    /// requested.</summary>
    public PolicyReport? ReportAfter { get; init; }
}

/// <summary>Simulates what the scheduler would do with a CIB, like Pacemaker's <c>crm_simulate</c>, without affecting
/// any cluster.</summary>
public static class PolicySimulation
{
    /// <summary>Computes a plan and, if requested, simulates its execution.</summary>
    public static SimulationResult Run(Cib cib, SimulationRequest request)
    {
        cib = request.IsLive ? LiveInput.Of(cib, request.Now) : cib;
        var text = new StringWriter { NewLine = "\n" };
        foreach (var remark in request.Remarks)
        {
            text.WriteLine(remark);
        }

        if (request.TimeRemark.Length > 0)
        {
            text.WriteLine(request.TimeRemark);
        }

        if (!request.Events.IsEmpty)
        {
            var remarks = new List<string>();
            cib = SimulationEvents.Apply(cib, request.Events, request.Now, remarks, out var error);
            if (error.Length > 0)
            {
                return Refused(cib, error);
            }

            text.WriteLine("Performing Requested Modifications:");
            remarks.ForEach(text.WriteLine);
            text.WriteLine();
        }

        // Write the status before making decisions, because they change the resources' roles.
        PolicyRun Unpack() => Scheduler.Unpack(cib, request.Now, request.WithScores, request.WithReport);
        var run = Unpack();
        WriteBefore(run, text);
        run = Scheduler.Decide(run, Unpack);
        var synapses = GraphSelection.Select(run);
        text.WriteLine("Transition Summary:");
        SummaryText.Write(run, text);
        var report = request.WithReport ? PolicyReport.Of(run, synapses) : null;
        var after = request.WithExecution ? Execute(run, synapses, request, text) : cib;
        var dot = new StringWriter { NewLine = "\n" };
        if (request.WithDot)
        {
            DotText.Write(run, synapses, request.WithAllActions, dot);
        }

        return new SimulationResult
        {
            Summary = text.ToString(),
            Graph = WriteGraph(run, synapses, request),
            Dot = dot.ToString(),
            Scores = run.ScoreLines is { } lines ? string.Concat(lines.Select(line => line + "\n")) : "",
            Actions = synapses.Count(synapse => !synapse.Action.IsPseudo),
            After = after,
            Report = report,
            ReportAfter = request is { WithReport: true, WithExecution: true }
                ? PolicyReport.Of(after, request.Now)
                : null,
        };
    }

    private static string WriteGraph(PolicyRun run, List<Synapse> synapses, SimulationRequest request)
    {
        if (!request.WithGraph)
        {
            return "";
        }

        if (request.GraphTo is { } open)
        {
            using var file = open();
            GraphXml.Write(run, synapses, file);
            return "";
        }

        var text = new StringWriter { NewLine = "\n" };
        GraphXml.Write(run, synapses, text);
        return text.ToString();
    }

    private static void WriteBefore(PolicyRun before, TextWriter text)
    {
        if (before.Options.IsInMaintenance)
        {
            text.WriteLine();
            text.WriteLine("              *** Resource management is DISABLED ***");
            text.WriteLine("  The cluster will not attempt to start, stop or recover services");
            text.WriteLine();
        }

        if (before.DisabledCount > 0 || before.BlockedCount > 0)
        {
            text.WriteLine(
                $"{before.DisabledCount} of {before.InstanceCount} resource instances DISABLED and "
                + $"{before.BlockedCount} BLOCKED from further action due to failure");
            text.WriteLine();
        }

        text.WriteLine("Current cluster status:");
        CrmStatusText.Write(before, text);
        text.WriteLine();
    }

    private static Cib Execute(
        PolicyRun run, List<Synapse> synapses, SimulationRequest request, TextWriter text)
    {
        text.WriteLine();
        text.WriteLine("Executing Cluster Transition:");
        var after = Execute(run, synapses, request, text, recordsAll: false, out var isIncomplete);
        if (isIncomplete)
        {
            text.WriteLine("Transition failed: terminated");
        }

        if (request.TimeRemark.Length > 0)
        {
            text.WriteLine(request.TimeRemark);
        }

        text.WriteLine();
        text.WriteLine("Revised Cluster Status:");
        CrmStatusText.Write(Scheduler.Unpack(after, request.Now), text, showsPending: false);
        return request.AppliesAllEffects
            ? Execute(run, synapses, request, TextWriter.Null, recordsAll: true, out _)
            : after;
    }

    private static Cib Execute(
        PolicyRun run, List<Synapse> synapses, SimulationRequest request, TextWriter text, bool recordsAll,
        out bool isIncomplete)
    {
        var execution = new SimulatedExecution(run, synapses, text)
        {
            RecordsAllEffects = recordsAll,
            Failures = request.Failures.ToDictionary(
                failure => (ActionTable.Key(failure.Resource, failure.Task, failure.IntervalMs), failure.Node),
                failure => failure.ExitCode),
        };
        var after = execution.Run();
        isIncomplete = execution.IsIncomplete;
        return after;
    }

    /// <summary>Computes a plan without producing any text or XML.</summary>
    /// <returns>The number of actions, excluding pseudo-actions.</returns>
    public static int PlanOnly(Cib cib, long now) =>
        GraphSelection.Select(Scheduler.Run(cib, now)).Count(synapse => !synapse.Action.IsPseudo);

    private static SimulationResult Refused(Cib cib, string error) => new()
    {
        Error = error,
        Summary = "",
        Graph = "",
        Scores = "",
        Actions = 0,
        After = cib,
    };
}
