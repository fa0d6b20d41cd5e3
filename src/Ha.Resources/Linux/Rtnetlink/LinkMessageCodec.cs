using System.Buffers.Binary;
using System.Text;

namespace Ha.Resources.Linux.Rtnetlink;

/// <summary>The state of a network interface, from an rtnetlink message.</summary>
/// <param name="IsGone">True if the interface was deleted.</param>
/// <param name="Device">The interface index.</param>
/// <param name="IsUp">True if it is administratively up (IFF_UP).</param>
/// <param name="HasCarrier">True if it is operationally up (IFF_RUNNING).</param>
internal readonly record struct LinkState(bool IsGone, int Device, bool IsUp, bool HasCarrier);

/// <summary>Encodes and decodes rtnetlink link messages, assuming a little-endian host. Sources: rtnetlink(7),
/// linux/if_link.h.</summary>
internal static class LinkMessageCodec
{
    public const ushort New = 16;
    public const ushort Delete = 17;

    /// <summary>The maximum size of an encoded message.</summary>
    public const int MaxBytes = 256;

    /// <summary>The maximum length of an interface name.</summary>
    public const int MaxName = 15;

    private const ushort RequestWithAck = 5;
    private const ushort CreateOnly = 0x600;
    private const int HeaderBytes = 16;
    private const int LinkHeaderBytes = 16;
    private const uint Up = 1;
    private const uint Running = 0x40;
    private const ushort Address = 1;
    private const ushort Name = 3;
    private const ushort Parent = 5;
    private const ushort Info = 18;
    private const ushort InfoKind = 1;
    private const ushort InfoData = 2;
    private const ushort MacvlanMode = 1;

    // MACVLAN_MODE_PRIVATE: macvlan interfaces on the same parent do not receive each other's traffic. keepalived uses
    // the same mode.
    private const uint Private = 1;

    /// <summary>Encodes a request to create a macvlan interface with the given MAC address on a parent interface. The
    /// new interface is initially down.</summary>
    /// <returns>The message length in bytes.</returns>
    public static int EncodeMacvlan(string name, int parent, ReadOnlySpan<byte> hardware, Span<byte> message)
    {
        Must.Hold(name.Length <= MaxName);
        var at = Begin(message, New, RequestWithAck | CreateOnly, 0, 0, 0);
        Span<byte> text = stackalloc byte[MaxName + 1];
        text.Clear();
        var length = Encoding.ASCII.GetBytes(name, text);
        Span<byte> number = stackalloc byte[4];
        at = Put(message, at, Name, text[..(length + 1)]);
        at = Put(message, at, Address, hardware);
        BinaryPrimitives.WriteInt32LittleEndian(number, parent);
        at = Put(message, at, Parent, number);
        var info = at;
        at = Put(message, at, Info, []);
        at = Put(message, at, InfoKind, "macvlan"u8);
        var data = at;
        at = Put(message, at, InfoData, []);
        BinaryPrimitives.WriteUInt32LittleEndian(number, Private);
        at = Put(message, at, MacvlanMode, number);
        BinaryPrimitives.WriteUInt16LittleEndian(message[data..], (ushort)(at - data));
        BinaryPrimitives.WriteUInt16LittleEndian(message[info..], (ushort)(at - info));
        return End(message, at);
    }

    /// <summary>Encodes a request to create an interface of a kind that needs no settings, such as "dummy".</summary>
    /// <returns>The message length in bytes.</returns>
    public static int EncodeCreate(string name, string kind, Span<byte> message)
    {
        Must.Hold(name.Length <= MaxName);
        var info = Put(
            message, Begin(message, New, RequestWithAck | CreateOnly, 0, 0, 0), Name,
            Encoding.ASCII.GetBytes($"{name}\0"));
        var at = Put(message, Put(message, info, Info, []), InfoKind, Encoding.ASCII.GetBytes(kind));
        BinaryPrimitives.WriteUInt16LittleEndian(message[info..], (ushort)(at - info));
        return End(message, at);
    }

    /// <summary>Encodes a request to set an interface up or down.</summary>
    public static int EncodeSetUp(int device, bool isUp, Span<byte> message) =>
        End(message, Begin(message, New, RequestWithAck, device, isUp ? Up : 0, Up));

    /// <summary>Encodes a request to delete an interface.</summary>
    public static int EncodeDelete(int device, Span<byte> message) =>
        End(message, Begin(message, Delete, RequestWithAck, device, 0, 0));

    /// <summary>Decodes an RTM_NEWLINK or RTM_DELLINK message.</summary>
    /// <returns>False for any other message. Never throws or allocates.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> message, out LinkState state)
    {
        state = default;
        if (message.Length < HeaderBytes + LinkHeaderBytes)
        {
            return false;
        }

        var type = BinaryPrimitives.ReadUInt16LittleEndian(message[4..]);
        if (type is not (New or Delete))
        {
            return false;
        }

        var flags = BinaryPrimitives.ReadUInt32LittleEndian(message[24..]);
        state = new LinkState(
            type == Delete, BinaryPrimitives.ReadInt32LittleEndian(message[20..]), (flags & Up) != 0,
            (flags & Running) != 0);
        return true;
    }

    private static int Begin(Span<byte> message, ushort type, ushort flags, int device, uint state, uint change)
    {
        message[..MaxBytes].Clear();
        BinaryPrimitives.WriteUInt16LittleEndian(message[4..], type);
        BinaryPrimitives.WriteUInt16LittleEndian(message[6..], flags);
        BinaryPrimitives.WriteInt32LittleEndian(message[20..], device);
        BinaryPrimitives.WriteUInt32LittleEndian(message[24..], state);
        BinaryPrimitives.WriteUInt32LittleEndian(message[28..], change);
        return HeaderBytes + LinkHeaderBytes;
    }

    private static int End(Span<byte> message, int length)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(message, (uint)length);
        return length;
    }

    private static int Put(Span<byte> message, int at, ushort type, ReadOnlySpan<byte> value)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(message[at..], (ushort)(4 + value.Length));
        BinaryPrimitives.WriteUInt16LittleEndian(message[(at + 2)..], type);
        value.CopyTo(message[(at + 4)..]);
        return at + ((4 + value.Length + 3) & ~3);
    }
}
