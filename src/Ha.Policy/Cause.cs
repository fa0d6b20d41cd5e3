using Ha.InformationBase.Model;

namespace Ha.Policy;

/// <summary>The reason codes that <c>ha why</c> reports. Each cause has one code, which is the same in verbose text,
/// JSON, events and metrics.</summary>
public static class Cause
{
    /// <summary>The resource's target-role is Stopped.</summary>
    public const string TargetStopped = "target-stopped";

    /// <summary>The resource was removed from the configuration.</summary>
    public const string Removed = "removed";

    /// <summary>The cluster option stop-all-resources is set.</summary>
    public const string StopAll = "disabled-by-stop-all";

    /// <summary>The resource's is-managed meta attribute is false.</summary>
    public const string Unmanaged = "unmanaged";

    /// <summary>The whole cluster is in maintenance mode.</summary>
    public const string MaintenanceCluster = "maintenance-cluster";

    /// <summary>The node is in maintenance mode.</summary>
    public const string MaintenanceNode = "maintenance-node";

    /// <summary>The resource is in maintenance mode.</summary>
    public const string MaintenanceResource = "maintenance-resource";

    /// <summary>The node is offline.</summary>
    public const string NodeOffline = "node-offline";

    /// <summary>The node's state is unknown, so the node must be fenced.</summary>
    public const string NodeUnclean = "node-unclean";

    /// <summary>The node has not joined yet.</summary>
    public const string NodePending = "node-pending";

    /// <summary>The node is drained (Pacemaker's standby).</summary>
    public const string NodeDrained = "node-drained";

    /// <summary>The node is shutting down.</summary>
    public const string NodeShuttingDown = "node-shutting-down";

    /// <summary>The partition has no quorum, and no-quorum-policy is stop.</summary>
    public const string NoQuorumStop = "no-quorum-stop";

    /// <summary>The partition has no quorum, and no-quorum-policy is freeze.</summary>
    public const string NoQuorumFreeze = "no-quorum-freeze";

    /// <summary>The partition has no quorum, and no-quorum-policy is demote.</summary>
    public const string NoQuorumDemote = "no-quorum-demote";

    /// <summary>A location constraint applies.</summary>
    public const string Location = "location";

    /// <summary>The cluster is opt-in (symmetric-cluster is false), and no location constraint allows the
    /// node.</summary>
    public const string OptIn = "opt-in-no-rule";

    /// <summary>Stickiness favors the node where the resource is running.</summary>
    public const string Stickiness = "stickiness";

    /// <summary>Another node has a higher score.</summary>
    public const string Better = "better-elsewhere";

    /// <summary>A one-time move of the resource was requested.</summary>
    public const string Move = "move-requested";

    /// <summary>The resource is colocated with another resource.</summary>
    public const string ColocationWith = "colocation-with";

    /// <summary>A negative colocation keeps the resource away from another resource.</summary>
    public const string AntiColocation = "anti-colocation";

    /// <summary>The placement depends on the previous member of the resource's group.</summary>
    public const string GroupPredecessor = "group-predecessor";

    /// <summary>The scores are equal. The tie is broken by fewest assigned resources, then by the current node, then by
    /// node name.</summary>
    public const string TieBroken = "tie-broken";

    /// <summary>The action is ordered after another action.</summary>
    public const string WaitsFor = "waits-for";

    /// <summary>The resource is ordered after a resource that cannot start.</summary>
    public const string PartnerCannotStart = "partner-cannot-start";

    /// <summary>A node must be fenced first.</summary>
    public const string WaitsForFencing = "waits-for-fencing";

    /// <summary>The resource must be probed first.</summary>
    public const string WaitsForProbe = "waits-for-probe";

    /// <summary>The resource failed to start on this node.</summary>
    public const string StartFailed = "start-failed-here";

    /// <summary>The fail count on this node has reached migration-threshold.</summary>
    public const string ThresholdReached = "threshold-reached";

    /// <summary>The resource failed to stop, and the node cannot be fenced.</summary>
    public const string StopFailedBlocked = "stop-failed-blocked";

    /// <summary>The resource's monitor failed.</summary>
    public const string MonitorFailed = "monitor-failed";

    /// <summary>An operation timed out.</summary>
    public const string OperationTimeout = "op-timeout";

    /// <summary>An operation with on-fail=block failed.</summary>
    public const string OnFailBlock = "on-fail-block";

    /// <summary>An operation with on-fail=stop failed.</summary>
    public const string OnFailStop = "on-fail-stop";

    /// <summary>An operation with on-fail=standby failed.</summary>
    public const string OnFailStandby = "on-fail-standby";

    /// <summary>The resource is active on more than one node.</summary>
    public const string ActiveOnSeveral = "active-on-several-nodes";

    /// <summary>The resource agent is not installed on the node.</summary>
    public const string AgentMissing = "agent-missing";

    /// <summary>The host lacks a network interface, network or secret that a parameter refers to.</summary>
    public const string HostUnfit = "host-unfit";

    /// <summary>A program that the agent needs is missing (exit code 5).</summary>
    public const string BinaryMissing = "binary-missing";

    /// <summary>The agent has insufficient permissions (exit code 4).</summary>
    public const string NotPermitted = "not-permitted";

    /// <summary>The agent rejected the parameters as invalid (exit codes 2 and 6).</summary>
    public const string BadConfiguration = "bad-config";

    /// <summary>The agent does not implement the action (exit code 3).</summary>
    public const string ActionMissing = "action-missing";

    /// <summary>No fence device can fence the node.</summary>
    public const string NoFencingDevice = "no-fencing-device";

    /// <summary>The node's health attributes lower its score or ban it.</summary>
    public const string NodeUnhealthy = "node-unhealthy";

    /// <summary>The node has reported that fencing it would have no effect.</summary>
    public const string NodeUnfenceable = "node-unfenceable";

    /// <summary>The node has no access to the shared storage, because it has not been unfenced.</summary>
    public const string NodeNotUnfenced = "node-not-unfenced";

    /// <summary>The node has rejoined, but a fence agent that was started earlier may still reset it.</summary>
    public const string NodeAboutToReset = "node-about-to-reset";

    /// <summary>The resource is locked to a node that was shut down (shutdown-lock).</summary>
    public const string ShutdownLock = "shutdown-lock";

    /// <summary>A ticket that the resource requires is not granted to this cluster.</summary>
    public const string TicketLost = "ticket-lost";

    /// <summary>The node has too little free capacity for the resource's utilization.</summary>
    public const string UtilizationLacking = "utilization-lacking";

    /// <summary>The clone already has clone-max instances.</summary>
    public const string CloneMax = "clone-max";

    /// <summary>The node already has clone-node-max instances of the clone.</summary>
    public const string CloneNodeMax = "clone-node-max";

    /// <summary>The clone already has promoted-max promoted instances.</summary>
    public const string PromotedMax = "promoted-max";

    /// <summary>The agent has set no promotion score on the node.</summary>
    public const string NoPromotionScore = "no-promotion-score";

    /// <summary>The promotion score on the node is negative.</summary>
    public const string PromotionScoreNegative = "promotion-score-negative";

    /// <summary>The score is a contribution to an instance's promotion score, or the instance is promoted because of
    /// that score.</summary>
    public const string PromotionScore = "promotion-score";

    /// <summary>The resource's target-role is Unpromoted.</summary>
    public const string TargetUnpromoted = "target-unpromoted";

    /// <summary>The node preferences of a resource that is colocated with this one affect the score.</summary>
    public const string DependentWishes = "dependent-wishes";

    /// <summary>The action is serialized with another action: the two must not run at the same time.</summary>
    public const string Serialized = "serialized";

    /// <summary>A failure expired because it is older than failure-timeout.</summary>
    public const string FailureExpired = "failure-expired";

    /// <summary>A constraint with resource-discovery=exclusive limits the resource and its probes to other
    /// nodes.</summary>
    public const string DiscoveryExclusive = "discovery-exclusive";

    /// <summary>The container or remote connection that the resource needs is not available.</summary>
    public const string ContainerMissing = "container-missing";

    /// <summary>The resource runs inside a container, so it is placed with that container.</summary>
    public const string InContainer = "in-container";

    /// <summary>The resource cannot run on a remote or guest node.</summary>
    public const string NotOnRemote = "not-on-remote";

    /// <summary>The clone's own score on the node is negative, so no instance is placed there.</summary>
    public const string BelowZero = "below-zero";

    /// <summary>The node's base score, which applies to every resource.</summary>
    public const string NodeScore = "node-score";

    /// <summary>An operation with on-fail=migrate (Pacemaker: migrate) failed.</summary>
    public const string OnFailBan = "on-fail-ban";

    /// <summary>An operation of the resource is already in progress.</summary>
    public const string Running = "running-now";

    /// <summary>The resource keeps failing soon after it starts, so the next attempt is delayed or goes to another
    /// node.</summary>
    public const string Flapping = "flapping";

    /// <summary>The resource's location depends on a node attribute that other nodes are about to set.</summary>
    public const string WaitsForAttribute = "waits-for-attribute";

    /// <summary>The node reports that it could not run the resource, or one that must run with it.</summary>
    public const string NotReady = "not-ready";

    /// <summary>This version does not support the feature.</summary>
    public const string NotSupported = "not-supported-yet";

    /// <summary>The resource's parameters changed.</summary>
    public const string ParametersChanged = "parameters-changed";

    /// <summary>No cause to report.</summary>
    public const string None = "";
}

/// <summary>One contribution to a resource's score on a node, or a cause that determines the score.</summary>
/// <param name="ResourceId">The resource.</param>
/// <param name="Node">The node; empty for all nodes.</param>
/// <param name="Code">A <see cref="Cause"/> code.</param>
/// <param name="Score">The amount added to the score.</param>
/// <param name="Text">A human-readable explanation.</param>
/// <param name="Origin">The place in the configuration that causes it.</param>
public sealed record Reason(string ResourceId, string Node, string Code, Score Score, string Text, Origin Origin)
{
    /// <summary>The ID of the location constraint that gives the score; null for other causes.</summary>
    public string? Subject { get; init; }
}
