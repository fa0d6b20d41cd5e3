using System.Globalization;

namespace Ha.Mariadb;

/// <summary>Parses and combines GTID positions. A MariaDB position is a comma-separated list of domain-server-sequence
/// triples. The cluster uses only domain 0, whose sequence numbers never decrease under <c>gtid_strict_mode</c>, even
/// across failovers. A MySQL position is a <see cref="GtidSet"/>, and the size of the set serves as its sequence
/// number.</summary>
public static class GtidText
{
    /// <summary>Returns the sequence number in domain 0 (MariaDB) or the size of the GTID set (MySQL); 0 if there are
    /// no transactions.</summary>
    public static ulong NumberOf(string? text) => PartOf(text) is { } part
        && ulong.TryParse(part[2], NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
            : GtidSet.Parse(text ?? "")?.Count ?? 0;

    /// <summary>Returns the part of a position that the cluster uses: domain 0 (MariaDB) or the normalized set (MySQL).
    /// Empty if there is none.</summary>
    public static string Normalize(string? text) => PartOf(text) is { } part ? string.Join('-', part)
        : GtidSet.Parse(text ?? "")?.Text ?? "";

    /// <summary>Returns the position of a server that has reached both given positions: the later one (MariaDB) or
    /// their union (MySQL).</summary>
    public static string Merge(string one, string other) =>
        (GtidSet.Parse(one), GtidSet.Parse(other)) is ({ } first, { } second) ? first.With(second).Text
            : Normalize(NumberOf(one) >= NumberOf(other) ? one : other);

    private static string[]? PartOf(string? text) => (text ?? "").Split(',', StringSplitOptions.TrimEntries)
        .Select(part => part.Split('-'))
        .FirstOrDefault(part => part is ["0", _, _] && part.All(word => word.Length > 0 && word.All(char.IsAsciiDigit)));
}
