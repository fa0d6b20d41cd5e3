using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;

namespace Ha.Resources.Linux.Processes;

/// <summary>A pipe to or from a child process, with a bounded buffer of the data read from it. Closing an end twice is
/// safe.</summary>
internal sealed unsafe class Pipe
{
    private const int ReadBytes = 16 * 1024;

    private readonly MemoryStream _first = new();
    private readonly Queue<byte> _last = new();
    private readonly int _half;
    private readonly LineSplitter? _lines;
    private int _readEnd;
    private int _writeEnd;

    /// <summary>Creates the pipe.</summary>
    /// <param name="kept">The number of bytes to keep, half from the start of the data and half from its end. The rest
    /// is read and discarded.</param>
    /// <param name="lines">Receives all data as it arrives; may be null.</param>
    public Pipe(int kept, LineSplitter? lines = null)
    {
        _lines = lines;
        _half = kept / 2;
        var ends = stackalloc int[2];
        if (Libc.pipe2(ends, NativeProcess.CloseOnExec) != 0)
        {
            throw new IOException($"cannot create a pipe: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}");
        }

        (_readEnd, _writeEnd) = (ends[0], ends[1]);
    }

    /// <summary>The file descriptor of the read end; -1 once closed.</summary>
    public int ReadEnd => _readEnd;

    /// <summary>The file descriptor of the write end; -1 once closed.</summary>
    public int WriteEnd => _writeEnd;

    /// <summary>True if some of the data was discarded.</summary>
    public bool IsTruncated { get; private set; }

    /// <summary>Reads all available data without blocking.</summary>
    [SkipLocalsInit]
    public void Drain(bool isReady)
    {
        var buffer = stackalloc byte[ReadBytes];
        while (isReady && _readEnd >= 0)
        {
            var entry = new NativeProcess.PollEntry { Descriptor = _readEnd, Events = NativeProcess.PollIn };
            if (Libc.poll(&entry, 1, 0) <= 0)
            {
                return;
            }

            var count = Libc.read(_readEnd, buffer, ReadBytes);
            if (count <= 0)
            {
                CloseRead();
                return;
            }

            Keep(new ReadOnlySpan<byte>(buffer, (int)count));
            _lines?.Append(new ReadOnlySpan<byte>(buffer, (int)count));
        }
    }

    /// <summary>Returns the data read so far as text, with the middle omitted if it was too long.</summary>
    public string Text()
    {
        if (!IsTruncated)
        {
            return Encoding.UTF8.GetString([.. _first.ToArray(), .. _last]);
        }

        var text = Encoding.UTF8.GetString(_first.GetBuffer(), 0, (int)_first.Length);
        return $"{text}\n[...]\n{Encoding.UTF8.GetString([.. _last])}";
    }

    public void CloseRead() => Close(ref _readEnd);

    public void CloseWrite() => Close(ref _writeEnd);

    public void Close()
    {
        CloseRead();
        CloseWrite();
    }

    // Keeps both the start and the end of the output: the start identifies the agent, and the end explains a failure.
    private void Keep(ReadOnlySpan<byte> bytes)
    {
        var room = _half - (int)_first.Length;
        var fits = Math.Min(room, bytes.Length);
        _first.Write(bytes[..fits]);
        IsTruncated |= bytes.Length - fits > _half;
        foreach (var item in bytes[Math.Max(fits, bytes.Length - _half)..])
        {
            if (_last.Count == _half)
            {
                IsTruncated = true;
                _last.Dequeue();
            }

            _last.Enqueue(item);
        }
    }

    private static void Close(ref int descriptor)
    {
        if (descriptor >= 0)
        {
            _ = Libc.close(descriptor);
            descriptor = -1;
        }
    }
}

/// <summary>A null-terminated array of UTF-8 strings in native memory, as needed for argv and envp.</summary>
internal sealed unsafe class NativeStrings : IDisposable
{
    private readonly List<nint> _texts = [];
    private readonly nint _vector;

    public NativeStrings(IEnumerable<string> texts)
    {
        foreach (var text in texts)
        {
            _texts.Add(Marshal.StringToCoTaskMemUTF8(text));
        }

        _vector = Marshal.AllocCoTaskMem((_texts.Count + 1) * sizeof(nint));
        for (var index = 0; index < _texts.Count; index++)
        {
            Vector[index] = (byte*)_texts[index];
        }

        Vector[_texts.Count] = null;
    }

    public byte** Vector => (byte**)_vector;

    public void Dispose()
    {
        foreach (var text in _texts)
        {
            Marshal.FreeCoTaskMem(text);
        }

        Marshal.FreeCoTaskMem(_vector);
    }
}
