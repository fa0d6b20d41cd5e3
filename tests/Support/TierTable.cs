namespace Ha.Testing;

/// <summary>One row of tests/tiers.txt: the tests of a project that belong to a tier.</summary>
internal sealed record TierRow(string Tier, string Project, bool IsDefault);

/// <summary>Reads tests/tiers.txt, from which ./test builds its filters.</summary>
internal static class TierTable
{
    public static IReadOnlyList<TierRow> Read() =>
    [
        .. from line in File.ReadLines(Path.Combine(Repository.Root, "tests/tiers.txt"))
           where line.Length > 0 && !line.StartsWith('#')
           let columns = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
           select new TierRow(columns[0], columns[1], columns is [_, _, "default"]),
    ];
}
