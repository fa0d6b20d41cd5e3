namespace Ha.Databases.Data;

/// <summary>The free space of the fullest file system that holds a database's files.</summary>
/// <param name="Path">A directory of the database on that file system.</param>
public sealed record DiskUse(string Path, long FreeBytes)
{
    /// <summary>The free space below which a disk is nearly full: four WAL segments of the default size.</summary>
    public const long LowBytes = 64L << 20;

    /// <summary>The free space below which a server cannot add a WAL segment or extend a large table.</summary>
    public const long FullBytes = 8L << 20;

    /// <summary>The value for a directory that cannot be examined.</summary>
    public static readonly DiskUse Unknown = new("", long.MaxValue);

    /// <summary>True if writes fail, or are about to.</summary>
    public bool IsFull => FreeBytes < FullBytes;

    /// <summary>A warning if the disk is nearly full, otherwise empty. It has only two levels, so that it does not
    /// change continuously as the disk fills.</summary>
    public string Warning => FreeBytes >= LowBytes ? "" : FormattableString.Invariant(
        $"the disk of {Path} is full (less than {(IsFull ? FullBytes : LowBytes) >> 20} MiB left). Free some space, or writes will fail");
}
