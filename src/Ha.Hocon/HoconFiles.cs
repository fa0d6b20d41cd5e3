namespace Ha.Hocon;

/// <summary>The source of included files. The parser itself does no file I/O.</summary>
public interface IHoconFiles
{
    /// <summary>Returns the content of a file; null if it does not exist or may not be read.</summary>
    /// <param name="path">The path, relative to the configuration directory.</param>
    /// <param name="timedOutPath">Set to the file's full path if the access timed out, as on a hung network mount;
    /// otherwise empty.</param>
    byte[]? Read(string path, out string timedOutPath);
}

/// <summary>A file source without any files, which disables includes.</summary>
public sealed class NoHoconFiles : IHoconFiles
{
    /// <inheritdoc/>
    public byte[]? Read(string path, out string timedOutPath)
    {
        timedOutPath = "";
        return null;
    }
}

/// <summary>Serves included files from one directory and its subdirectories. A path that leaves the directory through a
/// symbolic link, in any component, is refused.</summary>
public sealed class DirectoryHoconFiles(string directory) : IHoconFiles
{
    /// <summary>The maximum number of symbolic links to follow, the same as the kernel's limit.</summary>
    private const int MaxLinks = 40;

    private readonly SortedSet<string> _worldWritable = new(StringComparer.Ordinal);

    /// <summary>The files that were read and are world-writable.</summary>
    public IReadOnlyCollection<string> WorldWritable => _worldWritable;

    /// <summary>The timeout for reading one file.</summary>
    internal TimeSpan Limit { get; init; } = StatWithTimeout.Limit;

    /// <summary>Reads the file at a path whose symbolic links are already resolved; returns null if it is not a
    /// readable regular file within the size limit.</summary>
    internal Func<string, RegularFile?> Open { get; init; } = static path =>
    {
        _ = RegularFile.ReadWithoutTimeout(path, HoconDocument.MaxBytes, out var file);
        return file;
    };

    /// <inheritdoc/>
    public byte[]? Read(string path, out string timedOutPath)
    {
        // Resolving symbolic links can hang just like reading, so the timeout covers both.
        var full = Path.GetFullPath(Path.Combine(directory, path));
        timedOutPath = StatWithTimeout.Try(full, () => Find(path), out var file, Limit) ? "" : full;
        if (file is not null && (file.Mode & UnixFileMode.OtherWrite) != 0)
        {
            _worldWritable.Add(path);
        }

        return file?.Bytes;
    }

    private RegularFile? Find(string path) =>
        RealPath(Path.GetFullPath(directory)) is { } root
        && RealPath(Path.GetFullPath(Path.Combine(root, path))) is { } real
        && real.StartsWith(root.EndsWith('/') ? root : root + "/", StringComparison.Ordinal)
            ? Open(real) : null;

    // Resolves all symbolic links, like realpath(3). Returns null for a symbolic link loop.
    private static string? RealPath(string path)
    {
        var links = 0;
        var done = "/";
        var rest = new Stack<string>(path.Split('/', StringSplitOptions.RemoveEmptyEntries).Reverse());
        while (rest.TryPop(out var name))
        {
            if (name is ".")
            {
                continue;
            }

            if (name is "..")
            {
                done = Path.GetDirectoryName(done) ?? "/";
                continue;
            }

            var next = Path.Combine(done, name);
            if (new FileInfo(next).LinkTarget is not { } target)
            {
                done = next;
                continue;
            }

            if (++links > MaxLinks)
            {
                return null;
            }

            done = target.StartsWith('/') ? "/" : done;
            foreach (var part in target.Split('/', StringSplitOptions.RemoveEmptyEntries).Reverse())
            {
                rest.Push(part);
            }
        }

        return done;
    }
}
