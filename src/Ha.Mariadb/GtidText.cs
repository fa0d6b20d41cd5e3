using System.Globalization;

namespace Ha.Mariadb;

/// <summary>Positions in MariaDB's log, as the server writes them: domain-server-number, several with commas. The
/// cluster uses domain 0 alone, and with gtid_strict_mode its numbers only grow, whoever is primary. MySQL's
/// positions are a <see cref="GtidSet"/>: in one history their size grows in the same way.</summary>
public static class GtidText
{
    /// <summary>Number of the last transaction; 0 for none.</summary>
    public static ulong NumberOf(string? text) => PartOf(text) is { } part
        && ulong.TryParse(part[2], NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
            : GtidSet.Parse(text ?? "")?.Count ?? 0;

    /// <summary>Only what the cluster uses of a position; empty for none.</summary>
    public static string Own(string? text) => PartOf(text) is { } part ? string.Join('-', part)
        : GtidSet.Parse(text ?? "")?.Text ?? "";

    /// <summary>The position of a server that has both.</summary>
    public static string Both(string one, string other) =>
        (GtidSet.Parse(one), GtidSet.Parse(other)) is ({ } first, { } second) ? first.With(second).Text
            : Own(NumberOf(one) >= NumberOf(other) ? one : other);

    private static string[]? PartOf(string? text) => (text ?? "").Split(',', StringSplitOptions.TrimEntries)
        .Select(part => part.Split('-'))
        .FirstOrDefault(part => part is ["0", _, _] && part.All(word => word.Length > 0 && word.All(char.IsAsciiDigit)));
}
