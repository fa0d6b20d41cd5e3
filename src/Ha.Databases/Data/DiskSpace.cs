using System.Runtime.InteropServices;
using Ha.Databases.Server;
using Ha.Resources.Linux;
using Microsoft.Win32.SafeHandles;

namespace Ha.Databases.Data;

/// <summary>Checks the free disk space of a database directory.</summary>
internal static class DiskSpace
{
    // EIO, ENOSPC, EROFS and EDQUOT. Other errors, as from a file system without O_TMPFILE, say nothing about writes.
    private static readonly int[] s_writeErrors = [5, 28, 30, 122];

    // O_TMPFILE | O_CLOEXEC | O_WRONLY. O_TMPFILE includes O_DIRECTORY, which differs between architectures.
    private static readonly int s_unnamedFile =
        0x480001 | (RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 0x10000 : 0x4000);

    private static readonly byte[] s_block = new byte[4096];

    /// <summary>Returns the free space of the fullest file system among those of the directories.</summary>
    public static DiskUse Of(ServerAccount account, params IEnumerable<string> paths) =>
        paths.Select(path => OfOne(account, path)).MinBy(disk => disk.FreeBytes) ?? DiskUse.Unknown;

    /// <summary>Writes one block to a new file, which has no name, so that no backup sees it. Returns why that failed,
    /// or empty.</summary>
    public static string TestWrite(ServerAccount account, string directory) => account.Impersonate(() =>
    {
        var descriptor = Libc.open(directory, s_unnamedFile, (int)UnixFileMode.UserWrite);
        var error = descriptor < 0 ? Marshal.GetLastPInvokeError() : WriteAndClose(descriptor);
        return s_writeErrors.Contains(error) ? $"a write to {directory} fails ({Marshal.GetPInvokeErrorMessage(error)})" : "";
    });

    /// <summary>True if the directory's file system can hold a second copy of the directory's data. A new copy replaces
    /// an interrupted one.</summary>
    /// <param name="isCopied">Selects the top-level entries that a copy would contain.</param>
    public static bool HasRoomForCopy(ServerAccount account, string path, Func<string, bool> isCopied) =>
        account.Impersonate(() => !Directory.Exists(path) || new DriveInfo(path).AvailableFreeSpace - DiskUse.LowBytes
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

    private static DiskUse OfOne(ServerAccount account, string path)
    {
        try
        {
            return new DiskUse(path, account.Impersonate(() => new DriveInfo(path).AvailableFreeSpace));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return DiskUse.Unknown;
        }
    }

    // Returns the errno, which .NET puts into HResult, or 0.
    private static int WriteAndClose(int descriptor)
    {
        using var file = new SafeFileHandle(descriptor, ownsHandle: true);
        try
        {
            RandomAccess.Write(file, s_block, 0);
            return 0;
        }
        catch (IOException e)
        {
            return e.HResult;
        }
    }

    private static long SizeOf(string path)
    {
        var file = new FileInfo(path);
        return file.LinkTarget is not null ? 0 : file.Exists ? file.Length
            : Directory.Exists(path) ? Directory.GetFileSystemEntries(path).Sum(SizeOf) : 0;
    }
}
