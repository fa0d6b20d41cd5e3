using System.Text;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>The fast path for lrm_resource elements: parses one resource's operation history on a node directly from
/// bytes, using <see cref="PlainEntryReader"/> for the entries. Anything unusual falls back to normal element
/// parsing.</summary>
internal sealed class PlainHistoryReader(AsciiPool texts, PlainEntryReader entryReader)
{
    private readonly List<HistoryEntry> _entries = [];
    private AgentName _agent = new("", null, "");

    private static ReadOnlySpan<byte> End => "</lrm_resource>"u8;

    /// <summary>The bytes that every lrm_resource element starts with.</summary>
    public static ReadOnlySpan<byte> Prefix => "<lrm_resource "u8;

    /// <summary>The position just after the most recently parsed history.</summary>
    public ParserPosition Place { get; private set; }

    /// <summary>The number of entries in the most recently parsed history.</summary>
    public int Count => _entries.Count;

    /// <summary>Parses the history that starts at <paramref name="place"/>.</summary>
    /// <param name="text">The input, which may be incomplete or contain unsupported syntax.</param>
    /// <param name="file">The file name to use in source positions.</param>
    /// <param name="place">The position of the start tag.</param>
    /// <returns>Null if the history needs normal element parsing.</returns>
    public ResourceHistory? TryRead(ReadOnlySpan<byte> text, string file, ParserPosition place)
    {
        if (!TryStart(text[place.At..], out var id, out var agent, out var length))
        {
            return null;
        }

        var origin = new Origin(file, place.Line, place.Column) { ElementId = id };
        _entries.Clear();
        place = place.After(length);
        while (true)
        {
            place = place.Skip(text);
            var rest = text[place.At..];
            if (rest.StartsWith(End))
            {
                Place = place.After(End.Length);
                return new ResourceHistory
                {
                    ResourceId = id,
                    Agent = agent,
                    Entries = new ValueList<HistoryEntry>([.. _entries]),
                    Origin = origin,
                };
            }

            if (!rest.StartsWith(PlainEntryReader.Prefix)
                || entryReader.TryRead(rest, new Origin(file, place.Line, place.Column), out length) is not { } entry)
            {
                return null;
            }

            _entries.Add(entry);
            place = place.After(length);
        }
    }

    // Parses the start tag. Accepts only the four usual attributes, each at most once.
    private bool TryStart(ReadOnlySpan<byte> text, out string id, out AgentName agent, out int length)
    {
        length = Prefix.Length - 1;
        string? name = null, kind = null, provider = null, type = null;
        while (true)
        {
            var rest = text[length..];
            var isNew = rest switch
            {
                _ when TryValue(rest, " id=\""u8, out var value) => Take(ref name, value, ref length, 6),
                _ when TryValue(rest, " class=\""u8, out var value) => Take(ref kind, value, ref length, 9),
                _ when TryValue(rest, " provider=\""u8, out var value) => Take(ref provider, value, ref length, 12),
                _ when TryValue(rest, " type=\""u8, out var value) => Take(ref type, value, ref length, 8),
                _ => false,
            };
            if (isNew)
            {
                continue;
            }

            id = name ?? "";
            agent = Agent(kind ?? "", provider, type ?? "");
            length++;
            return !rest.IsEmpty && rest[0] == '>' && id.Length > 0;
        }
    }

    private static bool TryValue(ReadOnlySpan<byte> text, ReadOnlySpan<byte> name, out ReadOnlySpan<byte> value)
    {
        value = default;
        if (!text.StartsWith(name))
        {
            return false;
        }

        var rest = text[name.Length..];
        var end = rest.IndexOfAny(PlainXmlSource.EndOfValue);
        value = end < 0 ? default : rest[..end];
        return end >= 0 && rest[end] == '"';
    }

    // Stores an attribute value and adds the attribute's size to "length". Returns false if the attribute was already
    // set. The last parameter counts the bytes around the value: the leading space, the name, the equals sign and the
    // quotes.
    private bool Take(ref string? into, ReadOnlySpan<byte> value, ref int length, int syntaxBytes)
    {
        if (into is not null)
        {
            return false;
        }

        into = texts.Intern(value);
        length += value.Length + syntaxBytes;
        return true;
    }

    private AgentName Agent(string kind, string? provider, string type)
    {
        if (_agent.Type != type || _agent.Class != kind || _agent.Provider != provider)
        {
            _agent = new AgentName(kind, provider, type);
        }

        return _agent;
    }
}

/// <summary>A position in the input of the fast XML parser.</summary>
/// <param name="At">The offset of the next byte.</param>
/// <param name="Line">The 1-based line number.</param>
/// <param name="LineStart">The offset of the first byte of that line.</param>
internal readonly record struct ParserPosition(int At, int Line, int LineStart)
{
    /// <summary>The 1-based column.</summary>
    public int Column => At - LineStart + 1;

    /// <summary>Returns the position the given number of bytes further along the same line.</summary>
    public ParserPosition After(int bytes) => this with { At = At + bytes };

    /// <summary>Returns the position after any spaces, tabs and newlines.</summary>
    public ParserPosition Skip(ReadOnlySpan<byte> text)
    {
        var (at, line, lineStart) = this;
        for (; at < text.Length && text[at] is (byte)' ' or (byte)'\n' or (byte)'\t'; at++)
        {
            if (text[at] == '\n')
            {
                line++;
                lineStart = at + 1;
            }
        }

        return new ParserPosition(at, line, lineStart);
    }
}
