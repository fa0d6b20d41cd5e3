using System.Text;

namespace Ha.Api;

/// <summary>Writes files that only their owner may read, such as a configuration with passwords.</summary>
internal static class PrivateFile
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Returns the file that a user means by a path, which may be missing or name a directory.</summary>
    public static string PathOf(string? given, string defaultName) => given is null ? defaultName
        : Directory.Exists(given) || Path.EndsInDirectorySeparator(given) ? Path.Combine(given, defaultName) : given;

    /// <summary>Atomically replaces a file with the given text. The result has mode 0600, regardless of the previous
    /// file's mode.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public static string Write(string path, string text) => Write(path, Encoding.UTF8.GetBytes(text));

    /// <summary>Atomically replaces a file with the given bytes and mode 0600. Returns an error message, or empty on
    /// success.</summary>
    public static string Write(string path, byte[] bytes)
    {
        try
        {
            // Replace a symlink's target, not the link itself.
            var target = new FileInfo(path).LinkTarget is null
                ? Path.GetFullPath(path)
                : File.ResolveLinkTarget(path, returnFinalTarget: true)!.FullName;
            if (File.Exists(target) && IsDevice(target))
            {
                using var device = new FileStream(target, FileMode.Open, FileAccess.Write);
                device.Write(bytes);
                return "";
            }

            var next = $"{target}.{Environment.ProcessId}.new";
            try
            {
                using (var file = new FileStream(next, new FileStreamOptions
                {
                    Mode = FileMode.CreateNew,
                    Access = FileAccess.Write,
                    UnixCreateMode = OwnerOnly,
                }))
                {
                    file.Write(bytes);
                    file.Flush(flushToDisk: true);
                }

                File.Move(next, target, overwrite: true);
                return "";
            }
            finally
            {
                File.Delete(next);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    /// <summary>Writes a file like <see cref="Write(string, string)"/>, after saving different earlier content under a
    /// new name.</summary>
    /// <param name="path">The file.</param>
    /// <param name="text">The new content.</param>
    /// <param name="old">The path of the saved file; null if there was nothing to save.</param>
    /// <returns>An error message, or empty on success.</returns>
    public static string WriteKeepingOld(string path, string text, out string? old)
    {
        old = null;
        try
        {
            if (File.Exists(path) && !IsDevice(Path.GetFullPath(path)) && File.ReadAllText(path) != text)
            {
                old = Enumerable.Range(1, int.MaxValue - 1).Select(number => $"{path}.old{number}")
                    .First(name => !Path.Exists(name));
                File.Copy(path, old);
            }

            return path.Length == 0 ? "the name of the output file is empty" : Write(path, text);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    // Devices such as /dev/stdout are written in place instead of being replaced.
    private static bool IsDevice(string path) =>
        path.StartsWith("/dev/", StringComparison.Ordinal) || path.StartsWith("/proc/", StringComparison.Ordinal)
        || (File.GetAttributes(path) & FileAttributes.Device) != 0;
}
