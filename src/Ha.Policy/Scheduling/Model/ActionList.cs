using System.Collections;

namespace Ha.Policy.Scheduling.Model;

/// <summary>The actions of one resource in creation order, with an index by key.</summary>
internal sealed class ActionList : IEnumerable<PolicyAction>
{
    private readonly List<PolicyAction> _all = [];
    private readonly List<List<PolicyAction>> _byKey = [];
    private readonly (List<PolicyAction>? Same, int Keys)[] _byTask = new (List<PolicyAction>?, int)[8];

    public int Count => _all.Count;

    public PolicyAction this[int index] => _all[index];

    public void Add(PolicyAction action)
    {
        _all.Add(action);
        if (WithKey(action.Key) is { } same)
        {
            same.Add(action);
        }
        else
        {
            _byKey.Add([action]);
        }
    }

    /// <summary>Returns the actions with a key, oldest first; null if there are none. A resource has few keys, so a
    /// linear search is faster than hashing.</summary>
    public List<PolicyAction>? WithKey(string key)
    {
        foreach (var same in _byKey)
        {
            var own = same[0].Key;
            if (ReferenceEquals(own, key)
                || (own.Length == key.Length && string.Equals(own, key, StringComparison.Ordinal)))
            {
                return same;
            }
        }

        return null;
    }

    /// <summary>Returns the resource's actions for start, stop, promote or demote, or for the pseudo-action that marks
    /// the completion of one of these; null if there are none. The lookup is cached because it is very
    /// frequent.</summary>
    public List<PolicyAction>? WithTask(PolicyResource resource, string task)
    {
        ref var known = ref _byTask[task switch
        {
            Tasks.Start => 0,
            Tasks.Stop => 1,
            Tasks.Promote => 2,
            Tasks.Demote => 3,
            Tasks.Started => 4,
            Tasks.Stopped => 5,
            Tasks.Promoted => 6,
            _ => 7,
        }];
        if (known.Same is null && known.Keys != _byKey.Count)
        {
            known = (WithKey(resource.Key(task)), _byKey.Count);
        }

        return known.Same;
    }

    public List<PolicyAction>.Enumerator GetEnumerator() => _all.GetEnumerator();

    IEnumerator<PolicyAction> IEnumerable<PolicyAction>.GetEnumerator() => _all.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => _all.GetEnumerator();
}

/// <summary>The incoming or outgoing orderings of an action. This is a struct that allocates nothing while empty,
/// because most actions in a large cluster are probes with no predecessors.</summary>
internal struct LinkList
{
    private PolicyLink[]? _links;

    public int Count { get; private set; }

    public readonly PolicyLink this[int index] => _links![index];

    public void Add(PolicyLink link)
    {
        if (_links is null)
        {
            _links = new PolicyLink[1];
        }
        else if (_links.Length == Count)
        {
            Array.Resize(ref _links, Count * 2);
        }

        _links[Count++] = link;
    }

    public readonly ReadOnlySpan<PolicyLink> AsSpan() => _links.AsSpan(0, Count);

    public readonly ReadOnlySpan<PolicyLink>.Enumerator GetEnumerator() => AsSpan().GetEnumerator();
}

/// <summary>An immutable table of an action's meta attributes, searched linearly because it is small. It is immutable
/// so that it can be shared: most actions in a large cluster are probes with the same expected result.</summary>
internal sealed class NameTable
{
    private static readonly NameTable s_empty = new([]);
    private static readonly NameTable s_expectNotRunning =
        new([KeyValuePair.Create("op_target_rc", "7")]);

    private readonly KeyValuePair<string, string>[] _pairs;

    private NameTable(KeyValuePair<string, string>[] pairs) => _pairs = pairs;

    /// <summary>The value for a name. Throws if the name is not set.</summary>
    public string this[string name] => GetValueOrDefault(name) ?? throw new KeyNotFoundException(name);

    public string? GetValueOrDefault(string name)
    {
        foreach (var (known, value) in _pairs)
        {
            if (string.Equals(known, name, StringComparison.Ordinal))
            {
                return value;
            }
        }

        return null;
    }

    /// <summary>Returns a table with the value added, replacing any existing value for the name.</summary>
    public static NameTable With(NameTable? table, string name, string value)
    {
        var pairs = (table ?? s_empty)._pairs;
        if (pairs.Length == 0 && s_expectNotRunning._pairs[0] is var (known, usual) && name == known && value == usual)
        {
            return s_expectNotRunning;
        }

        var at = Array.FindIndex(pairs, pair => pair.Key == name);
        KeyValuePair<string, string>[] changed = at < 0 ? [.. pairs, default] : [.. pairs];
        changed[at < 0 ? pairs.Length : at] = KeyValuePair.Create(name, value);
        return new NameTable(changed);
    }

    /// <summary>Returns a table with the given pairs added, replacing existing values. The names in
    /// <paramref name="more"/> must be distinct.</summary>
    public static NameTable With(NameTable? table, KeyValuePair<string, string>[] more)
    {
        var pairs = (table ?? s_empty)._pairs;
        if (pairs.Length == 0)
        {
            return new NameTable(more);
        }

        var changed = new KeyValuePair<string, string>[pairs.Length + more.Length];
        pairs.CopyTo(changed, 0);
        var length = pairs.Length;
        foreach (var pair in more)
        {
            var at = Array.FindIndex(pairs, known => known.Key == pair.Key);
            changed[at < 0 ? length++ : at] = pair;
        }

        Array.Resize(ref changed, length);
        return new NameTable(changed);
    }

    /// <summary>Enumerates the pairs in insertion order.</summary>
    public ReadOnlySpan<KeyValuePair<string, string>>.Enumerator GetEnumerator() =>
        new ReadOnlySpan<KeyValuePair<string, string>>(_pairs).GetEnumerator();
}
