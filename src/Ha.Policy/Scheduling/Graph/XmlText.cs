using System.Buffers;
using System.Globalization;

namespace Ha.Policy.Scheduling.Graph;

/// <summary>A minimal streaming writer for indented XML. The graph of a large cluster has millions of attributes, and a
/// general-purpose writer would take most of the planning time.</summary>
internal sealed class XmlText(TextWriter text)
{
    private const int BufferCharacters = 16 * 1024;
    private const int NumberCharacters = 20;

    private static readonly SearchValues<char> s_special = SearchValues.Create(
        "&<>\"\u0000\u0001\u0002\u0003\u0004\u0005\u0006\u0007\u0008\t\n\u000b\u000c\r\u000e\u000f\u0010\u0011\u0012"
        + "\u0013\u0014\u0015\u0016\u0017\u0018\u0019\u001a\u001b\u001c\u001d\u001e\u001f\ufffe\uffff");

    private readonly char[] _buffer = new char[BufferCharacters];
    private readonly Stack<string> _open = new();
    private int _count;
    private long _flushed;
    private bool _isTagOpen;

    /// <summary>The number of characters written so far.</summary>
    public long Length => _flushed + _count;

    /// <summary>Returns the text written since <see cref="Length"/> had the given value; empty if part of that text has
    /// already been flushed.</summary>
    public ReadOnlySpan<char> Since(long length) =>
        length < _flushed ? default : _buffer.AsSpan(0, _count)[(int)(length - _flushed)..];

    /// <summary>Appends previously generated XML verbatim. The given text must close the pending start tag, because
    /// this writer treats that tag as closed afterwards.</summary>
    public void WriteRaw(string written)
    {
        Put(written);
        _isTagOpen = false;
    }

    /// <summary>Starts an element inside the current one.</summary>
    public void Open(string name)
    {
        FinishTag();
        if (_open.Count > 0)
        {
            BreakLine();
        }

        Put('<');
        Put(name);
        _open.Push(name);
        _isTagOpen = true;
    }

    /// <summary>Ends the current element.</summary>
    public void Close()
    {
        var name = _open.Pop();
        if (_isTagOpen)
        {
            Put(" />");
            _isTagOpen = false;
            return;
        }

        BreakLine();
        Put("</");
        Put(name);
        Put('>');
    }

    /// <summary>Adds an attribute to the current element. Must be called before any child element is added.</summary>
    public void Attribute(string name, string value)
    {
        if (name.Length + value.Length > BufferCharacters / 2 || value.AsSpan().IndexOfAny(s_special) >= 0)
        {
            Begin(name);
            PutEscaped(value);
            Put('"');
            return;
        }

        Reserve(name.Length + value.Length + 4);
        var at = _buffer.AsSpan(_count);
        at[0] = ' ';
        name.CopyTo(at[1..]);
        at = at[(name.Length + 1)..];
        at[0] = '=';
        at[1] = '"';
        value.CopyTo(at[2..]);
        at[value.Length + 2] = '"';
        _count += name.Length + value.Length + 4;
    }

    /// <summary>Adds an attribute with an integer value.</summary>
    public void Attribute(string name, long value)
    {
        Begin(name);
        Reserve(NumberCharacters);
        value.TryFormat(_buffer.AsSpan(_count), out var written, provider: CultureInfo.InvariantCulture);
        _count += written;
        Put('"');
    }

    /// <summary>Writes the buffered text to the underlying writer.</summary>
    public void Flush()
    {
        text.Write(_buffer, 0, _count);
        _flushed += _count;
        _count = 0;
    }

    private void Begin(string name)
    {
        Put(' ');
        Put(name);
        Put("=\"");
    }

    private void FinishTag()
    {
        if (_isTagOpen)
        {
            Put('>');
            _isTagOpen = false;
        }
    }

    private void BreakLine()
    {
        var indent = _open.Count * 2;
        Reserve(indent + 1);
        _buffer[_count] = '\n';
        _buffer.AsSpan(_count + 1, indent).Fill(' ');
        _count += indent + 1;
    }

    private void PutEscaped(string value)
    {
        foreach (var character in value)
        {
            switch (character)
            {
                case '&':
                    Put("&amp;");
                    break;
                case '<':
                    Put("&lt;");
                    break;
                case '>':
                    Put("&gt;");
                    break;
                case '"':
                    Put("&quot;");
                    break;
                case '\t' or '\n' or '\r':
                    Put(character switch { '\t' => "&#x9;", '\n' => "&#xA;", _ => "&#xD;" });
                    break;
                case < ' ' or '\ufffe' or '\uffff':
                    // XML cannot represent these characters, even escaped.
                    Put('\ufffd');
                    break;
                default:
                    Put(character);
                    break;
            }
        }
    }

    private void Put(char character)
    {
        Reserve(1);
        _buffer[_count++] = character;
    }

    private void Put(string part)
    {
        if (part.Length > BufferCharacters / 2)
        {
            Flush();
            text.Write(part);
            _flushed += part.Length;
            return;
        }

        Reserve(part.Length);
        part.CopyTo(_buffer.AsSpan(_count));
        _count += part.Length;
    }

    private void Reserve(int characters)
    {
        if (BufferCharacters - _count < characters)
        {
            Flush();
        }
    }
}
