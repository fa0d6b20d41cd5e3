using System.Globalization;

namespace Ha.Mariadb.Replication;

/// <summary>Parses and combines GTID positions. A MariaDB position is a comma-separated list of domain-server-sequence
/// triples. The cluster writes only to domain 0, whose sequence numbers never decrease under <c>gtid_strict_mode</c>,
/// even across failovers. A MySQL position is a <see cref="GtidSet"/>, and the size of the set serves as its sequence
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

    /// <summary>Returns the position of a server that has reached both given positions, in all domains.</summary>
    public static string MergeAll(string one, string other) => Parts($"{one},{other}") is [_, ..] parts
        ? string.Join(',', parts.GroupBy(part => part.Domain).OrderBy(domain => domain.Key)
            .Select(domain => domain.MaxBy(part => part.Number).Text))
        : Merge(one, other);

    /// <summary>Returns the parts of a MariaDB position that are not in domain 0.</summary>
    public static string OtherDomains(string text) =>
        string.Join(
            ',', Parts(text).Where(part => part.Domain != 0).OrderBy(part => part.Domain).Select(part => part.Text));

    /// <summary>Returns the sequence number in one domain of a MariaDB position; 0 if there is none.</summary>
    public static ulong NumberIn(string text, uint domain) => Parts(text).Find(part => part.Domain == domain).Number;

    /// <summary>Returns the valid GTIDs in a MariaDB position.</summary>
    public static List<(uint Domain, uint Server, ulong Number, string Text)> Parts(string text)
    {
        var parts = new List<(uint, uint, ulong, string)>();
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries))
        {
            if (part.Split('-') is [var first, var second, var third]
                && uint.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var domain)
                && uint.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var server)
                && ulong.TryParse(third, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            {
                parts.Add((domain, server, number, part));
            }
        }

        return parts;
    }

    private static string[]? PartOf(string? text) => (text ?? "").Split(',', StringSplitOptions.TrimEntries)
        .Select(part => part.Split('-'))
        .FirstOrDefault(part => part is ["0", _, _] && part.All(word => word.Length > 0 && word.All(char.IsAsciiDigit)));
}
