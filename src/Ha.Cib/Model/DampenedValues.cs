using System.Globalization;

namespace Ha.InformationBase.Model;

/// <summary>Values of node attributes that come into effect together, a moment after the first of them changed. When a
/// gateway dies each node notices it in its own second; without this a service would flee from one to the next. Until
/// then a value is kept as the attribute later#NAME: the second since 1970 at which it counts, and the value. Source:
/// "dampening" in Pacemaker Administration.</summary>
public static class DampenedValues
{
    /// <summary>Begins the names of attributes that are such values.</summary>
    public const string Prefix = "later#";

    /// <summary>What is kept for a value.</summary>
    public static string Entry(string value, long due) => string.Create(CultureInfo.InvariantCulture, $"{due} {value}");

    /// <summary>The value that a node said last, which may not count yet; null where none waits.</summary>
    public static string? Waiting(NodeState state, string name) =>
        Read(state.Attributes.Winner(Prefix + name))?.Value;

    /// <summary>When a value that is said now comes into effect: with those of other nodes that wait already.</summary>
    public static long DueOf(Status status, string name, long delay, long now) =>
        status.Nodes.Select(state => Read(state.Attributes.Winner(Prefix + name))?.Due).Where(due => due > now).Min()
            is { } shared && shared < now + delay ? shared : now + delay;

    /// <summary>The next second at which values come into effect; null for none.</summary>
    public static long? NextDue(Status status, long now) => status.Nodes.SelectMany(state => state.Attributes)
        .SelectMany(set => set.Values)
        .Where(pair => pair.Name.StartsWith(Prefix, StringComparison.Ordinal))
        .Select(pair => Read(pair.Value)?.Due).Where(due => due > now).Min();

    /// <summary>A node with the values that count now, and without those that wait.</summary>
    public static NodeState At(NodeState state, long now)
    {
        if (!state.Attributes.Any(set => set.Values.Any(IsOne)))
        {
            return state;
        }

        var due = state.Attributes.SelectMany(set => set.Values).Where(IsOne)
            .Select(pair => (Name: pair.Name[Prefix.Length..], Entry: Read(pair.Value)))
            .Where(one => one.Entry is { } entry && entry.Due <= now)
            .ToDictionary(one => one.Name, one => one.Entry!.Value.Value, StringComparer.Ordinal);
        var others = state.Attributes.Select(set => set with
        {
            Values = set.Values.Where(pair => !IsOne(pair) && !due.ContainsKey(pair.Name)).ToValueList(),
        });
        return state with
        {
            Attributes = due.Count == 0 ? others.ToValueList() : others.Append(new AttributeSet
            {
                Id = "dampened",
                Values = due.OrderBy(pair => pair.Key, StringComparer.Ordinal)
                    .Select(pair => new NameValue(pair.Key, pair.Value)).ToValueList(),
            }).ToValueList(),
        };
    }

    private static bool IsOne(NameValue pair) => pair.Name.StartsWith(Prefix, StringComparison.Ordinal);

    private static (long Due, string Value)? Read(string? entry)
    {
        var end = entry?.IndexOf(' ', StringComparison.Ordinal) ?? -1;
        return end > 0 && long.TryParse(
            entry.AsSpan(0, end), NumberStyles.None, CultureInfo.InvariantCulture, out var due)
            ? (due, entry![(end + 1)..]) : null;
    }
}
