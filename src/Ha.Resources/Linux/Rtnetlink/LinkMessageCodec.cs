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

    /// <summary>The size of a message without attributes.</summary>
    public const int MaxBytes = HeaderBytes + LinkHeaderBytes;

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
    public static byte[] EncodeMacvlan(string name, int parent, ReadOnlySpan<byte> hardware)
    {
        var message = BeginCreate(name);
        message.Put(Address, hardware);
        message.Put(Parent, (uint)parent);
        var info = message.Open(Info);
        message.Put(InfoKind, "macvlan"u8);
        var data = message.Open(InfoData);
        message.Put(MacvlanMode, Private);
        message.Close(data);
        message.Close(info);
        return message.ToArray();
    }

    /// <summary>Encodes a request to create an interface of a kind that needs no settings, such as "dummy".</summary>
    public static byte[] EncodeCreate(string name, string kind)
    {
        var message = BeginCreate(name);
        var info = message.Open(Info);
        message.Put(InfoKind, Encoding.ASCII.GetBytes(kind));
        message.Close(info);
        return message.ToArray();
    }

    /// <summary>Encodes a request to set an interface up or down, without allocating.</summary>
    public static int EncodeSetUp(int device, bool isUp, Span<byte> message) =>
        Encode(message, New, device, isUp ? Up : 0, Up);

    /// <summary>Encodes a request to delete an interface.</summary>
    public static int EncodeDelete(int device, Span<byte> message) => Encode(message, Delete, device, 0, 0);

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

    private static NetlinkWriter BeginCreate(string name)
    {
        Must.Hold(name.Length <= MaxName);
        var message = new NetlinkWriter(New, RequestWithAck | CreateOnly);
        message.Bytes(new byte[LinkHeaderBytes]);
        message.Put(Name, Encoding.ASCII.GetBytes($"{name}\0"));
        return message;
    }

    private static int Encode(Span<byte> message, ushort type, int device, uint state, uint change)
    {
        message[..MaxBytes].Clear();
        BinaryPrimitives.WriteInt32LittleEndian(message, MaxBytes);
        BinaryPrimitives.WriteUInt16LittleEndian(message[4..], type);
        BinaryPrimitives.WriteUInt16LittleEndian(message[6..], RequestWithAck);
        BinaryPrimitives.WriteInt32LittleEndian(message[20..], device);
        BinaryPrimitives.WriteUInt32LittleEndian(message[24..], state);
        BinaryPrimitives.WriteUInt32LittleEndian(message[28..], change);
        return MaxBytes;
    }
}
