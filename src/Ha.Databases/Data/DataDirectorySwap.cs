using System.Runtime.InteropServices;
using Ha.Resources.Linux;

namespace Ha.Databases.Data;

/// <summary>Replaces the contents of a data directory while keeping the directory itself, which may be a symlink or a
/// mount point.</summary>
internal static class DataDirectorySwap
{
    /// <summary>The name of the staging subdirectory, which receives a copy.</summary>
    public const string StagingName = "ha-new";

    /// <summary>The name of the staging subdirectory while its entries are being moved up into the data
    /// directory.</summary>
    public const string MovingName = "ha-moving";

    private const int CrossDevice = 18;

    /// <summary>Replaces a directory's contents with those of one of its subdirectories. It moves the old entries
    /// aside, renames the subdirectory, and then moves the new entries up. The current step can be inferred from what
    /// exists, so an interrupted call can be repeated.</summary>
    /// <param name="directory">The directory whose contents are replaced.</param>
    /// <param name="newName">The name of the subdirectory with the new contents.</param>
    /// <param name="isOld">Selects the entries to move aside. Any other entry stays, even if the new contents have one
    /// of the same name.</param>
    /// <param name="last">The entry that marks the data as valid, which is moved last.</param>
    /// <param name="keptPath">The directory that receives the old entries.</param>
    public static void ReplaceContents(
        string directory, string newName, Func<string, bool> isOld, string last, string keptPath)
    {
        var (fresh, moving) = (Path.Combine(directory, newName), Path.Combine(directory, MovingName));
        if (Directory.Exists(fresh))
        {
            Delete(moving);
            MoveAside(directory, Entries(directory).Where(name => name != newName && isOld(name)).ToList(), keptPath);
            Directory.Move(fresh, moving);
        }

        if (Directory.Exists(moving))
        {
            foreach (var name in Entries(moving).Except(Entries(directory)).OrderBy(name => name == last).ToList())
            {
                Move(Path.Combine(moving, name), Path.Combine(directory, name));
            }

            DurableFile.SyncDirectory(directory);
            Delete(moving);
        }
    }

    /// <summary>Moves entries of a directory into the directory of a kept data set.</summary>
    public static void MoveAside(string directory, IReadOnlyList<string> names, string keptPath)
    {
        if (names.Count == 0)
        {
            return;
        }

        KeptData.Create(keptPath);
        foreach (var name in names)
        {
            Move(Path.Combine(directory, name), Path.Combine(keptPath, name));
        }

        DurableFile.SyncDirectory(keptPath);
    }

    // overlayfs cannot rename a directory of its lower layer, so such a directory is moved entry by entry.
    private static void Move(string from, string to)
    {
        if (Libc.rename(from, to) == 0)
        {
            return;
        }

        var error = Marshal.GetLastPInvokeError();
        if (!Directory.Exists(from) || (error != CrossDevice && !Directory.Exists(to)))
        {
            throw new IOException($"cannot move {from} to {to}: {Marshal.GetPInvokeErrorMessage(error)}");
        }

        Directory.CreateDirectory(to, File.GetUnixFileMode(from));
        foreach (var path in Directory.GetFileSystemEntries(from))
        {
            Move(path, Path.Combine(to, Path.GetFileName(path)));
        }

        Directory.Delete(from);
    }

    /// <summary>Returns the names of a directory's entries, except lost+found and dot files.</summary>
    public static List<string> Entries(string directory) => Directory.GetFileSystemEntries(directory)
        .Select(path => Path.GetFileName(path))
        .Where(name => name != "lost+found" && !name.StartsWith('.'))
        .ToList();

    /// <summary>Deletes a file, a symlink or a whole directory tree. Does nothing if the entry does not
    /// exist.</summary>
    public static void Delete(string path)
    {
        if (Directory.Exists(path))
        {
            Directory.Delete(path, recursive: true);
        }
        else
        {
            File.Delete(path);
        }
    }
}
