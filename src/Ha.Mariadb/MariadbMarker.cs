using System.Globalization;

namespace Ha.Mariadb;

/// <summary>The marker file that the agent keeps in the data directory, with replication state that the server's own
/// files do not record.</summary>
/// <param name="Identity">The database's identifier. It is created at the first promotion and is the same on all
/// nodes.</param>
/// <param name="Era">The number of the latest promotion whose history this data belongs to. Of two servers, the one
/// with the higher era is ahead; within an era, the one with the higher transaction number.</param>
/// <param name="Run">The server run during which the data is known to contain every acknowledged row. This matters
/// because a replica loses received but unapplied transactions when it exits. May also be <see cref="Clean"/>,
/// <see cref="Copy"/>, or empty if rows may be missing.</param>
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
