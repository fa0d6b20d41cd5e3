using System.Runtime.InteropServices;
using System.Text;
using Ha.Resources.Linux;

namespace Ha.Databases.Data;

/// <summary>Writes small files so that a power failure leaves either the old or the new contents.</summary>
internal static class DurableFile
{
    private const int ReadOnlyCloseOnExec = 0x80000;
    private const string StagedSuffix = ".next";

    /// <summary>Replaces a file's contents, readable only by its owner.</summary>
    /// <param name="mustSurvive">False if the old contents may reappear after a power failure, which saves one
    /// sync.</param>
    public static void Write(string path, string text, bool mustSurvive = true)
    {
        WriteNew(path + ".ha", text);
        Replace(path, path + ".ha", mustSurvive);
    }

    /// <summary>Does the part of <see cref="Write"/> that needs free space. The file keeps its contents until
    /// <see cref="Complete"/> is called.</summary>
    public static void Stage(string path, string text) => WriteNew(path + StagedSuffix, text);

    /// <summary>Replaces a file with the contents that were given to <see cref="Stage"/>.</summary>
    public static void Complete(string path) => Replace(path, path + StagedSuffix, mustSurvive: true);

    private static void WriteNew(string next, string text)
    {
        File.Delete(next);
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        };
        using var file = new FileStream(next, options);
        file.Write(Encoding.UTF8.GetBytes(text));
        file.Flush(flushToDisk: true);
    }

    private static void Replace(string path, string next, bool mustSurvive)
    {
        File.Move(next, path, overwrite: true);
        if (mustSurvive)
        {
            SyncDirectory(Path.GetDirectoryName(path)!);
        }
    }

    /// <summary>Makes the creation, renaming and removal of a directory's entries durable.</summary>
    public static void SyncDirectory(string path) => Sync(path);

    /// <summary>Makes a directory durable with everything in it. Follows no symbolic link.</summary>
    public static void SyncTree(string path)
    {
        var options = new EnumerationOptions
        {
            RecurseSubdirectories = true,
            AttributesToSkip = FileAttributes.ReparsePoint,
            IgnoreInaccessible = false,
        };
        foreach (var entry in Directory.EnumerateFileSystemEntries(path, "*", options).Append(path))
        {
            Sync(entry);
        }
    }

    private static void Sync(string path)
    {
        var descriptor = Libc.open(path, ReadOnlyCloseOnExec);
        var error = descriptor < 0 || Libc.fsync(descriptor) != 0 ? Marshal.GetLastPInvokeError() : 0;
        if (descriptor >= 0)
        {
            _ = Libc.close(descriptor);
        }

        if (error != 0)
        {
            throw new IOException($"cannot sync {path}: {Marshal.GetPInvokeErrorMessage(error)}");
        }
    }
}
