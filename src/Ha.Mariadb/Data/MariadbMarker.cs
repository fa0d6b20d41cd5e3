using System.Globalization;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Data;

/// <summary>A file that the agent keeps in the data directory, with replication state that the server's own files do
/// not record.</summary>
/// <param name="Identity">The database's identifier. It is created at the first promotion and is the same on all
/// nodes.</param>
/// <param name="Era">The promotion number of the latest primary that this data came from, like a PostgreSQL timeline.
/// Positions are compared first by era and then by transaction number.</param>
/// <param name="Run">The ID of the server run (<see cref="MariadbServer.RunId"/>) that last held every acknowledged
/// row. The data counts as complete only while that run lasts, because a replica that exits loses the transactions that
/// it received but did not apply. The special values are <see cref="Clean"/>, <see cref="Copy"/>, and empty if rows may
/// be missing.</param>
/// <param name="Gtid">The binlog position at a clean shutdown, or the position of a fresh copy; otherwise
/// empty.</param>
public sealed record MariadbMarker(ulong Identity, int Era, string Run, string Gtid)
{
    /// <summary>The <see cref="Run"/> value for data with no unapplied transactions, such as after a clean
    /// shutdown.</summary>
    public const string Clean = "rest";

    /// <summary>The <see cref="Run"/> value for a fresh copy that no server has used yet.</summary>
    public const string Copy = "copy";

    /// <summary>The marker as one line, such as "7301234567890 5 4711.123456 -".</summary>
    public string Text => string.Create(CultureInfo.InvariantCulture, $"{Identity} {Era} {DashIfEmpty(Run)} {DashIfEmpty(Gtid)}");

    /// <summary>Parses the format of <see cref="Text"/>. Returns null if the text is invalid.</summary>
    public static MariadbMarker? Parse(string text) =>
        text.Trim().Split(' ') is [var identityText, var eraText, { Length: > 0 } run, { Length: > 0 } gtid]
            && ulong.TryParse(identityText, NumberStyles.None, CultureInfo.InvariantCulture, out var identity)
            && int.TryParse(eraText, NumberStyles.None, CultureInfo.InvariantCulture, out var era)
                ? new MariadbMarker(identity, era, run == "-" ? "" : run, gtid == "-" ? "" : gtid) : null;

    private static string DashIfEmpty(string text) => text.Length == 0 ? "-" : text;
}
