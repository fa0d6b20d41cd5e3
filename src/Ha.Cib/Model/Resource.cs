namespace Ha.InformationBase.Model;

/// <summary>The base type of everything that the cluster manages: primitives, groups, clones, bundles and
/// templates.</summary>
public closed record Resource
{
    private protected Resource()
    {
    }

    /// <summary>The resource's ID, unique in the configuration.</summary>
    public required string Id { get; init; }

    /// <summary>The meta attributes, such as priority, target-role and resource-stickiness.</summary>
    public ValueList<AttributeSet> Meta { get; init; }

    /// <summary>The agent's parameters (Pacemaker's instance attributes).</summary>
    public ValueList<AttributeSet> Parameters { get; init; }

    /// <summary>The node capacities that the resource consumes.</summary>
    public ValueList<AttributeSet> Utilization { get; init; }

    /// <summary>The XML attributes of an imported element other than its ID and agent, as written. Pacemaker treats
    /// them as meta attributes with the highest precedence.</summary>
    public ValueMap<string> Attributes { get; init; }

    /// <summary>The source position of the definition.</summary>
    public Origin Origin { get; init; }
}

/// <summary>The name of an agent, such as ocf:heartbeat:IPaddr2, systemd:nginx, stonith:fence_ipmilan or
/// ha:vip.</summary>
/// <param name="Class">The class: ocf, systemd, service, lsb, stonith (fence agents) or ha (built in).</param>
/// <param name="Provider">The provider for class ocf; otherwise null.</param>
/// <param name="Type">The agent's name within its class.</param>
public sealed record AgentName(string Class, string? Provider, string Type)
{
    /// <summary>The agent class of fence agents.</summary>
    public const string FencingClass = "stonith";

    /// <summary>True if this is a fence agent.</summary>
    public bool IsFencing => Class == FencingClass;

    /// <summary>Formats the name as class:type or class:provider:type.</summary>
    public override string ToString() => Provider is null ? $"{Class}:{Type}" : $"{Class}:{Provider}:{Type}";

    /// <summary>Parses class:type or class:provider:type. Class ocf requires a provider.</summary>
    public static bool TryParse(string text, out AgentName? name)
    {
        var parts = text.Split(':');
        name = parts switch
        {
            [var kind, var type] when kind.Length > 0 && type.Length > 0 && kind != "ocf" => new AgentName(kind, null, type),
            [var kind, var provider, var type] when kind.Length > 0 && provider.Length > 0 && type.Length > 0 =>
                new AgentName(kind, provider, type),
            _ => null,
        };
        return name is not null;
    }
}

/// <summary>A single resource that one agent manages, such as a service, an IP address or a fence device.</summary>
public sealed record Primitive : Resource
{
    /// <summary>The agent; null only if it comes from the template in <see cref="TemplateId"/>.</summary>
    public AgentName? Agent { get; init; }

    /// <summary>The ID of the template that supplies missing settings; null if there is none.</summary>
    public string? TemplateId { get; init; }

    /// <summary>The configured operations.</summary>
    public ValueList<OperationDefinition> Operations { get; init; }

    /// <summary>True if the primitive is a fence device.</summary>
    public bool IsFencingDevice => Agent?.Class == "stonith";
}

/// <summary>A resource template: settings that several primitives share.</summary>
public sealed record Template : Resource
{
    /// <summary>The agent of the primitives that use this template.</summary>
    public AgentName? Agent { get; init; }

    /// <summary>The operations that primitives inherit.</summary>
    public ValueList<OperationDefinition> Operations { get; init; }

    /// <summary>Returns the primitive merged with this template. The primitive takes precedence: its attribute sets
    /// come last, and its operations replace those with the same name and role. Source: the behavior of Pacemaker 2.1
    /// and 3.0.</summary>
    public Primitive Complete(Primitive primitive) => primitive with
    {
        Agent = primitive.Agent ?? Agent,
        Attributes = Attributes,
        Meta = Meta.AddRange(primitive.Meta),
        Parameters = Parameters.AddRange(primitive.Parameters),
        Utilization = Utilization.AddRange(primitive.Utilization),
        Operations = primitive.Operations.AddRange(Operations.Where(operation =>
            !primitive.Operations.Any(own => own.Name == operation.Name && RoleOf(own) == RoleOf(operation)))),
    };

    // When merging, no role, Started and Unpromoted (Slave) count as the same role.
    private static string RoleOf(OperationDefinition operation) =>
        operation.Attributes.GetValueOrDefault("role")?.ToLowerInvariant() switch
        {
            null or "started" or "unpromoted" or "slave" => "",
            { } role => role,
        };
}

/// <summary>A group of primitives that run on the same node and start in order.</summary>
public sealed record Group : Resource
{
    /// <summary>The members, in start order.</summary>
    public ValueList<Primitive> Members { get; init; }
}

/// <summary>A primitive or group that runs as several instances, usually one per node.</summary>
public sealed record Clone : Resource
{
    /// <summary>The primitive or group that is cloned.</summary>
    public required Resource Child { get; init; }

    /// <summary>True if an imported file used the legacy <c>master</c> element for a promotable clone.</summary>
    public bool IsLegacyPromotable { get; init; }

    /// <summary>True if the clone is promotable according to its own meta attributes or its legacy element. Defaults
    /// and rules are not evaluated.</summary>
    public bool IsPromotable => IsLegacyPromotable || Meta.Any(set => set.Values.Any(pair =>
        pair.Name == "promotable" && BooleanText.IsTrue(pair.Value)));
}

/// <summary>A Pacemaker bundle: a container with its network, its storage and optionally a primitive inside.</summary>
public sealed record Bundle : Resource
{
    /// <summary>The container technology: docker, podman or rkt.</summary>
    public required string Technology { get; init; }

    /// <summary>The attributes of the container element: image, replicas, replicas-per-host, promoted-max, network,
    /// run-command and options.</summary>
    public ValueMap<string> Container { get; init; }

    /// <summary>The attributes of the network element; null if there is none.</summary>
    public ValueMap<string>? Network { get; init; }

    /// <summary>The container's port mappings.</summary>
    public ValueList<ValueMap<string>> Ports { get; init; }

    /// <summary>The container's storage mappings.</summary>
    public ValueList<ValueMap<string>> Storage { get; init; }

    /// <summary>The primitive inside the container; null if there is none.</summary>
    public Primitive? Child { get; init; }
}

/// <summary>The settings of one operation of a primitive.</summary>
public sealed record OperationDefinition
{
    /// <summary>The definition's ID.</summary>
    public string Id { get; init; } = "";

    /// <summary>The action: start, stop, monitor, promote, demote, notify, migrate_to, migrate_from or
    /// reload-agent.</summary>
    public required string Name { get; init; }

    /// <summary>The interval of a recurring operation; zero if it does not recur.</summary>
    public TimeSpan Interval { get; init; }

    /// <summary>The other attributes of the operation, as written: timeout, role, on-fail, enabled, start-delay,
    /// interval-origin, record-pending and OCF_CHECK_LEVEL.</summary>
    public ValueMap<string> Attributes { get; init; }

    /// <summary>The operation's meta attribute sets.</summary>
    public ValueList<AttributeSet> Meta { get; init; }

    /// <summary>The operation's instance attribute sets.</summary>
    public ValueList<AttributeSet> Parameters { get; init; }

    /// <summary>The source position of the definition.</summary>
    public Origin Origin { get; init; }
}
