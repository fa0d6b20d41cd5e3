using System.Globalization;
using Ha.Resources.Linux;

namespace Ha.Databases.Data;

/// <summary>The data sets that re-clones have replaced. Each is a subdirectory, named after the time, of
/// <c>DIRECTORY/.ha-kept</c> or of <c>DIRECTORY.ha-kept</c>. Call these methods with the privileges of the account that
/// owns the data.</summary>
internal static class KeptData
{
    /// <summary>The name of the subdirectory, and the suffix of the sibling directory.</summary>
    public const string Name = ".ha-kept";

    private const string PinnedSuffix = "-pinned";
    private const string CurrentFile = ".ha-kept-as";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>Returns the name for a data set that is replaced now.</summary>
    /// <param name="isPinned">True if only an administrator may delete it.</param>
    public static string NameOf(DateTimeOffset now, bool isPinned) =>
        now.UtcDateTime.ToString("yyyyMMdd'T'HHmmss.fff'Z'", CultureInfo.InvariantCulture) + (isPinned ? PinnedSuffix : "");

    /// <summary>True if only an administrator may delete the data set with this name.</summary>
    public static bool IsPinned(string name) => name.EndsWith(PinnedSuffix, StringComparison.Ordinal);

    /// <summary>Returns the path for a data set inside the data directory.</summary>
    public static string Inside(string directory, string name) => Path.Combine(directory, Name, name);

    /// <summary>Returns the path for a data set beside the data directory, or inside it if files cannot be renamed to
    /// there, as when the directory is a mount point.</summary>
    public static string Beside(string directory, string name)
    {
        var (sibling, probe) = (SiblingOf(directory), Path.Combine(directory, ".ha-probe"));
        try
        {
            Directory.CreateDirectory(sibling, OwnerOnly);
            File.WriteAllText(probe, "");
            var isRenamed = Libc.rename(probe, Path.Combine(sibling, ".ha-probe")) == 0;
            File.Delete(isRenamed ? Path.Combine(sibling, ".ha-probe") : probe);
            RemoveIfEmpty(sibling);
            return isRenamed ? Path.Combine(sibling, name) : Inside(directory, name);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Inside(directory, name);
        }
    }

    /// <summary>Runs a replacement of the data. If an earlier one was interrupted, its name is used again, so that the
    /// old data ends up in one place.</summary>
    public static void Replace(string directory, string name, Action<string> replace)
    {
        var current = Path.Combine(directory, CurrentFile);
        if (File.Exists(current) && Path.GetFileName(File.ReadAllText(current)) is [not '.', ..] earlier)
        {
            name = earlier;
        }
        else
        {
            DurableFile.Write(current, name);
        }

        replace(name);
        File.Delete(current);
        DurableFile.SyncDirectory(directory);
    }

    /// <summary>Returns the paths of the data sets that were replaced in a directory, oldest first.</summary>
    public static List<string> List(string directory) =>
    [
        .. Roots(directory).Where(Directory.Exists).SelectMany(Directory.GetDirectories)
            .OrderBy(path => Path.GetFileName(path), StringComparer.Ordinal),
    ];

    /// <summary>Deletes the data sets with the given names.</summary>
    public static void Remove(string directory, IEnumerable<string> names)
    {
        foreach (var root in Roots(directory).Where(Directory.Exists))
        {
            foreach (var name in names)
            {
                DataDirectorySwap.Delete(Path.Combine(root, name));
            }

            RemoveIfEmpty(root);
        }
    }

    /// <summary>Creates the directory of a data set.</summary>
    public static void Create(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!, OwnerOnly);
        Directory.CreateDirectory(path, OwnerOnly);
    }

    private static string[] Roots(string directory) =>
        Directory.Exists(directory) ? [Path.Combine(directory, Name), SiblingOf(directory)] : [directory + Name];

    private static string SiblingOf(string directory) =>
        (Directory.ResolveLinkTarget(directory, returnFinalTarget: true)?.FullName ?? directory).TrimEnd('/') + Name;

    private static void RemoveIfEmpty(string directory)
    {
        if (Directory.GetFileSystemEntries(directory).Length == 0)
        {
            Directory.Delete(directory);
        }
    }
}
