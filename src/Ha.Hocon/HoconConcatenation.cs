using System.Text;

namespace Ha.Hocon;

/// <summary>Implements HOCON value concatenation: strings are joined, lists are appended and objects are merged. Mixing
/// these kinds is an error.</summary>
internal static class HoconConcatenation
{
    /// <summary>Concatenates the resolved parts of a value. Returns one <see cref="Layer"/> for a string or a list, or
    /// one for each object to merge, in order. Returns an empty list if no part has a value or after an
    /// error.</summary>
    public static IReadOnlyList<Layer> Join(
        HoconNode.Concatenation concatenation, IReadOnlyList<(HoconNode Node, IReadOnlyList<Layer> Layers)> parts,
        DiagnosticList diagnostics)
    {
        var defined = parts.SelectMany(part => part.Layers).ToList();
        if (defined.Count == 0)
        {
            return [];
        }

        if (defined.All(layer => layer.IsObject))
        {
            return defined;
        }

        if (defined.All(layer => layer is Layer.Known { Value: HoconArray }))
        {
            var items = defined.SelectMany(layer => ((HoconArray)((Layer.Known)layer).Value).Items);
            return [new Layer.Known(new HoconArray(concatenation.At, [.. items]))];
        }

        if (defined.All(layer => layer is Layer.Known { Value: HoconScalar }))
        {
            return [new Layer.Known(Text(concatenation, parts))];
        }

        var text = defined.OfType<Layer.Known>().FirstOrDefault(layer => layer.Value is HoconScalar);
        var other = defined.First(layer => layer is not Layer.Known { Value: HoconScalar });
        var kind = other is Layer.Known ? "a list" : "an object";
        if (text is { Value: HoconScalar scalar })
        {
            diagnostics.Error(
                "HA1405", text.At, $"the text '{scalar.Text}' is directly next to {kind}, but a value cannot be both",
                "move the text inside the brackets, put a comma between two separate values, or put the whole value in quotes",
                length: Math.Max(1, scalar.Text.Length));
        }
        else
        {
            diagnostics.Error(
                "HA1406", defined[^1].At, "a list [...] is directly next to an object {...}, but a value cannot be both", "remove one of them, or give each its own key");
        }

        return [];
    }

    private static HoconScalar Text(
        HoconNode.Concatenation concatenation, IReadOnlyList<(HoconNode Node, IReadOnlyList<Layer> Layers)> parts)
    {
        var joined = new StringBuilder();
        foreach (var (node, layers) in parts)
        {
            joined.Append(node is HoconNode.Blank blank
                ? blank.Text
                : layers is [Layer.Known { Value: HoconScalar scalar }] ? scalar.Text : "");
        }

        // A concatenated value is always a string, even if it looks like a number or a boolean.
        return new HoconScalar(concatenation.At, joined.ToString(), isQuoted: true);
    }
}
