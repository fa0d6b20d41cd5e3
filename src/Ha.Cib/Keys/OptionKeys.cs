using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using static Ha.InformationBase.Keys.OptionSupport;

namespace Ha.InformationBase.Keys;

/// <summary>Declares the options in cluster.properties, in the order of reference.conf. The names follow
/// Pacemaker.</summary>
public static class OptionKeys
{
    // Each declaration adds itself, so this field must be the first.
    private static readonly List<OptionKey> s_all = [];

#pragma warning disable CS1591 // Each option has its description as an argument.
    public static readonly OptionKey<string> NoQuorumPolicy = Text("no-quorum-policy", ValueKind.Word, "stop",
        "What nodes without quorum do with their resources: stop them, keep them but start no others (freeze), carry on (ignore), demote them, or fence themselves",
        words: ["stop", "freeze", "ignore", "demote", "fence", "suicide"]);
    public static readonly OptionKey<bool> FencingEnabled = Flag("fencing-enabled", true,
        "Whether failed nodes are fenced before their resources fail over. Without fencing, split brain can corrupt data", alias: "stonith-enabled");
    public static readonly OptionKey<string> FencingAction = Text("fencing-action", ValueKind.Word, "reboot", "Whether a fenced node is rebooted or stays powered off", alias: "stonith-action",
        words: ["reboot", "off", "poweroff"]);
    public static readonly OptionKey<TimeSpan> FencingTimeout = Duration("fencing-timeout", "60s",
        "Time limit for one fencing action on a fence device, including retries, unless the device sets its own timeout", alias: "stonith-timeout");
    public static readonly OptionKey<string> FencingMaxAttempts = Text("fencing-max-attempts", ValueKind.Integer, "",
        "Failed fencing is retried at least once a minute, and the cluster never gives up. "
        + "If this is set, retries slow down to one per cluster-recheck-interval after this many failed attempts", alias: "stonith-max-attempts");
    public static readonly OptionKey<string> FencingReaction = Text("fencing-reaction", ValueKind.Word, "stop",
        "In Pacemaker, what a node does when it is notified that it has been fenced; has no effect", Unsupported, alias: "fence-reaction", words: ["stop", "panic"]);
    public static readonly OptionKey<string> FencingWatchdogTimeout = Text(WatchdogPromise.Option, ValueKind.Duration, "0",
        "Time after which an unreachable node is assumed to have been reset by its watchdog. 0 disables watchdog fencing, and -1 means twice the watchdog's timeout", alias: "stonith-watchdog-timeout",
        words: ["-1"]);
    public static readonly OptionKey<bool> StartupFencing = Flag("startup-fencing", true,
        "Whether to fence nodes that have never joined the cluster. The default shown applies only "
        + "with corosync. With ha's built-in cluster communication (the embedded engine), the default is false");
    public static readonly OptionKey<bool> ConcurrentFencing = Flag("concurrent-fencing", true, "Whether several nodes may be fenced at the same time");
    public static readonly OptionKey<TimeSpan> PriorityFencingDelay = Duration("priority-fencing-delay", "0",
        "Delay before fencing the node whose resources have the higher total priority, so that it survives when two nodes try to fence each other");
    public static readonly OptionKey<string> ThirdParties = Words(ThirdPartiesOption.Name,
        "IP addresses that a node pings to find out whether it can serve clients, or none. "
        + "A node that gets no answer and serves no client loses a fence race (default: the gateway and neighbors on the network of the virtual IPs)", Own);
    public static readonly OptionKey<bool> FailoverWithoutFencing = Flag(UnfencedPair.Option, false,
        "Whether one of two nodes continues when it loses the other, although fencing is disabled. "
        + "Resources then run twice while the nodes cannot reach each other", OwnUntilUndo);
    public static readonly OptionKey<string> WitnessStore = Text(StoreWitness.Option, ValueKind.Text, "",
        "A bucket that decides which of two nodes continues when they lose each other, "
        + "as https://HOST/BUCKET[/PREFIX][?region=REGION]. The secret witness-store has its credentials", OwnUntilUndo);
    public static readonly OptionKey<bool> SymmetricCluster = Flag("symmetric-cluster", true, "Whether resources may run on any node by default. If false, they run only where a location constraint allows it");
    public static readonly OptionKey<bool> StopAllResources = Flag("stop-all-resources", false, "Whether to stop all resources");
    public static readonly OptionKey<bool> StopRemovedResources = Flag("stop-removed-resources", true, "Whether to stop resources that are removed from the configuration", alias: "stop-orphan-resources");
    public static readonly OptionKey<bool> ConfirmRemovals = Flag("confirm-removals", true, "Whether a change must name each resource that it deletes, as with --remove NAME", Own);
    public static readonly OptionKey<bool> CancelRemovedActions = Flag("cancel-removed-actions", true, "Whether to cancel recurring operations that are removed from the configuration", alias: "stop-orphan-actions");
    public static readonly OptionKey<bool> StartFailureIsFatal = Flag("start-failure-is-fatal", true, "Whether one failed start bans the resource from that node. If false, migration-threshold applies");
    public static readonly OptionKey<bool> EnableStartupProbes = Flag("enable-startup-probes", true,
        "Has no effect. The cluster always probes each resource on each node before starting the resource, because resources may keep running while the ha daemon restarts", Unsupported);
    public static readonly OptionKey<bool> MaintenanceMode = Flag(MaintenanceRules.Option, false, "Whether the cluster is in maintenance mode, in which it does not start, stop or monitor resources");
    public static readonly OptionKey<int> BatchLimit = Number("batch-limit", 0, "Maximum number of operations that run at the same time in the cluster; 0 for no limit");
    public static readonly OptionKey<int> MigrationLimit = Number("migration-limit", -1, "Maximum number of live migrations to or from one node at the same time; -1 for no limit");
    public static readonly OptionKey<int> NodeActionLimit = Number("node-action-limit", 0, "Maximum number of operations that run at the same time on one node; 0 for no limit");
    public static readonly OptionKey<string> LoadThreshold = Text("load-threshold", ValueKind.Percent, "80%", "In Pacemaker, the CPU load above which operations are throttled; has no effect", Unsupported);
    public static readonly OptionKey<TimeSpan> ClusterRecheckInterval = Duration("cluster-recheck-interval", "15m",
        "Maximum time between two runs of the scheduler, which rechecks where resources should run even if nothing has changed");
    public static readonly OptionKey<string> TimeZone = Text(ClusterTimeZone.Option, ValueKind.Text, "", "Time zone for dates and times in rules, such as Europe/Berlin (default: the time zone of the nodes)", Own);
    public static readonly OptionKey<TimeSpan> ClusterDelay = Duration("cluster-delay", "60s", "In Pacemaker, the extra time to wait for the result of an operation on another node; has no effect", Unsupported);
    public static readonly OptionKey<TimeSpan> TransitionDelay = Duration("transition-delay", "0", "In Pacemaker, the time to wait for further events before the scheduler runs; has no effect", Unsupported);
    public static readonly OptionKey<string> LostAfter = Text(LostAfterOption.Name, ValueKind.Duration, "",
        "How long a node may be silent before it counts as failed, from 150ms to 2m. Without this option, the value "
        + "in nodes.conf applies, which is 8s in a new cluster. With corosync, corosync.conf decides instead", Own);
    public static readonly OptionKey<TimeSpan> DcDeadtime = Duration("dc-deadtime", "10s",
        "When the cluster starts or regains quorum, how long to wait for the remaining nodes to join before fencing them. "
        + "The default is twice lost-after if that is longer");
    public static readonly OptionKey<TimeSpan> ElectionTimeout = Duration("election-timeout", "2m", "Accepted for compatibility with Pacemaker configurations only. Setting this option has no effect", Accepted);
    public static readonly OptionKey<TimeSpan> ShutdownEscalation = Duration("shutdown-escalation", "20m",
        "In Pacemaker, the time limit for the clean shutdown of a node; has no effect (see leave-timeout in node.conf)", Unsupported);
    public static readonly OptionKey<TimeSpan> JoinIntegrationTimeout = Duration("join-integration-timeout", "3m",
        "Accepted for compatibility with Pacemaker configurations only. Setting this option has no effect", Accepted);
    public static readonly OptionKey<TimeSpan> JoinFinalizationTimeout = Duration("join-finalization-timeout", "30m",
        "Accepted for compatibility with Pacemaker configurations only. Setting this option has no effect", Accepted);
    public static readonly OptionKey<TimeSpan> NodePendingTimeout = Duration("node-pending-timeout", "0",
        "Time after which a node is fenced if it is reachable, for example as a corosync member, "
        + "but its ha daemon has still not joined the cluster; 0 for no limit");
    public static readonly OptionKey<bool> FenceRemoteWithoutQuorum = Flag("fence-remote-without-quorum", false, "In Pacemaker, whether a partition without quorum may fence its remote nodes; has no effect", Unsupported);
    public static readonly OptionKey<bool> ShutdownLock = Flag("shutdown-lock", false, "Whether resources stay locked to a node that was shut down cleanly, instead of failing over");
    public static readonly OptionKey<TimeSpan> ShutdownLockLimit = Duration("shutdown-lock-limit", "0",
        "How long shutdown-lock keeps resources locked to a node that was shut down, before they may start elsewhere; 0 for no limit");
    public static readonly OptionKey<string> PlacementStrategy = Text("placement-strategy", ValueKind.Word, "default",
        "How node capacity affects placement: ignore it (default), require enough of it (utilization), also spread the load (balanced), or use few nodes (minimal)",
        words: ["default", "utilization", "balanced", "minimal"]);
    public static readonly OptionKey<string> NodeHealthStrategy = Text("node-health-strategy", ValueKind.Word, "none",
        "How node attributes named #health... affect placement. With none, they are ignored. With migrate-on-red, a red one bans resources from the node. "
        + "With only-green, a yellow one does too. With custom, each attribute's score is added to the node's score. With progressive, node-health-base is added as well",
        words: ["none", "migrate-on-red", "only-green", "progressive", "custom"]);
    public static readonly OptionKey<string> NodeHealthBase = Text("node-health-base", ValueKind.Score, "0", "Score to which a node's #health attributes are added. Used only if node-health-strategy is progressive");
    public static readonly OptionKey<string> NodeHealthGreen = Text("node-health-green", ValueKind.Score, "0",
        "Score of a #health node attribute whose value is green. Used if node-health-strategy is progressive or custom");
    public static readonly OptionKey<string> NodeHealthYellow = Text("node-health-yellow", ValueKind.Score, "0",
        "Score of a #health node attribute whose value is yellow. Used if node-health-strategy is progressive or custom");
    public static readonly OptionKey<string> NodeHealthRed = Text("node-health-red", ValueKind.Score, "-INFINITY",
        "Score of a #health node attribute whose value is red. Used if node-health-strategy is progressive or custom");
    public static readonly OptionKey<int> PeErrorSeriesMax = Number("pe-error-series-max", -1, "Accepted for compatibility with Pacemaker configurations only. Setting this option has no effect", Accepted);
    public static readonly OptionKey<int> PeWarnSeriesMax = Number("pe-warn-series-max", 5000, "Accepted for compatibility with Pacemaker configurations only. Setting this option has no effect", Accepted);
    public static readonly OptionKey<int> PeInputSeriesMax = Number("pe-input-series-max", 4000, "Accepted for compatibility with Pacemaker configurations only. Setting this option has no effect", Accepted);
    public static readonly OptionKey<string> AccessAdmins = Words("access-admins",
        "Unix users (NAME) and groups (@NAME) that have full access. Users must also be in the group haclient. If all access-* options are empty, all members of haclient have full access", Own);
    public static readonly OptionKey<string> AccessOperators = Words("access-operators",
        "Unix users (NAME) and groups (@NAME) that may move, start, stop and clean up resources, drain nodes (standby), and confirm that a node is powered off", Own);
    public static readonly OptionKey<string> AccessViewers = Words("access-viewers", "Unix users (NAME) and groups (@NAME) that have read-only access, with secrets hidden", Own);
    public static readonly OptionKey<bool> EnableAcl = Flag("enable-acl", false,
        "Accepted for compatibility with Pacemaker configurations, but has no effect. To restrict access, use access-admins, access-operators and access-viewers instead", Accepted);
    public static readonly OptionKey<int> ClusterIpcLimit = Number("cluster-ipc-limit", 500, "Accepted for compatibility with Pacemaker configurations only. Setting this option has no effect", Accepted);
    public static readonly OptionKey<bool> HaveWatchdog = Flag("have-watchdog", false,
        "Whether the nodes have watchdogs for fencing. Leave this unset, and enable watchdog fencing with "
        + "fencing-watchdog-timeout instead. The cluster then detects the watchdogs itself and ignores the value given here", Accepted);
#pragma warning restore CS1591

    /// <summary>All options.</summary>
    public static IReadOnlyList<OptionKey> All => s_all;

    /// <summary>Returns the names of the options with one of these kinds of support.</summary>
    public static string[] NamesOf(params OptionSupport[] kinds) =>
        [.. s_all.Where(key => kinds.Contains(key.Support)).Select(key => key.Name)];

    private static OptionKey<bool> Flag(
        string name, bool value, string meaning, OptionSupport support = Shared, string? alias = null) =>
        Add(new(name, ValueKind.Boolean, value ? "true" : "false", meaning, Alias: alias), support, text => BooleanText.Parse(text, value));

    private static OptionKey<int> Number(string name, int value, string meaning, OptionSupport support = Shared) => Add(
        new(name, ValueKind.Integer, value.ToString(CultureInfo.InvariantCulture), meaning), support,
        text => int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var n) ? n : value);

    private static OptionKey<TimeSpan> Duration(
        string name, string value, string meaning, OptionSupport support = Shared, string? alias = null)
    {
        var otherwise = new Lazy<TimeSpan>(() => HoconUnits.Duration(value)!.Value);
        return Add(new(name, ValueKind.Duration, value, meaning, Alias: alias), support, text => HoconUnits.Duration(text, "s") ?? otherwise.Value);
    }

    private static OptionKey<string> Words(string name, string meaning, OptionSupport support) =>
        Add(new(name, ValueKind.Text, "", meaning, TakesList: true), support, text => text ?? "");

    // Also for a duration or a number that has no default, or has special values. Its reader parses it.
    private static OptionKey<string> Text(
        string name, ValueKind kind, string value, string meaning, OptionSupport support = Shared, string? alias = null,
        ValueList<string> words = default) =>
        Add(new(name, kind, value, meaning, words, alias), support, text => text ?? value);

    private static OptionKey<T> Add<T>(PropertyDefinition definition, OptionSupport support, Func<string?, T> parse)
    {
        var key = new OptionKey<T>(definition, support, parse);
        s_all.Add(key);
        return key;
    }
}
