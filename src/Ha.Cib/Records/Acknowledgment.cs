using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>An administrator's acceptance of a condition. It is removed when the condition ends.</summary>
/// <param name="Key">The condition's key.</param>
public sealed record Acknowledgment(string Key) : OptionRecord<Acknowledgment>
{
    /// <summary>Returns the record that a change stores or removes, or null.</summary>
    public static Acknowledgment? Of(CibChange.SetProperty set) =>
        RecordKeys.Acknowledgments.Of(set) is { } one && RecordKeys.Acknowledgments.NameOf(one) == set.Name
            ? one : null;
}
