using Ha.Resources.Linux;

namespace Ha.Databases.Data;

/// <summary>The result of statx(2) for a file. Two paths with the same device and inode number are the same
/// file.</summary>
/// <param name="Device">The device that contains the file.</param>
/// <param name="Inode">The inode number.</param>
/// <param name="Owner">The owner's user ID.</param>
/// <param name="Mode">The file type and permission bits.</param>
internal sealed record FileStatus(ulong Device, ulong Inode, uint Owner, int Mode)
{
    private const int AtFdCwd = -100;
    private const int DoNotFollow = 0x100;
    private const uint BasicMask = 0x7ff;
    private const int KindMask = 0xf000;
    private const int Link = 0xa000;
    private const int WritableByOthers = 0x12;
    private const int MaxLinks = 16;

    /// <summary>True if both refer to the same file.</summary>
    public bool IsSameAs(FileStatus other) => Device == other.Device && Inode == other.Inode;

    /// <summary>Returns the status of a path, or null if it does not exist or is inaccessible.</summary>
    public static FileStatus? Of(string path, bool follow = true)
    {
        unsafe
        {
            // struct statx is 256 bytes and has the same layout on every architecture.
            var answer = stackalloc uint[64];
            return Libc.statx(AtFdCwd, path, follow ? 0 : DoNotFollow, BasicMask, answer) != 0 ? null
                : new FileStatus(
                    ((ulong)answer[34] << 32) | answer[35], *(ulong*)(answer + 8), answer[5],
                    (int)(answer[7] & 0xffff));
        }
    }

    /// <summary>Returns a word that stays the same for a file across renames and reboots, and differs for a copy: its
    /// inode number and, if the file system has one, its creation time. Empty if the file does not exist.</summary>
    public static string IdentityOf(string path)
    {
        const uint birthTime = 0x800;
        unsafe
        {
            var answer = stackalloc uint[64];
            return Libc.statx(AtFdCwd, path, 0, BasicMask | birthTime, answer) != 0 ? ""
                : FormattableString.Invariant($"{*(ulong*)(answer + 8)}")
                    + ((answer[0] & birthTime) == 0 ? "" : FormattableString.Invariant($":{*(long*)(answer + 20)}.{answer[22]}"));
        }
    }

    /// <summary>True if only root can change what this path resolves to: every directory along it is owned by root and
    /// is not writable by group or others.</summary>
    public static bool IsRootControlled(string path) => IsRootControlled(path, MaxLinks);

    private static bool IsRootControlled(string path, int links)
    {
        var names = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        var at = "/";
        for (var index = 0; index < names.Length && IsRootOnly(at); index++)
        {
            var next = Path.Combine(at, names[index]);
            switch (Of(next, follow: false))
            {
                case null:
                    // The rest of the path does not exist, so it cannot contain a planted symlink.
                    return true;
                case { Owner: 0, Mode: var mode } when (mode & KindMask) == Link:
                    return links > 0 && File.ResolveLinkTarget(next, returnFinalTarget: false) is { } target
                        && IsRootControlled(Path.Combine([target.FullName, .. names[(index + 1)..]]), links - 1);
            }

            at = next;
        }

        return IsRootOnly(at);
    }

    private static bool IsRootOnly(string directory) =>
        Of(directory, follow: false) is { Owner: 0, Mode: var mode } && (mode & WritableByOthers) == 0;
}
