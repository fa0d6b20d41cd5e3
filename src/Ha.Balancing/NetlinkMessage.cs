using System.Buffers.Binary;
using System.Text;
using Ha.Resources.Linux.Rtnetlink;

namespace Ha.Balancing;

/// <summary>Encodes and decodes the netlink messages of load balancers, assuming a little-endian host. Sources:
/// netlink(7), linux/netfilter/nfnetlink.h.</summary>
internal static class NetlinkMessage
{
    /// <summary>NETLINK_NETFILTER.</summary>
    public const int Netfilter = 12;

    public const ushort Request = 1;
    public const ushort RequestWithAck = 5;
    public const ushort RequestOfAll = 0x301;
    public const ushort Nested = 0x8000;
    public const int HeaderBytes = 16;

    /// <summary>The offset of the attributes in a netfilter message.</summary>
    public const int NetfilterBytes = HeaderBytes + 4;

    /// <summary>ENOENT.</summary>
    public const int Absent = 2;

    private const int MaxAttempts = 5;

    /// <summary>Returns AF_INET6 or AF_INET.</summary>
    public static byte FamilyOf(bool isIpv6) => isIpv6 ? (byte)10 : (byte)2;

    /// <summary>Returns a message with sequence number 1, which is that of a new socket's first request.</summary>
    public static byte[] Of(int type, ushort flags, ReadOnlySpan<byte> body)
    {
        var message = new byte[HeaderBytes + body.Length];
        BinaryPrimitives.WriteInt32LittleEndian(message, message.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(message.AsSpan(4), (ushort)type);
        BinaryPrimitives.WriteUInt16LittleEndian(message.AsSpan(6), flags);
        message[8] = 1;
        body.CopyTo(message.AsSpan(HeaderBytes));
        return message;
    }

    public static byte[] Attribute(int type, ReadOnlySpan<byte> value)
    {
        var attribute = new byte[(4 + value.Length + 3) & ~3];
        BinaryPrimitives.WriteUInt16LittleEndian(attribute, (ushort)(4 + value.Length));
        BinaryPrimitives.WriteUInt16LittleEndian(attribute.AsSpan(2), (ushort)type);
        value.CopyTo(attribute.AsSpan(4));
        return attribute;
    }

    public static byte[] Attribute(int type, string text) => Attribute(type, Encoding.ASCII.GetBytes($"{text}\0"));

    /// <summary>Returns the value of the first attribute of a type; empty if there is none.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> attributes, int type)
    {
        while (attributes.Length >= 4
            && BinaryPrimitives.ReadUInt16LittleEndian(attributes) is >= 4 and var length
            && length <= attributes.Length)
        {
            if ((BinaryPrimitives.ReadUInt16LittleEndian(attributes[2..]) & 0x3fff) == type)
            {
                return attributes[4..length];
            }

            attributes = attributes[Math.Min(attributes.Length, (length + 3) & ~3)..];
        }

        return [];
    }

    public static string Text(ReadOnlySpan<byte> attributes, int type) =>
        Encoding.ASCII.GetString(Find(attributes, type)).TrimEnd('\0');

    /// <summary>Lists netfilter objects.</summary>
    /// <param name="type">The message type.</param>
    /// <param name="isIpv6">The family.</param>
    /// <param name="filter">The attributes of the request.</param>
    /// <param name="read">Converts an object's attributes; it returns null to skip the object.</param>
    /// <param name="error">0, or an errno value if the list is incomplete.</param>
    public static List<T> List<T>(
        int type, bool isIpv6, byte[] filter, Func<ReadOnlySpan<byte>, T?> read, out int error)
        where T : class
    {
        var found = new List<T>();
        var attempts = 0;
        do
        {
            found.Clear();
            using var socket = new NetlinkSocket(protocol: Netfilter);
            error = socket.Dump(Of(type, RequestOfAll, [FamilyOf(isIpv6), 0, 0, 0, .. filter]), (message, _) =>
            {
                if (message.Length >= NetfilterBytes && read(message[NetfilterBytes..]) is { } item)
                {
                    found.Add(item);
                }
            });
        }
        while (error == NetlinkSocket.Interrupted && ++attempts < MaxAttempts);
        return found;
    }
}
