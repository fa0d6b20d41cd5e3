using System.Globalization;
using Ha.Hocon;

namespace Ha.Vrrp.Keepalived;

/// <summary>A VRRP check (track script, process, file or interface) being imported from keepalived.conf. Each router
/// may give the check its own weight, so one keepalived check can become several checks.</summary>
/// <param name="Name">The check's ID.</param>
/// <param name="Entries">The HOCON keys that define what is checked and how.</param>
/// <param name="Weight">The amount added to the router's priority; 0 for none.</param>
/// <param name="IsReversed">True if success counts as failure, and the reverse.</param>
internal sealed record KeepalivedCheck(string Name, List<(string, HoconValue)> Entries, int Weight, bool IsReversed)
{
    private const int MaxWeight = 253;

    /// <summary>The block that defines the check; null for a tracked interface.</summary>
    public KeepalivedStatement? Source { get; init; }

    /// <summary>Returns a copy with the weight given as "N [reverse|noreverse]". Records an error and returns null if N
    /// is not a valid weight.</summary>
    public KeepalivedCheck? WithWeight(KeepalivedFile file, KeepalivedStatement statement, IReadOnlyList<string> words)
    {
        var isReversed = words.Contains("reverse") || (IsReversed && !words.Contains("noreverse"));
        return file.Number(statement, words.Count > 0 ? words[0] : "", -MaxWeight - 1, MaxWeight + 1) is HoconScalar { Text: var text }
            ? this with
            {
                Weight = Math.Clamp(int.Parse(text, CultureInfo.InvariantCulture), -MaxWeight, MaxWeight),
                IsReversed = isReversed,
            }
            : null;
    }

    /// <summary>Returns a copy whose name is <paramref name="name"/> plus a suffix for the weight, such as "-down20" or
    /// "-reverse-up10".</summary>
    public KeepalivedCheck WithWeightedName(string name) => this with
    {
        Name = string.Create(
            CultureInfo.InvariantCulture, $"{name}-{(IsReversed ? "reverse-" : "")}{(Weight < 0 ? "down" : "up")}{Math.Abs(Weight)}"),
    };

    public HoconObject ToHocon()
    {
        List<(string, HoconValue)> entries = [.. Entries];
        if (Weight != 0)
        {
            entries.Add(("weight", HoconWriter.Text(Weight.ToString(CultureInfo.InvariantCulture))));
        }

        if (IsReversed)
        {
            entries.Add(("reverse", HoconWriter.Text("true")));
        }

        return HoconWriter.Object(entries);
    }
}

/// <summary>A keepalived vrrp_sync_group being imported.</summary>
/// <param name="Source">The block that defines the group.</param>
/// <param name="Routers">The names of the group's VRRP instances.</param>
/// <param name="HasWeights">True if the routers' own weighted checks may change their priority. Otherwise keepalived
/// ignores such checks.</param>
/// <param name="Tracks">The track_* statements that apply to all routers of the group.</param>
/// <param name="NotifyStatements">The group's notify* statements.</param>
internal sealed record KeepalivedGroup(
    KeepalivedStatement Source, IReadOnlyList<string> Routers, bool HasWeights,
    IReadOnlyList<KeepalivedStatement> Tracks, IReadOnlyList<KeepalivedStatement> NotifyStatements)
{
    /// <summary>The group's ID.</summary>
    public string Name => Source.Value;
}
