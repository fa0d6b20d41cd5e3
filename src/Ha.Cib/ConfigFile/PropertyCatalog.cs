using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>The type of value that a configuration key takes.</summary>
public enum ValueKind
{
    /// <summary>A free-form string, which is not validated.</summary>
    Text,

    /// <summary>A boolean, as <see cref="BooleanText"/> reads it.</summary>
    Boolean,

    /// <summary>A signed 32-bit decimal integer.</summary>
    Integer,

    /// <summary>A length of time with a unit, such as 30s or PT30S. Only 0 needs no unit.</summary>
    Duration,

    /// <summary>A size greater than zero, with a unit, such as 512K or 2GB.</summary>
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
/// <param name="TakesList">True for text with several words, which a file may also have as a list.</param>
public sealed record PropertyDefinition(
    string Name, ValueKind Kind, string Default, string Meaning, ValueList<string> Words = default,
        string? Alias = null, bool TakesList = false);

/// <summary>Lists all cluster options, meta attributes and operation attributes, with their defaults and
/// descriptions. The readers, the validation and reference.conf all use these tables. The names follow
/// Pacemaker.</summary>
public static class PropertyCatalog
{
    /// <summary>The cluster-wide options, which are set in cluster.properties.</summary>
    public static IReadOnlyList<PropertyDefinition> Cluster { get; } =
        [.. OptionKeys.All.Select(key => key.Definition)];

    /// <summary>True for a cluster property in which an agent stores its own data, such as replication state. Such a
    /// name contains an underscore, which no built-in option does. A name that resembles a built-in option is treated
    /// as a typo instead.</summary>
    public static bool IsAgentProperty(string name) =>
        name.Contains('_', StringComparison.Ordinal) && name.Replace('_', '-') is var dashed
        && !Cluster.Any(known => known.Name == dashed || known.Alias == dashed)
        && Suggestion.Nearest(
            dashed, Cluster.SelectMany(known => new[] { known.Name, known.Alias ?? known.Name })) is null;

    /// <summary>Returns the current name of a cluster option or meta attribute, and any other name unchanged.</summary>
    public static string CurrentName(string name) =>
        Cluster.Concat(Meta).FirstOrDefault(known => known.Alias == name)?.Name ?? name;

    /// <summary>The limits for a resource's processes. Each is stored as the meta attribute limit-NAME.</summary>
    public static IReadOnlyList<PropertyDefinition> Limits { get; } =
    [
        new("memory", ValueKind.Size, "", "Total memory that the resource's processes may use, such as 2GB. The kernel kills a process if they exceed it"),
        new("tasks", ValueKind.Integer, "", "Maximum number of processes and threads that the resource may have. Attempts to create more fail"),
    ];

    /// <summary>The meta attributes of resources, which are set in a resource's meta section or in
    /// rsc-defaults.</summary>
    public static IReadOnlyList<PropertyDefinition> Meta { get; } =
    [
        new("priority", ValueKind.Score, "0", "If not all resources can run, those with a higher priority are placed first"),
        new("critical", ValueKind.Boolean, "true",
            "Set this on the dependent resource of a colocation. If true, both resources move to another node when this one reaches its migration-threshold. "
            + "If false, this one stops and the other stays where it is"),
        new("target-role", ValueKind.Word, "Started", "Whether the cluster should keep the resource started, stopped, promoted or unpromoted",
            ["Started", "Stopped", "Promoted", "Unpromoted", "Master", "Slave"]),
        new("is-managed", ValueKind.Boolean, "true", "Whether the cluster may start and stop the resource. An unmanaged resource is still monitored"),
        new("maintenance", ValueKind.Boolean, "false", "Whether the resource is in maintenance mode, in which it is not started, stopped or monitored"),
        new("resource-stickiness", ValueKind.Score, "1", "Score for staying on the current node. A value above the location scores prevents automatic failback"),
        new("requires", ValueKind.Word, "fencing",
            "What the resource needs before it can start. With fencing, the cluster must have quorum and must have fenced all failed nodes. "
            + "The value unfencing means the same, because a node that needs unfencing always waits for it before starting resources",
            ["nothing", "quorum", "fencing", "unfencing"]),
        new("provides", ValueKind.Word, "", "Set to unfencing on a fence device that cuts off storage or network access, so that each node is unfenced "
            + "(regains access) before it starts resources. Automatic for fence_scsi and fence_mpath",
            ["unfencing"]),
        new("migration-threshold", ValueKind.Score, "INFINITY", "Number of failures on a node after which the resource is banned from that node"),
        new("failure-timeout", ValueKind.Duration, "10m", "Time after the last failure at which the fail count is reset; 0 for never. The default waits while a reset would move a resource"),
        new("flapping-window", ValueKind.Duration, "30s",
            "A resource that fails again within this time after a restart is flapping, and its next restart on that node is delayed by 1 s, doubling each time up to 60 s. "
            + "After three such failures it moves to another node; if migration-threshold is set, that decides instead. 0 turns this off for failed monitors, but not for failed starts"),
        new("keep-retrying", ValueKind.Boolean, "true",
            "Whether the cluster keeps trying to start the resource, with a delay of 5 to 60 s, when failures have banned it from every node. With false it stays stopped, as in Pacemaker"),
        new("min-healthy-time", ValueKind.Duration, "15s", "How long the resource must run without a failure before 'ha node patch' or a rolling restart continues"),
        new("protected", ValueKind.Boolean, "false", "Whether a new configuration may remove the resource only with --remove NAME"),
        new("accept-local-state", ValueKind.Boolean, "false",
            "Whether the data that the service keeps on its node's own disk may stay behind in a failover, or is copied by other means. If true, the status does not report it"),
        new("check", ValueKind.Text, "", "The stored form of a resource's setting 'check'. Write that setting instead"),
        new("same-files", ValueKind.Text, "", "The stored form of a resource's setting 'same-files'. Write that setting instead"),
        new("multiple-active", ValueKind.Word, "stop_start",
            "What to do if the resource is found running on several nodes: stop all instances and start one (stop_start), do nothing (block), stop all (stop_only), or stop only the extra ones (stop_unexpected). "
            + "The default is stop_unexpected, except for clones, addresses, storage and resources that migrate",
            ["stop_start", "block", "stop_only", "stop_unexpected"]),
        new("allow-migrate", ValueKind.Boolean, "false", "Whether to move the resource by live migration instead of a stop and a start. The agent must support it"),
        new("limit-memory", ValueKind.Size, "", "Total memory that the resource's processes may use. This meta attribute is another way to write limits { memory = ... } in the resource"),
        new("limit-tasks", ValueKind.Integer, "", "Maximum number of the resource's processes and threads. This meta attribute is another way to write limits { tasks = ... } in the resource"),
        new("allow-unhealthy-nodes", ValueKind.Boolean, "false", "Whether the resource may run on nodes that node-health-strategy would ban"),
        new("container-attribute-target", ValueKind.Text, "", "In Pacemaker, whether a resource in a bundle uses the node attributes of its host. Accepted for compatibility; has no effect"),
        new("remote-node", ValueKind.Text, "", "In Pacemaker, the name of the guest node that this resource provides. Guest nodes are not supported, so setting this is an error"),
        new("remote-addr", ValueKind.Text, "", "In Pacemaker, the address of a guest node. Accepted for compatibility; has no effect"),
        new("remote-port", ValueKind.Integer, "3121", "In Pacemaker, the TCP port of a guest node. Accepted for compatibility; has no effect"),
        new("remote-connect-timeout", ValueKind.Duration, "60s", "Pacemaker's timeout for connecting to a guest node; has no effect"),
        new("remote-allow-migrate", ValueKind.Boolean, "true", "Pacemaker's setting for migrating a guest node's connection; has no effect"),
        new("clone-max", ValueKind.Integer, "", "Number of instances of a clone (default: the number of nodes)"),
        new("clone-node-max", ValueKind.Integer, "1", "Maximum number of instances of a clone on one node"),
        new("clone-min", ValueKind.Integer, "0", "Number of instances that must be able to run before resources that are ordered after the clone can start"),
        new("globally-unique", ValueKind.Boolean, "false", "Whether the instances of a clone have distinct identities, so that one node can run several. If it is not set, a clone-node-max above 1 turns it on"),
        new("notify", ValueKind.Boolean, "false", "Whether to call the agent's notify action on all instances before and after one is started, stopped, promoted or demoted"),
        new("ordered", ValueKind.Boolean, "false", "Whether to start the instances of a clone one at a time"),
        new("interleave", ValueKind.Boolean, "false", "If this clone is ordered after another clone, whether each instance waits only for the other clone's instance on the same node, instead of for all its instances"),
        new("promotable", ValueKind.Boolean, "false", "Whether instances of the clone can be promoted, for example to a database primary"),
        new("promoted-max", ValueKind.Integer, "1", "Maximum number of promoted instances", Alias: "master-max"),
        new("promoted-node-max", ValueKind.Integer, "1", "Maximum number of promoted instances on one node", Alias: "master-node-max"),
        new("description", ValueKind.Text, "", "Free text for administrators; has no effect"),
    ];

    /// <summary>The settings of an operation, which are set in a resource's op section or in op-defaults.</summary>
    public static IReadOnlyList<PropertyDefinition> Operation { get; } =
    [
        new("name", ValueKind.Text, "", "The agent action to run, such as monitor. Needed only if the operation's block is not named after its action, as in op { deep-check { name = monitor } }"),
        new("interval", ValueKind.Duration, "0", "Time between runs of a recurring operation; 0 if it does not recur"),
        new("timeout", ValueKind.Duration, "20s", "Time after which the agent is killed and the operation fails"),
        new("role", ValueKind.Word, "", "The role that the resource must have for this recurring operation to run",
            ["Started", "Stopped", "Promoted", "Unpromoted", "Master", "Slave"]),
        new("on-fail", ValueKind.Word, "", "What the cluster does if the operation fails (default: restart). For a failed stop, the default is fence, or block if fencing is disabled. "
            + "The cluster can ignore the failure, stop managing the resource (block), stop, restart or demote the resource, fence the node, or put the node in standby. "
            + "The value restart-container is for Pacemaker's guest nodes and bundles, which are not supported",
            ["ignore", "block", "stop", "restart", "demote", "fence", "standby", "restart-container"]),
        new("enabled", ValueKind.Boolean, "true", "Whether the operation is enabled. Set this to false to suspend a recurring monitor"),
        new("start-delay", ValueKind.Duration, "0", "Delay before the first run of the operation"),
        new("interval-origin", ValueKind.Text, "", "An ISO 8601 date and time from which the intervals of a recurring operation are counted, so that it runs at fixed times"),
        new("record-pending", ValueKind.Boolean, "true", "Accepted for compatibility with Pacemaker configurations, but has no effect. Operations in progress are always recorded in the cluster status"),
        new("OCF_CHECK_LEVEL", ValueKind.Integer, "0", "Depth of the monitor's check, usually 0, 10 or 20. The meaning depends on the agent"),
        new("description", ValueKind.Text, "", "Free text for administrators; has no effect"),
    ];

    /// <summary>The keys of corosync's quorum section.</summary>
    public static IReadOnlyList<PropertyDefinition> Quorum { get; } =
    [
        new("two-node", ValueKind.Boolean, "false", "corosync's two_node: in a two-node cluster, the surviving node keeps quorum when the other node fails"),
        new("wait-for-all", ValueKind.Boolean, "false", "corosync's wait_for_all: after a full shutdown, there is no quorum until all nodes have been online together"),
        new("last-man-standing", ValueKind.Boolean, "false", "corosync's last_man_standing: the expected votes decrease when nodes leave one at a time"),
        new("auto-tie-breaker", ValueKind.Boolean, "false", "corosync's auto_tie_breaker: if the cluster splits into equal halves, one of them keeps quorum"),
        new("expected-votes", ValueKind.Integer, "", "corosync's expected_votes: the total number of votes in the cluster"),
    ];

    /// <summary>The keys of corosync's totem section.</summary>
    public static IReadOnlyList<PropertyDefinition> Totem { get; } =
    [
        new("token", ValueKind.Duration, "3s", "Time without a response after which corosync declares a node failed"),
        new("token-coefficient", ValueKind.Duration, "650ms", "Time that is added to corosync's token timeout for each node beyond two"),
        new("consensus", ValueKind.Duration, "",
            "Time that corosync waits for the nodes to agree on a new membership (default: 1.2 times the token timeout)"),
        new("crypto-cipher", ValueKind.Word, "aes256", "Cipher that encrypts corosync's traffic",
            ["aes256", "aes192", "aes128", "none"]),
        new("crypto-hash", ValueKind.Word, "sha256", "Hash that authenticates corosync's traffic",
            ["sha256", "sha384", "sha512", "md5", "sha1", "none"]),
    ];
}
