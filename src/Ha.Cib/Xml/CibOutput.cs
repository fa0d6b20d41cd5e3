using System.Globalization;
using System.Text;
using System.Xml;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>A fluent writer for CIB XML that keeps element IDs valid and unique.</summary>
internal sealed class CibOutput : IDisposable
{
    private readonly XmlWriter _writer;
    private readonly HashSet<string> _ids = new(StringComparer.Ordinal);
    private readonly HashSet<string> _reserved = new(StringComparer.Ordinal);

    /// <summary>Creates a writer that appends to <paramref name="text"/>.</summary>
    public CibOutput(StringBuilder text, CibDialect dialect)
    {
        Dialect = dialect;
        _writer = XmlWriter.Create(text, new XmlWriterSettings
        {
            Indent = true,
            IndentChars = "  ",
            NewLineChars = "\n",
            OmitXmlDeclaration = true,
        });
    }

    /// <summary>The Pacemaker version that the output targets.</summary>
    public CibDialect Dialect { get; }

    public bool IsForPacemaker21 => Dialect is CibDialect.Pacemaker21 or CibDialect.DrbdHandler;

    /// <inheritdoc/>
    public void Dispose() => _writer.Dispose();

    /// <summary>Starts an element, which <see cref="Close"/> ends.</summary>
    public CibOutput Open(string name)
    {
        _writer.WriteStartElement(name);
        return this;
    }

    /// <summary>Starts an element with a unique ID: <paramref name="wanted"/>, or a variant of it if that is taken or
    /// not a valid XML ID.</summary>
    public CibOutput Open(string name, string wanted) => Open(name).Text("id", UniqueId(wanted, IsNamedByUser(name)));

    /// <summary>Keeps IDs free for the elements that users have named. Otherwise the operation monitor of the resource
    /// db would take the ID of a resource db-monitor.</summary>
    public void Reserve(IEnumerable<string> ids) => _reserved.UnionWith(ids);

    /// <summary>True for an element whose ID is its name in the configuration.</summary>
    public static bool IsNamedByUser(string element) => ResourceXml.IsResource(element)
        || element is "tag" or "alert"
        || (element.StartsWith("rsc_", StringComparison.Ordinal) && element != "rsc_expression");

    /// <summary>Ends the innermost open element.</summary>
    public void Close() => _writer.WriteEndElement();

    /// <summary>Writes an attribute, unless the value is null.</summary>
    public CibOutput Text(string name, string? value)
    {
        if (value is not null)
        {
            _writer.WriteAttributeString(name, Printable(value));
        }

        return this;
    }

    /// <summary>Writes a role attribute.</summary>
    public CibOutput Role(string name, string? value) => Text(name, (Dialect, value) switch
    {
        (CibDialect.AsWritten, _) or (_, null) => value,
        (CibDialect.DrbdHandler, "Promoted") => "Master",
        (CibDialect.DrbdHandler, "Unpromoted") => "Slave",
        (CibDialect.DrbdHandler, _) => value,
        _ => CurrentRole(value),
    });

    /// <summary>Returns the current name of a role.</summary>
    public static string CurrentRole(string role) =>
        role.ToLowerInvariant() switch { "master" => "Promoted", "slave" => "Unpromoted", _ => role };

    /// <summary>Writes an attribute, unless the value is empty.</summary>
    public CibOutput NonEmpty(string name, string value) => Text(name, value.Length == 0 ? null : value);

    /// <summary>Writes a boolean attribute, unless the value is null.</summary>
    public CibOutput Flag(string name, bool? value) =>
        Text(name, value is null ? null : value.Value ? "true" : "false");

    public CibOutput Number(string name, long value) => Text(name, value.ToString(CultureInfo.InvariantCulture));

    /// <summary>Writes a numeric attribute, unless the value is zero.</summary>
    public CibOutput Positive(string name, long value) => value == 0 ? this : Number(name, value);

    /// <summary>Writes all attributes in the map, except the excluded ones and those with invalid XML names.</summary>
    public CibOutput All(ValueMap<string> attributes, params ReadOnlySpan<string> excluded)
    {
        foreach (var (name, value) in attributes)
        {
            if (!excluded.Contains(name) && IsName(name))
            {
                Text(name, value);
            }
        }

        return this;
    }

    /// <summary>Formats a duration in seconds if it is a whole number of seconds, and otherwise in
    /// milliseconds.</summary>
    public static string Show(TimeSpan length) => length == TimeSpan.Zero ? "0s"
        : length.Ticks % TimeSpan.TicksPerSecond == 0
            ? $"{(long)length.TotalSeconds}s"
            : $"{(long)length.TotalMilliseconds}ms";

    private string UniqueId(string wanted, bool mayBeReserved)
    {
        var cleaned = Cleaned(wanted);
        var id = cleaned;
        for (var number = 2; (!mayBeReserved && _reserved.Contains(id)) || !_ids.Add(id); number++)
        {
            id = $"{cleaned}-{number}";
        }

        return id;
    }

    // An XML ID must be a valid NCName. Invalid characters become dashes, and an invalid start gets the prefix "id-".
    public static string Cleaned(string wanted)
    {
        var text = new StringBuilder(wanted);
        for (var index = 0; index < text.Length; index++)
        {
            if (!XmlConvert.IsNCNameChar(text[index]))
            {
                text[index] = '-';
            }
        }

        return text.Length > 0 && XmlConvert.IsStartNCNameChar(text[0]) ? text.ToString() : $"id-{text}";
    }

    private static bool IsName(string name) =>
        name.Length > 0 && XmlConvert.IsStartNCNameChar(name[0]) && name.All(XmlConvert.IsNCNameChar);

    // Replaces control characters with "?". XML does not allow them, even as character references.
    public static string Printable(string value)
    {
        for (var index = 0; index < value.Length; index++)
        {
            var isPair = index + 1 < value.Length && XmlConvert.IsXmlSurrogatePair(value[index + 1], value[index]);
            if (!isPair && !XmlConvert.IsXmlChar(value[index]))
            {
                return string.Concat(value.EnumerateRunes().Select(rune =>
                    rune.Value < ' ' && rune.Value is not ('\t' or '\n' or '\r') || rune.Value is 0xFFFE or 0xFFFF
                        ? "?"
                        : rune.ToString()));
            }

            index += isPair ? 1 : 0;
        }

        return value;
    }
}
