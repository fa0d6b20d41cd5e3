using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Writes the fields of a message in sequence. Numbers are 8 bytes, big-endian. Strings and byte arrays have a
/// 4-byte length prefix, and lists a 4-byte count.</summary>
internal sealed class WireWriter
{
    private byte[] _bytes = new byte[256];
    private int _length;

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, _length);

    public WireWriter Kind(byte kind)
    {
        Reserve(1)[0] = kind;
        return this;
    }

    public WireWriter Number(long number)
    {
        BinaryPrimitives.WriteInt64BigEndian(Reserve(8), number);
        return this;
    }

    public WireWriter Flag(bool flag) => Kind(flag ? (byte)1 : (byte)0);

    public WireWriter Count(int count)
    {
        BinaryPrimitives.WriteInt32BigEndian(Reserve(4), count);
        return this;
    }

    public WireWriter Text(string text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        Count(length);
        Encoding.UTF8.GetBytes(text, Reserve(length));
        return this;
    }

    public WireWriter Bytes(ReadOnlyMemory<byte> bytes)
    {
        Count(bytes.Length);
        bytes.Span.CopyTo(Reserve(bytes.Length));
        return this;
    }

    public WireWriter List<T>(ValueList<T> items, Action<WireWriter, T> write)
    {
        Count(items.Count);
        foreach (var item in items)
        {
            write(this, item);
        }

        return this;
    }

    private Span<byte> Reserve(int count)
    {
        if (_length + count > _bytes.Length)
        {
            Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, _length + count));
        }

        _length += count;
        return _bytes.AsSpan(_length - count, count);
    }
}

/// <summary>Reads the format of <see cref="WireWriter"/>. After the first error, all reads return empty values and
/// <see cref="Error"/> describes that error.</summary>
internal ref struct WireReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> _left = bytes;

    /// <summary>Reads one item of a list.</summary>
    public delegate T Item<T>(ref WireReader reader);

    /// <summary>The first error; empty if there is none.</summary>
    public string Error { get; private set; } = "";

    public byte Kind() => Take(1) is [var kind] ? kind : (byte)0;

    public long Number() => Take(8) is { Length: 8 } number ? BinaryPrimitives.ReadInt64BigEndian(number) : 0;

    public uint Node()
    {
        var number = Number();
        if (number is < 0 or > uint.MaxValue)
        {
            Fail("invalid node ID");
            return 0;
        }

        return (uint)number;
    }

    public bool Flag()
    {
        var flag = Kind();
        if (flag > 1)
        {
            Fail("invalid boolean");
        }

        return flag == 1;
    }

    public string Text()
    {
        var text = Take(Length());
        if (!Utf8.IsValid(text))
        {
            Fail("invalid UTF-8");
            return "";
        }

        return Encoding.UTF8.GetString(text);
    }

    public ReadOnlyMemory<byte> Bytes() => Take(Length()).ToArray();

    /// <summary>Reads a list.</summary>
    /// <param name="read">Reads one item, which must be at least one byte long.</param>
    public ValueList<T> List<T>(Item<T> read)
    {
        var count = Length();
        var items = new List<T>(Math.Min(count, 1024));
        for (var index = 0; index < count && Error.Length == 0; index++)
        {
            items.Add(read(ref this));
        }

        return Error.Length == 0 ? items.ToValueList() : [];
    }

    /// <summary>Records an error if any bytes remain.</summary>
    public void End()
    {
        if (!_left.IsEmpty)
        {
            Fail("unexpected trailing bytes");
        }
    }

    public void Fail(string error)
    {
        Error = Error.Length == 0 ? error : Error;
        _left = [];
    }

    // Reads a length and checks it against the remaining bytes, so that a false length cannot cause a large allocation.
    private int Length()
    {
        var length = Take(4) is { Length: 4 } bytes ? BinaryPrimitives.ReadInt32BigEndian(bytes) : 0;
        if (length < 0 || length > _left.Length)
        {
            Fail("the cluster message is truncated or corrupt (a field is longer than the rest of the message)");
            return 0;
        }

        return length;
    }

    private ReadOnlySpan<byte> Take(int count)
    {
        if (count > _left.Length)
        {
            Fail("too short");
            return [];
        }

        var taken = _left[..count];
        _left = _left[count..];
        return taken;
    }
}
