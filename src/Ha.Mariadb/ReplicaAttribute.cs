using System.Globalization;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>The state that a MariaDB replica publishes to its primary in a node attribute.</summary>
/// <param name="SilentUnder">If set, the replica acknowledges no commits, and will not until a sync record with a
/// higher serial than this lists it as a voter. Null while it may acknowledge.</param>
/// <param name="IsFollowing">True if it is replicating from the primary.</param>
/// <param name="Covered">The latest sync point (a numbered binlog position published by the primary) that it has
/// reached, as era and point number.</param>
/// <param name="Wanted">The sync point that it must reach before it is known to have every row that it acknowledged.
/// The primary creates this point after the replica requests it.</param>
public sealed record ReplicaAttribute(long? SilentUnder, bool IsFollowing, WalPosition Covered, WalPosition Wanted)
{
    /// <summary>The name of the replica's attribute.</summary>
    public const string Name = "replica";

    /// <summary>The name of the attribute in which the primary publishes its latest sync point and the transaction
    /// number at that point.</summary>
    public const string PointName = "point";

    /// <summary>An unreachable <see cref="Wanted"/> value, used by a server that may have lost rows until it has chosen
    /// a sync point to request.</summary>
    public static readonly WalPosition Unreachable = new(int.MaxValue, 0);

    /// <summary>True if the replica has every row that it ever acknowledged.</summary>
    public bool IsComplete => Covered >= Wanted;

    /// <summary>The attribute value, such as "12 follows 5:0/2 5:0/2".</summary>
    public string Text => string.Create(
        CultureInfo.InvariantCulture,
        $"{(SilentUnder is { } serial ? serial.ToString(CultureInfo.InvariantCulture) : "-")} {(IsFollowing ? "follows" : "apart")} {Covered} {Wanted}");

    /// <summary>Parses the format of <see cref="Text"/>. Returns null if the text is invalid.</summary>
    public static ReplicaAttribute? Parse(string? text)
    {
        long serial = 0;
        return (text ?? "").Split(' ') is [var silent, ("follows" or "apart") and var state, var coveredText, var wantedText]
            && (silent == "-" || long.TryParse(silent, NumberStyles.None, CultureInfo.InvariantCulture, out serial))
            && WalPosition.TryParse(coveredText, out var covered) && WalPosition.TryParse(wantedText, out var wanted)
                ? new ReplicaAttribute(silent == "-" ? null : serial, state == "follows", covered, wanted) : null;
    }
}
