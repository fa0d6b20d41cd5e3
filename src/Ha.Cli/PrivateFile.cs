using System.Text;

namespace Ha.Cli;

/// <summary>Writes what only its owner may read, such as a configuration with passwords.</summary>
internal static class PrivateFile
{
    private const UnixFileMode Own = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Puts a text into a file: all of it or nothing, and never open to others, whatever was there before.
    /// </summary>
    /// <returns>Empty, or why it could not be written.</returns>
    public static string Write(string path, string text) => Write(path, Encoding.UTF8.GetBytes(text));

    /// <summary>The same with bytes.</summary>
    public static string Write(string path, byte[] bytes)
    {
        try
        {
            // A link goes on leading where it led.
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
                    UnixCreateMode = Own,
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

    // /dev/stdout and pipes are written to, not replaced.
    private static bool IsDevice(string path) =>
        path.StartsWith("/dev/", StringComparison.Ordinal) || path.StartsWith("/proc/", StringComparison.Ordinal)
        || (File.GetAttributes(path) & FileAttributes.Device) != 0;
}
