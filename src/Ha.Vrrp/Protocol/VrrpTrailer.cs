using System.Buffers.Binary;
using System.Security.Cryptography;
using Ha.Resources.Agents.Vip;

namespace Ha.Vrrp.Protocol;

/// <summary>How a router uses the HMAC trailer. The intermediate modes allow enabling it one host at a time.</summary>
public enum VrrpTrailerMode
{
    /// <summary>No trailer is sent, and received trailers are ignored.</summary>
    Off,

    /// <summary>No trailer is sent. A received trailer must be valid, but advertisements without one are accepted. This
    /// is the first step of a rollout.</summary>
    ReceiveOnly,

    /// <summary>A trailer is sent. A received trailer must be valid, but advertisements without one are accepted. This
    /// is the second step of a rollout.</summary>
    Permissive,

    /// <summary>A trailer is sent, and only advertisements with a valid trailer are accepted.</summary>
    Enforce,
}

/// <summary>The result of checking an HMAC trailer.</summary>
public enum VrrpTrailerError
{
    /// <summary>The trailer is valid.</summary>
    None,

    /// <summary>The advertisement has no trailer.</summary>
    Missing,

    /// <summary>The trailer is not 28 bytes long, has an unknown type, or has nonzero reserved bytes.</summary>
    Malformed,

    /// <summary>The timestamp is outside the allowed window.</summary>
    Stale,

    /// <summary>No key with the trailer's key ID is configured.</summary>
    UnknownKey,

    /// <summary>The HMAC does not match.</summary>
    Wrong,

    /// <summary>The sequence number is not greater than the last one, which indicates a replay.</summary>
    Replayed,
}

/// <summary>An HMAC key of a virtual router.</summary>
/// <param name="Id">The key ID in the trailer.</param>
/// <param name="Secret">The key, at least 16 bytes long.</param>
public sealed record VrrpTrailerKey(byte Id, byte[] Secret);

/// <summary>The 28-byte HMAC trailer that follows a VRRP message and authenticates its sender.</summary>
/// <remarks>
/// <para>Layout: type, key ID, two zero bytes, a 64-bit sequence number (Unix seconds, 1/65536 s and a counter), and
/// the first half of an HMAC-SHA256. The HMAC covers a 20-byte prefix (family, version, VRID, zero, source address),
/// the message, and the trailer with its HMAC field zeroed.</para>
/// <para>Sources: the expired Internet-Draft draft-cassen-vrrp-auth-hmac, and the packets that keepalived 2.4
/// sends.</para>
/// </remarks>
public static class VrrpTrailer
{
    /// <summary>The length of a trailer.</summary>
    public const int Bytes = 28;

    /// <summary>The value of the trailer's type field.</summary>
    public const byte Type = 1;

    private const int HmacBytes = 16;
    private const int HmacOffset = Bytes - HmacBytes;
    private const int BoundBytes = 20;

    /// <summary>Returns a sender's next sequence number: the current time, or the last number plus one if the clock has
    /// not advanced. The sequence therefore keeps increasing across restarts as long as the clock does.</summary>
    /// <param name="last">The last sequence number; 0 for none.</param>
    /// <param name="utcNs">The Unix time in nanoseconds.</param>
    public static ulong NextSequence(ulong last, long utcNs)
    {
        var seconds = (ulong)(utcNs / 1_000_000_000);
        var part = (ulong)(utcNs % 1_000_000_000) * 65536 / 1_000_000_000;
        var clock = (seconds << 32) | (part << 16);
        return (long)(clock - last) > 0 ? clock : last + 1;
    }

    /// <summary>Appends a trailer to a message.</summary>
    /// <param name="packet">The message, followed by room for the trailer.</param>
    /// <param name="messageBytes">The length of the message.</param>
    /// <param name="source">The sender's address.</param>
    /// <param name="key">The signing key.</param>
    /// <param name="sequence">A number greater than all that were sent before.</param>
    /// <returns>The combined length of message and trailer; 0 if there is no room.</returns>
    public static int Append(
        Span<byte> packet, int messageBytes, VrrpAddress source, VrrpTrailerKey key, ulong sequence)
    {
        if (packet.Length < messageBytes + Bytes)
        {
            return 0;
        }

        var trailer = packet.Slice(messageBytes, Bytes);
        trailer.Clear();
        trailer[0] = Type;
        trailer[1] = key.Id;
        BinaryPrimitives.WriteUInt64BigEndian(trailer[4..], sequence);
        Span<byte> sum = stackalloc byte[HmacBytes];
        ComputeHmac(packet[..messageBytes], trailer, source, key, sum);
        sum.CopyTo(trailer[HmacOffset..]);
        return messageBytes + Bytes;
    }

    /// <summary>Verifies the trailer of a message. The cheap checks run before the HMAC is computed.</summary>
    /// <param name="packet">The message and the bytes that follow it.</param>
    /// <param name="advert">The decoded message.</param>
    /// <param name="source">The sender's address.</param>
    /// <param name="keys">The configured keys.</param>
    /// <param name="lastSequence">The last valid sequence number from this sender; 0 for none.</param>
    /// <param name="utcNs">The Unix time in nanoseconds.</param>
    /// <param name="windowSeconds">The allowed clock difference to the sender; 0 disables this check.</param>
    /// <param name="sequence">The trailer's sequence number if it is valid, otherwise
    /// <paramref name="lastSequence"/>.</param>
    public static VrrpTrailerError Check(
        ReadOnlySpan<byte> packet, in VrrpAdvert advert, VrrpAddress source, ReadOnlySpan<VrrpTrailerKey> keys,
        ulong lastSequence, long utcNs, int windowSeconds, out ulong sequence)
    {
        sequence = lastSequence;
        if (advert.TrailingBytes == 0)
        {
            return VrrpTrailerError.Missing;
        }

        var trailer = packet[advert.MessageBytes..];
        if (trailer.Length != Bytes || trailer[0] != Type || trailer[2] != 0 || trailer[3] != 0)
        {
            return VrrpTrailerError.Malformed;
        }

        var sent = BinaryPrimitives.ReadUInt64BigEndian(trailer[4..]);
        var late = (int)((uint)(utcNs / 1_000_000_000) - (uint)(sent >> 32));
        if (windowSeconds > 0 && (late > windowSeconds || late < -windowSeconds))
        {
            return VrrpTrailerError.Stale;
        }

        if (KeyOf(keys, trailer[1]) is not { } key)
        {
            return VrrpTrailerError.UnknownKey;
        }

        Span<byte> sum = stackalloc byte[HmacBytes];
        ComputeHmac(packet[..advert.MessageBytes], trailer, source, key, sum);
        if (!CryptographicOperations.FixedTimeEquals(sum, trailer[HmacOffset..]))
        {
            return VrrpTrailerError.Wrong;
        }

        if (lastSequence != 0 && (long)(sent - lastSequence) <= 0)
        {
            return VrrpTrailerError.Replayed;
        }

        sequence = sent;
        return VrrpTrailerError.None;
    }

    private static VrrpTrailerKey? KeyOf(ReadOnlySpan<VrrpTrailerKey> keys, byte id)
    {
        foreach (var key in keys)
        {
            if (key.Id == id)
            {
                return key;
            }
        }

        return null;
    }

    private static void ComputeHmac(
        ReadOnlySpan<byte> message, ReadOnlySpan<byte> trailer, VrrpAddress source, VrrpTrailerKey key, Span<byte> sum)
    {
        Span<byte> text = stackalloc byte[BoundBytes + VrrpCodec.MaxMessageBytes + Bytes];
        text = text[..(BoundBytes + message.Length + Bytes)];
        text.Clear();
        text[0] = (byte)(source.IsIpv6 ? 6 : 4);
        text[1] = (byte)(message[0] >> 4);
        text[2] = message[1];
        source.Write(text[4..]);
        message.CopyTo(text[BoundBytes..]);
        trailer[..HmacOffset].CopyTo(text[(BoundBytes + message.Length)..]);
        Span<byte> whole = stackalloc byte[HMACSHA256.HashSizeInBytes];
        _ = HMACSHA256.HashData(key.Secret, text, whole);
        whole[..HmacBytes].CopyTo(sum);
    }
}
