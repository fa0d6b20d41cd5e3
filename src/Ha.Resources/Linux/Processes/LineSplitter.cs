using System.Text;

namespace Ha.Resources.Linux.Processes;

/// <summary>Splits a child process's output into lines and delivers each as soon as it is complete. Overlong lines are
/// truncated.</summary>
/// <param name="line">Receives each line without its newline, and whether it was truncated.</param>
internal sealed class LineSplitter(Action<string, bool> line)
{
    /// <summary>The maximum number of bytes kept per line.</summary>
    public const int MaxBytes = 8 * 1024;

    private readonly MemoryStream _begun = new();
    private bool _isCut;

    /// <summary>Processes the next chunk of output.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        while (bytes.IndexOf((byte)'\n') is >= 0 and var end)
        {
            Keep(bytes[..end]);
            Finish();
            bytes = bytes[(end + 1)..];
        }

        Keep(bytes);
    }

    /// <summary>Delivers the final line if it has no trailing newline.</summary>
    public void Flush()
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
