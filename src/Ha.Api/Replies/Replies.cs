using System.Text.Json;
using System.Text.Json.Serialization;
using Ha.Health.Facts;

namespace Ha.Api.Replies;

/// <summary>The cluster status shown by <c>ha status</c>. Schema ha/status/1; fields may be added but not
/// removed.</summary>
internal sealed record StatusReply
{
    public string Schema { get; init; } = "ha/status/1";

    public required string Cluster { get; init; }

    /// <summary>The overall health: HEALTHY, DEGRADED, DOWN or UNKNOWN.</summary>
    public required string State { get; init; }

    /// <summary>The name of the responding node.</summary>
    public required string Node { get; init; }

    public required bool Quorate { get; init; }

    /// <summary>The coordinator's name; empty if there is none.</summary>
    public required string Coordinator { get; init; }

    public required bool FencingEnabled { get; init; }

    public required long Revision { get; init; }

    /// <summary>The current epoch number, or 0 if this node is not in an active epoch.</summary>
    public required long Epoch { get; init; }

    /// <summary>Problems that need the administrator's attention, most severe first.</summary>
    public required IReadOnlyList<AttentionReply> Attention { get; init; }

    /// <summary>The same problems with their codes and causes, and the chosen risks. Null from an older
    /// daemon.</summary>
    public IReadOnlyList<ConditionReply>? Conditions { get; init; }

    /// <summary>The long operations that are in progress; null if there are none.</summary>
    public IReadOnlyList<ProcedureReply>? Procedures { get; init; }

    /// <summary>The level that all members have reached; null until it is known.</summary>
    public int? FeatureLevel { get; init; }

    public required IReadOnlyList<NodeReply> Nodes { get; init; }

    public required IReadOnlyList<ResourceReply> Resources { get; init; }

    /// <summary>The servers of the built-in database agents; null if there are none.</summary>
    public IReadOnlyList<DatabaseReply>? Databases { get; init; }

    /// <summary>The running load balancers, as their directors report them; null if there are none.</summary>
    public IReadOnlyList<Ha.Resources.Agents.BuiltIn.BalancerReport>? Balancers { get; init; }

    /// <summary>The number of online nodes, including those that are drained or in maintenance mode. A responding
    /// node without quorum counts itself.</summary>
    public int NodesOnline { get; init; }

    /// <summary>The total number of nodes.</summary>
    public int NodesTotal { get; init; }

    /// <summary>How long a node may be silent before it counts as failed: lost-after, or corosync's token and consensus
    /// timeouts. Null while it is unknown.</summary>
    public long? LostAfterMs { get; init; }

    /// <summary>How two nodes would settle a split by fencing; null in any other cluster.</summary>
    public SplitReply? Split { get; init; }

    /// <summary>A description of the latest transition's progress.</summary>
    public required string Transition { get; init; }

    /// <summary>Pass this value as the <c>after</c> query parameter to long-poll for the next status change.</summary>
    public string Token { get; init; } = "";
}

/// <summary>A node in <c>ha status</c>.</summary>
internal sealed record NodeReply
{
    public required string Name { get; init; }

    /// <summary>The node's state: online, drained, maintenance, pending, stopping, offline, unclean or unseen. "Unseen"
    /// means that the responding node has no active epoch and its cluster engine cannot reach this node.</summary>
    public required string State { get; init; }

    public required bool Coordinator { get; init; }

    /// <summary>The number of resource instances running on the node.</summary>
    public required int Tasks { get; init; }

    public required string Note { get; init; }

    /// <summary>The ha version that the node runs; empty if unknown.</summary>
    public string Version { get; init; } = "";

    /// <summary>The node's longest silence in the last 24 hours that ended in time, as the responding daemon saw it.
    /// Null if there was none, and with corosync.</summary>
    public long? LongestSilenceMs { get; init; }

    /// <summary>The URL of the node's web UI. Null if it serves none on the network, and for a witness.</summary>
    public string? WebUrl { get; init; }

    /// <summary>True for a witness; otherwise absent.</summary>
    public bool? Witness { get; init; }
}

/// <summary>A resource in <c>ha status</c>, with its group members or clone instances.</summary>
internal sealed record ResourceReply
{
    public required string Id { get; init; }

    /// <summary>The resource kind: primitive, group, clone, bundle or fencing.</summary>
    public required string Kind { get; init; }

    public required string Agent { get; init; }

    /// <summary>The resource's state: started, stopped, promoted, failed, blocked, starting, stopping, promoting,
    /// demoting, partial or unknown.</summary>
    public required string State { get; init; }

    /// <summary>True if the state cannot be confirmed at present, or is not monitored because of maintenance mode.
    /// <see cref="On"/> is then the last known location.</summary>
    public bool Stale { get; init; }

    /// <summary>True if the resource should be running and is not serving clients.</summary>
    public bool Down { get; init; }

    public required IReadOnlyList<string> On { get; init; }

    /// <summary>The nodes on which the resource is promoted.</summary>
    public IReadOnlyList<string> PromotedOn { get; init; } = [];

    /// <summary>Seconds since the resource's last state change; null if unknown.</summary>
    public long? SinceSeconds { get; init; }

    public required string Failures { get; init; }

    /// <summary>The reason code, as in <c>ha why</c>, if the resource is not in its desired state; otherwise
    /// empty.</summary>
    public string Cause { get; init; } = "";

    /// <summary>The nodes that could take it over; omitted for a fence device and a disabled resource.</summary>
    public IReadOnlyList<string>? CanFailOverTo { get; init; }

    /// <summary>Its last failover in a test that passed; omitted if it has had none.</summary>
    public ProofReply? FailoverProved { get; init; }

    /// <summary>The test that has disproved its failover; omitted unless that is the latest result.</summary>
    public ProofReply? FailoverTestFailed { get; init; }

    /// <summary>The other nodes that should be able to run it, but are not ready or are banned by failures.</summary>
    public IReadOnlyList<string>? NotReadyOn { get; init; }

    /// <summary>The directories with data that a failover of its service would leave behind; omitted if none is known,
    /// or if they are acknowledged.</summary>
    public IReadOnlyList<string>? LocalState { get; init; }

    /// <summary>The result of the other nodes' check: verified, unreachable, pending or not-verified. It is "none" for
    /// a service of the init system without a check, and omitted for other resources without one.</summary>
    public string? Check { get; init; }

    public IReadOnlyList<ResourceReply> Members { get; init; } = [];

    /// <summary>The CPU and memory usage on the responding host; present only if requested and known.</summary>
    public UsageReply? Usage { get; init; }
}

/// <summary>The CPU and memory usage of a resource's processes on one host.</summary>
internal sealed record UsageReply(
    string On, int Processes, long MemoryBytes, double ProcessorSeconds, double AgeSeconds);

/// <summary>The explanation of a resource's placement, shown by <c>ha why</c>. Schema ha/why/1.</summary>
internal sealed record WhyReply
{
    public string Schema { get; init; } = "ha/why/1";

    public required string Resource { get; init; }

    /// <summary>The past time to which the explanation refers (<c>ha why --at</c>); omitted for the current
    /// state.</summary>
    public string? At { get; init; }

    /// <summary>A one-sentence explanation.</summary>
    public required string Answer { get; init; }

    /// <summary>The causes, with the decisive cause first.</summary>
    public required IReadOnlyList<CauseReply> Causes { get; init; }

    /// <summary>The conditions of the resource or node, and their causes; omitted if there are none.</summary>
    public IReadOnlyList<ConditionReply>? Conditions { get; init; }

    /// <summary>The resource's score on each node.</summary>
    public required IReadOnlyList<NodeScoreReply> Scores { get; init; }

    /// <summary>The actions planned for the resource, and what they are waiting for.</summary>
    public IReadOnlyList<StepReply> Steps { get; init; } = [];

    /// <summary>The next time at which one of the resource's time-based rules becomes true or false; omitted if there
    /// is none.</summary>
    public RuleChangeReply? NextRule { get; init; }

    /// <summary>Recent events, oldest first.</summary>
    public required IReadOnlyList<string> History { get; init; }

    /// <summary>Suggested commands.</summary>
    public required IReadOnlyList<string> Next { get; init; }
}

/// <summary>The next time at which a time-based rule becomes true or false.</summary>
/// <param name="At">The time, in ISO 8601 format (UTC).</param>
/// <param name="Id">The ID of the constraint or configuration block that contains the rule.</param>
/// <param name="Holds">True if the rule is true from then on.</param>
/// <param name="Source">The rule's location in the configuration.</param>
internal sealed record RuleChangeReply(string At, string Id, bool Holds, string Source);

/// <summary>One cause in an explanation, with its source location in the configuration.</summary>
internal sealed record CauseReply(string Code, string Node, string Text, string Source)
{
    /// <summary>True for a wait for another action of the same resource; otherwise absent.</summary>
    public bool? Own { get; init; }
}

/// <summary>A resource's total score on one node, and its components.</summary>
internal sealed record NodeScoreReply(string Node, string Total, IReadOnlyList<ScorePartReply> Parts);

/// <summary>One contribution to a resource's score on a node, such as a constraint or stickiness.</summary>
internal sealed record ScorePartReply(string Code, string Score, string Text, string Source);

/// <summary>A list of cluster events. Schema ha/events/1.</summary>
internal sealed record EventsReply
{
    public string Schema { get; init; } = "ha/events/1";

    public required IReadOnlyList<EventReply> Events { get; init; }

    /// <summary>The outages in the period, oldest first; omitted unless they were requested.</summary>
    public IReadOnlyList<IncidentReply>? Incidents { get; init; }

    /// <summary>Pass this number as the <c>after</c> query parameter to get subsequent events.</summary>
    public required long Last { get; init; }

    /// <summary>Why older events may be missing; null if the list is complete.</summary>
    public string? Trouble { get; init; }
}

/// <summary>The outcome of a requested change. Schema ha/change/1.</summary>
internal sealed record ChangeReply
{
    public string Schema { get; init; } = "ha/change/1";

    /// <summary>The outcome: ok, fail or unknown.</summary>
    public required string Outcome { get; init; }

    public required string Text { get; init; }

    public long Epoch { get; init; }

    public long Index { get; init; }

    public long Revision { get; init; }

    public string RequestId { get; init; } = "";

    /// <summary>The exit code for a change that the gate has found invalid.</summary>
    public int? Code { get; init; }

    /// <summary>For a configuration: false if the cluster already had it, so that no revision was created. Omitted for
    /// other changes.</summary>
    public bool? Changed { get; init; }

    /// <summary>True if the cluster became idle after the change; null if the command did not wait.</summary>
    public bool? Settled { get; init; }

    /// <summary>The resources that did not reach the requested state; omitted if there are none, or if the command did
    /// not wait. <see cref="Outcome"/> only reports whether the change was committed.</summary>
    public IReadOnlyList<FailedResourceReply>? Failed { get; init; }
}

/// <summary>A resource that did not reach the requested state, with the reason code of <c>ha why</c>.</summary>
internal sealed record FailedResourceReply(string Resource, string Cause, string Text);

/// <summary>A node's copy of the CIB, for commands that run the scheduler themselves. Schema ha/cib/1.</summary>
internal sealed record CibReply
{
    public string Schema { get; init; } = "ha/cib/1";

    public required string Node { get; init; }

    public required bool Active { get; init; }

    public required bool Quorate { get; init; }

    public required long Epoch { get; init; }

    public required string Coordinator { get; init; }

    /// <summary>Why there is no active epoch; empty if there is one.</summary>
    public required string Reason { get; init; }

    /// <summary>The CIB in its canonical encoding.</summary>
    public required byte[] Cib { get; init; }

    /// <summary>The cluster time in Unix seconds, for previews; omitted by older releases.</summary>
    public long? Now { get; init; }

    /// <summary>The time after which the engine considers a silent node failed; omitted if it is not known.</summary>
    public long? DetectionMs { get; init; }

    /// <summary>The fencing history by the responding host's clock, including attempts that are not in the CIB; omitted
    /// if it is empty.</summary>
    public IReadOnlyList<FenceRecordReply>? Fencing { get; init; }
}

/// <summary>An error response. Schema ha/error/1.</summary>
internal sealed record ErrorReply
{
    public string Schema { get; init; } = "ha/error/1";

    /// <summary>The exit code that the CLI should return.</summary>
    public required int Code { get; init; }

    public required string Text { get; init; }

    /// <summary>The findings that have refused a change.</summary>
    public IReadOnlyList<FindingReply>? Findings { get; init; }
}

/// <summary>The diagnostics for a configuration file. Schema ha/check/1.</summary>
internal sealed record CheckReply
{
    public string Schema { get; init; } = "ha/check/1";

    public required string File { get; init; }

    public required int Errors { get; init; }

    public required int Warnings { get; init; }

    public required IReadOnlyList<DiagnosticReply> Diagnostics { get; init; }
}

/// <summary>One error or warning, with its location and a suggested fix.</summary>
internal sealed record DiagnosticReply(
    string Severity, string Code, string File, int Line, int Column, string Message, string Fix);

/// <summary>The result of a dry run: the configuration changes and the resulting actions. Schema ha/plan/1.</summary>
internal sealed record PlanReply
{
    public string Schema { get; init; } = "ha/plan/1";

    public required IReadOnlyList<string> Changes { get; init; }

    public required IReadOnlyList<string> Actions { get; init; }

    public required string Summary { get; init; }

    public long Revision { get; init; }

    /// <summary>Resources that would stop or move although the command did not name them; omitted if this was not
    /// checked.</summary>
    public IReadOnlyList<string>? Disturbed { get; init; }

    /// <summary>Why the requested state cannot be reached; omitted if it can.</summary>
    public string? Doubt { get; init; }

    /// <summary>What the gate has found, including what would refuse the change.</summary>
    public IReadOnlyList<FindingReply>? Findings { get; init; }

    /// <summary>The warnings about a file that the request has sent.</summary>
    public IReadOnlyList<DiagnosticReply>? Diagnostics { get; init; }

    /// <summary>For a configuration: what would be stopped, deleted or fenced, such as "stop web".</summary>
    public IReadOnlyList<string>? Risks { get; init; }

    /// <summary>Identifies the actions. A request with this value is refused if it would cause others.</summary>
    public string? Plan { get; init; }
}

/// <summary>The result of <c>ha version</c>. Schema ha/version/1.</summary>
internal sealed record VersionReply
{
    public string Schema { get; init; } = "ha/version/1";

    public required string Version { get; init; }

    public required string Runtime { get; init; }

    /// <summary>The version that each node runs, by node name; empty if the local daemon is unreachable.</summary>
    public IReadOnlyDictionary<string, string> Nodes { get; init; } = new SortedDictionary<string, string>();
}

/// <summary>The result of writing a backup. Schema ha/backup/1.</summary>
internal sealed record BackupReply
{
    public string Schema { get; init; } = "ha/backup/1";

    public required string File { get; init; }

    public required long Revision { get; init; }
}

/// <summary>The help for a command. Schema ha/help/1.</summary>
internal sealed record HelpReply
{
    public string Schema { get; init; } = "ha/help/1";

    public required string Command { get; init; }

    public required string Description { get; init; }

    public required string Usage { get; init; }

    public required IReadOnlyList<string> Options { get; init; }

    public required IReadOnlyList<HelpReply> Commands { get; init; }
}

/// <summary>The names of the secrets on a host, without their values. Schema ha/secrets/1.</summary>
internal sealed record SecretsReply
{
    public string Schema { get; init; } = "ha/secrets/1";

    public required IReadOnlyList<string> Names { get; init; }

    /// <summary>Those of the names that have the cluster-wide value on this node.</summary>
    public IReadOnlyList<string>? Shared { get; init; }

    /// <summary>Whether the command changed anything; omitted for a list.</summary>
    public bool? Changed { get; init; }

    /// <summary>The outcome on each node; omitted for a list.</summary>
    public IReadOnlyList<HostAnswer>? Nodes { get; init; }
}

/// <summary>A shell completion script. Schema ha/completion/1.</summary>
internal sealed record CompletionReply
{
    public string Schema { get; init; } = "ha/completion/1";

    public required string Shell { get; init; }

    public required string Script { get; init; }
}

/// <summary>JSON serializers for all replies, source-generated so that the CLI starts quickly.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, WriteIndented = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(StatusReply))]
[JsonSerializable(typeof(HostReport[]))]
[JsonSerializable(typeof(LossReply))]
[JsonSerializable(typeof(ConditionsReply))]
[JsonSerializable(typeof(ProcedureRequest))]
[JsonSerializable(typeof(ProcedureAnswer))]
[JsonSerializable(typeof(TestReportReply))]
[JsonSerializable(typeof(ProceduresReply))]
[JsonSerializable(typeof(RecordsReply))]
[JsonSerializable(typeof(WhyReply))]
[JsonSerializable(typeof(EventsReply))]
[JsonSerializable(typeof(RevisionsReply))]
[JsonSerializable(typeof(ConfigurationReply))]
[JsonSerializable(typeof(ChangeReply))]
[JsonSerializable(typeof(CibReply))]
[JsonSerializable(typeof(SimulationReply))]
[JsonSerializable(typeof(RehearsalReply))]
[JsonSerializable(typeof(RehearsalRunReply))]
[JsonSerializable(typeof(string[]))]
[JsonSerializable(typeof(ErrorReply))]
[JsonSerializable(typeof(CheckReply))]
[JsonSerializable(typeof(PlanReply))]
[JsonSerializable(typeof(VersionReply))]
[JsonSerializable(typeof(HelpReply))]
[JsonSerializable(typeof(CompletionReply))]
[JsonSerializable(typeof(SecretsReply))]
[JsonSerializable(typeof(HostRequest))]
[JsonSerializable(typeof(HostsReply))]
[JsonSerializable(typeof(LogsReply))]
[JsonSerializable(typeof(RestoreReply))]
[JsonSerializable(typeof(MembershipReply))]
[JsonSerializable(typeof(JoinTokensReply))]
[JsonSerializable(typeof(BackupReply))]
[JsonSerializable(typeof(FailoverReply))]
[JsonSerializable(typeof(FenceTargetsReply))]
[JsonSerializable(typeof(FenceLevelsReply))]
[JsonSerializable(typeof(FenceHistoryReply))]
[JsonSerializable(typeof(FenceTestReply))]
[JsonSerializable(typeof(AlertReply))]
[JsonSerializable(typeof(AlertTestReply))]
[JsonSerializable(typeof(AccessReply))]
[JsonSerializable(typeof(ClusterFileReply))]
[JsonSerializable(typeof(RehearsalStateReply))]
[JsonSerializable(typeof(WebReply))]
[JsonSerializable(typeof(TokensReply))]
[JsonSerializable(typeof(TokenReply))]
[JsonSerializable(typeof(JsonElement))]
internal sealed partial class ReplyJson : JsonSerializerContext
{
    /// <summary>Serializers that write single-line JSON.</summary>
    public static ReplyJson Compact { get; } = new(new JsonSerializerOptions(JsonSerializerDefaults.Web));
}
