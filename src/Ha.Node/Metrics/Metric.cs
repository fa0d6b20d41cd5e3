namespace Ha.Node.Metrics;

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
        "ha.state", "0 healthy, 1 degraded, 2 down: what is wanted does not run, 3 unknown to this node");

    public static readonly Metric SpareNodes = new(
        "ha.spare_nodes", "On how many further nodes a resource could run now");

    public static readonly Metric Quorate = new("ha.quorate", "1 where the node that answers has quorum");
    public static readonly Metric Votes = new("ha.votes", "Votes in the quorum: expected, present, needed");
    public static readonly Metric MemberUp = new("ha.member.up", "1 for a node in the membership");
    public static readonly Metric NodeInfo = new("ha.node.info", "1, with a node's state and the build that it runs");
    public static readonly Metric NodeDrained = new("ha.node.drained", "1 for a drained node");
    public static readonly Metric NodeUnclean = new("ha.node.unclean", "1 for a node that must be fenced");

    public static readonly Metric ResourceState = new(
        "ha.resource.state", "1, with a resource's present state and where it is");

    public static readonly Metric ResourceWanted = new("ha.resource.wanted", "1 for a resource that is wanted to run");

    public static readonly Metric ResourceNotRunning = new(
        "ha.resource.not_running", "1, with the cause, for a resource that does not run as wanted: ha why says more");

    public static readonly Metric FailCount = new("ha.resource.fail_count", "Failures that count, by node");
    public static readonly Metric Failures = new("ha.resource.failures", "Operations that failed", IsCounter: true);

    public static readonly Metric DatabaseLag = new("ha.database.lag", "How far a replica is behind in applying changes", "s");
    public static readonly Metric DatabaseRestart = new("ha.database.restart_pending", "1 if the server needs a restart");
    public static readonly Metric DatabaseKept = new("ha.database.kept_copies", "Directories with data that re-clones replaced");

    public static readonly Metric Operations = new(
        "ha.operations", "Operations of agents; a monitor counts when what it says is new", IsCounter: true);

    public static readonly Metric TimeoutRatio = new(
        "ha.operation.timeout_ratio", "How much of its time-out the last such operation took, for a day");

    public static readonly Metric Moves = new(
        "ha.moves", "Moves to another node; of a promotable clone, of its promoted role", IsCounter: true);

    public static readonly Metric Unavailable = new(
        "ha.unavailable", "How long a wanted resource ran nowhere", "s", IsCounter: true);

    public static readonly Metric Transitions = new("ha.transitions", "Runs of a plan that are over", IsCounter: true);
    public static readonly Metric TransitionRunning = new("ha.transition.running", "1 while there is something to do");
    public static readonly Metric SchedulerDuration = new("ha.scheduler.duration", "How long the last plan took", "s");
    public static readonly Metric FencingEnabled = new("ha.fencing.enabled", "1 where nodes may be fenced");
    public static readonly Metric Fencing = new("ha.fencing", "Fencing of a node that is over", IsCounter: true);

    public static readonly Metric FencingFailing = new(
        "ha.fencing.failing", "1 for a node whose last fencing failed and that has not returned");

    public static readonly Metric PeerProblem = new(
        "ha.peer.problem", "1 for each problem between this node and a peer, such as a broken redundant link");

    public static readonly Metric Revision = new("ha.config.revision", "Number of the configuration");

    public static readonly Metric ConfigurationChanged = new(
        "ha.config.changed_timestamp", "When the configuration was made current, since 1970", "s");

    public static readonly Metric Paused = new("ha.paused", "1 while the whole cluster is in maintenance");

    public static readonly Metric RouterState = new(
        "ha.vrrp.state", "1, with the present role of a virtual router on this host");

    public static readonly Metric RouterPriority = new("ha.vrrp.priority", "With what its checks add");
    public static readonly Metric RouterTransitions = new("ha.vrrp.transitions", "Changes to and from active", IsCounter: true);
    public static readonly Metric AdvertsSent = new("ha.vrrp.adverts_sent", "Adverts sent", IsCounter: true);
    public static readonly Metric AdvertsReceived = new("ha.vrrp.adverts_received", "Adverts received", IsCounter: true);

    public static readonly Metric AdvertErrors = new(
        "ha.vrrp.advert_errors", "Adverts that were not taken, by reason", IsCounter: true);

    public static readonly Metric Alerts = new(
        "ha.alerts", "Notices by alerts { } that this node told, or gave up", IsCounter: true);

    public static readonly Metric AlertsWaiting = new(
        "ha.alerts.waiting", "Notices whose receiver does not take them");

    public static readonly Metric Build = new("ha.build.info", "1, with the build that answers");
    public static readonly Metric Memory = new("ha.process.memory", "What the program has in memory", "By");
    public static readonly Metric Processor = new("ha.process.cpu", "Processor time of the program", "s", IsCounter: true);

    public static readonly Metric Pauses = new(
        "ha.process.pause", "How long the program stood still to collect garbage", "s", IsCounter: true);

    /// <summary>The gauges and counters that are sampled on each scrape.</summary>
    public static IReadOnlyList<Metric> All { get; } =
    [
        State, SpareNodes, Quorate, Votes, MemberUp, NodeInfo, NodeDrained, NodeUnclean, ResourceState, ResourceWanted,
        ResourceNotRunning, FailCount, Failures, Operations, TimeoutRatio, Moves, Unavailable, Transitions,
        TransitionRunning, SchedulerDuration, FencingEnabled, Fencing, Revision, ConfigurationChanged, Paused,
        RouterState, RouterPriority, RouterTransitions, AdvertsSent, AdvertsReceived, AdvertErrors, Alerts,
        DatabaseLag, DatabaseRestart, DatabaseKept,
        AlertsWaiting, Build, Memory, Processor, Pauses, FencingFailing, PeerProblem,
    ];

    /// <summary>Histogram of operation durations by operation and result, recorded as each operation
    /// completes.</summary>
    public static readonly Metric OperationDuration = new(
        "ha.operation.duration", "How long operations took", "s");

    /// <summary>Histogram of transition durations, from the first operation to the last.</summary>
    public static readonly Metric TransitionDuration = new(
        "ha.transition.duration", "How long runs of a plan took", "s");

    /// <summary>Histogram of fencing durations.</summary>
    public static readonly Metric FencingDuration = new("ha.fencing.duration", "How long fencing took", "s");
}
