using System.Globalization;
using Ha.Hocon;

namespace Ha.Vrrp.Keepalived;

/// <summary>A check on its way here. Each router may weigh it in its own way, so there may be several of one.</summary>
/// <param name="Name">Its id.</param>
/// <param name="Entries">What it looks at, and how.</param>
/// <param name="Weight">What it adds to the priority; 0 for none.</param>
/// <param name="IsReversed">Good counts as bad.</param>
internal sealed record KeepalivedCheck(string Name, List<(string, HoconValue)> Entries, int Weight, bool IsReversed)
{
    private const int Most = 253;

    /// <summary>The same with "N [reverse|noreverse]"; null, with a problem told, where that is no weight.</summary>
    public KeepalivedCheck? With(KeepalivedFile file, KeepalivedStatement statement, IReadOnlyList<string> words)
    {
        var isReversed = words.Contains("reverse") || (IsReversed && !words.Contains("noreverse"));
        return file.Number(statement, words.Count > 0 ? words[0] : "", -Most - 1, Most + 1) is HoconScalar { Text: var text }
            ? this with
            {
                Weight = Math.Clamp(int.Parse(text, CultureInfo.InvariantCulture), -Most, Most),
                IsReversed = isReversed,
            }
            : null;
    }

    /// <summary>A name that says how it differs from the one that it was made of.</summary>
    public KeepalivedCheck Named(string name) => this with
    {
        Name = string.Create(
            CultureInfo.InvariantCulture, $"{name}-{(IsReversed ? "reverse-" : "")}{(Weight < 0 ? "down" : "up")}{Math.Abs(Weight)}"),
    };

    /// <summary>It in our words.</summary>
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

/// <summary>A vrrp_sync_group on its way here.</summary>
/// <param name="Name">Its id.</param>
/// <param name="Routers">Its routers.</param>
/// <param name="HasWeights">Its routers' own checks may change their priority; else keepalived leaves such checks out.
/// </param>
/// <param name="Tracks">What it tracks for all of them.</param>
/// <param name="Notices">Whom it tells.</param>
internal sealed record KeepalivedGroup(
    string Name, IReadOnlyList<string> Routers, bool HasWeights, IReadOnlyList<KeepalivedStatement> Tracks,
    IReadOnlyList<KeepalivedStatement> Notices);
