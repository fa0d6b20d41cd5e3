using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.InformationBase.Keys;

/// <summary>Internal state as JSON in cluster options. <see cref="RecordKeys"/> declares them all.</summary>
/// <param name="Name">The option, or the prefix of a family of options.</param>
/// <param name="Type">Returns the JSON metadata, which is loaded only when it is needed.</param>
/// <param name="SuffixOf">Returns the rest of a record's name; null if the record does not determine one.</param>
/// <param name="IsValid">Returns false for a record that counts as unreadable.</param>
public sealed record RecordKey<T>(
    string Name, Func<JsonTypeInfo<T>> Type, Func<T, string>? SuffixOf, Func<T, bool>? IsValid)
    where T : class
{
    /// <summary>Returns the record, or null if the text is not one.</summary>
    public T? Parse(string? text) =>
        JsonRecords.Parse(text, Type()) is { } record && IsValid?.Invoke(record) != false ? record : null;

    /// <summary>Returns the stored form.</summary>
    public string Format(T record) => JsonSerializer.Serialize(record, Type());

    /// <summary>Returns the name of a record's option.</summary>
    public string NameOf(T record) => Name + SuffixOf?.Invoke(record);

    /// <summary>Returns the stored record, or null.</summary>
    public T? Of(Configuration configuration, string suffix = "") => Parse(configuration.Property(Name + suffix));

    /// <summary>Returns the record that a change stores or removes, or null.</summary>
    public T? Of(CibChange.SetProperty set) => Includes(set.Name) ? Parse(set.Value ?? set.Seen) : null;

    /// <summary>True if an option has this key's prefix.</summary>
    public bool Includes(string option) => option.StartsWith(Name, StringComparison.Ordinal);
}

/// <summary>A record that determines the name of its cluster option, through its <see cref="RecordKey{T}"/>.</summary>
/// <typeparam name="T">The derived type.</typeparam>
public abstract record OptionRecord<T>
    where T : OptionRecord<T>
{
    private static readonly RecordKey<T> s_key = RecordKeys.Of<T>();

    /// <summary>Returns the record, or null if the text is not one.</summary>
    public static T? Parse(string? text) => s_key.Parse(text);

    /// <summary>Returns the readable records. A record under another's name is left out, because its owner could never
    /// remove it.</summary>
    public static ValueList<T> AllOf(Configuration configuration)
    {
        // Several actors call this after every commit, and there can be hundreds of other records.
        var (key, records) = (s_key, new List<T>());
        foreach (var set in configuration.Properties)
        {
            foreach (var pair in set.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal) ? set.Values : [])
            {
                if (key.Includes(pair.Name) && key.Parse(pair.Value) is { } record && key.NameOf(record) == pair.Name)
                {
                    records.Add(record);
                }
            }
        }

        return [.. records];
    }

    /// <summary>Returns the change that stores this record, whatever is stored now.</summary>
    public CibChange.SetProperty Store(string reason = "") => new(s_key.NameOf((T)this), s_key.Format((T)this), reason);

    /// <summary>Returns the change that stores this record. It is rejected if the stored one has changed.</summary>
    public CibChange.SetProperty Store(Configuration seen) => Remove(seen) with { Value = s_key.Format((T)this) };

    /// <summary>Returns the change that removes this record. It is rejected if the stored one has changed.</summary>
    public CibChange.SetProperty Remove(Configuration seen, string reason = "") =>
        new(s_key.NameOf((T)this), null, reason, seen.Property(s_key.NameOf((T)this)) ?? "");
}
