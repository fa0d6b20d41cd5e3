using System.Text.Json;
using System.Text.Json.Serialization;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>A condition that has been reported, and has not ended yet. Storing and removing it each cause one event and
/// one alert.</summary>
/// <param name="Key">Identifies the condition.</param>
/// <param name="Code">Its kind.</param>
/// <param name="Subject">What it is about; empty for the whole cluster.</param>
/// <param name="Node">The node that it concerns; empty for none.</param>
/// <param name="Severity">The severity: info, warning or critical.</param>
/// <param name="Since">When it began, in Unix seconds.</param>
/// <param name="Cause">The key of its cause; empty for none.</param>
/// <param name="Text">Its description when it was reported.</param>
/// <param name="Next">The command to run next, or advice.</param>
/// <param name="Triggers">The failures that an outage has been reported with, separated by spaces.</param>
public sealed record ConditionRecord(
    string Key, string Code, string Subject, string Node, string Severity, long Since, string Cause, string Text,
    string Next, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Triggers = null)
{
    /// <summary>The prefix of the cluster option.</summary>
    public const string Prefix = JsonRecords.Prefix + "condition-";

    private string Option => JsonRecords.NameOf(Prefix, Key);

    /// <summary>Returns the stored records.</summary>
    public static ValueList<ConditionRecord> AllOf(Configuration configuration) =>
        JsonRecords.ReadAll(configuration, Prefix, Parse, one => one.Option);

    /// <summary>Returns the record, or null if the text is not one.</summary>
    public static ConditionRecord? Parse(string? text) =>
        JsonRecords.Parse(text, RecordJson.Default.ConditionRecord) is { Since: >= 0 and < 1L << 37 } one ? one : null;

    /// <summary>Returns the change that stores this record. It is rejected if it is committed a second time.</summary>
    public CibChange.SetProperty Store(Configuration seen) => new(
        Option, JsonSerializer.Serialize(this, RecordJson.Default.ConditionRecord), "", seen.Property(Option) ?? "");

    /// <summary>Returns the change that removes this record. The change has the record as its expected value.</summary>
    public CibChange.SetProperty Remove(Configuration seen) => new(Option, null, "", seen.Property(Option) ?? "");

    /// <summary>True if the change stores or removes a condition.</summary>
    public static bool IsSetBy(CibChange change) =>
        change is CibChange.SetProperty set && set.Name.StartsWith(Prefix, StringComparison.Ordinal);
}
