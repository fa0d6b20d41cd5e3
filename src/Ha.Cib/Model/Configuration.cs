using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Model;

/// <summary>The desired state of the cluster, as written in the configuration file. The order of resources matters,
/// because it breaks ties in the scheduler.</summary>
public sealed record Configuration
{
    /// <summary>A configuration without nodes or resources.</summary>
    public static Configuration Empty { get; } = new();

    /// <summary>The cluster's name; empty if it is not set.</summary>
    public string ClusterName { get; init; } = "";

    /// <summary>The sets of cluster options (Pacemaker's crm_config). The set with the highest score takes
    /// precedence.</summary>
    public ValueList<AttributeSet> Properties { get; init; }

    /// <summary>The nodes, in file order.</summary>
    public ValueList<Node> Nodes { get; init; }

    /// <summary>The quorum settings, such as two-node and wait-for-all, named as in corosync without the "quorum."
    /// prefix.</summary>
    public ValueMap<string> Quorum { get; init; }

    /// <summary>The membership settings, such as token and consensus, named as in corosync without the "totem."
    /// prefix.</summary>
    public ValueMap<string> Totem { get; init; }

    /// <summary>The top-level resources, including fence devices. Members of groups and clones are nested inside
    /// them.</summary>
    public ValueList<Resource> Resources { get; init; }

    /// <summary>The resource templates that primitives can reference.</summary>
    public ValueList<Template> Templates { get; init; }

    /// <summary>All constraints, in file order.</summary>
    public ValueList<Constraint> Constraints { get; init; }

    /// <summary>The default meta attributes of resources (Pacemaker's rsc_defaults).</summary>
    public ValueList<AttributeSet> ResourceDefaults { get; init; }

    /// <summary>The default settings of operations (Pacemaker's op_defaults).</summary>
    public ValueList<AttributeSet> OperationDefaults { get; init; }

    /// <summary>The fencing topology.</summary>
    public ValueList<FencingLevel> FencingLevels { get; init; }

    /// <summary>The tags, which are named sets of IDs.</summary>
    public ValueList<Tag> Tags { get; init; }

    /// <summary>The alert definitions.</summary>
    public ValueList<Alert> Alerts { get; init; }

    /// <summary>True unless fencing-enabled, or its old name stonith-enabled, is turned off.</summary>
    public bool IsFencingEnabled => OptionKeys.FencingEnabled.Of(this);

    /// <summary>Returns the value of a cluster option without evaluating rules, or null if it is not set.</summary>
    public string? Property(string name) => Properties.EffectiveValue(name);

    /// <summary>Returns the template that a primitive references, or null if there is none.</summary>
    public Template? TemplateOf(Primitive primitive) =>
        primitive.TemplateId is { } id ? ResourceIndex.TemplateOf(this, id) : null;

    /// <summary>Returns a primitive merged with its template, or unchanged if it has none.</summary>
    public Primitive WithTemplate(Primitive primitive) => TemplateOf(primitive)?.Complete(primitive) ?? primitive;
}

/// <summary>A name-value pair from the configuration, with the value as unparsed text. The value is null if the source
/// gives none.</summary>
public readonly record struct NameValue(string Name, string? Value, Origin Origin = default);

/// <summary>A set of name-value pairs with an optional rule. If several sets define a name, the one with the highest
/// score wins, and on a tie the last one, as in Pacemaker.</summary>
public sealed record AttributeSet
{
    /// <summary>The set's ID; empty for a set that the code created without one.</summary>
    public string Id { get; init; } = "";

    /// <summary>The precedence among the sets of the same owner.</summary>
    public Score Score { get; init; }

    /// <summary>The rule that decides when the set applies; null if it always applies.</summary>
    public Rule? Rule { get; init; }

    /// <summary>The name-value pairs, in file order.</summary>
    public ValueList<NameValue> Values { get; init; }

    /// <summary>The source position of the set.</summary>
    public Origin Origin { get; init; }

    /// <summary>Returns the pairs as a map, omitting names without a value.</summary>
    public ValueMap<string> ToMap() =>
        Values.Where(pair => pair.Value is not null).ToValueMap(pair => pair.Name, pair => pair.Value!);

    /// <summary>Creates a set without a rule.</summary>
    public static AttributeSet Of(string id, IEnumerable<NameValue> values) =>
        new() { Id = id, Values = values.ToValueList() };
}

/// <summary>The type of a node.</summary>
public enum NodeKind
{
    /// <summary>A full cluster member.</summary>
    Member,

    /// <summary>A node that is managed through a remote connection (Pacemaker Remote).</summary>
    Remote,

    /// <summary>A ping node, which occurs only in very old Pacemaker configurations.</summary>
    Ping,
}

/// <summary>A node in the configuration.</summary>
public sealed record Node
{
    /// <summary>The node's name (Pacemaker's uname).</summary>
    public required string Name { get; init; }

    /// <summary>The node's ID: the engine's node number in native configurations, or any text in an imported
    /// CIB.</summary>
    public required string Id { get; init; }

    /// <summary>The type of the node.</summary>
    public NodeKind Kind { get; init; }

    /// <summary>The node's <c>score</c> attribute from old Pacemaker configurations.</summary>
    public Score Score { get; init; }

    /// <summary>The node's addresses, one for each corosync link.</summary>
    public ValueList<string> Addresses { get; init; }

    /// <summary>The node's quorum votes, from 0 to 255.</summary>
    public int Votes { get; init; } = 1;

    /// <summary>The permanent node attributes.</summary>
    public ValueList<AttributeSet> Attributes { get; init; }

    /// <summary>The node's utilization capacities.</summary>
    public ValueList<AttributeSet> Utilization { get; init; }

    /// <summary>The source position of the definition.</summary>
    public Origin Origin { get; init; }
}

/// <summary>One level of the fencing topology: devices that together fence a target. Levels are tried in the order of
/// their index.</summary>
public sealed record FencingLevel
{
    /// <summary>The level's ID.</summary>
    public string Id { get; init; } = "";

    /// <summary>The name of the target node; null if a pattern or an attribute selects the targets.</summary>
    public string? Target { get; init; }

    /// <summary>A regular expression that selects targets by name; null if unused.</summary>
    public string? TargetPattern { get; init; }

    /// <summary>The node attribute that selects the targets; null if unused.</summary>
    public string? TargetAttribute { get; init; }

    /// <summary>The value that <see cref="TargetAttribute"/> must have.</summary>
    public string? TargetValue { get; init; }

    /// <summary>The level's index, from 1 to 9. Lower indexes are tried first.</summary>
    public int Index { get; init; }

    /// <summary>The IDs of the devices, all of which must succeed.</summary>
    public ValueList<string> Devices { get; init; }

    /// <summary>The source position of the definition.</summary>
    public Origin Origin { get; init; }
}

/// <summary>A named set of configuration IDs, which constraints can reference as a whole.</summary>
public sealed record Tag(string Id, ValueList<string> References, Origin Origin = default);
