namespace Ha.Hocon;

/// <summary>A HOCON value after merging and substitution, with its source position.</summary>
public abstract class HoconValue
{
    private protected HoconValue(Position at) => At = at;

    /// <summary>The source position of the value.</summary>
    public Position At { get; }

    /// <summary>The approximate size of this value, which counts toward <see cref="HoconResolver.MaxExpandedLength"/>.
    /// Each value, including nested ones, counts as 16 plus the length of its text. Shared values count once for each
    /// use.</summary>
    internal long Weight { get; private protected init; }

    /// <summary>The value's type as a phrase for messages, such as "a list".</summary>
    public abstract string Kind { get; }
}

/// <summary>A HOCON string, number, boolean or null, stored as its source text.</summary>
public sealed class HoconScalar : HoconValue
{
    internal HoconScalar(Position at, string text, bool isQuoted)
        : base(at)
    {
        Text = text;
        Weight = text.Length + 16;
        IsQuoted = isQuoted;
    }

    /// <summary>The text of the value. Numbers are kept exactly as written (0600, 1.10).</summary>
    public string Text { get; }

    /// <summary>True if the value was quoted or concatenated. It is then a string, even if it looks like a number or a
    /// boolean.</summary>
    public bool IsQuoted { get; }

    /// <summary>True for the unquoted literal null.</summary>
    public bool IsNull => !IsQuoted && Text == "null";

    /// <summary>True for the unquoted literals true and false.</summary>
    public bool IsBoolean => !IsQuoted && Text is ("true" or "false");

    /// <summary>True for an unquoted JSON number.</summary>
    public bool IsNumber => !IsQuoted && IsNumberText(Text);

    /// <inheritdoc/>
    public override string Kind => IsNull ? "null" : IsBoolean ? "a boolean" : IsNumber ? "a number" : "text";

    internal static bool IsNumberText(string text)
    {
        var index = text.StartsWith('-') ? 1 : 0;
        var whole = Digits(text, index);
        index += whole;
        if (index < text.Length && text[index] == '.')
        {
            var fraction = Digits(text, index + 1);
            if (fraction == 0)
            {
                return false;
            }

            index += 1 + fraction;
        }

        if (index < text.Length && text[index] is ('e' or 'E'))
        {
            index += index + 1 < text.Length && text[index + 1] is ('+' or '-') ? 2 : 1;
            var exponent = Digits(text, index);
            if (exponent == 0)
            {
                return false;
            }

            index += exponent;
        }

        return whole > 0 && index == text.Length;
    }

    private static int Digits(string text, int from)
    {
        var end = from;
        while (end < text.Length && char.IsAsciiDigit(text[end]))
        {
            end++;
        }

        return end - from;
    }
}

/// <summary>A resolved HOCON list, written as [a, b] in the source.</summary>
public sealed class HoconArray : HoconValue
{
    internal HoconArray(Position at, IReadOnlyList<HoconValue> items)
        : base(at)
    {
        Items = items;
        Weight = items.Aggregate(16L, (sum, item) => Math.Min(sum + item.Weight, int.MaxValue));
    }

    /// <summary>The elements of the list, in source order.</summary>
    public IReadOnlyList<HoconValue> Items { get; }

    /// <inheritdoc/>
    public override string Kind => "a list";
}

/// <summary>A resolved HOCON object, in which duplicate keys are already merged, so that each field name is
/// unique.</summary>
public sealed class HoconObject : HoconValue
{
    private readonly Dictionary<string, HoconField> _byName;

    internal HoconObject(Position at, IReadOnlyList<HoconField> fields)
        : base(at)
    {
        Fields = fields;
        Weight = fields.Aggregate(16L, (sum, field) => Math.Min(sum + field.Value.Weight, int.MaxValue));
        _byName = fields.ToDictionary(field => field.Name, StringComparer.Ordinal);
    }

    /// <summary>The fields, in order of first appearance.</summary>
    public IReadOnlyList<HoconField> Fields { get; }

    /// <inheritdoc/>
    public override string Kind => "an object";

    /// <summary>Returns a field's value; null if the field does not exist.</summary>
    public HoconValue? Get(string name) => _byName.GetValueOrDefault(name)?.Value;
}

/// <summary>A field of a HOCON object.</summary>
/// <param name="Name">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="At">The position of the key's last occurrence.</param>
/// <param name="Files">The files in which the key occurs, in order.</param>
public sealed record HoconField(string Name, HoconValue Value, Position At, IReadOnlyList<string> Files);
