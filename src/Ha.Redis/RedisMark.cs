using System.Globalization;
using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>What the agent keeps beside the data, since the server's own files do not say it: for which run of the
/// server the data has every write that it ever acknowledged.</summary>
/// <param name="Identity">Which database this is: the same on all nodes, made at the first promotion.</param>
/// <param name="Era">The last promotion whose history the data is a part of.</param>
/// <param name="Offset">How far it reaches in that, where the server itself does not know it any more, as after a clean
/// stop; null where it does.</param>
/// <param name="Run">That run; <see cref="Rest"/> for one that was stopped and has written all to the disk.</param>
public sealed record RedisMark(ulong Identity, int Era, ulong? Offset, string Run)
{
    /// <summary>The server was stopped, and its data is whole on the disk.</summary>
    public const string Rest = "rest";

    /// <summary>The name of its file.</summary>
    public const string FileName = "ha-mark";

    /// <summary>On one line: "7301234567890 5 - ef1b180bf1f1".</summary>
    public string Text => string.Create(CultureInfo.InvariantCulture, $"{Identity} {Era} {Offset?.ToString(CultureInfo.InvariantCulture) ?? "-"} {Run}");

    /// <summary>How far the data reaches, by what its server says now.</summary>
    public WalPosition At(ulong offset) => new(Era, Offset ?? offset);

    /// <summary>Reads the line; null for anything else.</summary>
    public static RedisMark? Parse(string text)
    {
        ulong offset = 0;
        return text.Trim().Split(' ') is [var identityText, var eraText, var offsetText, { Length: > 0 } run]
            && ulong.TryParse(identityText, NumberStyles.None, CultureInfo.InvariantCulture, out var identity)
            && int.TryParse(eraText, NumberStyles.None, CultureInfo.InvariantCulture, out var era)
            && (offsetText == "-" || ulong.TryParse(offsetText, NumberStyles.None, CultureInfo.InvariantCulture, out offset))
                ? new RedisMark(identity, era, offsetText == "-" ? null : offset, run) : null;
    }
}
