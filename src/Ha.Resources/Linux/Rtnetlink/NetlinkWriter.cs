using System.Buffers.Binary;

namespace Ha.Resources.Linux.Rtnetlink;

/// <summary>Builds a netlink message whose length is not known in advance. Integers are little-endian, the byte order
/// of the target architecture. Source: netlink(7).</summary>
internal sealed class NetlinkWriter
{
    private readonly List<byte> _bytes = [];

    /// <summary>Starts a message.</summary>
    /// <param name="type">The netlink message type.</param>
    /// <param name="flags">The NLM_F flags.</param>
    public NetlinkWriter(ushort type, ushort flags)
    {
        Number(0);
        _bytes.AddRange(BitConverter.GetBytes(type));
        _bytes.AddRange(BitConverter.GetBytes(flags));
        Number(0);
        Number(0);
    }

    /// <summary>The number of bytes written so far.</summary>
    public int Length => _bytes.Count;

    /// <summary>Appends raw bytes.</summary>
    public void Bytes(params ReadOnlySpan<byte> bytes) => _bytes.AddRange(bytes);

    /// <summary>Appends a 32-bit integer.</summary>
    public void Number(uint number) => _bytes.AddRange(BitConverter.GetBytes(number));

    /// <summary>Appends an attribute with a 32-bit value.</summary>
    public void Put(ushort type, uint number) => Put(type, BitConverter.GetBytes(number));

    /// <summary>Appends an attribute with a raw value.</summary>
    public void Put(ushort type, ReadOnlySpan<byte> value)
    {
        var start = Open(type);
        _bytes.AddRange(value);
        Close(start);
    }

    /// <summary>Starts a nested attribute.</summary>
    /// <returns>The offset to pass to <see cref="Close"/>.</returns>
    public int Open(ushort type)
    {
        var start = Length;
        _bytes.AddRange(BitConverter.GetBytes((ushort)0));
        _bytes.AddRange(BitConverter.GetBytes(type));
        return start;
    }

    /// <summary>Ends the attribute at offset <paramref name="start"/>: fills in its length and pads to a multiple of
    /// four bytes.</summary>
    public void Close(int start)
    {
        var length = BitConverter.GetBytes((ushort)(Length - start));
        (_bytes[start], _bytes[start + 1]) = (length[0], length[1]);
        while (Length % 4 != 0)
        {
            _bytes.Add(0);
        }
    }

    /// <summary>Returns the finished message, with its total length filled in.</summary>
    public byte[] ToArray()
    {
        var message = _bytes.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(message, message.Length);
        return message;
    }
}
