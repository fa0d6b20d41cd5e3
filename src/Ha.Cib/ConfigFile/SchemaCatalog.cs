using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>The schema of one kind of object in a cluster configuration file.</summary>
/// <param name="Path">The object's key path; uppercase parts are placeholders for user-chosen names.</param>
/// <param name="Meaning">A one-sentence description for the reference.</param>
/// <param name="Keys">The allowed keys.</param>
public sealed record SchemaSection(string Path, string Meaning, IReadOnlyList<PropertyDefinition> Keys);

/// <summary>Defines the sections of a cluster configuration file and their keys, for the readers and for
/// reference.conf. Cluster options, meta attributes and operation attributes are in <see cref="PropertyCatalog"/>.
/// Constraints and rules share their keys with the XML format and are defined in <c>ConstraintTables</c> and
/// <c>RuleTables</c>.</summary>
public static class SchemaCatalog
{
    /// <summary>The top-level keys of the file.</summary>
    public static SchemaSection Root { get; } =
        new("", "The top level of the file, outside all braces. Your own variables here must start with an underscore: define _ip = 10.0.0.1, and use it elsewhere as ${_ip}",
    [
        Object("cluster", "Name and options of the cluster"),
        Object("nodes", "Attributes of the cluster's nodes, listed under each node's name; optional"),
        Object("quorum", "If the cluster uses corosync, copy the quorum settings of corosync.conf here for 'ha check' and the failure simulation 'ha rehearse'. This section does not configure corosync"),
        Object("totem", "If the cluster uses corosync, copy the totem settings of corosync.conf here for the failure simulation 'ha rehearse'. This section does not configure corosync"),
        Object("rsc-defaults", "Default meta attributes for all resources"),
        Object("rsc-defaults-sets", "Named sets of default meta attributes for resources. Each set applies only while its rule matches"),
        Object("op-defaults", "Default settings for all operations"),
        Object("op-defaults-sets", "Named sets of default operation settings. Each set applies only while its rule matches"),
        Object("templates", "Resource templates (settings that several resources share), each listed under its id. A resource uses one by setting template = ID"),
        Object("resources", "The resources that the cluster manages, such as virtual IPs and services, each listed under its id"),
        Object("groups", "Groups of resources that run on the same node and start in order, each listed under its id"),
        Object("clones", "Resources that run on several nodes, each listed under its id"),
        Object("bundles", "Pacemaker's container bundles; not supported"),
        Object("fencing", "Fence devices, each listed under its id"),
        Object("fencing-levels", "Fencing topology. With n1 = [[ipmi], [pdu1, pdu2]], n1 is fenced by ipmi or, if that fails, by both pdu1 and pdu2. "
            + "To select several nodes, replace n1 with \"/REGEX/\" (a regular expression for node names) or \"ATTRIBUTE=VALUE\" (a node attribute)"),
        Object("constraints", "Location, colocation, ordering and ticket constraints"),
        Object("alerts", "Notifications about cluster events, each listed under its id"),
        Object("tags", "Named lists of resource ids, for use in constraints"),
        Object("acls", "Pacemaker's ACLs; not supported. Use the cluster options access-admins, access-operators and access-viewers"),
        Object("balancers", "Load balancers, each listed under its id"),
        Object("vrrp", "VRRP virtual routers for 'ha vrrp run', which replaces keepalived and needs no cluster. The cluster ignores this section"),
    ]);

    /// <summary>The schema of the cluster section.</summary>
    public static SchemaSection Cluster { get; } = new("cluster", "Name and options of the cluster",
    [
        Text("name", "The cluster's name"),
        Object("properties", "Cluster options"),
        Object("properties-sets", "Named sets of cluster options. Each set applies only while its rule matches"),
    ]);

    /// <summary>The schema of a node.</summary>
    public static SchemaSection Node { get; } = new("nodes.NAME", "Settings of one cluster node. To add a node, run 'ha node add'",
    [
        Text("id", "The node's numeric ID (default: its ID in the member list /etc/ha/nodes.conf, or in corosync.conf if you use corosync)"),
        List("addresses", "The node's addresses for cluster communication, one for each network (default: those in the member list /etc/ha/nodes.conf)"),
        new("votes", ValueKind.Integer, "1", "The node's quorum votes, 0 to 255. This key sets them only in the first configuration applied to a new cluster. "
            + "To change them later, run 'ha node add NAME --votes N', which also updates an existing node"),
        new("witness", ValueKind.Boolean, "false", "Turn an existing node into a witness, which only votes. It runs no resources and is never fenced. "
            + "A node added with 'ha node add --witness' does not need this key"),
        Object("attributes", "Node attributes that rules can test, such as site = east"),
        Object("attributes-sets", "Named sets of node attributes. Each set applies only while its rule matches"),
        Object("utilization", "The node's capacity, such as cpu = 8. See placement-strategy"),
        Object("utilization-sets", "Named sets of utilization values (the node's capacity). Each set applies only while its rule matches"),
    ]);

    /// <summary>The schema of a primitive resource.</summary>
    public static SchemaSection Resource { get; } = new("resources.ID", "A resource that the cluster starts, stops and monitors",
    [
        Text("agent",
            "The resource agent, such as \"ocf:PROVIDER:TYPE\", \"systemd:UNIT\" or \"ha:vip\"; required unless the template sets it"),
        Text("template", "The id of a template (from the 'templates' section) that supplies the settings that this resource does not set"),
        .. BlocksOf("params", "Parameters of the agent"),
        .. BlocksOf("meta", "Meta attributes, which control how the cluster manages the resource. Accepts the same keys as rsc-defaults"),
        .. BlocksOf("utilization", "How much of a node's capacity the resource needs, such as cpu = 2. See placement-strategy"),
        Object("check", "An HTTP request, a TCP connection or a script that shows whether the service works"),
        new("same-files", ValueKind.List, "", "Files, directories or patterns such as /etc/shop/*.conf that should be the same on all nodes; at most 32. The status reports a difference"),
        Object("limits", "Limits on the memory and the number of processes that the resource may use. Changes take effect at the resource's next start"),
        Object("op", "Operations, by action, such as monitor { interval = 10s }. To define an action twice, choose your own key for the second, "
            + "such as my-check { name = monitor, interval = 60s }. Each operation accepts the same keys as op-defaults"),
    ]);

    /// <summary>The schema of the limits for a resource's processes.</summary>
    public static SchemaSection Limits { get; } =
        new("resources.ID.limits", "Limits for the processes of a resource", PropertyCatalog.Limits.ToValueList());

    /// <summary>The schema of a group.</summary>
    public static SchemaSection Group { get; } =
        new("groups.ID", "Resources that run on the same node, start in order and stop in reverse order",
    [
        List("members", "The ids of the resources, in start order; required"),
        .. BlocksOf("meta", "Meta attributes, which control how the cluster manages the group. Accepts the same keys as rsc-defaults"),
    ]);

    /// <summary>The schema of a clone.</summary>
    public static SchemaSection Clone { get; } = new("clones.ID", "A resource or group that runs on several nodes",
    [
        Text("of", "The id of the resource or group to clone; required"),
        .. BlocksOf("meta", "Meta attributes, such as clone-max and promotable. Accepts the same keys as rsc-defaults"),
    ]);

    /// <summary>The schema of a fence device.</summary>
    public static SchemaSection Device { get; } = new("fencing.ID", "A fence device, which powers off or isolates a failed node",
    [
        Text("agent", "The fence agent, such as fence_ipmilan; required"),
        List("targets", "The nodes that the device can fence (default: those in target-map, or all nodes if there is no target-map)"),
        Object("target-map", "For each node, its plug number or name on the device, such as n1 = 3"),
        new("delay-base", ValueKind.Duration, "0", "Fixed delay before fencing, so that two nodes do not fence each other at the same time"),
        new("delay-max", ValueKind.Duration, "0", "Upper limit of a random delay before fencing, so that two nodes do not fence each other at the same time"),
        .. BlocksOf("params", "Parameters of the agent"),
        .. BlocksOf("meta", "Meta attributes, which control how the cluster manages the device. Accepts the same keys as rsc-defaults"),
        Object("op", "Operations, such as monitor { interval = 60s } to check the device regularly"),
    ]);

    /// <summary>The schema of an attribute set with a rule or a score.</summary>
    public static SchemaSection AttributeBlock { get; } = new("PLACE-sets.ID",
        "A named set of settings that apply only while a rule matches. PLACE stands for a key such as params, meta or properties. "
            + "Write the set next to that key, such as params-sets.night next to a resource's params",
    [
        Object("rule", "The rule that must match for this attribute set (an entry of params-sets, meta-sets or another -sets key) to apply (default: the set always applies)"),
        new("score", ValueKind.Score, "0", "The priority of this attribute set (an entry of params-sets, meta-sets or another -sets key). "
            + "If several sets define the same setting, the value from the set with the highest score is used"),
        Object("values", "The settings that apply while this attribute set's rule matches, as NAME = VALUE: agent parameters in params-sets, meta attributes in meta-sets, and so on"),
    ]);

    /// <summary>The schema of an alert.</summary>
    public static SchemaSection Alert { get; } = new("alerts.ID", "A notification by email, webhook, journal entry or program",
    [
        Text("path", "How the alert is sent: the built-in sender ha:mail, ha:webhook, ha:alertmanager, ha:pagerduty or ha:journal, "
            + "or the path of a program that exists on every node and is run as root or hacluster on the coordinator node (Pacemaker's DC); required"),
        List("recipients", "The recipients, each notified separately: email addresses for ha:mail, URLs for the HTTP senders. "
            + "To keep a recipient out of the file, store it with 'ha secret set NAME' and write secret://NAME"),
        List("events", "The event types to send: conditions (each problem when it begins and ends), outages (only the critical ones), "
            + "nodes, fencing, resources, attributes (default: conditions for ha:alertmanager, outages for ha:pagerduty, "
            + "otherwise nodes, fencing and resources)"),
        List("attributes", "Send alerts about changes of these node attributes only (default: all). Requires 'attributes' in the alert's 'events' list"),
        new("timeout", ValueKind.Duration, "30s", "Time limit for one delivery attempt"),
        new("retry-for", ValueKind.Duration, "1h", "How long a failed delivery is retried. Later events for that recipient wait meanwhile"),
        Text("timestamp-format", "The format of the time that an alert program gets in the variable CRM_alert_timestamp, as for date(1) (default: %H:%M:%S.%06N)"),
        Object("params", "Environment variables for an alert program, or the settings of a built-in sender (see alerts.ID.params)"),
    ]);

    /// <summary>The parameters of the built-in alert types.</summary>
    public static SchemaSection AlertParameters { get; } = new("alerts.ID.params", "Parameters of the built-in alert senders",
    [
        Text("server", "For ha:mail, the SMTP server as HOST or HOST:PORT (default: localhost:25)"),
        Text("tls", "For ha:mail, when to use TLS: auto (if the server offers it), always (needs a trusted certificate) or never (default: 'always' if a password is set, otherwise 'auto')"),
        Text("from", "For ha:mail, the sender's address (default: ha@HOST, where HOST is the host name of the node that sends the email)"),
        Text("user", "For ha:mail, the user name for SMTP authentication"),
        Text("password", "For ha:mail, the SMTP password, as secret://NAME (stored with 'ha secret set NAME'), file:///PATH or cred://NAME (a systemd credential)"),
        Text("header", "For ha:webhook and ha:alertmanager, the name of an HTTP header to send, such as Authorization. The key 'secret' gives its value"),
        Text("secret", "The value of the HTTP header named in 'header', or the integration key for ha:pagerduty, "
            + "as secret://NAME (stored with 'ha secret set NAME'), file:///PATH or cred://NAME (a systemd credential)"),
    ]);

    /// <summary>All sections, in the order in which reference.conf lists them.</summary>
    public static IReadOnlyList<SchemaSection> All =>
    [
        Root, Cluster, Node, Resource, CheckSchema.OfResource, Limits, Group, Clone, Device,
        .. ConstraintSection.Known.Sections,
        ConstraintTables.ResourceSet.Section,
        AttributeBlock, .. RuleTables.Sections, Alert, AlertParameters,
    ];

    private static PropertyDefinition Text(string name, string meaning) => new(name, ValueKind.Text, "", meaning);

    private static PropertyDefinition List(string name, string meaning) => new(name, ValueKind.List, "", meaning);

    private static PropertyDefinition Object(string name, string meaning) => new(name, ValueKind.Object, "", meaning);

    private static PropertyDefinition[] BlocksOf(string name, string meaning) =>
        [Object(name, meaning), Object($"{name}-sets", $"Conditional '{name}' settings, in named sets: SET-NAME {{ rule {{ ... }}, values {{ ... }} }}, where you choose SET-NAME. "
            + "Each set applies only while its rule matches")];
}
