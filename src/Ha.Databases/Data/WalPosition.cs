using System.Globalization;

namespace Ha.Databases.Data;

/// <summary>A position in a database's replication log, ordered by timeline and then by LSN.</summary>
/// <param name="Timeline">The timeline, which starts at 1 and increases with each promotion. The MariaDB and Redis
/// agents count promotions themselves and call this number the era.</param>
/// <param name="Lsn">The byte offset in the log; for MariaDB and MySQL, the transaction number.</param>
public readonly record struct WalPosition(int Timeline, ulong Lsn) : IComparable<WalPosition>
{
    /// <inheritdoc/>
    public int CompareTo(WalPosition other) =>
        Timeline != other.Timeline ? Timeline.CompareTo(other.Timeline) : Lsn.CompareTo(other.Lsn);

    /// <summary>True if data at this position may have something that data at the other one lacks. That includes a
    /// longer log on an earlier timeline, which may have forked.</summary>
    public bool MayExceed(WalPosition other) => this > other || Lsn > other.Lsn;

    /// <summary>Formats the position as the timeline and a PostgreSQL-style LSN, such as 3:0/5000148.</summary>
    public override string ToString() => $"{Timeline}:{TextOf(Lsn)}";

    /// <summary>Formats the position for a message, such as "0/5000148 on timeline 3".</summary>
    public string Describe() => $"{TextOf(Lsn)} on timeline {Timeline}";

    /// <summary>Formats an LSN as PostgreSQL does, such as 0/5000148.</summary>
    public static string TextOf(ulong lsn) =>
        string.Create(CultureInfo.InvariantCulture, $"{lsn >> 32:X}/{(uint)lsn:X}");

    /// <summary>Parses a position such as 3:0/5000148.</summary>
    public static bool TryParse(string? text, out WalPosition position)
    {
        position = default;
        var colon = (text ?? "").IndexOf(':', StringComparison.Ordinal);
        if (colon < 0 || !int.TryParse(text.AsSpan(0, colon), NumberStyles.None, CultureInfo.InvariantCulture,
            out var timeline)
            || !TryParseLsn(text.AsSpan(colon + 1), out var lsn))
        {
            return false;
        }

        position = new WalPosition(timeline, lsn);
        return true;
    }

    /// <summary>Parses an LSN such as 0/5000148.</summary>
    public static bool TryParseLsn(ReadOnlySpan<char> text, out ulong lsn)
    {
        lsn = 0;
        var slash = text.IndexOf('/');
        if (slash < 0
            || !uint.TryParse(text[..slash], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var high)
            || !uint.TryParse(text[(slash + 1)..], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture,
                out var low))
        {
            return false;
        }

        lsn = ((ulong)high << 32) | low;
        return true;
    }

    /// <summary>True if the left position is earlier than the right one.</summary>
    public static bool operator <(WalPosition left, WalPosition right) => left.CompareTo(right) < 0;

    /// <summary>True if the left position is later than the right one.</summary>
    public static bool operator >(WalPosition left, WalPosition right) => left.CompareTo(right) > 0;

    /// <summary>True if the left position is not later than the right one.</summary>
    public static bool operator <=(WalPosition left, WalPosition right) => left.CompareTo(right) <= 0;

    /// <summary>True if the left position is not earlier than the right one.</summary>
    public static bool operator >=(WalPosition left, WalPosition right) => left.CompareTo(right) >= 0;
}
