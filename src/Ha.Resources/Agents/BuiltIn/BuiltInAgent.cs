using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Workload;

namespace Ha.Resources.Agents.BuiltIn;

/// <summary>Checks, without changing anything, whether this host meets a resource's requirements.</summary>
/// <param name="parameters">The resource's parameters, with secrets resolved.</param>
/// <param name="nodes">The names and addresses of the nodes.</param>
public delegate Task<ValueList<HostFinding>> HostInspector(
    ValueMap<string> parameters, IReadOnlyList<(string Node, string Address)> nodes, CancellationToken cancel);

/// <summary>The registration of a built-in agent (class <c>ha</c>): its metadata, factory and checks. To add an agent,
/// add its registration to <c>BuiltInAgents</c>.</summary>
public sealed record BuiltInAgent
{
    /// <summary>The agent's metadata: its parameters and actions.</summary>
    public required AgentMetadata Metadata { get; init; }

    /// <summary>Creates the agent. If it is disposable, it is disposed when the daemon exits.</summary>
    public required Func<AgentContext, IResourceAgents> Create { get; init; }

    /// <summary>The parser that the agent's operations use. It also checks every new configuration.</summary>
    public required AgentParser Parser { get; init; }

    /// <summary>Validates how the agent's resources fit into a configuration file, beyond their parameters.</summary>
    public ConfigurationCheck CheckFile { get; init; } = static (_, _) => { };

    /// <summary>The agent's own top-level section in the configuration file, or null if it has none.</summary>
    public AgentSection? Section { get; init; }

    /// <summary>Checks whether this host can run the resource; null if the agent has no such checks.</summary>
    public HostInspector? InspectHost { get; init; }

    /// <summary>Given a resource's parameters, describes what the cluster will do with the data that is already on this
    /// host. The text is empty if there is nothing to say.</summary>
    public Func<ValueMap<string>, string> DescribeData { get; init; } = static _ => "";

    /// <summary>Given a resource's parameters, returns the units of the distribution's packages that would start the
    /// same server. They need not be installed.</summary>
    public Func<ValueMap<string>, Task<IEnumerable<string>>> PackagedUnits { get; init; } =
        static _ => Task.FromResult<IEnumerable<string>>([]);

    /// <summary>The workload that <c>ha test failover</c> runs against the agent's servers; null if there is
    /// none.</summary>
    public WorkloadKind? Workload { get; init; }

    /// <summary>The agent's name without its class.</summary>
    public string Type => Metadata.Agent.Type;
}
