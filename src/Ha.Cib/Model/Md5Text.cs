using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace Ha.InformationBase.Model;

/// <summary>Computes the MD5 hashes used as parameter digests. It replaces .NET's MD5 for two reasons. Loading the
/// cryptography library takes a fifth of the time needed to plan a small cluster, and that library refuses MD5 on hosts
/// in FIPS mode.</summary>
/// <remarks>Source: RFC 1321.</remarks>
public static class Md5Text
{
    private const int BlockBytes = 64;
    private const int LengthBytes = 8;

    // The left-rotation amounts: four for each of the four rounds, used cyclically within the round.
    private static ReadOnlySpan<byte> Rotations => [7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21];

    // The integer part of 2^32 * abs(sin(i)) for steps i = 1 to 64, in radians.
    private static readonly uint[] s_sines =
        [.. Enumerable.Range(1, BlockBytes).Select(step => (uint)(Math.Abs(Math.Sin(step)) * (1L << 32)))];

    /// <summary>Returns the hash of the text's UTF-8 encoding as 32 hex digits.</summary>
    public static string Of(string text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        var blocks = (length + LengthBytes) / BlockBytes + 1;
        var bytes = new byte[blocks * BlockBytes];
        Encoding.UTF8.GetBytes(text, bytes);
        bytes[length] = 0x80;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(bytes.Length - LengthBytes), (ulong)length * 8);

        Span<uint> state = [0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476];
        for (var at = 0; at < bytes.Length; at += BlockBytes)
        {
            Mix(state, bytes.AsSpan(at, BlockBytes));
        }

        Span<byte> digest = stackalloc byte[16];
        for (var part = 0; part < state.Length; part++)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(digest[(part * sizeof(uint))..], state[part]);
        }

        return Convert.ToHexStringLower(digest);
    }

    private static void Mix(Span<uint> state, ReadOnlySpan<byte> block)
    {
        var (a, b, c, d) = (state[0], state[1], state[2], state[3]);
        for (var step = 0; step < BlockBytes; step++)
        {
            var (mixed, word) = (step / 16) switch
            {
                0 => ((b & c) | (~b & d), step),
                1 => ((d & b) | (~d & c), (5 * step) + 1),
                2 => (b ^ c ^ d, (3 * step) + 5),
                _ => (c ^ (b | ~d), 7 * step),
            };
            var sum = a + mixed + s_sines[step]
                + BinaryPrimitives.ReadUInt32LittleEndian(block[(word % 16 * sizeof(uint))..]);
            (a, d, c, b) = (d, c, b, b + BitOperations.RotateLeft(sum, Rotations[(step / 16 * 4) + (step % 4)]));
        }

        state[0] += a;
        state[1] += b;
        state[2] += c;
        state[3] += d;
    }
}
