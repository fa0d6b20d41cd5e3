using System.Runtime.InteropServices;

namespace Ha.Hocon;

/// <summary>File metadata from statx(2).</summary>
/// <param name="UserId">The owner's user ID.</param>
/// <param name="GroupId">The group ID.</param>
/// <param name="Mode">The permission bits.</param>
/// <param name="Kind">The file type.</param>
/// <param name="Length">The reported size in bytes.</param>
public readonly unsafe partial record struct FileStat(
    uint UserId, uint GroupId, UnixFileMode Mode, FileKind Kind, long Length)
{
    private const int CurrentDirectory = -100; // AT_FDCWD
    private const int NoFollow = 0x100; // AT_SYMLINK_NOFOLLOW
    private const int EmptyPath = 0x1000; // AT_EMPTY_PATH
    private const uint BasicStats = 0x7ff;
    private const int FormatBits = 0xf000;
    private const int PermissionBits = 0xfff;

    /// <summary>Returns the metadata of a path without following a final symbolic link, like lstat.</summary>
    /// <returns>Null if the path does not exist or is not accessible.</returns>
    public static FileStat? Of(string path) => Query(CurrentDirectory, path, NoFollow);

    /// <summary>Returns the metadata of a path, following symbolic links, like stat.</summary>
    /// <returns>Null if the path does not exist or is not accessible.</returns>
    public static FileStat? OfTarget(string path) => Query(CurrentDirectory, path, 0);

    /// <summary>Returns the metadata of an open file descriptor, like fstat.</summary>
    internal static FileStat? Of(int descriptor) => Query(descriptor, "", EmptyPath);

    private static FileStat? Query(int directoryFd, string path, int flags)
    {
        StatxBuffer answer;
        return StatX(directoryFd, path, flags, BasicStats, &answer) != 0
            ? null
            : new FileStat(
                answer.UserId, answer.GroupId, (UnixFileMode)(answer.Mode & PermissionBits),
                (answer.Mode & FormatBits) switch
                {
                    0x8000 => FileKind.File,
                    0x4000 => FileKind.Folder,
                    0xa000 => FileKind.Link,
                    0x1000 => FileKind.Pipe,
                    0xc000 => FileKind.Socket,
                    _ => FileKind.Device,
                },
                (long)Math.Min(answer.Size, long.MaxValue));
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int StatX(int directoryFd, string path, int flags, uint mask, StatxBuffer* answer);

    /// <summary>The needed fields of struct statx, whose layout is the same on all architectures.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct StatxBuffer
    {
        [FieldOffset(20)]
        public uint UserId;

        [FieldOffset(24)]
        public uint GroupId;

        [FieldOffset(28)]
        public ushort Mode;

        [FieldOffset(40)]
        public ulong Size;
    }
}

/// <summary>The type of a file system object.</summary>
public enum FileKind
{
    /// <summary>A regular file (S_IFREG).</summary>
    File,

    /// <summary>A directory (S_IFDIR).</summary>
    Folder,

    /// <summary>A symbolic link (S_IFLNK). Reported only by queries that do not follow links.</summary>
    Link,

    /// <summary>A named pipe (S_IFIFO).</summary>
    Pipe,

    /// <summary>A Unix domain socket (S_IFSOCK).</summary>
    Socket,

    /// <summary>A block or character device.</summary>
    Device,
}
