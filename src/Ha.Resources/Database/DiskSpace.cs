using System.Globalization;

namespace Ha.Resources.Database;

/// <summary>Checks the free disk space of a database directory.</summary>
internal static class DiskSpace
{
    /// <summary>Returns a warning if the directory's file system has less than the given free space, otherwise
    /// empty.</summary>
    public static string Warning(ServerAccount account, string path, long leastBytes)
    {
        try
        {
            var free = account.Impersonate(() => new DriveInfo(path).AvailableFreeSpace);

            // Report only two coarse levels, so that the message does not change continuously as the disk fills.
            return free >= leastBytes ? "" : string.Create(
                CultureInfo.InvariantCulture,
                $"the disk of {path} is full (less than {(free < leastBytes / 8 ? 8 : 64)} MiB left): make room, or writes fail");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
