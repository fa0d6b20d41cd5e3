using System.Globalization;
using Ha.Databases.Data;

namespace Ha.Redis;

/// <summary>A file that the agent keeps in the data directory. It records whether the data contains every acknowledged
/// write, which Redis's own files do not show.</summary>
/// <param name="Identity">The database's identifier. It is created at the first promotion and is the same on all
/// nodes.</param>
/// <param name="Era">The promotion number of the latest primary that this data came from, like a PostgreSQL
/// timeline.</param>
/// <param name="Offset">The data's replication offset if the server no longer reports it, such as after a clean
/// shutdown; otherwise null.</param>
/// <param name="Run">The <c>run_id</c> of the server run that last held every acknowledged write, or
/// <see cref="Clean"/> after a clean shutdown.</param>
public sealed record RedisMarker(ulong Identity, int Era, ulong? Offset, string Run)
{
    /// <summary>The <see cref="Run"/> value after a clean shutdown, when all data is on disk.</summary>
    public const string Clean = "rest";

    /// <summary>The <see cref="Run"/> value of a replica that clients could write to. Such writes do not change the
    /// replication offset, so only a new copy makes the data reliable again.</summary>
    public const string Written = "written";

    /// <summary>The name of the marker file.</summary>
    public const string FileName = "ha-mark";

    /// <summary>The marker as one line, such as "7301234567890 5 - ef1b180bf1f1".</summary>
    public string Text => string.Create(CultureInfo.InvariantCulture, $"{Identity} {Era} {Offset?.ToString(CultureInfo.InvariantCulture) ?? "-"} {Run}");

    /// <summary>Returns the marker of a node that belongs to the database but has no copy of it.</summary>
    public static RedisMarker Joining(ulong identity) => new(identity, Era: 0, Offset: null, Run: "joining");

    /// <summary>Returns the data's position, using the stored offset if there is one and otherwise the offset that the
    /// server reports.</summary>
    public WalPosition PositionAt(ulong offset) => new(Era, Offset ?? offset);

    /// <summary>Parses the format of <see cref="Text"/>. Returns null if the text is invalid.</summary>
    public static RedisMarker? Parse(string text)
    {
        ulong offset = 0;
        return text.Trim().Split(' ') is [var identityText, var eraText, var offsetText, { Length: > 0 } run]
            && ulong.TryParse(identityText, NumberStyles.None, CultureInfo.InvariantCulture, out var identity)
            && int.TryParse(eraText, NumberStyles.None, CultureInfo.InvariantCulture, out var era)
            && (offsetText == "-" || ulong.TryParse(offsetText, NumberStyles.None, CultureInfo.InvariantCulture, out offset))
                ? new RedisMarker(identity, era, offsetText == "-" ? null : offset, run) : null;
    }
}
