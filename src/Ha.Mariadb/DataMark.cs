using System.Globalization;

namespace Ha.Mariadb;

/// <summary>What the agent keeps beside the data, since the server's own files do not say it.</summary>
/// <param name="Identity">Which database this is: the same on all nodes, made at the first promotion.</param>
/// <param name="Era">The last promotion whose history the data is a part of. Of two servers the one with the later era
/// has more, then the one with the higher transaction number.</param>
/// <param name="Run">The run of the server for which the data has every row that it acknowledged: what a replica has
/// received and not applied is lost when its server ends. <see cref="Rest"/>, <see cref="Copy"/>, or empty where rows may
/// be missing.</param>
/// <param name="Gtid">Where the log ended at a clean stop, or where a copy begins; empty otherwise.</param>
public sealed record DataMark(ulong Identity, int Era, string Run, string Gtid)
{
    /// <summary>The server was stopped, and had applied all that it had.</summary>
    public const string Rest = "rest";

    /// <summary>A fresh copy that no server has used yet.</summary>
    public const string Copy = "copy";

    /// <summary>On one line: "7301234567890 5 4711.123456 -".</summary>
    public string Text => string.Create(CultureInfo.InvariantCulture, $"{Identity} {Era} {Word(Run)} {Word(Gtid)}");

    /// <summary>Reads the line; null for anything else.</summary>
    public static DataMark? Parse(string text) =>
        text.Trim().Split(' ') is [var identityText, var eraText, { Length: > 0 } run, { Length: > 0 } gtid]
            && ulong.TryParse(identityText, NumberStyles.None, CultureInfo.InvariantCulture, out var identity)
            && int.TryParse(eraText, NumberStyles.None, CultureInfo.InvariantCulture, out var era)
                ? new DataMark(identity, era, run == "-" ? "" : run, gtid == "-" ? "" : gtid) : null;

    private static string Word(string text) => text.Length == 0 ? "-" : text;
}
