using System.Buffers.Binary;

namespace Ha.Resources.Linux.Rtnetlink;

/// <summary>The netlink messages that list and destroy TCP sockets. Source: sock_diag(7), linux/inet_diag.h.</summary>
internal static class SocketDiagnosis
{
    public const int Protocol = 4;
    public const ushort List = 20;
    public const ushort Destroy = 21;
    public const ushort ForAll = 0x301;
    public const ushort WithAnswer = 0x5;
    public const byte Ipv4 = 2;
    public const byte Ipv6 = 10;
    public const byte Tcp = 6;
    public const uint Established = 1 << 1;
    public const uint EstablishedOrConnecting = Established | (1 << 2);
    public const uint Listening = 1 << 10;

    // The size of inet_diag_sockid, which holds the ports, the addresses, the interface and a unique socket cookie.
    public const int IdBytes = 48;
    public const int IdInRequest = 24;
    public const int ExtensionsInRequest = 18;
    public const int IdInAnswer = 20;
    public const int SendQueueInAnswer = 76;
    public const int InodeInAnswer = 84;

    /// <summary>Returns the payload of an answer's attribute; empty if it has none of that type.</summary>
    public static ReadOnlySpan<byte> AttributeOf(ReadOnlySpan<byte> answer, int type)
    {
        var at = InodeInAnswer + sizeof(uint);
        while (at + 4 <= answer.Length && BinaryPrimitives.ReadUInt16LittleEndian(answer[at..]) is >= 4 and var length
            && at + length <= answer.Length)
        {
            if (BinaryPrimitives.ReadUInt16LittleEndian(answer[(at + 2)..]) == type)
            {
                return answer[(at + 4)..(at + length)];
            }

            at += (length + 3) & ~3;
        }

        return [];
    }

    public static byte[] Request(
        ushort type, ushort flags, byte family, ReadOnlySpan<byte> id, uint states = EstablishedOrConnecting)
    {
        var message = new byte[IdInRequest + IdBytes];
        BinaryPrimitives.WriteInt32LittleEndian(message, message.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(message.AsSpan(4), type);
        BinaryPrimitives.WriteUInt16LittleEndian(message.AsSpan(6), flags);
        (message[16], message[17]) = (family, Tcp);
        BinaryPrimitives.WriteUInt32LittleEndian(message.AsSpan(20), states);
        id.CopyTo(message.AsSpan(IdInRequest));
        return message;
    }
}
