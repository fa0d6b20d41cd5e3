using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>The type of value that a configuration key takes.</summary>
public enum ValueKind
{
    /// <summary>A free-form string, which is not validated.</summary>
    Text,

    /// <summary>A boolean: true, false, yes, no, on or off.</summary>
    Boolean,

    /// <summary>A signed 32-bit decimal integer.</summary>
    Integer,

    /// <summary>A length of time with a unit, such as 30s or PT30S. Only 0 needs no unit.</summary>
    Duration,

    /// <summary>A size greater than zero, in bytes or with a unit, such as 512K or 2GB.</summary>
    Size,

    /// <summary>A Pacemaker score: an integer, INFINITY or -INFINITY.</summary>
    Score,

    /// <summary>One of the keywords in <see cref="PropertyDefinition.Words"/>, in any letter case.</summary>
    Word,

    /// <summary>A whole number from 0 to 100 followed by a percent sign, such as 80%.</summary>
    Percent,

    /// <summary>A HOCON list in square brackets, such as a node's addresses. The reader of each key validates the
    /// elements.</summary>
    List,

    /// <summary>A nested HOCON object in braces, such as a resource's params. The reader of each key validates the
    /// fields.</summary>
    Object,
}

/// <summary>The definition of a configuration key.</summary>
/// <param name="Name">The key's name.</param>
/// <param name="Kind">The type of its value.</param>
/// <param name="Default">The default value; empty for none.</param>
/// <param name="Meaning">A one-sentence description for the reference.</param>
/// <param name="Words">The allowed keywords of a <see cref="ValueKind.Word"/>.</param>
/// <param name="Alias">A legacy name that is also accepted; null for none.</param>
public sealed record PropertyDefinition(
    string Name, ValueKind Kind, string Default, string Meaning, ValueList<string> Words = default,
        string? Alias = null);

/// <summary>Defines all cluster options, meta attributes and operation attributes, with their defaults and
/// descriptions. The readers, the validation and reference.conf all use these tables. The names follow
/// Pacemaker.</summary>
public static class PropertyCatalog
{
    /// <summary>The cluster-wide options, which are set in cluster.properties.</summary>
    public static IReadOnlyList<PropertyDefinition> Cluster { get; } =
    [
        new("no-quorum-policy", ValueKind.Word, "stop", "What a partition without quorum does with what it runs",
            ["stop", "freeze", "ignore", "demote", "fence", "suicide"]),
        new("fencing-enabled", ValueKind.Boolean, "true", "May nodes be fenced; without it a split can destroy data",
            Alias: "stonith-enabled"),
        new("fencing-action", ValueKind.Word, "reboot", "What fencing does", ["reboot", "off", "poweroff"],
            "stonith-action"),
        new("fencing-timeout", ValueKind.Duration, "60s", "How long a device may take, all its tries together, where it says nothing itself",
            Alias: "stonith-timeout"),
        new("fencing-max-attempts", ValueKind.Integer, "", "How often all nodes that can fence another try, before the next try waits for cluster-recheck-interval; without it every minute",
            Alias: "stonith-max-attempts"),
        new("fencing-reaction", ValueKind.Word, "stop", "What a node does that hears of its own fencing",
            ["stop", "panic"], "fence-reaction"),
        new("fencing-watchdog-timeout", ValueKind.Duration, "0",
            "So long after it was lost a node counts as dead, since its own watchdog has restarted it; -1 is twice the watchdog's time, 0 never",
            ["-1"], "stonith-watchdog-timeout"),
        new("startup-fencing", ValueKind.Boolean, "true", "Fence nodes that have never joined; with the embedded engine, only if set explicitly"),
        new("concurrent-fencing", ValueKind.Boolean, "true", "Fence several nodes at once"),
        new("priority-fencing-delay", ValueKind.Duration, "0", "Head start of the node whose resources have the higher priorities, where two fence each other"),
        new("symmetric-cluster", ValueKind.Boolean, "true", "Resources may run anywhere unless forbidden"),
        new("stop-all-resources", ValueKind.Boolean, "false", "Nothing runs"),
        new("stop-removed-resources", ValueKind.Boolean, "true", "Stop what left the configuration",
            Alias: "stop-orphan-resources"),
        new("cancel-removed-actions", ValueKind.Boolean, "true",
            "End recurring operations that left the configuration", Alias: "stop-orphan-actions"),
        new("start-failure-is-fatal", ValueKind.Boolean, "true", "One failed start bans the node"),
        new("enable-startup-probes", ValueKind.Boolean, "true", "Look at every resource before the first start"),
        new("maintenance-mode", ValueKind.Boolean, "false", "Hands off everything"),
        new("batch-limit", ValueKind.Integer, "0",
            "How many operations may run at once in the cluster; 0 for as many as the order allows"),
        new("migration-limit", ValueKind.Integer, "-1", "How many live migrations a node takes part in; -1 for any"),
        new("node-action-limit", ValueKind.Integer, "0",
            "How many operations a node runs at once; 0 for as many as the order allows"),
        new("load-threshold", ValueKind.Percent, "80%", "Processor load at which operations are held back"),
        new("cluster-recheck-interval", ValueKind.Duration, "15m", "Plan at least this often"),
        new(ClusterTimeZone.Option, ValueKind.Text, "", "The time zone of rules, such as Europe/Berlin; by default that of the nodes"),
        new("cluster-delay", ValueKind.Duration, "60s", "Grace for an answer of another node"),
        new("transition-delay", ValueKind.Duration, "0", "Wait for more events before planning"),
        new("dc-deadtime", ValueKind.Duration, "10s", "How long those that are up wait for the others after a full stop, before they begin without them and fence them"),
        new("election-timeout", ValueKind.Duration, "2m", "Read for compatibility; has no effect"),
        new("shutdown-escalation", ValueKind.Duration, "20m", "How long a clean leave may take"),
        new("join-integration-timeout", ValueKind.Duration, "3m", "Read for compatibility; has no effect"),
        new("join-finalization-timeout", ValueKind.Duration, "30m", "Read for compatibility; has no effect"),
        new("node-pending-timeout", ValueKind.Duration, "0", "Fence a node that is a member but does not join"),
        new("fence-remote-without-quorum", ValueKind.Boolean, "false",
            "May a partition without quorum fence its remote nodes"),
        new("shutdown-lock", ValueKind.Boolean, "false", "Keep resources bound to a node that was stopped cleanly"),
        new("shutdown-lock-limit", ValueKind.Duration, "0", "How long they stay bound; 0 for ever"),
        new("placement-strategy", ValueKind.Word, "default", "How utilization counts",
            ["default", "utilization", "balanced", "minimal"]),
        new("node-health-strategy", ValueKind.Word, "none", "How health attributes count",
            ["none", "migrate-on-red", "only-green", "progressive", "custom"]),
        new("node-health-base", ValueKind.Score, "0", "Base of the health score"),
        new("node-health-green", ValueKind.Score, "0", "Score of green"),
        new("node-health-yellow", ValueKind.Score, "0", "Score of yellow"),
        new("node-health-red", ValueKind.Score, "-INFINITY", "Score of red"),
        new("pe-error-series-max", ValueKind.Integer, "-1", "Read for compatibility; has no effect"),
        new("pe-warn-series-max", ValueKind.Integer, "5000", "Read for compatibility; has no effect"),
        new("pe-input-series-max", ValueKind.Integer, "4000", "Read for compatibility; has no effect"),
        new("access-admins", ValueKind.Text, "", "Who of haclient may do everything: users and @groups of each host; where no access- option names anybody, all of haclient may"),
        new("access-operators", ValueKind.Text, "", "Who may move, start, stop, drain, clean up, and confirm that a node is off"),
        new("access-viewers", ValueKind.Text, "", "Who may look, and sees no secret"),
        new("enable-acl", ValueKind.Boolean, "false", "Read for compatibility: access-admins and its like say who may do what"),
        new("cluster-ipc-limit", ValueKind.Integer, "500", "Read for compatibility; has no effect"),
        new("have-watchdog", ValueKind.Boolean, "false", "Whether watchdogs are there; the nodes say it themselves where fencing-watchdog-timeout is set"),
    ];

    /// <summary>True for a cluster property in which an agent stores its own data, such as replication state. Such a
    /// name contains an underscore, which no built-in option does. A name that resembles a built-in option is treated
    /// as a typo instead.</summary>
    public static bool IsAgentProperty(string name) =>
        name.Contains('_', StringComparison.Ordinal) && name.Replace('_', '-') is var dashed
        && !Cluster.Any(known => known.Name == dashed || known.Alias == dashed)
        && Suggestion.Nearest(
            dashed, Cluster.SelectMany(known => new[] { known.Name, known.Alias ?? known.Name })) is null;

    /// <summary>The limits for a resource's processes. Each is stored as the meta attribute limit-NAME.</summary>
    public static IReadOnlyList<PropertyDefinition> Limits { get; } =
    [
        new("memory", ValueKind.Size, "", "Memory that they may use together, such as 2GB: what wants more is killed"),
        new("tasks", ValueKind.Integer, "", "Processes and threads that there may be: what wants more is refused"),
    ];

    /// <summary>The meta attributes of resources, which are set in a resource's meta section or in
    /// rsc-defaults.</summary>
    public static IReadOnlyList<PropertyDefinition> Meta { get; } =
    [
        new("priority", ValueKind.Score, "0", "Who goes first when not all can run"),
        new("critical", ValueKind.Boolean, "true", "Its wishes count for those that it goes with"),
        new("target-role", ValueKind.Word, "Started", "What is wanted of it",
            ["Started", "Stopped", "Promoted", "Unpromoted", "Master", "Slave"]),
        new("is-managed", ValueKind.Boolean, "true", "May the cluster start and stop it"),
        new("maintenance", ValueKind.Boolean, "false", "Hands off it"),
        new("resource-stickiness", ValueKind.Score, "0", "How much it would rather stay"),
        new("requires", ValueKind.Word, "fencing", "What its start must wait for",
            ["nothing", "quorum", "fencing", "unfencing"]),
        new("migration-threshold", ValueKind.Score, "INFINITY", "After so many failures a node is banned"),
        new("failure-timeout", ValueKind.Duration, "0", "After this failures are forgotten; 0 for never"),
        new("flapping-window", ValueKind.Duration, "30s",
            "Repeated failures this soon after a start delay the next start, and move the resource; 0 turns this off"),
        new("multiple-active", ValueKind.Word, "stop_start",
            "When it runs on several nodes; with stop_unexpected the one that serves goes on",
            ["stop_start", "block", "stop_only", "stop_unexpected"]),
        new("allow-migrate", ValueKind.Boolean, "false", "Live migration"),
        new("limit-memory", ValueKind.Size, "", "Memory that its processes may use together; in a cluster file: limits.memory"),
        new("limit-tasks", ValueKind.Integer, "", "Processes and threads that it may have; in a cluster file: limits.tasks"),
        new("allow-unhealthy-nodes", ValueKind.Boolean, "false", "It may stay on unhealthy nodes"),
        new("container-attribute-target", ValueKind.Text, "", "Where a container's attributes are kept"),
        new("remote-node", ValueKind.Text, "", "Name of the guest node that it is"),
        new("remote-addr", ValueKind.Text, "", "Address of the guest node"),
        new("remote-port", ValueKind.Integer, "3121", "Port of the guest node"),
        new("remote-connect-timeout", ValueKind.Duration, "60s", "How long connecting may take"),
        new("remote-allow-migrate", ValueKind.Boolean, "true", "The connection may move"),
        new("clone-max", ValueKind.Integer, "", "Instances of a clone; the number of nodes where not set"),
        new("clone-node-max", ValueKind.Integer, "1", "Instances on one node"),
        new("clone-min", ValueKind.Integer, "0", "Instances that must be active before what is ordered after them"),
        new("globally-unique", ValueKind.Boolean, "false", "Instances differ"),
        new("notify", ValueKind.Boolean, "false", "Tell all instances before and after something happens to one"),
        new("ordered", ValueKind.Boolean, "false", "Start instances one after the other"),
        new("interleave", ValueKind.Boolean, "false", "An instance waits only for the one on its own node"),
        new("promotable", ValueKind.Boolean, "false", "Instances have two roles"),
        new("promoted-max", ValueKind.Integer, "1", "Instances in the promoted role", Alias: "master-max"),
        new("promoted-node-max", ValueKind.Integer, "1", "The same on one node", Alias: "master-node-max"),
        new("description", ValueKind.Text, "", "For people"),
    ];

    /// <summary>The settings of an operation, which are set in a resource's op section or in op-defaults.</summary>
    public static IReadOnlyList<PropertyDefinition> Operation { get; } =
    [
        new("name", ValueKind.Text, "", "The action, where the key is another word"),
        new("interval", ValueKind.Duration, "0", "How often it recurs; 0 for once"),
        new("timeout", ValueKind.Duration, "20s", "The agent is killed then"),
        new("role", ValueKind.Word, "", "In which role it recurs",
            ["Started", "Stopped", "Promoted", "Unpromoted", "Master", "Slave"]),
        new("on-fail", ValueKind.Word, "", "What happens when it fails",
            ["ignore", "block", "stop", "restart", "demote", "fence", "standby", "restart-container"]),
        new("enabled", ValueKind.Boolean, "true", "Does it run"),
        new("start-delay", ValueKind.Duration, "0", "How long to wait before it runs first"),
        new("interval-origin", ValueKind.Text, "", "From when the interval counts"),
        new("record-pending", ValueKind.Boolean, "true", "Read for compatibility; it is always so"),
        new("OCF_CHECK_LEVEL", ValueKind.Integer, "0", "How thoroughly a monitor looks"),
        new("description", ValueKind.Text, "", "For people"),
    ];

    /// <summary>The keys of corosync's quorum section.</summary>
    public static IReadOnlyList<PropertyDefinition> Quorum { get; } =
    [
        new("two-node", ValueKind.Boolean, "false", "Two nodes: one alone keeps quorum"),
        new("wait-for-all", ValueKind.Boolean, "false", "No quorum before all nodes were seen once"),
        new("last-man-standing", ValueKind.Boolean, "false", "Fewer votes are expected when nodes leave one by one"),
        new("auto-tie-breaker", ValueKind.Boolean, "false", "Of two halves one keeps quorum"),
        new("expected-votes", ValueKind.Integer, "", "Votes that are expected"),
    ];

    /// <summary>The keys of corosync's totem section.</summary>
    public static IReadOnlyList<PropertyDefinition> Totem { get; } =
    [
        new("token", ValueKind.Duration, "3s", "A node that is silent so long counts as lost"),
        new("token-coefficient", ValueKind.Duration, "650ms", "More of it for each node over two"),
        new("consensus", ValueKind.Duration, "",
            "How long the others take to agree; 1.2 times the token where not set"),
        new("crypto-cipher", ValueKind.Word, "aes256", "Encryption of the ring",
            ["aes256", "aes192", "aes128", "none"]),
        new("crypto-hash", ValueKind.Word, "sha256", "Authentication of the ring",
            ["sha256", "sha384", "sha512", "md5", "sha1", "none"]),
    ];
}
