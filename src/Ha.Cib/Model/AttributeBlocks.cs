namespace Ha.InformationBase.Model;

/// <summary>Looks up values in several attribute sets, without evaluating their rules.</summary>
public static class AttributeBlocks
{
    /// <summary>Returns the effective value of an attribute: the one in the set with the highest score, or in the last
    /// such set on a tie. Returns null if no set has the name or the winning entry has no value.</summary>
    public static string? EffectiveValue(this IEnumerable<AttributeSet> sets, string name)
    {
        AttributeSet? best = null;
        foreach (var set in sets)
        {
            best = (best is null || set.Score.CompareTo(best.Score) >= 0) && Find(set, name) is not null ? set : best;
        }

        return best is null ? null : Find(best, name)?.Value;
    }

    /// <summary>Returns the effective values of all attributes. An entry without a value counts as empty.</summary>
    public static ValueMap<string> EffectiveValues(this IEnumerable<AttributeSet> sets) => ValueMap<string>.Of(
        sets.OrderBy(set => set.Score).SelectMany(set => set.Values)
            .Select(pair => KeyValuePair.Create(pair.Name, pair.Value ?? "")));

    /// <summary>Returns the first entry with the given name, or null if no set has it.</summary>
    public static NameValue? FindFirst(this IEnumerable<AttributeSet> sets, string name)
    {
        foreach (var set in sets)
        {
            if (Find(set, name) is { } pair)
            {
                return pair;
            }
        }

        return null;
    }

    private static NameValue? Find(AttributeSet set, string name)
    {
        foreach (var pair in set.Values)
        {
            if (pair.Name == name)
            {
                return pair;
            }
        }

        return null;
    }
}
