using System.Globalization;

namespace Ha.Databases;

/// <summary>Checks the free disk space of a database directory.</summary>
internal static class DiskSpace
{
    /// <summary>The free space below which a disk counts as full: four WAL segments of the default size.</summary>
    public const long MinFreeBytes = 64L << 20;

    /// <summary>Returns a warning if the directory's file system is nearly full, otherwise empty.</summary>
    public static string Warning(ServerAccount account, string path)
    {
        try
        {
            var free = account.Impersonate(() => new DriveInfo(path).AvailableFreeSpace);

            // Report only two coarse levels, so that the message does not change continuously as the disk fills.
            return free >= MinFreeBytes ? "" : string.Create(
                CultureInfo.InvariantCulture,
                $"the disk of {path} is full (less than {(free < MinFreeBytes / 8 ? 8 : 64)} MiB left). Free some space, or writes will fail");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    /// <summary>True if the directory's file system can hold a second copy of the directory's data. A new copy replaces
    /// an interrupted one.</summary>
    /// <param name="isCopied">Selects the top-level entries that a copy would contain.</param>
    public static bool HasRoomForCopy(ServerAccount account, string path, Func<string, bool> isCopied) =>
        account.Impersonate(() => !Directory.Exists(path) || new DriveInfo(path).AvailableFreeSpace - MinFreeBytes
            + SizeOf(Path.Combine(path, DataDirectorySwap.StagingName))
            >= DataDirectorySwap.Entries(path).Where(isCopied).Sum(name => SizeOf(Path.Combine(path, name))));

    /// <summary>Returns the size of an unfinished copy, or 0 while its files are being moved.</summary>
    public static long StagedBytes(ServerAccount account, Func<IReadOnlyList<string>> directories)
    {
        try
        {
            var paths = directories();
            return account.Impersonate(
                () => paths.Sum(path => SizeOf(Path.Combine(path, DataDirectorySwap.StagingName))));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    private static long SizeOf(string path)
    {
        var file = new FileInfo(path);
        return file.LinkTarget is not null ? 0 : file.Exists ? file.Length
            : Directory.Exists(path) ? Directory.GetFileSystemEntries(path).Sum(SizeOf) : 0;
    }
}
