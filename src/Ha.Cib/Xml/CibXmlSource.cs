using System.Xml;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>A pull parser over the elements of untrusted XML, with size limits. It accepts no DTD and no entities
/// except the five predefined ones, and never loads external resources.</summary>
internal sealed class CibXmlSource : IDisposable
{
    /// <summary>The maximum number of characters in a file; twice what 32 nodes with 2,000 resources need.</summary>
    public const int MaxCharacters = 96 * 1024 * 1024;

    /// <summary>The maximum nesting depth of elements. A real CIB is about 12 levels deep.</summary>
    public const int MaxDepth = 64;

    /// <summary>The maximum number of elements in a file.</summary>
    public const int MaxElements = 2_000_000;

    /// <summary>The maximum number of attributes of an element.</summary>
    public const int MaxAttributes = 256;

    /// <summary>The maximum size of a start tag in bytes, which also limits attribute values.</summary>
    public const int MaxTagBytes = 1024 * 1024;

    private readonly XmlReader _reader;
    private readonly IXmlLineInfo _lines;
    private readonly string _file;
    private readonly DiagnosticList _diagnostics;
    private readonly StringPool _pool = new();
    private int _elements;

    /// <summary>Creates a parser for a stream. Disposing the parser leaves the stream open.</summary>
    public CibXmlSource(Stream stream, string file, DiagnosticList diagnostics)
    {
        var bounded = new BoundedXmlStream(stream, MaxTagBytes, MaxAttributes);
        _reader = XmlReader.Create(bounded, new XmlReaderSettings
        {
            DtdProcessing = DtdProcessing.Prohibit,
            XmlResolver = null,
            MaxCharactersInDocument = MaxCharacters,
            IgnoreComments = true,
            IgnoreProcessingInstructions = true,
            IgnoreWhitespace = true,
            CloseInput = false,
        });
        _lines = (IXmlLineInfo)_reader;
        _file = file;
        _diagnostics = diagnostics;
    }

    /// <summary>True if the most recently opened element is self-closing, so that no end tag follows.</summary>
    public bool IsEmpty { get; private set; }

    /// <summary>The depth of the most recently opened element. The root has depth 0.</summary>
    public int Depth { get; private set; }

    /// <inheritdoc/>
    public void Dispose() => _reader.Dispose();

    /// <summary>Reads the start tag of the root element.</summary>
    /// <exception cref="XmlException">The XML is not well-formed or exceeds a limit.</exception>
    public CibElement OpenRoot()
    {
        _reader.MoveToContent();
        return ReadStart();
    }

    /// <summary>Reads the start tag of the next child of the open element at <paramref name="parentDepth"/>.</summary>
    /// <returns>Null after the parent's end tag has been read.</returns>
    /// <exception cref="XmlException">The XML is not well-formed or exceeds a limit.</exception>
    public CibElement? OpenNext(int parentDepth)
    {
        while (_reader.Read())
        {
            switch (_reader.NodeType)
            {
                case XmlNodeType.Element:
                    return ReadStart();
                case XmlNodeType.EndElement when _reader.Depth <= parentDepth:
                    return null;
                case XmlNodeType.Text or XmlNodeType.CDATA:
                    _diagnostics.Warning("HA4002", Here(), "text between elements is not valid in a CIB and is ignored");
                    break;
            }
        }

        return null;
    }

    /// <summary>Reads all descendants of the most recently opened element into it.</summary>
    public CibElement ReadDescendants(CibElement element)
    {
        var left = MaxElements;
        _ = ReadDescendants(element, ref left);
        return element;
    }

    /// <summary>Reads the descendants of the most recently opened element into it, up to a limit.</summary>
    /// <param name="element">The most recently opened element.</param>
    /// <param name="left">The remaining number of elements allowed; decremented for each element read.</param>
    /// <returns>The first element over the limit, at which reading stops; null if everything was read.</returns>
    public CibElement? ReadDescendants(CibElement element, ref int left)
    {
        if (IsEmpty)
        {
            return null;
        }

        var depth = Depth;
        while (OpenNext(depth) is { } child)
        {
            element.Add(child);
            if (--left < 0)
            {
                return child;
            }

            if (ReadDescendants(child, ref left) is { } tooMuch)
            {
                return tooMuch;
            }
        }

        return null;
    }

    /// <summary>Reads to the end of the document.</summary>
    /// <exception cref="XmlException">Something other than comments follows the root element.</exception>
    public void Finish()
    {
        while (_reader.Read())
        {
        }
    }

    private CibElement ReadStart()
    {
        var (line, column) = (_lines.LineNumber, _lines.LinePosition - 1);
        var name = _reader.Name;
        IsEmpty = _reader.IsEmptyElement;
        Depth = _reader.Depth;
        Check(_reader.Depth < MaxDepth, $"the XML cannot be read, because <{name}> is nested more than {MaxDepth} elements deep (the limit)");
        Check(++_elements <= MaxElements, $"the XML cannot be read, because the file has more than {MaxElements} elements (the limit)");

        var attributes = new KeyValuePair<string, string>[_reader.AttributeCount];
        string? id = null;
        for (var index = 0; index < attributes.Length; index++)
        {
            _reader.MoveToAttribute(index);
            var value = _reader.Value;
            attributes[index] = new KeyValuePair<string, string>(_reader.Name, _pool.Intern(value));
            id = _reader.Name == "id" ? value : id;
        }

        _reader.MoveToElement();
        return new CibElement(name, new Origin(_file, line, column) { ElementId = id }) { Attributes = attributes };
    }

    private Position Here() => new(_file, _lines.LineNumber, Math.Max(1, _lines.LinePosition));

    private void Check(bool isWithinBounds, string message)
    {
        if (!isWithinBounds)
        {
            throw new XmlException(message, null, _lines.LineNumber, Math.Max(1, _lines.LinePosition - 1));
        }
    }

    // Deduplicates attribute values, which repeat often in the status section (node names, digests, agents).
    private sealed class StringPool
    {
        private const int Slots = 8192;
        private const int MaxPooledCharacters = 80;
        private readonly string[] _slots = new string[Slots];

        public string Intern(string value)
        {
            if (value.Length > MaxPooledCharacters)
            {
                return value;
            }

            ref var slot = ref _slots[string.GetHashCode(value.AsSpan()) & (Slots - 1)];
            return slot is not null && slot == value ? slot : slot = value;
        }
    }
}
