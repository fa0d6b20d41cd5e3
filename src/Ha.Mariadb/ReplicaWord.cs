using System.Globalization;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>What a replica tells its primary through the cluster.</summary>
/// <param name="SilentUnder">Its server acknowledges nothing, and will not before a record with a higher serial names it
/// as a voter; null while it may acknowledge.</param>
/// <param name="IsFollowing">It receives from the primary.</param>
/// <param name="Covered">The last point of the primary's log that it has reached: era and number of the
/// point.</param>
/// <param name="Wanted">The point that it must reach before it counts as having every row that it acknowledged: one that
/// was taken after it asked for it.</param>
public sealed record ReplicaWord(long? SilentUnder, bool IsFollowing, WalPosition Covered, WalPosition Wanted)
{
    /// <summary>Name of the word.</summary>
    public const string Name = "replica";

    /// <summary>Name of the primary's word: its latest point, and the transaction at which that is.</summary>
    public const string PointName = "point";

    /// <summary>What is wanted of a server that lost rows, until it knows which point to ask for.</summary>
    public static readonly WalPosition Nowhere = new(int.MaxValue, 0);

    /// <summary>It has every row that it ever acknowledged.</summary>
    public bool IsComplete => Covered >= Wanted;

    /// <summary>On one line: "12 follows 5:0/2 5:0/2".</summary>
    public string Text => string.Create(
        CultureInfo.InvariantCulture,
        $"{(SilentUnder is { } serial ? serial.ToString(CultureInfo.InvariantCulture) : "-")} {(IsFollowing ? "follows" : "apart")} {Covered} {Wanted}");

    /// <summary>Reads the line; null for anything else.</summary>
    public static ReplicaWord? Parse(string? text)
    {
        long serial = 0;
        return (text ?? "").Split(' ') is [var silent, ("follows" or "apart") and var state, var coveredText, var wantedText]
            && (silent == "-" || long.TryParse(silent, NumberStyles.None, CultureInfo.InvariantCulture, out serial))
            && WalPosition.TryParse(coveredText, out var covered) && WalPosition.TryParse(wantedText, out var wanted)
                ? new ReplicaWord(silent == "-" ? null : serial, state == "follows", covered, wanted) : null;
    }
}
