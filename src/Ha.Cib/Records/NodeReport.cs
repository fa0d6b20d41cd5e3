using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>A transient node attribute with one JSON entry for each resource, so that a node reports on all of its
/// resources in one log entry.</summary>
/// <typeparam name="T">The entry.</typeparam>
/// <param name="attribute">The attribute's name.</param>
/// <param name="type">Returns the JSON metadata, which is loaded only when it is needed.</param>
public sealed class NodeReport<T>(string attribute, Func<JsonTypeInfo<Dictionary<string, T>>> type)
    where T : class
{
    private readonly ConditionalWeakTable<string, StrongBox<ValueMap<T>?>> _parsed = [];

    /// <summary>Returns the entries of a node, or null if its running daemon has published none.</summary>
    public ValueMap<T>? Of(NodeState? node) =>
        node is { IsMember: true, IsProcessUp: true } && node.Attributes.FindFirst(attribute)?.Value is { } text
            ? _parsed.GetValue(text, one => new(Parse(one))).Value : null;

    /// <summary>Returns the entries in an attribute's value, or null if it is not a report.</summary>
    public ValueMap<T>? Parse(string? text) => JsonRecords.Parse(text, type()) is { } entries
        ? ValueMap<T>.Of(entries.Where(entry => entry.Value is not null)) : null;

    /// <summary>Returns the change that publishes a node's entries.</summary>
    public CibChange.SetAttribute Store(string node, ValueMap<T> entries) =>
        new(node, attribute, JsonSerializer.Serialize(entries.ToDictionary(), type()), IsPermanent: false, "");
}
