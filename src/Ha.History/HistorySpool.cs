using System.Text;

namespace Ha.History;

/// <summary>Buffers history items in files until they are flushed to the database. Each line holds a stream name, a
/// format and the item's JSON.</summary>
/// <param name="database">The path of the database file. The spool files are stored next to it.</param>
internal sealed class HistorySpool(string database)
{
    /// <summary>The maximum size of the spool file. Appends fail until it is flushed.</summary>
    public const long MaxBytes = 16 * 1024 * 1024;

    private const UnixFileMode Own = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    // Serializes reads with renames, so that a reader neither misses an item nor sees it twice.
    private readonly Lock _gate = new();

    /// <summary>Returns the name under which the spool stores the items of a history stream that were fetched from
    /// other nodes. The name keeps them apart from this node's own items.</summary>
    public static string BackfillStreamOf(string stream) => $"told/{stream}";

    /// <summary>The path of the spool file to which new items are appended.</summary>
    private string AppendPath => database + ".new";

    /// <summary>The path of the spool file whose items are being flushed to the database.</summary>
    public string FlushPath => database + ".taken";

    /// <summary>True if the spool is large enough to need an immediate flush.</summary>
    public bool IsLarge => new FileInfo(AppendPath) is { Exists: true, Length: > MaxBytes / 3 };

    /// <summary>True if no items are waiting to be flushed.</summary>
    public bool IsEmpty => !File.Exists(AppendPath) && !File.Exists(FlushPath);

    /// <summary>Appends items without fsync, so that the history does not compete for the disk with the replicated
    /// log.</summary>
    /// <exception cref="IOException">The spool cannot be written right now.</exception>
    public void Append(string stream, IReadOnlyList<HistoryItem> items)
    {
        using var bytes = new MemoryStream();
        foreach (var item in items)
        {
            bytes.Write(Encoding.UTF8.GetBytes($"{stream} {ItemCodec.FormatOf(item)} "));
            bytes.Write(ItemCodec.Encode(item));
            bytes.WriteByte((byte)'\n');
        }

        Directory.CreateDirectory(Path.GetDirectoryName(AppendPath) ?? "/");
        lock (_gate)
        {
            using var file = new FileStream(AppendPath, new FileStreamOptions
            {
                Mode = FileMode.OpenOrCreate,
                Access = FileAccess.ReadWrite,
                Share = FileShare.ReadWrite,
                BufferSize = 0,
                UnixCreateMode = Own,
            });
            var length = file.Length;
            if (length + bytes.Length > MaxBytes)
            {
                throw new IOException($"the buffer file {AppendPath} is full, with {MaxBytes / 1024 / 1024} MB of events that have not yet been saved to the history database");
            }

            try
            {
                file.Position = length;
                bytes.WriteTo(file);
            }
            catch (IOException)
            {
                // Remove the partially written line.
                file.SetLength(length);
                throw;
            }
        }
    }

    /// <summary>Renames the file of new items to <see cref="FlushPath"/> for flushing, unless the file of an earlier
    /// flush is still there.</summary>
    public void BeginFlush()
    {
        lock (_gate)
        {
            if (!File.Exists(FlushPath) && File.Exists(AppendPath))
            {
                File.Move(AppendPath, FlushPath);
            }
        }
    }

    /// <summary>Deletes <see cref="FlushPath"/> after a successful flush.</summary>
    public void CompleteFlush()
    {
        lock (_gate)
        {
            File.Delete(FlushPath);
        }
    }

    /// <summary>Discards all spooled items.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            File.Delete(FlushPath);
            File.Delete(AppendPath);
        }
    }

    /// <summary>Returns the spooled items of a stream, in the order written.</summary>
    public IReadOnlyList<HistoryItem> Read(string stream)
    {
        lock (_gate)
        {
            return [.. Read(FlushPath, stream), .. Read(AppendPath, stream)];
        }
    }

    /// <summary>Returns the items of a stream in one spool file.</summary>
    public static IEnumerable<HistoryItem> Read(string path, string stream)
    {
        if (!File.Exists(path))
        {
            yield break;
        }

        var start = $"{stream} ";
        foreach (var line in File.ReadLines(path).Where(line => line.StartsWith(start, StringComparison.Ordinal)))
        {
            var form = line.IndexOf(' ', start.Length);
            if (form > 0 && ItemCodec.Decode(line[start.Length..form], Encoding.UTF8.GetBytes(line[(form + 1)..]))
                is { } item)
            {
                yield return item;
            }
        }
    }
}
