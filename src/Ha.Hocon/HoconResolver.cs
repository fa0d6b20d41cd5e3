namespace Ha.Hocon;

/// <summary>Merges objects and resolves substitutions in a HOCON syntax tree. Each key path has a <see cref="Slot"/>
/// that lists the values assigned to the key, in order. A substitution that refers to the key being resolved (a
/// self-reference) uses only the values assigned before it.</summary>
internal sealed class HoconResolver(DiagnosticList diagnostics, HoconEnvironment environment)
{
    /// <summary>The limit on the total size of the values that substitutions produce, so that a small file cannot
    /// exhaust memory. Each value counts as 16 plus the length of its text. A thousand uses of a large template stay
    /// far below the limit.</summary>
    public const int MaxExpandedLength = 8 * 1024 * 1024;

    /// <summary>The maximum recursion depth when substitutions refer to other substitutions.</summary>
    public const int MaxDepth = 1000;

    private Slot _root = new([]);
    private long _expanded;
    private int _depth;
    private bool _isGivenUp;

    /// <summary>Resolves a whole document.</summary>
    public HoconValue? Resolve(HoconNode root)
    {
        _root = new Slot([new Layer.Written(root)]);
        return ValueOf(_root, null, root.At);
    }

    // Returns the fully resolved value of a key; null if the key has no value. "source" is the substitution being
    // resolved, used for reporting a cycle.
    private HoconValue? ValueOf(Slot slot, HoconNode.Substitution? source, Position at)
    {
        if (slot.IsDone || _isGivenUp)
        {
            return slot.Value;
        }

        if (slot.IsComposing)
        {
            ReportCycle(source, at);
            return null;
        }

        if (!Descend(at))
        {
            return null;
        }

        slot.IsComposing = true;
        var value = Expand(slot, at) switch
        {
            [] => null,
            [Layer.Link link] => ValueOf(link.Target, link.Source, link.At),
            [.., Layer.Known known] => known.Value,
            var layers => Compose(slot, layers),
        };
        slot.IsComposing = false;
        _depth--;
        if (value is not null
            && slot.Expanded?.OfType<Layer.Link>().FirstOrDefault(link => link.IsDirect) is { } direct)
        {
            value = CountTowardLimit(value, direct.At);
        }

        slot.Value = value;
        slot.IsDone = true;
        return value;
    }

    private HoconObject Compose(Slot slot, List<Layer> layers)
    {
        var fields = new List<HoconField>();
        foreach (var name in NamesOf(layers, 0).Distinct(StringComparer.Ordinal))
        {
            var child = ChildOf(slot, name, layers[^1].At);
            var at = child.NameAt ?? layers[^1].At;
            if (ValueOf(child, SourceOf(child), at) is { } value)
            {
                fields.Add(new HoconField(name, value, at, child.Files));
            }
        }

        return new HoconObject(layers[^1].At, fields);
    }

    private static HoconNode.Substitution? SourceOf(Slot slot) =>
        slot.Layers.OfType<Layer.Link>().LastOrDefault()?.Source;

    private IEnumerable<string> NamesOf(List<Layer> layers, int depth)
    {
        foreach (var layer in layers)
        {
            var names = layer switch
            {
                Layer.Written { Node: HoconNode.Object body } => body.Names,
                Layer.Link link when depth < MaxDepth => NamesOf(Expand(link.Target, link.At), depth + 1),
                _ => [],
            };
            foreach (var name in names)
            {
                yield return name;
            }
        }
    }

    // Evaluates the values assigned to a key and returns those that are not overridden. The result is empty, one scalar
    // or list, or the objects to merge.
    private List<Layer> Expand(Slot slot, Position at)
    {
        if (slot.Expanded is { } known)
        {
            return known;
        }

        if (slot.ExpandingAt >= 0)
        {
            return Expand(slot.Before(slot.ExpandingAt), at);
        }

        if (!Descend(at))
        {
            return [];
        }

        var layers = new List<Layer>();
        var growing = new GrowingList(layers);
        var first = Math.Max(0, slot.Layers.FindLastIndex(layer => layer.OverridesEarlier));
        for (var index = first; index < slot.Layers.Count; index++)
        {
            slot.ExpandingAt = index;
            // Let a self-reference reuse the result of the key's earlier assignments. Recomputing that result for each
            // self-reference would take exponential time.
            slot.SoFar = index > first ? growing.SoFar : null;
            if (index > first && slot.Layers[index] is Layer.Written { Node: var node }
                && growing.ItemsToAppend(node) is { } more)
            {
                growing.Add(node.At, ListOf(more, slot, index));
            }
            else
            {
                growing.End();
                Put(layers, EvaluateLayer(slot.Layers[index], slot, index));
            }
        }

        growing.End();
        (slot.ExpandingAt, slot.SoFar) = (-1, null);
        slot.Expanded = layers;
        _depth--;
        return layers;
    }

    private static void Put(List<Layer> layers, IReadOnlyList<Layer> added)
    {
        if (added.Count > 0 && (!added[0].IsObject || (layers.Count > 0 && !layers[^1].IsObject)))
        {
            layers.Clear();
        }

        layers.AddRange(added);
    }

    private IReadOnlyList<Layer> EvaluateLayer(Layer layer, Slot slot, int index) => layer switch
    {
        Layer.Known or Layer.Written { Node: HoconNode.Object } => [layer],
        Layer.Link link => Follow(link.Target, link.Source, link.IsDirect),
        Layer.Written { Node: var node } => Evaluate(node, slot, index),
        _ => [],
    };

    // Returns the value of the key that a substitution refers to. An object is returned as a link, so that its fields
    // are resolved lazily.
    private IReadOnlyList<Layer> Follow(Slot target, HoconNode.Substitution source, bool isDirect) =>
        Expand(target, source.At) switch
        {
            [] => [],
            [.., Layer.Known known] =>
                [CountTowardLimit(known.Value, source.At) is { } value ? new Layer.Known(value) : known],
            _ => [new Layer.Link(target, source, isDirect)],
        };

    private IReadOnlyList<Layer> Evaluate(HoconNode node, Slot slot, int index)
    {
        switch (node)
        {
            case HoconNode.Scalar scalar:
                return [new Layer.Known(new HoconScalar(scalar.At, scalar.Text, scalar.IsQuoted))];
            case HoconNode.List list:
                return [new Layer.Known(ListOf(list, slot, index))];
            case HoconNode.Object:
                return [new Layer.Written(node)];
            case HoconNode.PreviousValue before:
                return Follow(
                    slot.Before(index), new HoconNode.Substitution(before.At, ["+="], true, []), isDirect: false);
            case HoconNode.Substitution substitution:
                return Substitute(substitution);
            case HoconNode.Concatenation concatenation:
                var parts = concatenation.Parts.Select(part => (part, Evaluate(part, slot, index))).ToList();
                return HoconConcatenation.Join(concatenation, parts, diagnostics) switch
                {
                    [Layer.Known { Value: HoconScalar text }] when parts.Count > 1
                        && CountTowardLimit(text, concatenation.At) is null => [],
                    var joined => joined,
                };
            default:
                return [];
        }
    }

    private HoconArray ListOf(HoconNode.List list, Slot slot, int index)
    {
        var items = new List<HoconValue>();
        foreach (var item in list.Items)
        {
            // Resolve each list element like the value of a key, so that duplicate keys inside an object element are
            // merged.
            var layers = item is HoconNode.Object ? [new Layer.Written(item)] : Evaluate(item, slot, index);
            if (ValueOf(new Slot([.. layers]), item as HoconNode.Substitution, item.At) is { } value)
            {
                items.Add(value);
            }
        }

        return new HoconArray(list.At, items);
    }

    private Slot ChildOf(Slot slot, string name, Position at)
    {
        var owner = slot.ExpandingAt >= 0 ? slot.Before(slot.ExpandingAt) : slot;
        if (owner.Children.TryGetValue(name, out var known))
        {
            return known;
        }

        var layers = new List<Layer>();
        Position? nameAt = null;
        var files = new List<string>();
        foreach (var layer in owner.ThatMayHave(name, Expand(owner, at)))
        {
            if (layer is Layer.Written { Node: HoconNode.Object body })
            {
                foreach (var entry in body.EntriesNamed(name))
                {
                    layers.Add(new Layer.Written(entry.Value));
                    nameAt = entry.At;
                    if (!files.Contains(entry.At.File, StringComparer.Ordinal))
                    {
                        files.Add(entry.At.File);
                    }
                }
            }
            else if (layer is Layer.Link link && Descend(at))
            {
                var inner = ChildOf(link.Target, name, link.At);
                _depth--;
                if (inner.Layers.Count > 0)
                {
                    layers.Add(new Layer.Link(inner, link.Source, IsDirect: false));
                    nameAt ??= inner.NameAt;
                }
            }
        }

        return owner.Children[name] = new Slot(layers) { NameAt = nameAt, Files = files };
    }

    private IReadOnlyList<Layer> Substitute(HoconNode.Substitution substitution)
    {
        var isCircle = false;
        var errors = diagnostics.ErrorCount;
        foreach (var scope in substitution.Scopes)
        {
            var slot = _root;
            foreach (var name in scope.Concat(substitution.Path))
            {
                slot = ChildOf(slot, name, substitution.At);
            }

            if (slot.ExpandingAt >= 0)
            {
                slot = slot.Before(slot.ExpandingAt);
                isCircle |= slot.Layers.Count == 0;
            }

            if (Follow(slot, substitution, isDirect: true) is { Count: > 0 } found)
            {
                return found;
            }
        }

        if (isCircle && errors == diagnostics.ErrorCount)
        {
            ReportCycle(substitution, substitution.At);
        }

        // An error in the referenced value has already been reported there.
        if (isCircle || errors != diagnostics.ErrorCount)
        {
            return [];
        }

        return FromEnvironment(substitution);
    }

    private IReadOnlyList<Layer> FromEnvironment(HoconNode.Substitution substitution)
    {
        var name = string.Join('.', substitution.Path);
        if (environment.Allowed.Contains(name) && environment.Read(name) is { } text)
        {
            diagnostics.Warning(
                "HA1107", substitution.At, $"{substitution.Text} is taken from the environment of this host, because the configuration does not define it",
                "set the value in the file, so that it is the same on every host", length: substitution.Text.Length);
            return [new Layer.Known(new HoconScalar(substitution.At, text, isQuoted: true))];
        }

        if (_isGivenUp || diagnostics.IsFull)
        {
            return [];
        }

        var nearest = Suggestion.Nearest(name, HoconPathNames.All((_root.Layers[0] as Layer.Written)?.Node));
        var length = substitution.Text.Length;
        if (!substitution.IsOptional)
        {
            diagnostics.Error(
                "HA1403", substitution.At, $"{substitution.Text} is not defined",
                substitution.Text == "${FILL_IN}" ? "replace this placeholder with a value"
                    : nearest is null ? "define a key with this name in the file, or use --allow-env to read it from an environment variable"
                    : $"did you mean {nearest}?",
                length: length);
        }
        else if (nearest is not null)
        {
            diagnostics.Warning(
                "HA1105", substitution.At, $"{substitution.Text} is not defined and is ignored",
                    $"did you mean {nearest}?",
                length: length);
        }

        return [];
    }

    private void ReportCycle(HoconNode.Substitution? source, Position at)
    {
        if (source is { IsOptional: true } || _isGivenUp || diagnostics.IsFull)
        {
            return;
        }

        diagnostics.Error(
            "HA1402", source?.At ?? at, $"{source?.Text ?? "this value"} refers to itself",
            "replace the reference with a value, or write it as ${?...} so that it is ignored when it has no value", length: source?.Text.Length ?? 1);
    }

    // Increments the recursion depth, which the caller must decrement. Returns false if the limit is exceeded.
    private bool Descend(Position at)
    {
        if (_isGivenUp)
        {
            return false;
        }

        if (++_depth <= MaxDepth)
        {
            return true;
        }

        diagnostics.Error("HA1401", at, $"${{...}} substitutions are nested more than {MaxDepth} levels deep, which exceeds the limit");
        _isGivenUp = true;
        return false;
    }

    private HoconValue? CountTowardLimit(HoconValue value, Position at)
    {
        _expanded += value.Weight;
        if (_expanded <= MaxExpandedLength)
        {
            return value;
        }

        if (_isGivenUp)
        {
            return null;
        }

        diagnostics.Error("HA1404", at, $"${{...}} substitutions expand to more than {MaxExpandedLength} characters, which exceeds the limit");
        _isGivenUp = true;
        return null;
    }
}
