using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Database.Workload;

namespace Ha.Resources.Agents.BuiltIn;

/// <summary>Looks whether a host has what a resource needs, before anything is started. Changes nothing.</summary>
/// <param name="parameters">The resource's, with its secrets.</param>
/// <param name="nodes">Names and addresses of the nodes.</param>
/// <param name="cancel">Ends it.</param>
public delegate Task<ValueList<HostFinding>> HostInspector(
    ValueMap<string> parameters, IReadOnlyList<(string Node, string Address)> nodes, CancellationToken cancel);

/// <summary>All that the rest of the program has to know of an agent of class ha. Where it is named: the
/// program's list of them.</summary>
public sealed record BuiltInAgent
{
    /// <summary>What it says of itself.</summary>
    public required AgentMetadata Metadata { get; init; }

    /// <summary>Makes it. What can be disposed is, when the node ends.</summary>
    public required Func<AgentSurroundings, IResourceAgents> Make { get; init; }

    /// <summary>What is wrong with its resources in a cluster file, beside names and kinds of parameters.</summary>
    public ConfigurationCheck CheckFile { get; init; } = static (_, _) => { };

    /// <summary>The agent's own top-level section in the configuration file, or null if it has none.</summary>
    public AgentSection? Section { get; init; }

    /// <summary>What is wrong with this host; null where there is nothing to look at.</summary>
    public HostInspector? InspectHost { get; init; }

    /// <summary>How `ha test failover` drives its servers; null where it cannot.</summary>
    public WorkloadKind? Workload { get; init; }

    /// <summary>Its name without the class.</summary>
    public string Type => Metadata.Agent.Type;
}
