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
        new("", "The whole file; other names must begin with _: those are templates",
    [
        Object("cluster", "Name and options of the cluster"),
        Object("nodes", "Attributes of the cluster's nodes, by name; optional"),
        Object("quorum", "Quorum settings of corosync"),
        Object("totem", "Membership settings of corosync"),
        Object("rsc-defaults", "Defaults of meta attributes"),
        Object("rsc-defaults-sets", "The same with rules, by id"),
        Object("op-defaults", "Defaults of operations"),
        Object("op-defaults-sets", "The same with rules, by id"),
        Object("templates", "What primitives can share by their key template, by id"),
        Object("resources", "What the cluster runs, by id"),
        Object("groups", "Resources that run together, by id"),
        Object("clones", "Resources that run on several nodes, by id"),
        Object("bundles", "Containers; not supported by this version yet"),
        Object("fencing", "Fencing devices, by id"),
        Object("fencing-levels", "For each node a list of lists of devices: [[first], [second, third]]; also for \"/PATTERN/\" and \"ATTRIBUTE=VALUE\""),
        Object("constraints", "Where, together with what and in which order things run"),
        Object("alerts", "Who is told of events, and how, by id"),
        Object("tags", "Named lists of ids"),
        Object("acls", "Not supported by this version yet: the options access-admins and its like name who may do what"),
        Object("vrrp", "Virtual routers without a cluster, for `ha vrrp run`"),
    ]);

    /// <summary>The schema of the cluster section.</summary>
    public static SchemaSection Cluster { get; } = new("cluster", "Name and options of the cluster",
    [
        Text("name", "The cluster's name"),
        Object("properties", "Cluster options"),
        Object("properties-sets", "The same with rules, by id"),
    ]);

    /// <summary>The schema of a node.</summary>
    public static SchemaSection Node { get; } = new("nodes.NAME", "A host, by its name",
    [
        Text("id", "The node's ID (default: its ID in the engine)"),
        List("addresses", "One address for each network (default: those in nodes.conf)"),
        new("votes", ValueKind.Integer, "1", "Votes in the quorum, 0 to 255"),
        Object("attributes", "Attributes that rules can test"),
        Object("attributes-sets", "The same with rules, by id"),
        Object("utilization", "Capacities"),
        Object("utilization-sets", "The same with rules, by id"),
    ]);

    /// <summary>The schema of a primitive resource.</summary>
    public static SchemaSection Resource { get; } = new("resources.ID", "Something that the cluster runs",
    [
        Text("agent",
            "\"ocf:PROVIDER:TYPE\", \"systemd:UNIT\", \"ha:vip\", ...; must be there unless a template has it"),
        Text("template", "Take what is not said here from templates.ID"),
        .. BlocksOf("params", "Parameters of the agent"),
        .. BlocksOf("meta", "Meta attributes"),
        .. BlocksOf("utilization", "What it needs of a node's capacities"),
        Object("limits", "What its processes may use, from its next start on"),
        Object("op", "Operations: the key is the action, or any word with name = ACTION"),
    ]);

    /// <summary>The schema of the limits for a resource's processes.</summary>
    public static SchemaSection Limits { get; } =
        new("resources.ID.limits", "What the processes of a resource may use", PropertyCatalog.Limits.ToValueList());

    /// <summary>The schema of a group.</summary>
    public static SchemaSection Group { get; } =
        new("groups.ID", "Resources that run together and start one after the other",
    [
        List("members", "Ids of resources, in the order of their start; must be there"),
        .. BlocksOf("meta", "Meta attributes"),
    ]);

    /// <summary>The schema of a clone.</summary>
    public static SchemaSection Clone { get; } = new("clones.ID", "A resource or group that runs on several nodes",
    [
        Text("of", "Id of the resource or group; must be there"),
        .. BlocksOf("meta", "Meta attributes: clone-max, promotable and so on"),
    ]);

    /// <summary>The schema of a fence device.</summary>
    public static SchemaSection Device { get; } = new("fencing.ID", "A fencing device",
    [
        Text("agent", "A fence agent such as fence_ipmilan; must be there"),
        List("targets", "Nodes that it can fence; all that it says itself where not set"),
        Object("target-map", "For each node the name or plug that the device knows it by"),
        new("delay-base", ValueKind.Duration, "0", "Wait before fencing, so that two nodes do not fence each other"),
        new("delay-max", ValueKind.Duration, "0", "The same, of random length up to this"),
        .. BlocksOf("params", "Parameters of the agent"),
        .. BlocksOf("meta", "Meta attributes"),
        Object("op", "Operations: monitor with its interval and timeout"),
    ]);

    /// <summary>The schema of an attribute set with a rule or a score.</summary>
    public static SchemaSection AttributeBlock { get; } = new("PLACE-sets.ID", "Names and values that hold by a rule",
    [
        Object("rule", "When they hold; always where not set"),
        new("score", ValueKind.Score, "0", "Of several blocks the one with the highest score wins, name by name"),
        Object("values", "The names and values"),
    ]);

    /// <summary>The schema of an alert.</summary>
    public static SchemaSection Alert { get; } = new("alerts.ID", "Who is told of events, and how",
    [
        Text("path", "A program, on every node: the coordinator calls it, as root; or ha:mail, ha:webhook, ha:journal; must be there"),
        List("recipients", "Who is told, one call each: addresses for ha:mail and ha:webhook; secret://NAME hides one"),
        List("events", "nodes, fencing, resources, attributes; the first three where not set"),
        List("attributes", "Of node attributes only these"),
        new("timeout", ValueKind.Duration, "30s", "How long a call may take"),
        new("retry-for", ValueKind.Duration, "1h", "How long a receiver that does not answer is tried again; later events wait for it"),
        Text("timestamp-format", "CRM_alert_timestamp, in the words of date(1); %H:%M:%S.%06N where not set"),
        Object("params", "What a program finds in its environment; for the others see alerts.ID.params"),
    ]);

    /// <summary>The parameters of the built-in alert types ha:mail and ha:webhook.</summary>
    public static SchemaSection AlertParameters { get; } = new("alerts.ID.params", "Settings of ha:mail and ha:webhook",
    [
        Text("server", "Mail: HOST or HOST:PORT; localhost:25 where not set"),
        Text("tls", "Mail: auto (where the server offers it), always (with a certificate that this host trusts), never; always where there is a password, or auto"),
        Text("from", "Mail: who sends; ha@HOST where not set"),
        Text("user", "Mail: who signs in"),
        Text("password", "Mail: with secret://NAME, file:///PATH or cred://NAME"),
        Text("header", "Webhook: a header such as Authorization"),
        Text("secret", "Webhook: its value, written as a password is"),
    ]);

    /// <summary>All sections, in the order in which reference.conf lists them.</summary>
    public static IReadOnlyList<SchemaSection> All =>
    [
        Root, Cluster, Node, Resource, Limits, Group, Clone, Device, .. ConstraintSection.Known.Sections,
        ConstraintTables.ResourceSet.Section,
        AttributeBlock, .. RuleTables.Sections, Alert, AlertParameters,
    ];

    private static PropertyDefinition Text(string name, string meaning) => new(name, ValueKind.Text, "", meaning);

    private static PropertyDefinition List(string name, string meaning) => new(name, ValueKind.List, "", meaning);

    private static PropertyDefinition Object(string name, string meaning) => new(name, ValueKind.Object, "", meaning);

    private static PropertyDefinition[] BlocksOf(string name, string meaning) =>
        [Object(name, meaning), Object($"{name}-sets", "The same with rules, by id")];
}
