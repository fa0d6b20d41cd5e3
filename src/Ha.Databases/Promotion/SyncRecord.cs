using System.Globalization;
using Ha.Databases.Data;
using Ha.InformationBase.Model;

namespace Ha.Databases.Promotion;

/// <summary>Records which nodes hold a database's acknowledged transactions. Each such transaction is on the primary
/// and on at least <paramref name="Needed"/> of the synchronous standbys. The record is stored as a cluster option in
/// the replicated log. The primary commits a new record before it weakens its synchronous replication settings, and
/// after it strengthens them.</summary>
/// <param name="Serial">A number that increases with each record.</param>
/// <param name="SystemId">The database's identifier; for PostgreSQL, the system identifier from initdb.</param>
/// <param name="Primary">The node that was most recently promoted or is about to be. It has every acknowledged
/// transaction.</param>
/// <param name="SyncStandbys">The sorted names of the synchronous standbys, whose acknowledgments count. The primary
/// may be listed for a while after its promotion.</param>
/// <param name="Needed">How many of those standbys have a transaction before it is acknowledged; 0 for asynchronous
/// replication.</param>
/// <param name="Reached">A position that the primary's log is known to have reached. PostgreSQL uses it to limit the
/// loss under asynchronous replication. For MariaDB and Redis it is the position at the promotion.</param>
public sealed record SyncRecord(
    long Serial, ulong SystemId, string Primary, ValueList<string> SyncStandbys, int Needed, WalPosition Reached)
{
    /// <summary>The record as one line, such as "7 7301234567890 n1 1 3:0/5000148 n2,n3".</summary>
    public string Text => string.Create(
        CultureInfo.InvariantCulture,
        $"{Serial} {SystemId} {Primary} {Needed} {Reached} {(SyncStandbys.IsEmpty ? "-" : string.Join(',', SyncStandbys))}");

    /// <summary>Identifies the promotion that this record belongs to. It changes even if the same node is promoted
    /// again.</summary>
    public string PromotionId => string.Create(CultureInfo.InvariantCulture, $"{Primary} {Reached.Timeline}");

    /// <summary>Returns the position to report for a MariaDB or Redis replica. It takes the new era when it connects,
    /// but counts as being in the previous one until it has everything that the primary had at its promotion. It would
    /// otherwise outrank a more advanced replica that has not connected yet.</summary>
    public WalPosition Comparable(WalPosition position) =>
        position.Timeline == Reached.Timeline && position.Lsn < Reached.Lsn
        ? position with { Timeline = position.Timeline - 1 } : position;

    /// <summary>Returns the record of a primary that may have writes of which no replica knows.</summary>
    public SyncRecord WithoutStandbys() => this with { SyncStandbys = [], Needed = 0 };

    /// <summary>Parses the format of <see cref="Text"/>. Returns false if the text is invalid.</summary>
    public static bool TryParse(string? text, out SyncRecord? record)
    {
        record = null;
        if ((text ?? "").Split(' ') is not [var serialText, var idText, { Length: > 0 } primary, var neededText, var reachedText, { Length: > 0 } voters]
            || !long.TryParse(serialText, NumberStyles.None, CultureInfo.InvariantCulture, out var serial)
            || !ulong.TryParse(idText, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            || !int.TryParse(neededText, NumberStyles.None, CultureInfo.InvariantCulture, out var needed)
            || !WalPosition.TryParse(reachedText, out var reached))
        {
            return false;
        }

        record = new SyncRecord(
            serial, id, primary, voters == "-" ? [] : Sorted(voters.Split(',')), needed, reached);
        return true;
    }

    /// <summary>Returns the names sorted and without duplicates.</summary>
    public static ValueList<string> Sorted(IEnumerable<string> names) =>
        names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToValueList();
}
