using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Ha.InformationBase.Model;

namespace Ha.Node.Alerts;

/// <summary>How far the cluster is with telling: a number up to which all were told of every event, and for each
/// receiver that lags behind one of its own. Whoever wrote it, and whenever: it stays true.</summary>
/// <param name="All">For whoever does not lag.</param>
/// <param name="Late">By the way's name.</param>
internal sealed record AlertMark(long All, ValueMap<long> Late)
{
    /// <summary>The node attribute that holds it.</summary>
    public const string Attribute = CibChange.AlertsTold;

    private const string LastWord = "last";

    /// <summary>Its node tells no more.</summary>
    public bool IsLast { get; init; }

    /// <summary>What is known from two marks: each receiver is as far as the further one says.</summary>
    public AlertMark With(AlertMark? other) => other is null ? this : Of(
        Math.Max(All, other.All),
        Late.Concat(other.Late).Select(way => way.Key).Distinct()
            .Select(way => (way, Math.Max(HandledBy(way), other.HandledBy(way)))));

    /// <inheritdoc/>
    public override string ToString() => string.Join(
        ' ', Late.Select(way => string.Create(CultureInfo.InvariantCulture, $"{way.Key}={way.Value}"))
            .Prepend(All.ToString(CultureInfo.InvariantCulture)).Concat(IsLast ? [LastWord] : []));

    /// <summary>The mark of a node; null where it has none.</summary>
    public static AlertMark? Of(NodeState? node) => TextOf(node) is { } text ? Read(text) : null;

    /// <summary>The same as it was written.</summary>
    public static string? TextOf(NodeState? node) =>
        node?.Attributes.SelectMany(set => set.Values).FirstOrDefault(pair => pair.Name == Attribute).Value;

    /// <summary>The mark of some ways, of which none is further than <paramref name="all"/>.</summary>
    public static AlertMark Of(long all, IEnumerable<(string Name, long Handled)> ways) =>
        new(all, ways.Where(way => way.Handled < all).ToValueMap(way => way.Name, way => way.Handled));

    /// <summary>The mark that a text is.</summary>
    public static AlertMark Read(string text)
    {
        var words = text.Split(' ');
        return new AlertMark(
            NumberOf(words[0]),
            words.Skip(1).Select(word => word.Split('=')).Where(pair => pair.Length == 2).DistinctBy(pair => pair[0])
                .ToValueMap(pair => pair[0], pair => NumberOf(pair[1])))
        {
            IsLast = words[^1] == LastWord,
        };
    }

    private static long NumberOf(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>Name of the way to a recipient: the alert's id, and a number that its text gives.</summary>
    public static string NameOf(Alert alert, string recipient) => recipient.Length == 0 ? $"{alert.Id}/"
        : ($"{alert.Id}/{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(recipient)))[..8]}");

    /// <summary>The number up to which somebody was told of everything.</summary>
    public long HandledBy(string way) => Late.TryGetValue(way, out var own) ? own : All;
}
