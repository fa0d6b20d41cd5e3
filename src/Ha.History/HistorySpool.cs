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
    private string New => database + ".new";

    /// <summary>The path of the spool file whose items are being flushed to the database.</summary>
    public string Taken => database + ".taken";

    /// <summary>True if the spool is large enough to need an immediate flush.</summary>
    public bool IsLarge => new FileInfo(New) is { Exists: true, Length: > MaxBytes / 8 };

    /// <summary>True if no items are waiting to be flushed.</summary>
    public bool IsEmpty => !File.Exists(New) && !File.Exists(Taken);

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

        Directory.CreateDirectory(Path.GetDirectoryName(New) ?? "/");
        lock (_gate)
        {
            using var file = new FileStream(New, new FileStreamOptions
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
                throw new IOException($"{New} has reached {MaxBytes / 1024 / 1024} MB");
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

    /// <summary>Renames the file of new items to <see cref="Taken"/> for flushing, unless the file of an earlier flush
    /// is still there.</summary>
    public void Take()
    {
        lock (_gate)
        {
            if (!File.Exists(Taken) && File.Exists(New))
            {
                File.Move(New, Taken);
            }
        }
    }

    /// <summary>Deletes <see cref="Taken"/> after a successful flush.</summary>
    public void Drop()
    {
        lock (_gate)
        {
            File.Delete(Taken);
        }
    }

    /// <summary>Discards all spooled items.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            File.Delete(Taken);
            File.Delete(New);
        }
    }

    /// <summary>Returns the spooled items of a stream, in the order written.</summary>
    public IReadOnlyList<HistoryItem> Read(string stream)
    {
        lock (_gate)
        {
            return [.. Read(Taken, stream), .. Read(New, stream)];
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
