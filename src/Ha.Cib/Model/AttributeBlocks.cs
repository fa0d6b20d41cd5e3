namespace Ha.InformationBase.Model;

/// <summary>What several blocks of attributes say together, where no rule decides.</summary>
public static class AttributeBlocks
{
    /// <summary>The value that wins: of the block with the highest score, and among equals the last written. Null where
    /// no block has the name, or where the winner has no value.</summary>
    public static string? Winner(this IEnumerable<AttributeSet> sets, string name) => sets
        .Reverse()
        .OrderByDescending(set => set.Score)
        .SelectMany(set => set.Values)
        .Where(pair => pair.Name == name)
        .Select(pair => pair.Value)
        .FirstOrDefault();

    /// <summary>The first place where a name is written; null where it is in no block.</summary>
    public static NameValue? Written(this IEnumerable<AttributeSet> sets, string name)
    {
        foreach (var pair in sets.SelectMany(set => set.Values))
        {
            if (pair.Name == name)
            {
                return pair;
            }
        }

        return null;
    }
}
