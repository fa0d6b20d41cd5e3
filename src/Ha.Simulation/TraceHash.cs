using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Ha.Simulation;

/// <summary>A running hash of all timeline events, used to check that two runs of a seed are identical.</summary>
internal sealed class TraceHash
{
    private const int PieceBytes = 64 * 1024;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly byte[] _piece = new byte[PieceBytes];
    private int _length;

    public void Add(TimeSpan at, string host, string text)
    {
        if (Encoding.UTF8.GetMaxByteCount(host.Length + text.Length) + sizeof(long) > PieceBytes - _length)
        {
            Flush();
        }

        BinaryPrimitives.WriteInt64LittleEndian(_piece.AsSpan(_length), at.Ticks);
        _length += sizeof(long);
        _length += Encoding.UTF8.GetBytes(host, _piece.AsSpan(_length));
        _length += Encoding.UTF8.GetBytes(
            text.AsSpan(0, Math.Min(text.Length, PieceBytes / 8)), _piece.AsSpan(_length));
    }

    public override string ToString()
    {
        Flush();
        return Convert.ToHexStringLower(_hash.GetCurrentHash());
    }

    private void Flush()
    {
        _hash.AppendData(_piece, 0, _length);
        _length = 0;
    }
}
