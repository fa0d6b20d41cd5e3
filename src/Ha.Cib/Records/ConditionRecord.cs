using System.Text.Json.Serialization;
using Ha.InformationBase.Keys;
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
    : OptionRecord<ConditionRecord>
{
    /// <summary>True if the change stores or removes a condition.</summary>
    public static bool IsSetBy(CibChange change) =>
        change is CibChange.SetProperty set && RecordKeys.Conditions.Includes(set.Name);
}
