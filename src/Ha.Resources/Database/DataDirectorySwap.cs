namespace Ha.Resources.Database;

/// <summary>Replaces the contents of a data directory while keeping the directory itself, which may be a symlink or a
/// mount point.</summary>
internal static class DataDirectorySwap
{
    /// <summary>The name of the staging subdirectory while its entries are being moved up into the data
    /// directory.</summary>
    public const string MovingName = "ha-moving";

    /// <summary>Replaces a directory's contents with those of one of its subdirectories. It deletes the old entries,
    /// renames the subdirectory, and then moves the new entries up. The current step can be inferred from what exists,
    /// so an interrupted call can be repeated.</summary>
    /// <param name="directory">The directory whose contents are replaced.</param>
    /// <param name="newName">The name of the subdirectory with the new contents.</param>
    /// <param name="isOld">Selects the entries to delete.</param>
    /// <param name="last">The entry that marks the data as valid, which is moved last.</param>
    public static void ReplaceContents(string directory, string newName, Func<string, bool> isOld, string last)
    {
        var (fresh, moving) = (Path.Combine(directory, newName), Path.Combine(directory, MovingName));
        if (Directory.Exists(fresh))
        {
            Delete(moving);
            foreach (var name in Entries(directory).Where(name => name != newName && isOld(name)))
            {
                Delete(Path.Combine(directory, name));
            }

            Directory.Move(fresh, moving);
        }

        if (Directory.Exists(moving))
        {
            foreach (var name in Entries(moving).OrderBy(name => name == last))
            {
                Directory.Move(Path.Combine(moving, name), Path.Combine(directory, name));
            }

            Delete(moving);
        }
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
