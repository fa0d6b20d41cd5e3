using System.Buffers.Binary;
using Ha.Resources.Agents.Vip;

namespace Ha.Resources.Linux.Rtnetlink;

/// <summary>A kernel notification that an address was added or removed. It is an allocation-free counterpart of
/// <see cref="AddressMessage"/>.</summary>
/// <param name="IsNew">True if the address was added or renewed; false if it was removed.</param>
/// <param name="Device">The interface index.</param>
internal readonly record struct AddressNotice(bool IsNew, int Device, VrrpAddress Address, int PrefixLength);

/// <summary>Decodes the kernel's address notifications. Source: rtnetlink(7).</summary>
internal static class AddressNoticeCodec
{
    private const int HeaderBytes = 24;
    private const ushort AddressAttribute = 1;
    private const ushort LocalAttribute = 2;

    /// <summary>Decodes one notification.</summary>
    /// <returns>False for any other or malformed message. Never throws or allocates.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> message, out AddressNotice notice)
    {
        notice = default;
        if (message.Length < HeaderBytes)
        {
            return false;
        }

        var type = BinaryPrimitives.ReadUInt16LittleEndian(message[4..]);
        var size = message[16] switch { 2 => 4, 10 => 16, _ => 0 };
        if (type is not (AddressMessageCodec.New or AddressMessageCodec.Delete) || size == 0)
        {
            return false;
        }

        var isFound = false;
        VrrpAddress address = default;
        for (var at = HeaderBytes; at + 4 <= message.Length;)
        {
            var length = BinaryPrimitives.ReadUInt16LittleEndian(message[at..]);
            if (length < 4 || length > message.Length - at)
            {
                return false;
            }

            var kind = BinaryPrimitives.ReadUInt16LittleEndian(message[(at + 2)..]);
            if (length == 4 + size && (kind == LocalAttribute || (kind == AddressAttribute && !isFound)))
            {
                address = VrrpAddress.Read(message.Slice(at + 4, size));
                isFound = true;
            }

            at += (length + 3) & ~3;
        }

        notice = new AddressNotice(
            type == AddressMessageCodec.New, BinaryPrimitives.ReadInt32LittleEndian(message[20..]), address,
                message[17]);
        return isFound;
    }
}
