using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace Ha.InformationBase.Model;

/// <summary>An immutable map with string keys and value equality. Entries are sorted ordinally by key, so all nodes
/// enumerate them in the same order.</summary>
public readonly struct ValueMap<TValue> : IReadOnlyCollection<KeyValuePair<string, TValue>>,
    IEquatable<ValueMap<TValue>>
{
    private readonly KeyValuePair<string, TValue>[]? _items;

    private ValueMap(KeyValuePair<string, TValue>[] sorted) => _items = sorted;

    /// <summary>The empty map.</summary>
    public static ValueMap<TValue> Empty => default;

    /// <inheritdoc/>
    public int Count => _items?.Length ?? 0;

    /// <summary>True if the map has no entries.</summary>
    public bool IsEmpty => Count == 0;

    /// <summary>The keys, sorted.</summary>
    public IEnumerable<string> Keys => Items.Select(item => item.Key);

    /// <summary>The values, in key order.</summary>
    public IEnumerable<TValue> Values => Items.Select(item => item.Value);

    private KeyValuePair<string, TValue>[] Items => _items ?? [];

    /// <summary>Gets the value of an existing key.</summary>
    /// <exception cref="KeyNotFoundException">The key is not in the map.</exception>
    public TValue this[string name] =>
        TryGetValue(name, out var value) ? value : throw new KeyNotFoundException($"no entry '{name}'");

    /// <summary>Creates a map from entries. If a key occurs more than once, the last value wins.</summary>
    public static ValueMap<TValue> Of(IEnumerable<KeyValuePair<string, TValue>> entries)
    {
        KeyValuePair<string, TValue>[] items = [.. entries];
        return new ValueMap<TValue>(IsSorted(items) ? items : Sorted(items));
    }

    // Returns true if the keys are strictly ascending. Most inputs are, so this check usually saves a sort.
    private static bool IsSorted(KeyValuePair<string, TValue>[] items)
    {
        for (var index = 1; index < items.Length; index++)
        {
            if (string.CompareOrdinal(items[index - 1].Key, items[index].Key) >= 0)
            {
                return false;
            }
        }

        return true;
    }

    private static KeyValuePair<string, TValue>[] Sorted(KeyValuePair<string, TValue>[] items)
    {
        var sorted = new SortedDictionary<string, TValue>(StringComparer.Ordinal);
        foreach (var (name, value) in items)
        {
            sorted[name] = value;
        }

        return [.. sorted];
    }

    /// <summary>Looks up a key and returns true if it exists.</summary>
    public bool TryGetValue(string name, [MaybeNullWhen(false)] out TValue value)
    {
        var index = IndexOf(name);
        value = index >= 0 ? Items[index].Value : default;
        return index >= 0;
    }

    /// <summary>Returns the value of a key, or the type's default if the key is not in the map.</summary>
    public TValue? GetValueOrDefault(string name) => TryGetValue(name, out var value) ? value : default;

    /// <summary>Returns true if the key is in the map.</summary>
    public bool ContainsKey(string name) => IndexOf(name) >= 0;

    /// <summary>Returns a copy of the map with an entry added or replaced.</summary>
    public ValueMap<TValue> SetItem(string name, TValue value)
    {
        var index = IndexOf(name);
        if (index >= 0)
        {
            var copy = (KeyValuePair<string, TValue>[])Items.Clone();
            copy[index] = new KeyValuePair<string, TValue>(name, value);
            return new ValueMap<TValue>(copy);
        }

        var at = ~index;
        return new ValueMap<TValue>([.. Items[..at], new KeyValuePair<string, TValue>(name, value), .. Items[at..]]);
    }

    /// <summary>Returns the map without the given key.</summary>
    public ValueMap<TValue> Remove(string name)
    {
        var index = IndexOf(name);
        return index < 0 ? this : new ValueMap<TValue>([.. Items[..index], .. Items[(index + 1)..]]);
    }

    /// <summary>Enumerates the entries in key order.</summary>
    public IEnumerator<KeyValuePair<string, TValue>> GetEnumerator() =>
        ((IEnumerable<KeyValuePair<string, TValue>>)Items).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => Items.GetEnumerator();

    /// <inheritdoc/>
    public bool Equals(ValueMap<TValue> other)
    {
        if (ReferenceEquals(_items, other._items))
        {
            return true;
        }

        if (Count != other.Count)
        {
            return false;
        }

        var comparer = EqualityComparer<TValue>.Default;
        for (var index = 0; index < Count; index++)
        {
            if (!string.Equals(Items[index].Key, other.Items[index].Key, StringComparison.Ordinal)
                || !comparer.Equals(Items[index].Value, other.Items[index].Value))
            {
                return false;
            }
        }

        return true;
    }

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is ValueMap<TValue> other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        var hash = default(HashCode);
        foreach (var (name, value) in Items)
        {
            hash.Add(name, StringComparer.Ordinal);
            hash.Add(value);
        }

        return hash.ToHashCode();
    }

    /// <inheritdoc/>
    public override string ToString() => $"{{{string.Join(", ", Items.Select(item => $"{item.Key}={item.Value}"))}}}";

    /// <summary>Returns true if the maps have equal entries.</summary>
    public static bool operator ==(ValueMap<TValue> left, ValueMap<TValue> right) => left.Equals(right);

    /// <summary>Returns true if the maps differ in any entry.</summary>
    public static bool operator !=(ValueMap<TValue> left, ValueMap<TValue> right) => !left.Equals(right);

    private int IndexOf(string name)
    {
        var items = Items;
        int low = 0, high = items.Length - 1;
        while (low <= high)
        {
            var middle = (low + high) >> 1;
            var order = string.CompareOrdinal(items[middle].Key, name);
            if (order == 0)
            {
                return middle;
            }

            if (order < 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle - 1;
            }
        }

        return ~low;
    }
}

/// <summary>Creates <see cref="ValueMap{TValue}"/> values.</summary>
public static class ValueMap
{
    /// <summary>Creates a map from a sequence, using a key selector and a value selector.</summary>
    public static ValueMap<TValue> ToValueMap<T, TValue>(
        this IEnumerable<T> items, Func<T, string> name, Func<T, TValue> value) =>
        ValueMap<TValue>.Of(items.Select(item => new KeyValuePair<string, TValue>(name(item), value(item))));
}
