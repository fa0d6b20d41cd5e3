using Ha.InformationBase.Model;

namespace Ha.Policy.Rules;

/// <summary>Merges attribute sets (blocks of name-value pairs) according to their rules and precedence.</summary>
public static class AttributeSets
{
    /// <summary>The ID of the set of cluster options that takes precedence over all others.</summary>
    public const string BootstrapId = "cib-bootstrap-options";

    /// <summary>Returns the effective values, each with its origin, sorted by name.</summary>
    /// <param name="sets">The attribute sets of one object, in configuration order.</param>
    /// <param name="input">The input for evaluating the sets' rules.</param>
    /// <param name="changesAt">The Unix time at which the result may change; null for never.</param>
    /// <param name="firstId">The ID of a set that takes precedence regardless of its score, or null.</param>
    public static ValueMap<NameValue> Unpack(
        ValueList<AttributeSet> sets, in RuleInput input, out long? changesAt, string? firstId = null)
    {
        var table = new AttributeTable();
        table.Add(sets, input, firstId);
        changesAt = table.ChangesAt;
        return table.ToMap();
    }

    /// <summary>Returns the sets in order of precedence: the set with <paramref name="firstId"/>, then by descending
    /// score, then in reverse configuration order.</summary>
    public static IEnumerable<AttributeSet> InOrder(ValueList<AttributeSet> sets, string? firstId = null) =>
        sets.Reverse()
            .OrderByDescending(set => firstId is not null && set.Id == firstId)
            .ThenByDescending(set => set.Score);
}
