using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ha.Node.Commands;

/// <summary>The recipes of <c>ha init</c>. Schema ha/recipes/1.</summary>
internal sealed record RecipesReply(IReadOnlyList<RecipeReply> Recipes)
{
    public string Schema { get; init; } = "ha/recipes/1";
}

internal sealed record RecipeReply(string Name, string Description);

/// <summary>The result of <c>ha init RECIPE</c>. Schema ha/init/1.</summary>
/// <param name="File">The path of the file.</param>
/// <param name="Text">Its content.</param>
/// <param name="Written">False for a dry run.</param>
/// <param name="Previous">Where the earlier file was saved; omitted if there was none.</param>
/// <param name="Steps">What the administrator must still do.</param>
internal sealed record InitReply(string File, string Text, bool Written, string? Previous, IReadOnlyList<string> Steps)
{
    public string Schema { get; init; } = "ha/init/1";
}

/// <summary>The agents on this host. Schema ha/agents/1.</summary>
internal sealed record AgentsReply(IReadOnlyList<ListedAgentReply> Agents)
{
    public string Schema { get; init; } = "ha/agents/1";
}

/// <summary>An agent in a list. The kind is built-in, ocf, fence or systemd. The description may be empty.</summary>
internal sealed record ListedAgentReply(string Name, string Kind, string Description);

/// <summary>The result of <c>ha agent describe</c>. Schema ha/agent/1.</summary>
internal sealed record AgentReply(
    string Name, string Description, IReadOnlyList<AgentParameterReply> Parameters, string Snippet)
{
    public string Schema { get; init; } = "ha/agent/1";
}

/// <summary>A parameter of an agent. <c>Values</c> lists the allowed values if there is a fixed set.</summary>
internal sealed record AgentParameterReply(
    string Name, string Type, bool Required, string? Default, IReadOnlyList<string> Values, string Description);

/// <summary>Source-generated JSON serializers for the replies of <c>ha init</c> and <c>ha agent</c>.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, WriteIndented = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(RecipesReply))]
[JsonSerializable(typeof(InitReply))]
[JsonSerializable(typeof(AgentsReply))]
[JsonSerializable(typeof(AgentReply))]
internal sealed partial class SetupJson : JsonSerializerContext;
