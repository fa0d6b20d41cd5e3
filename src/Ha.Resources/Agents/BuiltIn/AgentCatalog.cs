using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.BuiltIn;

/// <summary>A list of built-in agents (class <c>ha</c>). Ha.Daemon creates the list and passes it to the code that
/// needs it, so that no other project depends on the individual agents.</summary>
/// <param name="All">The agents.</param>
public sealed record AgentCatalog(IReadOnlyList<BuiltInAgent> All)
{
    /// <summary>The description and parameters of each agent.</summary>
    public IEnumerable<AgentMetadata> Metadata => All.Select(agent => agent.Metadata);

    /// <summary>The agents' names without the class, such as <c>vip</c>.</summary>
    public IEnumerable<string> Types => All.Select(agent => agent.Type);

    /// <summary>The agents' validation rules, for <see cref="ClusterFileReader"/>.</summary>
    public AgentValidation Validation => new(
        new AgentParameterValidator([.. All.Select(agent => (agent.Metadata, agent.Parser))]),
        [.. All.Select(agent => agent.CheckFile)], [.. All.Select(agent => agent.Section).OfType<AgentSection>()]);

    /// <summary>Returns the agent with this name, or null if it is not a built-in agent.</summary>
    public BuiltInAgent? Find(AgentName? name) => name is { Class: "ha" }
        ? All.FirstOrDefault(agent => agent.Type == name.Type) : null;
}
