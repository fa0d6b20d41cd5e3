using System.Text;

namespace Ha.Resources.Linux.Processes;

/// <summary>Bytes of a child as lines, each as soon as it is whole. What is too long of one is left out.</summary>
/// <param name="line">Takes a line, without its end, and whether something of it is missing.</param>
internal sealed class LineSplitter(Action<string, bool> line)
{
    /// <summary>Bytes of a line that are kept.</summary>
    public const int MaxBytes = 8 * 1024;

    private readonly MemoryStream _begun = new();
    private bool _isCut;

    /// <summary>More bytes.</summary>
    public void Take(ReadOnlySpan<byte> bytes)
    {
        while (bytes.IndexOf((byte)'\n') is >= 0 and var end)
        {
            Keep(bytes[..end]);
            Finish();
            bytes = bytes[(end + 1)..];
        }

        Keep(bytes);
    }

    /// <summary>There is no more: what has no line end is a line, too.</summary>
    public void End()
    {
        if (_begun.Length > 0)
        {
            Finish();
        }
    }

    private void Keep(ReadOnlySpan<byte> bytes)
    {
        var fits = Math.Min(bytes.Length, MaxBytes - (int)_begun.Length);
        _begun.Write(bytes[..fits]);
        _isCut |= fits < bytes.Length;
    }

    private void Finish()
    {
        line(Encoding.UTF8.GetString(_begun.GetBuffer(), 0, (int)_begun.Length), _isCut);
        _begun.SetLength(0);
        _isCut = false;
    }
}
