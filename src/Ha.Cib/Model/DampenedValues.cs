using System.Globalization;

namespace Ha.InformationBase.Model;

/// <summary>Delays changes of a node attribute, so that the values of all nodes take effect together. For example, each
/// node notices a gateway failure at a different time, and a resource would otherwise move from node to node. A delayed
/// value is stored in the attribute later#NAME with its due time in Unix seconds. Source: Pacemaker Administration,
/// "dampening".</summary>
public static class DampenedValues
{
    /// <summary>The name prefix of attributes that hold delayed values.</summary>
    public const string Prefix = "later#";

    /// <summary>Values of one attribute that are due within this many seconds of the earliest take effect with it.
    /// Nodes that write at the same moment do not see each other's due time, so their times can differ
    /// slightly.</summary>
    public const long ToleranceSeconds = 2;

    /// <summary>Formats a delayed value and its due time for storage. A deletion (null) has only the time.</summary>
    public static string Entry(string? value, long due) =>
        string.Create(CultureInfo.InvariantCulture, $"{due}{(value is null ? "" : " ")}{value}");

    /// <summary>Returns the node's delayed change of an attribute, which may not be in effect yet, or null if there is
    /// none. The value is null for a deletion.</summary>
    public static (long Due, string? Value)? Delayed(NodeState state, string name) =>
        Read(state.Attributes.EffectiveValue(Prefix + name));

    /// <summary>Returns true if the node's delayed change of an attribute is in effect.</summary>
    public static bool IsDue(Status status, NodeState state, string name, long now) =>
        Delayed(state, name) is { } own && status.Nodes.Any(
            other => Delayed(other, name)?.Due is { } due && due <= now && own.Due <= due + ToleranceSeconds);

    /// <summary>Returns the time, in Unix seconds, at which a new value of the attribute takes effect. That is normally
    /// <paramref name="delay"/> seconds from now. If any node already has a delayed value of this attribute that is due
    /// sooner, that value's time is returned, so that both take effect together.</summary>
    public static long DueOf(Status status, string name, long delay, long now) =>
        status.Nodes.Select(state => Read(state.Attributes.EffectiveValue(Prefix + name))?.Due).Where(
            due => due > now).Min()
            is { } shared && shared < now + delay ? shared : now + delay;

    /// <summary>Returns the next time at which a delayed value takes effect, or null if none is waiting.</summary>
    public static long? NextDue(Status status, long now) => status.Nodes.SelectMany(state => state.Attributes)
        .SelectMany(set => set.Values)
        .Where(pair => pair.Name.StartsWith(Prefix, StringComparison.Ordinal))
        .Select(pair => Read(pair.Value)?.Due).Where(due => due > now).Min();

    /// <summary>Returns the node's state as of <paramref name="now"/>. Delayed values that are due replace the current
    /// values, and all later#NAME attributes are removed.</summary>
    public static NodeState At(Status status, NodeState state, long now)
    {
        if (!state.Attributes.Any(set => set.Values.Any(IsDelayed)))
        {
            return state;
        }

        var due = state.Attributes.SelectMany(set => set.Values).Where(IsDelayed)
            .Select(pair => (Name: pair.Name[Prefix.Length..], Entry: Read(pair.Value)))
            .Where(one => IsDue(status, state, one.Name, now))
            .ToDictionary(one => one.Name, one => one.Entry!.Value.Value, StringComparer.Ordinal);
        var others = state.Attributes.Select(set => set with
        {
            Values = set.Values.Where(pair => !IsDelayed(pair) && !due.ContainsKey(pair.Name)).ToValueList(),
        });
        return state with
        {
            Attributes = due.Count == 0 ? others.ToValueList() : others.Append(new AttributeSet
            {
                Id = "dampened",
                Values = due.Where(pair => pair.Value is not null).OrderBy(pair => pair.Key, StringComparer.Ordinal)
                    .Select(pair => new NameValue(pair.Key, pair.Value)).ToValueList(),
            }).ToValueList(),
        };
    }

    private static bool IsDelayed(NameValue pair) => pair.Name.StartsWith(Prefix, StringComparison.Ordinal);

    private static (long Due, string? Value)? Read(string? entry) => entry?.Split(' ', 2) is { } parts
        && long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var due)
            ? (due, parts.Length > 1 ? parts[1] : null) : null;
}
