using System.Buffers.Binary;
using System.Net;

namespace Ha.Resources.Linux.Rtnetlink;

/// <summary>An rtnetlink message that adds, removes or lists an IP address.</summary>
/// <param name="IsNew">True for RTM_NEWADDR (the address is added, renewed or listed); false for RTM_DELADDR.</param>
/// <param name="Device">The interface index.</param>
/// <param name="Prefix">The prefix length.</param>
/// <param name="LeaseSeconds">The address's valid lifetime in seconds; 0 if it is permanent.</param>
internal sealed record AddressMessage(bool IsNew, int Device, IPAddress Address, int Prefix, uint LeaseSeconds)
{
    /// <summary>IPv6 only: true to leave the prefix route alone (IFA_F_NOPREFIXROUTE). Otherwise the route would
    /// inherit this address's limited lifetime.</summary>
    public bool NoPrefixRoute { get; init; }

    /// <summary>IPv4 only: true if this is a secondary address, because the interface already had an address in the
    /// same subnet.</summary>
    public bool IsSecondary { get; init; }

    /// <summary>IPv4 only: the label of a new address, of at most 15 bytes; empty for none.</summary>
    public string Label { get; init; } = "";

    /// <summary>The metric of the address's prefix route (IFA_RT_PRIORITY); 0 for the default. A renewal must repeat
    /// it.</summary>
    public uint Metric { get; init; }
}

/// <summary>Encodes and decodes rtnetlink address messages, assuming a little-endian host. Sources: rtnetlink(7),
/// netlink(7), linux/if_addr.h.</summary>
internal static class AddressMessageCodec
{
    public const ushort New = 20;
    public const ushort Delete = 21;
    public const ushort List = 22;
    public const ushort RequestWithAck = 5;
    public const ushort CreateOrReplace = 0x500;

    /// <summary>The maximum size of an encoded message.</summary>
    public const int MaxBytes = 128;

    private const ushort RequestOfAll = 0x301;
    private const ushort ErrorMessage = 2;
    private const ushort AddressAttribute = 1;
    private const ushort LocalAttribute = 2;
    private const ushort LabelAttribute = 3;
    private const ushort LeaseAttribute = 6;
    private const ushort FlagsAttribute = 8;
    private const ushort MetricAttribute = 9;
    private const uint Secondary = 0x01;
    private const uint NoDuplicateDetection = 0x02;
    private const uint NoPrefixRoute = 0x200;
    private const uint ForEver = uint.MaxValue;
    private const int HeaderBytes = 16;
    private const int AddressHeaderBytes = 8;
    private const byte Ipv4 = 2;
    private const byte Ipv6 = 10;

    /// <summary>Encodes a request to add or remove an address.</summary>
    /// <returns>The message length in bytes.</returns>
    public static int Encode(AddressMessage request, ushort flags, Span<byte> message)
    {
        var bytes = request.Address.GetAddressBytes();
        var isV6 = bytes.Length == 16;
        message[..MaxBytes].Clear();
        BinaryPrimitives.WriteUInt16LittleEndian(message[4..], request.IsNew ? New : Delete);
        BinaryPrimitives.WriteUInt16LittleEndian(message[6..], flags);
        BinaryPrimitives.WriteUInt32LittleEndian(message[8..], 1);
        message[HeaderBytes] = isV6 ? Ipv6 : Ipv4;
        message[HeaderBytes + 1] = (byte)request.Prefix;
        BinaryPrimitives.WriteInt32LittleEndian(message[(HeaderBytes + 4)..], request.Device);
        var at = Put(message, HeaderBytes + AddressHeaderBytes, LocalAttribute, bytes);
        if (!isV6)
        {
            at = Put(message, at, AddressAttribute, bytes);
        }

        if (request is { IsNew: true, Label.Length: > 0 })
        {
            at = Put(message, at, LabelAttribute, System.Text.Encoding.UTF8.GetBytes($"{request.Label}\0"));
        }

        if (request.IsNew)
        {
            Span<byte> number = stackalloc byte[4];
            BinaryPrimitives.WriteUInt32LittleEndian(
                number,
                !isV6 ? 0 : request.NoPrefixRoute ? NoDuplicateDetection | NoPrefixRoute : NoDuplicateDetection);
            at = Put(message, at, FlagsAttribute, number);
            if (request.Metric > 0)
            {
                BinaryPrimitives.WriteUInt32LittleEndian(number, request.Metric);
                at = Put(message, at, MetricAttribute, number);
            }

            if (request.LeaseSeconds > 0)
            {
                // ifa_cacheinfo holds the preferred lifetime, the valid lifetime and two timestamps. An IPv6 address
                // gets a preferred lifetime of 0, so that the host's outgoing connections never use it as their source
                // and do not break when it moves (RFC 6724, section 5, rule 3).
                Span<byte> lease = stackalloc byte[16];
                lease.Clear();
                BinaryPrimitives.WriteUInt32LittleEndian(lease, isV6 ? 0 : request.LeaseSeconds);
                BinaryPrimitives.WriteUInt32LittleEndian(lease[4..], request.LeaseSeconds);
                at = Put(message, at, LeaseAttribute, lease);
            }
        }

        BinaryPrimitives.WriteUInt32LittleEndian(message, (uint)at);
        return at;
    }

    /// <summary>Decodes an RTM_NEWADDR or RTM_DELADDR message.</summary>
    /// <returns>False, with an error message, for any other or malformed input. Never throws.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> message, out AddressMessage? request, out string error)
    {
        request = null;
        if (message.Length < HeaderBytes + AddressHeaderBytes
            || BinaryPrimitives.ReadUInt32LittleEndian(message) != message.Length)
        {
            error = "the message length is wrong";
            return false;
        }

        var type = BinaryPrimitives.ReadUInt16LittleEndian(message[4..]);
        var size = message[HeaderBytes] switch { Ipv4 => 4, Ipv6 => 16, _ => 0 };
        if (type is not (New or Delete) || size == 0 || message[HeaderBytes + 1] > size * 8)
        {
            error = "the message is not a valid address message";
            return false;
        }

        IPAddress? address = null;
        uint lease = 0, metric = 0;
        uint flags = message[HeaderBytes + 2];
        for (var at = HeaderBytes + AddressHeaderBytes; at < message.Length;)
        {
            var length = message.Length - at < 4 ? 0 : BinaryPrimitives.ReadUInt16LittleEndian(message[at..]);
            if (length < 4 || length > message.Length - at)
            {
                error = "an attribute is longer than the message";
                return false;
            }

            var value = message.Slice(at + 4, length - 4);
            switch (BinaryPrimitives.ReadUInt16LittleEndian(message[(at + 2)..]))
            {
                case LocalAttribute when value.Length == size:
                case AddressAttribute when value.Length == size && address is null:
                    address = new IPAddress(value);
                    break;
                case LeaseAttribute when value.Length == 16:
                    lease = BinaryPrimitives.ReadUInt32LittleEndian(value[4..]);
                    lease = lease == ForEver ? 0 : lease;
                    break;
                case FlagsAttribute when value.Length == 4:
                    flags = BinaryPrimitives.ReadUInt32LittleEndian(value);
                    break;
                case MetricAttribute when value.Length == 4:
                    metric = BinaryPrimitives.ReadUInt32LittleEndian(value);
                    break;
            }

            at += (length + 3) & ~3;
        }

        error = address is null ? "the message contains no address" : "";
        request = address is null
            ? null
            : new AddressMessage(
                type == New, BinaryPrimitives.ReadInt32LittleEndian(message[(HeaderBytes + 4)..]), address,
                message[HeaderBytes + 1], lease)
            {
                // For IPv6, the same flag bit means a temporary address instead.
                IsSecondary = size == 4 && (flags & Secondary) != 0,
                NoPrefixRoute = size == 16 && (flags & NoPrefixRoute) != 0,
                Metric = metric,
            };
        return request is not null;
    }

    /// <summary>Decodes the kernel's acknowledgment (NLMSG_ERROR) into 0 or an errno value.</summary>
    /// <returns>False if the message is not a valid acknowledgment.</returns>
    public static bool TryDecodeAnswer(ReadOnlySpan<byte> message, out int code)
    {
        code = 0;
        if (message.Length < HeaderBytes + 4 || BinaryPrimitives.ReadUInt16LittleEndian(message[4..]) != ErrorMessage)
        {
            return false;
        }

        // The kernel sends a negated errno. int.MinValue is rejected because it cannot be negated.
        var number = BinaryPrimitives.ReadInt32LittleEndian(message[HeaderBytes..]);
        code = number > 0 || number == int.MinValue ? 0 : -number;
        return number <= 0 && number != int.MinValue;
    }

    /// <summary>Encodes a request to dump all addresses of the host.</summary>
    /// <returns>The message length in bytes.</returns>
    public static int EncodeList(Span<byte> message)
    {
        const int Length = HeaderBytes + AddressHeaderBytes;
        message[..Length].Clear();
        BinaryPrimitives.WriteUInt32LittleEndian(message, Length);
        BinaryPrimitives.WriteUInt16LittleEndian(message[4..], List);
        BinaryPrimitives.WriteUInt16LittleEndian(message[6..], RequestOfAll);
        return Length;
    }

    private static int Put(Span<byte> message, int at, ushort type, ReadOnlySpan<byte> value)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(message[at..], (ushort)(4 + value.Length));
        BinaryPrimitives.WriteUInt16LittleEndian(message[(at + 2)..], type);
        value.CopyTo(message[(at + 4)..]);
        return at + ((4 + value.Length + 3) & ~3);
    }
}
