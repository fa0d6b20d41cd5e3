using System.Buffers.Binary;

namespace Ha.Vrrp.Network;

/// <summary>Writes a message of netlink whose length is not known before. Numbers have their low byte first, as on this
/// kind of machine. Source: netlink(7).</summary>
internal sealed class NetlinkWriter
{
    private readonly List<byte> _bytes = [];

    /// <summary>Begins one.</summary>
    /// <param name="type">Its type.</param>
    /// <param name="flags">NLM_F flags.</param>
    public NetlinkWriter(ushort type, ushort flags)
    {
        Number(0);
        _bytes.AddRange(BitConverter.GetBytes(type));
        _bytes.AddRange(BitConverter.GetBytes(flags));
        Number(0);
        Number(0);
    }

    /// <summary>How long it is by now.</summary>
    public int Length => _bytes.Count;

    /// <summary>Adds bytes as they are.</summary>
    public void Bytes(params ReadOnlySpan<byte> bytes) => _bytes.AddRange(bytes);

    /// <summary>Adds a number of four bytes.</summary>
    public void Number(uint number) => _bytes.AddRange(BitConverter.GetBytes(number));

    /// <summary>Adds an attribute that is a number.</summary>
    public void Put(ushort type, uint number) => Put(type, BitConverter.GetBytes(number));

    /// <summary>Adds an attribute.</summary>
    public void Put(ushort type, ReadOnlySpan<byte> value)
    {
        var start = Open(type);
        _bytes.AddRange(value);
        Close(start);
    }

    /// <summary>Begins an attribute that holds others.</summary>
    /// <returns>What <see cref="Close"/> wants.</returns>
    public int Open(ushort type)
    {
        var start = Length;
        _bytes.AddRange(BitConverter.GetBytes((ushort)0));
        _bytes.AddRange(BitConverter.GetBytes(type));
        return start;
    }

    /// <summary>Ends what began at <paramref name="start"/>: its length stands first, and what follows begins at a multiple
    /// of four.</summary>
    public void Close(int start)
    {
        var length = BitConverter.GetBytes((ushort)(Length - start));
        (_bytes[start], _bytes[start + 1]) = (length[0], length[1]);
        while (Length % 4 != 0)
        {
            _bytes.Add(0);
        }
    }

    /// <summary>The whole message.</summary>
    public byte[] ToArray()
    {
        var message = _bytes.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(message, message.Length);
        return message;
    }
}
