using System.Globalization;
using Ha.Databases.Data;
using Ha.Databases.Promotion;

namespace Ha.Mariadb.Replication;

/// <summary>The state that a MariaDB replica publishes to its primary in a node attribute. A sync point is a numbered
/// binlog position that the primary publishes; it is identified by the promotion number and the point's
/// number.</summary>
/// <param name="NotAckingSerial">The serial of the <see cref="SyncRecord"/> under which the replica stopped
/// acknowledging commits; null while it may acknowledge. The replica resumes only when a later record lists it as a
/// synchronous standby.</param>
/// <param name="IsFollowing">True if the replica is replicating from the primary.</param>
/// <param name="ReachedPoint">The latest sync point that the replica has reached.</param>
/// <param name="RequiredPoint">The sync point that the replica must reach to be sure of having every row that it
/// acknowledged. The primary creates this point when it sees the request.</param>
public sealed record ReplicaAttribute(
    long? NotAckingSerial, bool IsFollowing, WalPosition ReachedPoint, WalPosition RequiredPoint)
{
    /// <summary>The name of the replica's attribute.</summary>
    public const string Name = "replica";

    /// <summary>The name of the attribute in which the primary publishes its latest sync point: the point's ID and its
    /// transaction number in the binlog.</summary>
    public const string PointName = "point";

    /// <summary>A <see cref="RequiredPoint"/> value that no replica can reach. A server that may have lost rows
    /// publishes it until it has asked the primary for a real sync point.</summary>
    public static readonly WalPosition Unreachable = new(int.MaxValue, 0);

    /// <summary>True if the replica has every row that it ever acknowledged.</summary>
    public bool IsComplete => ReachedPoint >= RequiredPoint;

    /// <summary>The attribute value, such as "12 follows 5:0/2 5:0/2".</summary>
    public string Text => string.Create(
        CultureInfo.InvariantCulture,
        $"{(NotAckingSerial is { } serial ? serial.ToString(CultureInfo.InvariantCulture) : "-")} {(IsFollowing ? "follows" : "apart")} {ReachedPoint} {RequiredPoint}");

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
