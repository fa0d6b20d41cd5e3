using System.Text.Json;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>An administrator's acceptance of a condition. It is removed when the condition ends.</summary>
/// <param name="Key">The condition's key.</param>
public sealed record Acknowledgment(string Key)
{
    /// <summary>The prefix of the cluster option.</summary>
    public const string Prefix = JsonRecords.Prefix + "ack-";

    private string Option => JsonRecords.NameOf(Prefix, Key);

    /// <summary>Returns the stored records.</summary>
    public static ValueList<Acknowledgment> AllOf(Configuration configuration) =>
        JsonRecords.ReadAll(configuration, Prefix, Parse, one => one.Option);

    /// <summary>Returns the record, or null if the text is not one.</summary>
    public static Acknowledgment? Parse(string? text) => JsonRecords.Parse(text, RecordJson.Default.Acknowledgment);

    /// <summary>Returns the record that a change stores or removes, or null.</summary>
    public static Acknowledgment? Of(CibChange.SetProperty set) =>
        set.Name.StartsWith(Prefix, StringComparison.Ordinal) && Parse(set.Value ?? set.Seen) is { } one
        && one.Option == set.Name ? one : null;

    /// <summary>Returns the change that stores this record.</summary>
    public CibChange.SetProperty Store(string reason) =>
        new(Option, JsonSerializer.Serialize(this, RecordJson.Default.Acknowledgment), reason);

    /// <summary>Returns the change that removes this record.</summary>
    public CibChange.SetProperty Remove(Configuration seen, string reason) =>
        new(Option, null, reason, seen.Property(Option) ?? "");
}
