using Ha.InformationBase.Model;

namespace Ha.Resources.Linux.Dbus;

/// <summary>A D-Bus value. Source: D-Bus specification, "Type system".</summary>
internal closed record DbusValue
{
    /// <summary>The type signature of this value.</summary>
    public abstract string Signature { get; }

    /// <summary>A value of a fixed-size type.</summary>
    /// <param name="Type">The type code: y, b, n, q, i, u, x, t, d or h.</param>
    /// <param name="Bits">The raw bits, without sign extension.</param>
    public sealed record Number(char Type, ulong Bits) : DbusValue
    {
        /// <inheritdoc/>
        public override string Signature => Type.ToString();
    }

    /// <summary>A value of a string-like type.</summary>
    /// <param name="Type">The type code: s (string), o (object path) or g (signature).</param>
    /// <param name="Value">The text, which must not contain a NUL character.</param>
    public sealed record Text(char Type, string Value) : DbusValue
    {
        /// <inheritdoc/>
        public override string Signature => Type.ToString();
    }

    /// <summary>An array, whose elements all have the same type.</summary>
    public sealed record Array(string ElementType, ValueList<DbusValue> Items) : DbusValue
    {
        /// <inheritdoc/>
        public override string Signature => "a" + ElementType;
    }

    /// <summary>A struct, whose fields may have different types.</summary>
    public sealed record Structure(ValueList<DbusValue> Fields) : DbusValue
    {
        /// <inheritdoc/>
        public override string Signature => $"({string.Concat(Fields.Select(item => item.Signature))})";
    }

    /// <summary>A dictionary entry, which is valid only as an array element.</summary>
    public sealed record Entry(DbusValue Key, DbusValue Content) : DbusValue
    {
        /// <inheritdoc/>
        public override string Signature => $"{{{Key.Signature}{Content.Signature}}}";
    }

    /// <summary>A variant: a value that carries its own type signature.</summary>
    public sealed record Variant(DbusValue Content) : DbusValue
    {
        /// <inheritdoc/>
        public override string Signature => "v";
    }

    /// <summary>Creates a string value.</summary>
    public static DbusValue Of(string text) => new Text('s', text);

    /// <summary>Creates a boolean value.</summary>
    public static DbusValue Of(bool value) => new Number('b', value ? 1u : 0u);

    /// <summary>Creates an unsigned 32-bit value.</summary>
    public static DbusValue Of(uint value) => new Number('u', value);

    /// <summary>Creates an object path value.</summary>
    public static DbusValue PathOf(string path) => new Text('o', path);

    /// <summary>Returns this value with any enclosing variants removed.</summary>
    public DbusValue Unwrap() => this is Variant variant ? variant.Content.Unwrap() : this;
}
