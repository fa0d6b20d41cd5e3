using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;

namespace Ha.Actors.Execution;

/// <summary>Decides which definition an operation uses, and how it changes the node's
/// <see cref="StartedDefinitions"/>. Pure functions.</summary>
/// <remarks>
/// <para>Until a resource has stopped or reloaded, its agent is called with the definition that started it. Many agents
/// identify their service by a parameter, so a call with a new value would miss it, and it would never be
/// stopped. The exception is an <see cref="AgentHandover"/>.</para>
/// <para>If a probe with that definition finds nothing, the requested probe follows. An administrator may have
/// restarted the service by hand with the new values.</para>
/// <para>The scheduler probes only what is configured, so the node itself requests the probes for other resources that
/// it has started. They then appear in the history, and the scheduler stops them.</para>
/// </remarks>
internal static class DefinitionRules
{
    private const string CheckLevel = "OCF_CHECK_LEVEL";

    // Pacemaker's default timeout of an operation.
    private static readonly TimeSpan s_minProbeTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Returns the operation with the definition that its resource runs with.</summary>
    public static OperationIntent Adapt(OperationIntent intent, StartedDefinition? known, Cib cib)
    {
        if (known is null || SetsDefinition(intent)
            || (known.Agent == intent.Agent && known.Parameters == intent.Parameters))
        {
            return intent;
        }

        if (intent.Entry is { Operation: OperationName.Monitor, Interval.Ticks: 0 }
            && AgentHandover.Applies(cib, intent.ResourceId, known.Agent, known.Parameters))
        {
            return intent with { Meta = intent.Meta.SetItem(AgentRequest.PreviousAgent, $"{known.Agent}") };
        }

        var own = OperationParameters(cib, InstanceId.ResourceOf(intent.ResourceId));
        var parameters = ValueMap<string>.Of(known.Parameters.Where(pair => !own.Contains(pair.Key))
            .Concat(intent.Parameters.Where(pair => own.Contains(pair.Key))));
        return known.Agent == intent.Agent && parameters == intent.Parameters ? intent : intent with
        {
            Agent = known.Agent,
            Parameters = parameters,
            Entry = intent.Entry.Interval > TimeSpan.Zero ? intent.Entry : intent.Entry with { Digest = known.Digest },
        };
    }

    /// <summary>Returns the resource's definition once an operation has begun.</summary>
    public static StartedDefinition? AfterBegin(OperationIntent intent, StartedDefinition? known) =>
        intent is { Agent.IsFencing: false, Entry.Operation: OperationName.Start or OperationName.MigrateFrom }
            ? DefinitionOf(intent) : known;

    /// <summary>Returns the definition of the resource that another node's operation migrates to this node; otherwise
    /// null. The resource arrives even if maintenance mode or a daemon restart prevents the migrate_from.</summary>
    public static StartedDefinition? ArrivingAt(string self, OperationIntent intent) =>
        intent.Entry.Operation == OperationName.MigrateTo && intent.Meta.GetValueOrDefault("migrate_target") == self
            ? DefinitionOf(intent) with { IsConfirmed = true, IsArriving = true } : null;

    /// <summary>Returns the resource's definition once an operation has ended; null if it is not running.</summary>
    public static StartedDefinition? AfterEnd(OperationIntent intent, AgentResult result, StartedDefinition? known)
    {
        if (intent.Agent.IsFencing || intent.Entry.Interval > TimeSpan.Zero)
        {
            return known;
        }

        var hasFailed = ResultRules.IsFailure(intent.Entry, result);
        return intent.Entry.Operation switch
        {
            OperationName.Monitor when FindsNothing(result) => null,
            OperationName.Monitor when hasFailed => known is null ? null : known with { IsConfirmed = false },
            _ when hasFailed => known,
            OperationName.Stop => null,
            var operation when operation == OperationName.Monitor || SetsDefinition(intent) =>
                DefinitionOf(intent) with { IsConfirmed = true },
            _ => known,
        };
    }

    /// <summary>Returns true if a probe's result shows that nothing runs with the definition that it used.</summary>
    public static bool FindsNothing(AgentResult result) =>
        result.ExitCode is OcfExit.NotRunning or OcfExit.NotInstalled or OcfExit.Misconfigured;

    /// <summary>Returns the started resources that have no history on the node.</summary>
    public static IEnumerable<KeyValuePair<string, StartedDefinition>> WithoutHistory(
        StartedDefinitions started, NodeState? state) =>
        started.All().ExceptBy((state?.History ?? []).Select(history => history.ResourceId), pair => pair.Key);

    /// <summary>Returns the IDs that the scheduler is certain to probe. The numbered instances of a globally unique
    /// clone are not among them, because <c>clone-max</c> may have been lowered.</summary>
    public static IEnumerable<string> ProbedByScheduler(Configuration configuration) => configuration.Resources
        .Where(top => top is not Clone || !BooleanText.IsTrue(top.Meta.EffectiveValue("globally-unique")))
        .SelectMany(ResourceTree.PrimitivesOutsideBundles).Select(primitive => primitive.Id);

    /// <summary>Returns the probe that a node requests for a resource that it has started.</summary>
    /// <param name="node">The node's name.</param>
    /// <param name="resourceId">The resource or clone instance.</param>
    /// <param name="known">Its definition.</param>
    /// <param name="serial">A number that the node has not used at this commit index.</param>
    /// <param name="index">The commit index.</param>
    public static OperationIntent ProbeOf(
        string node, string resourceId, StartedDefinition known, long serial, long index)
    {
        var key = $"{resourceId}_{OperationName.Monitor}_0";
        var timeout = known.Timeout > s_minProbeTimeout ? known.Timeout : s_minProbeTimeout;
        return new OperationIntent
        {
            Node = node,
            ResourceId = resourceId,
            Agent = known.Agent,
            Entry = new HistoryEntry
            {
                Id = key,
                Operation = OperationName.Monitor,
                OperationKey = key,
                TransitionKey = string.Create(
                    CultureInfo.InvariantCulture, $"{serial}:{index}:{OcfExit.NotRunning}:T-{node}"),
                Digest = known.Digest,
            },
            Timeout = timeout,
            Parameters = known.Parameters,
            Meta = known.Meta.SetItem("timeout", ((long)timeout.TotalMilliseconds).ToString(CultureInfo.InvariantCulture)),
        };
    }

    private static bool SetsDefinition(OperationIntent intent) =>
        intent.Entry.Operation is OperationName.Start or OperationName.MigrateFrom or OperationName.ReloadAgent;

    private static StartedDefinition DefinitionOf(OperationIntent intent) =>
        new(intent.Agent, intent.Parameters, intent.Entry.Digest)
        {
            Meta = ValueMap<string>.Of(intent.Meta.Where(pair => !DescribesOperation(pair.Key))),
            Timeout = intent.Timeout,
        };

    private static bool DescribesOperation(string meta) =>
        meta is "name" or "interval" or "timeout" or "op_target_rc" or "migrate_source" or "migrate_target"
            or AgentRequest.PreviousAgent
        || meta.StartsWith("notify_", StringComparison.Ordinal);

    // The parameters that are set on an operation do not identify the service, so each operation keeps its own.
    private static HashSet<string> OperationParameters(Cib cib, string id) =>
    [
        CheckLevel,
        .. cib.Configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles).Concat(cib.Status.Former)
            .Where(primitive => primitive.Id == id).Select(cib.Configuration.WithTemplate)
            .SelectMany(primitive => primitive.Operations).SelectMany(operation => operation.Parameters)
            .SelectMany(set => set.Values).Select(pair => pair.Name),
    ];
}
