using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ha.Cli.Commands.Clusters;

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

/// <summary>The result of <c>ha storage prepare</c>. Schema ha/volume/1.</summary>
/// <param name="Resource">The DRBD resource.</param>
/// <param name="Device">Its device.</param>
/// <param name="Port">The TCP port of its replication.</param>
/// <param name="First">True if it starts with this host's content.</param>
/// <param name="Aside">Where the original directory is now; omitted if there was none.</param>
internal sealed record VolumeReply(string Resource, string Device, int Port, bool First, string? Aside)
{
    public string Schema { get; init; } = "ha/volume/1";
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

/// <summary>Source-generated JSON serializers for the replies of the setup commands.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, WriteIndented = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(RecipesReply))]
[JsonSerializable(typeof(InitReply))]
[JsonSerializable(typeof(VolumeReply))]
[JsonSerializable(typeof(AgentsReply))]
[JsonSerializable(typeof(AgentReply))]
internal sealed partial class SetupJson : JsonSerializerContext;
