using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Alerts;

/// <summary>Records how far alert delivery has progressed. A recipient's position is the number of the last event
/// handled for it. Positions only move forward, so cursors written by any node at any time can be merged.</summary>
/// <param name="DefaultPosition">The position of every recipient not listed in
/// <paramref name="LaggingPositions"/>.</param>
/// <param name="LaggingPositions">The positions of the recipients that lag behind, keyed by
/// <see cref="NameOf"/>.</param>
internal sealed record DeliveryCursor(long DefaultPosition, ValueMap<long> LaggingPositions)
{
    /// <summary>The node attribute that stores the cursor.</summary>
    public const string Attribute = CibChange.AlertCursorAttribute;

    private const string FinalFlag = "last";

    /// <summary>True if this is the final cursor of a coordinator that has stopped delivering. Its successor waits for
    /// this cursor before it starts sending.</summary>
    public bool IsFinal { get; init; }

    /// <summary>Merges two cursors, taking the higher position for each recipient.</summary>
    public DeliveryCursor Merge(DeliveryCursor? other) => other is null ? this : Of(
        Math.Max(DefaultPosition, other.DefaultPosition),
        LaggingPositions.Concat(other.LaggingPositions).Select(pair => pair.Key).Distinct()
            .Select(name => (name, Math.Max(PositionOf(name), other.PositionOf(name)))));

    /// <inheritdoc/>
    public override string ToString() => string.Join(
        ' ', LaggingPositions.Select(pair => string.Create(CultureInfo.InvariantCulture, $"{pair.Key}={pair.Value}"))
            .Prepend(DefaultPosition.ToString(CultureInfo.InvariantCulture)).Concat(IsFinal ? [FinalFlag] : []));

    /// <summary>Returns the cursor stored in a node's attribute, or null if there is none.</summary>
    public static DeliveryCursor? Of(NodeState? node) => TextOf(node) is { } text ? Parse(text) : null;

    /// <summary>Returns the unparsed cursor of a node, or null if there is none.</summary>
    public static string? TextOf(NodeState? node) =>
        node?.Attributes.SelectMany(set => set.Values).FirstOrDefault(pair => pair.Name == Attribute).Value;

    /// <summary>Builds a cursor from each recipient's key and position. No position may exceed
    /// <paramref name="defaultPosition"/>, and only those below it are stored individually.</summary>
    public static DeliveryCursor Of(long defaultPosition, IEnumerable<(string Name, long Handled)> positions) =>
        new(defaultPosition, positions.Where(position => position.Handled < defaultPosition).ToValueMap(
            position => position.Name, position => position.Handled));

    public static DeliveryCursor Parse(string text)
    {
        var words = text.Split(' ');
        return new DeliveryCursor(
            NumberOf(words[0]),
            words.Skip(1).Select(word => word.Split('=')).Where(pair => pair.Length == 2).DistinctBy(pair => pair[0])
                .ToValueMap(pair => pair[0], pair => NumberOf(pair[1])))
        {
            IsFinal = words[^1] == FinalFlag,
        };
    }

    private static long NumberOf(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>Returns a recipient's key in the cursor: the alert ID and a short hash of the recipient.</summary>
    public static string NameOf(Alert alert, string recipient) => recipient.Length == 0 ? $"{alert.Id}/"
        : ($"{alert.Id}/{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(recipient)))[..8]}");

    /// <summary>Returns the number of the last event handled for the recipient with this key (see
    /// <see cref="NameOf"/>).</summary>
    public long PositionOf(string name) => LaggingPositions.TryGetValue(name, out var own) ? own : DefaultPosition;
}
