using System.Text;
using Ha.Hocon;

namespace Ha.Resources.Checks;

/// <summary>Tells the files that hold code from those that hold data.</summary>
internal static class CodeFiles
{
    private const int MaxScriptBytes = 64 * 1024;
    private const int MaxDirectoryEntries = 200;

    private const UnixFileMode Executable =
        UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private static readonly string[] s_codeSuffixes =
        [".sh", ".bash", ".py", ".pyc", ".pl", ".pm", ".rb", ".php", ".js", ".lua", ".awk", ".jar", ".class", ".dll", ".so"];

    private static readonly string[] s_dataSuffixes =
        [".pid", ".sock", ".socket", ".lock", ".log", ".pem", ".crt", ".key", ".db", ".sqlite"];

    /// <summary>True if a file's name, mode or first line shows that it is code.</summary>
    public static bool IsCode(string path) => !s_dataSuffixes.Contains(Path.GetExtension(path)) && (HasCodeName(path)
        || IsExecutable(path)
        || (FileStat.OfTarget(path) is { Kind: FileKind.File, Length: > 2 and <= MaxScriptBytes }
            && RegularFile.Read(path, MaxScriptBytes, out var file).Length == 0
            && file!.Bytes is [(byte)'#', (byte)'!', ..]));

    /// <summary>True unless a path is evidently data. A missing file counts, because it may be created at any
    /// time.</summary>
    public static bool MayBeCode(string path) => IsCode(path) || (!s_dataSuffixes.Contains(Path.GetExtension(path))
        && FileStat.OfTarget(path)?.Kind switch
        {
            FileKind.File => !IsBelow(path, "/proc/", "/sys/", "/var/log/"),
            FileKind.Folder => HoldsCode(path),
            null => !IsBelow(path, "/run/", "/var/run/", "/var/log/"),
            _ => false,
        });

    public static bool IsExecutable(string path) =>
        FileStat.OfTarget(path) is { Kind: FileKind.File } file && (file.Mode & Executable) != 0;

    /// <summary>Returns the beginning of a script, or null for a binary or unreadable file. Only root may be able to
    /// replace the file, because opening a pipe would block.</summary>
    public static string? TextOf(string path)
    {
        try
        {
            if (FileStat.OfTarget(path) is not { Kind: FileKind.File, Length: > 0 and var length })
            {
                return null;
            }

            using var file = File.OpenHandle(path);
            var bytes = new byte[Math.Min(length, MaxScriptBytes)];
            var read = bytes.AsSpan(0, RandomAccess.Read(file, bytes, 0));
            return read.StartsWith("#!"u8) || !read.Contains((byte)0) ? Encoding.UTF8.GetString(read).Split('\0')[0] : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static bool HasCodeName(string path) =>
        s_codeSuffixes.Contains(Path.GetExtension(path)) && !Directory.Exists(path);

    private static bool IsBelow(string path, params string[] directories) =>
        Array.Exists(directories, directory => Path.GetFullPath(path).StartsWith(directory, StringComparison.Ordinal));

    private static bool HoldsCode(string directory)
    {
        try
        {
            return Directory.EnumerateFileSystemEntries(directory).Take(MaxDirectoryEntries)
                .Any(path => HasCodeName(path) || IsExecutable(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }
}
