using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.InformationBase.Keys;

/// <summary>A transient node attribute with text. <see cref="AttributeKeys"/> declares them all.</summary>
public class AttributeKey(string name)
{
    /// <summary>The attribute's name.</summary>
    public string Name => name;

    /// <summary>Returns what a node has published, or null.</summary>
    public string? TextOf(NodeState? node) => node?.Attributes.FindFirst(name)?.Value;

    /// <summary>Returns a value that is a list of names, separated by spaces.</summary>
    public string[] WordsOf(NodeState? node) => TextOf(node)?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];
}

/// <summary>A transient node attribute with JSON, whose metadata is loaded only when it is needed.</summary>
public sealed class AttributeKey<T>(string name, Func<JsonTypeInfo<T>> type) : AttributeKey(name)
    where T : class
{
    private readonly ConditionalWeakTable<string, StrongBox<T?>> _parsed = [];

    /// <summary>Returns what a node has published, or null if that is missing or unreadable.</summary>
    public T? Of(NodeState? node) =>
        TextOf(node) is { } text ? _parsed.GetValue(text, one => new(JsonRecords.Parse(one, type()))).Value : null;

    /// <summary>Returns the stored form.</summary>
    public string Format(T value) => JsonSerializer.Serialize(value, type());
}

/// <summary>A transient node attribute with one JSON entry for each resource, so that a node reports on all of its
/// resources in one log entry.</summary>
public sealed class NodeReport<T>(string name, Func<JsonTypeInfo<Dictionary<string, T>>> type) : AttributeKey(name)
    where T : class
{
    private readonly ConditionalWeakTable<string, StrongBox<ValueMap<T>?>> _parsed = [];

    /// <summary>Returns the entries of a node, or null if its running daemon has published none.</summary>
    public ValueMap<T>? Of(NodeState? node) => node is { IsMember: true, IsProcessUp: true } && TextOf(node) is { } text
        ? _parsed.GetValue(text, one => new(Parse(one))).Value : null;

    /// <summary>Returns the entries in an attribute's value, or null if it is not a report.</summary>
    public ValueMap<T>? Parse(string? text) => JsonRecords.Parse(text, type()) is { } entries
        ? ValueMap<T>.Of(entries.Where(entry => entry.Value is not null)) : null;

    /// <summary>Returns the change that publishes a node's entries.</summary>
    public CibChange.SetAttribute Store(string node, ValueMap<T> entries) =>
        new(node, Name, JsonSerializer.Serialize(entries.ToDictionary(), type()), IsPermanent: false, "");
}
