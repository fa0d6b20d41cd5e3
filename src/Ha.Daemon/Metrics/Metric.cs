namespace Ha.Daemon.Metrics;

/// <summary>The definition of a metric.</summary>
/// <param name="Name">The OpenTelemetry name. The Prometheus name is derived from it: the counter ha.unavailable, in
/// seconds, becomes ha_unavailable_seconds_total.</param>
/// <param name="Help">The description.</param>
/// <param name="Unit">The UCUM unit; null for a dimensionless value.</param>
/// <param name="IsCounter">True for a counter, which starts at zero when the daemon starts; false for a gauge.</param>
internal sealed record Metric(string Name, string Help, string? Unit = null, bool IsCounter = false);

/// <summary>The metrics that a node exports. A node without an active epoch reports only on itself, because its cluster
/// state may be stale.</summary>
internal static class ClusterMetrics
{
    /// <summary>The meter's name, which is also the prefix of all metric names.</summary>
    public const string MeterName = "ha";

    public static readonly Metric State = new(
        "ha.state", "Cluster state: 0 healthy, 1 degraded, 2 down (an enabled resource is not running), 3 unknown (this node cannot determine the state)");

    public static readonly Metric SpareNodes = new(
        "ha.spare_nodes", "For each resource, the number of other nodes that it could fail over to");

    public static readonly Metric Quorate = new("ha.quorate", "1 if this node has quorum");
    public static readonly Metric Votes = new("ha.votes", "Number of quorum votes, by the 'type' label: expected, present, or needed for quorum");
    public static readonly Metric MemberUp = new("ha.member.up", "1 if the node is currently a cluster member");
    public static readonly Metric NodeInfo = new("ha.node.info", "State and ha version of a node, as labels; the metric's value is always 1");
    public static readonly Metric NodeDrained = new("ha.node.drained", "1 if the node is drained (in standby)");
    public static readonly Metric NodeUnclean = new("ha.node.unclean", "1 for a node that must be fenced");

    public static readonly Metric ResourceState = new(
        "ha.resource.state", "Current state and node of a resource, as labels; the metric's value is always 1");

    public static readonly Metric ResourceWanted = new("ha.resource.wanted", "1 if the resource should be running");

    public static readonly Metric ResourceNotRunning = new(
        "ha.resource.not_running", "1 if a resource that should run is stopped, has another problem, or is unmanaged (even if it still runs). The 'code' label is the cause (see 'ha why')");

    public static readonly Metric FailCount = new("ha.resource.fail_count", "Fail count of a resource on a node");
    public static readonly Metric Failures = new("ha.resource.failures", "Number of failed resource operations", IsCounter: true);

    public static readonly Metric DatabaseLag = new("ha.database.lag", "Replication lag of a replica, in seconds", "s");
    public static readonly Metric DatabaseRestart = new("ha.database.restart_pending", "1 if the server of a database resource needs a restart, for example for changed settings to take effect");
    public static readonly Metric DatabaseKept = new("ha.database.kept_copies", "Number of old data directories kept on disk after a replica was rebuilt from the primary");

    public static readonly Metric BalancerServer = new(
        "ha.balancer.server_in", "1 if the load balancer sends new connections to this backend server, otherwise 0. The 'state' label is the server's state, for example 'in' (in service) or 'drained'");

    public static readonly Metric Operations = new(
        "ha.operations", "Number of completed resource operations (a monitor counts only when its result changes)", IsCounter: true);

    public static readonly Metric TimeoutRatio = new(
        "ha.operation.timeout_ratio", "Duration of the latest run of an operation ('op' label) of a resource, divided by its timeout. The series disappears one day after that run");

    public static readonly Metric Moves = new(
        "ha.moves", "Number of times that a resource, or a clone's promoted role, moved to another node", IsCounter: true);

    public static readonly Metric Unavailable = new(
        "ha.unavailable", "Total downtime of a resource that should have been running, in seconds", "s", IsCounter: true);

    public static readonly Metric Outage = new(
        "ha.outage", "Total time in which an outage of a resource was reported, in seconds", "s", IsCounter: true);

    public static readonly Metric Transitions = new("ha.transitions", "Number of completed transitions", IsCounter: true);
    public static readonly Metric TransitionRunning = new("ha.transition.running", "1 while the cluster has actions left to run");
    public static readonly Metric SchedulerDuration = new("ha.scheduler.duration", "Duration of the last scheduler run, in seconds", "s");
    public static readonly Metric FencingEnabled = new("ha.fencing.enabled", "1 if fencing is enabled");
    public static readonly Metric Fencing = new("ha.fencing", "Number of completed fencing operations, by target and result", IsCounter: true);

    public static readonly Metric FencingFailing = new(
        "ha.fencing.failing", "1 if the last attempt to fence the node failed and the node has not rejoined the cluster");

    public static readonly Metric LostAfter = new("ha.lost_after", "How long a node may be silent before it counts as failed, in seconds", "s");
    public static readonly Metric LongestSilence = new(
        "ha.node.longest_silence", "The node's longest silence in the last 24 hours that ended in time, in seconds; 0 if there was none", "s");

    public static readonly Metric Condition = new(
        "ha.condition", "One series per current problem, as listed by 'ha conditions list'; the metric's value is always 1");

    public static readonly Metric PeerProblem = new(
        "ha.peer.problem", "One series per current problem between this node and another cluster node, such as a broken redundant network link; the metric's value is always 1");

    public static readonly Metric Revision = new("ha.config.revision", "Revision number of the cluster configuration, as listed by 'ha history'");

    public static readonly Metric ConfigurationChanged = new(
        "ha.config.changed_timestamp", "Unix time of the last configuration change", "s");

    public static readonly Metric Paused = new("ha.paused", "1 if the cluster is in maintenance mode");

    public static readonly Metric RouterState = new(
        "ha.vrrp.state", "Current role of a virtual router on this host, in the 'state' label; the metric's value is always 1");

    public static readonly Metric RouterPriority = new("ha.vrrp.priority", "Effective VRRP priority, including health check weights");
    public static readonly Metric RouterTransitions = new("ha.vrrp.transitions", "Number of times that a virtual router entered or left the active (VRRP master) role", IsCounter: true);
    public static readonly Metric AdvertsSent = new("ha.vrrp.adverts_sent", "VRRP advertisements sent", IsCounter: true);
    public static readonly Metric AdvertsReceived = new("ha.vrrp.adverts_received", "VRRP advertisements received", IsCounter: true);

    public static readonly Metric AdvertErrors = new(
        "ha.vrrp.advert_errors", "VRRP advertisements rejected, by reason", IsCounter: true);

    public static readonly Metric Alerts = new(
        "ha.alerts", "Number of alerts from this node, by the 'result' label: told (delivered) or lost (delivery was given up)", IsCounter: true);

    public static readonly Metric AlertsWaiting = new(
        "ha.alerts.waiting", "Number of alerts waiting for delivery");

    public static readonly Metric Build = new("ha.build.info", "Version of ha on this node, in the 'version' label; the metric's value is always 1");
    public static readonly Metric Memory = new("ha.process.memory", "Resident memory of the ha daemon, in bytes", "By");
    public static readonly Metric Processor = new("ha.process.cpu", "CPU time of the ha daemon, in seconds", "s", IsCounter: true);

    public static readonly Metric Heap = new(
        "ha.process.heap", "Memory that the ha daemon's heap occupies, including garbage, in bytes", "By");

    public static readonly Metric LiveHeap = new(
        "ha.process.heap.live", "Part of the ha daemon's heap that was in use at the last full garbage collection, in bytes", "By");

    public static readonly Metric Pauses = new(
        "ha.process.pause", "Total time that garbage collection paused the ha daemon, in seconds", "s", IsCounter: true);

    /// <summary>The gauges and counters that are sampled on each scrape.</summary>
    public static IReadOnlyList<Metric> All { get; } =
    [
        State, SpareNodes, Quorate, Votes, MemberUp, NodeInfo, NodeDrained, NodeUnclean, ResourceState, ResourceWanted,
        ResourceNotRunning, FailCount, Failures, Operations, TimeoutRatio, Moves, Unavailable, Outage, Transitions,
        TransitionRunning, SchedulerDuration, FencingEnabled, Fencing, Revision, ConfigurationChanged, Paused,
        RouterState, RouterPriority, RouterTransitions, AdvertsSent, AdvertsReceived, AdvertErrors, Alerts,
        DatabaseLag, DatabaseRestart, DatabaseKept, BalancerServer,
        AlertsWaiting, Build, Memory, Processor, Pauses, FencingFailing, PeerProblem, LostAfter, LongestSilence,
        Condition, Heap, LiveHeap,
    ];

    /// <summary>Histogram of operation durations by operation and result, recorded as each operation
    /// completes.</summary>
    public static readonly Metric OperationDuration = new(
        "ha.operation.duration", "Duration of resource operations, in seconds", "s");

    /// <summary>Histogram of transition durations, from the first operation to the last.</summary>
    public static readonly Metric TransitionDuration = new(
        "ha.transition.duration", "Duration of transitions, in seconds", "s");

    /// <summary>Histogram of fencing durations.</summary>
    public static readonly Metric FencingDuration = new("ha.fencing.duration", "Duration of fencing operations, in seconds", "s");
}
