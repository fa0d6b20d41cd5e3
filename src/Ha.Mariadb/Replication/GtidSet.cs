using System.Globalization;
using Ha.InformationBase.Model;

namespace Ha.Mariadb.Replication;

/// <summary>A MySQL GTID set: ranges of transaction numbers for each source server UUID and tag.</summary>
public sealed record GtidSet
{
    /// <summary>The empty set.</summary>
    public static readonly GtidSet Empty = new(Enumerable.Empty<Interval>());

    // The highest transaction number that a server assigns.
    private const long Highest = long.MaxValue - 1;

    // Sorted, with overlapping and adjacent ranges merged.
    private readonly ValueList<Interval> _intervals;

    private GtidSet(IEnumerable<Interval> stretches)
    {
        var joined = new List<Interval>();
        foreach (var next in stretches.OrderBy(one => one.Writer, StringComparer.Ordinal).ThenBy(one => one.First))
        {
            if (joined is [.., var last] && last.Writer == next.Writer && next.First <= last.Last + 1)
            {
                joined[^1] = last with { Last = Math.Max(last.Last, next.Last) };
            }
            else
            {
                joined.Add(next);
            }
        }

        _intervals = joined.ToValueList();
    }

    /// <summary>True if the set contains no transactions.</summary>
    public bool IsEmpty => _intervals.IsEmpty;

    /// <summary>The number of transactions in the set.</summary>
    public ulong Count => _intervals.Aggregate(0UL, (sum, one) => sum + (ulong)(one.Last - one.First + 1));

    /// <summary>The set in MySQL's syntax, without spaces, such as
    /// "3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5:7".</summary>
    public string Text => string.Join(',', _intervals.GroupBy(one => one.Writer, StringComparer.Ordinal)
        .Select(group => group.Key + string.Concat(group.Select(one => one.First == one.Last
            ? string.Create(CultureInfo.InvariantCulture, $":{one.First}")
            : string.Create(CultureInfo.InvariantCulture, $":{one.First}-{one.Last}")))));

    /// <summary>Returns every untagged GTID that the given server has assigned or ever can assign.</summary>
    public static GtidSet AllOf(Guid server) => new([new Interval(server.ToString(), 1, Highest)]);

    /// <summary>Parses a GTID set, including the <c>gtid_owned</c> format, which has "#thread" after each number.
    /// Returns null if the text is invalid.</summary>
    public static GtidSet? Parse(string text)
    {
        var stretches = new List<Interval>();
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var words = part.Split(':');
            if (words.Length < 2 || !Guid.TryParseExact(words[0], "D", out var server))
            {
                return null;
            }

            var writer = server.ToString();
            foreach (var word in words.Skip(1))
            {
                var ends = word.Split('#')[0].Split('-', 2);
                if (IsTag(word))
                {
                    writer = $"{server}:{word}";
                }
                else if (NumberOf(ends[0]) is { } first && NumberOf(ends[^1]) is { } last && first <= last)
                {
                    stretches.Add(new Interval(writer, first, last));
                }
                else
                {
                    return null;
                }
            }
        }

        return new GtidSet(stretches);
    }

    /// <summary>Returns the union of the two sets.</summary>
    public GtidSet With(GtidSet other) => new(_intervals.Concat(other._intervals));

    /// <summary>Returns the transactions of this set that are not in the other set.</summary>
    public GtidSet Without(GtidSet other) => new(_intervals.SelectMany(other.Outside));

    private IEnumerable<Interval> Outside(Interval whole)
    {
        var next = whole.First;
        foreach (var own in _intervals.Where(
            one => one.Writer == whole.Writer && one.Last >= whole.First && one.First <= whole.Last))
        {
            if (own.First > next)
            {
                yield return whole with { First = next, Last = own.First - 1 };
            }

            next = own.Last + 1;
        }

        if (next <= whole.Last)
        {
            yield return whole with { First = next };
        }
    }

    private static bool IsTag(string word) => word.Length > 0 && !char.IsAsciiDigit(word[0])
        && word.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_');

    private static long? NumberOf(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number is >= 1 and <= Highest ? number : null;

    private sealed record Interval(string Writer, long First, long Last);
}
