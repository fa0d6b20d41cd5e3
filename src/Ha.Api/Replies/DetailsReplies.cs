using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ha.Api.Replies;

/// <summary>The configuration and the failures of one resource. Schema ha/resource/1.</summary>
internal sealed record ResourceDetailsReply
{
    public string Schema { get; init; } = "ha/resource/1";

    public required string Id { get; init; }

    /// <summary>The agent; empty for a group, clone or bundle.</summary>
    public required string Agent { get; init; }

    /// <summary>The groups, clones and bundles that contain the resource, outermost first.</summary>
    public required IReadOnlyList<string> Parents { get; init; }

    public required IReadOnlyList<SettingReply> Parameters { get; init; }

    public required IReadOnlyList<SettingReply> Meta { get; init; }

    public required IReadOnlyList<OperationReply> Operations { get; init; }

    /// <summary>The fail counts of the resource and of its members.</summary>
    public required IReadOnlyList<FailCountReply> FailCounts { get; init; }
}

/// <summary>The configuration of one node. Schema ha/node-details/1.</summary>
internal sealed record NodeDetailsReply
{
    public string Schema { get; init; } = "ha/node-details/1";

    public required string Name { get; init; }

    /// <summary>The cluster addresses; empty if only corosync.conf has them.</summary>
    public required IReadOnlyList<string> Addresses { get; init; }

    public required int Votes { get; init; }

    /// <summary>The version of ha that the node last reported; empty if it has not reported one.</summary>
    public required string Version { get; init; }

    /// <summary>The permanent attributes.</summary>
    public required IReadOnlyList<SettingReply> Attributes { get; init; }

    /// <summary>The fence devices of each attempt, in the order in which they are tried.</summary>
    public required IReadOnlyList<IReadOnlyList<string>> Fencing { get; init; }

    /// <summary>The fail counts of all resources on the node.</summary>
    public required IReadOnlyList<FailCountReply> FailCounts { get; init; }
}

/// <summary>A parameter or attribute.</summary>
/// <param name="Name">The name.</param>
/// <param name="Value">The value, masked if it is a secret.</param>
/// <param name="Conditional">True if the value applies only while a rule is true.</param>
internal sealed record SettingReply(string Name, string Value, bool Conditional);

/// <summary>A configured operation.</summary>
/// <param name="Name">The action, such as monitor.</param>
/// <param name="IntervalSeconds">The interval; 0 if the operation does not recur.</param>
/// <param name="Settings">Its other settings, such as timeout and on-fail.</param>
internal sealed record OperationReply(string Name, double IntervalSeconds, IReadOnlyList<SettingReply> Settings);

/// <summary>The fail count of one operation on one node.</summary>
/// <param name="Resource">The resource.</param>
/// <param name="Node">The node.</param>
/// <param name="Operation">The action that failed.</param>
/// <param name="Count">A number, or INFINITY if the failure bans the resource from the node.</param>
/// <param name="LastAt">The time of the last failure, in ISO 8601 format (UTC); omitted if it is not recorded.</param>
internal sealed record FailCountReply(string Resource, string Node, string Operation, string Count, string? LastAt);

/// <summary>JSON serializers for the replies that only the daemon writes.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, WriteIndented = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ResourceDetailsReply))]
[JsonSerializable(typeof(NodeDetailsReply))]
internal sealed partial class DetailsJson : JsonSerializerContext;
