using System.Buffers;
using System.Text;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Linux;

/// <summary>Reads and writes small files, mostly in /proc and the cgroup file system, with plain system calls. Every
/// resource operation accesses several such files. .NET streams would stat and lock each file, and would throw for the
/// /proc entry of a process that has exited.</summary>
internal static unsafe class KernelFile
{
    private const int WriteOnly = 1;
    private const int Create = 0x40;
    private const int Truncate = 0x200;
    private const int ChunkBytes = 4096;

    /// <summary>Returns the file's contents, or empty if it does not exist or cannot be read.</summary>
    public static string Read(string path)
    {
        var descriptor = Libc.open(path, NativeProcess.CloseOnExec);
        if (descriptor < 0)
        {
            return "";
        }

        var piece = stackalloc byte[ChunkBytes];
        var all = new ArrayBufferWriter<byte>();
        nint count;
        while ((count = Libc.read(descriptor, piece, ChunkBytes)) > 0)
        {
            all.Write(new ReadOnlySpan<byte>(piece, (int)count));
        }

        _ = Libc.close(descriptor);
        return count < 0 ? "" : Encoding.UTF8.GetString(all.WrittenSpan);
    }

    /// <summary>Writes to an existing file.</summary>
    /// <returns>False if the file does not exist or the write fails.</returns>
    public static bool TryWrite(string path, string text) => TryWrite(path, text, WriteOnly);

    /// <summary>Creates or truncates a file and writes to it. A new file has mode 0600.</summary>
    /// <returns>False if the directory does not exist or the write fails.</returns>
    public static bool TryCreate(string path, string text) => TryWrite(path, text, WriteOnly | Create | Truncate);

    private static bool TryWrite(string path, string text, int flags)
    {
        var descriptor = Libc.open(
            path, flags | NativeProcess.CloseOnExec, (int)(UnixFileMode.UserRead | UnixFileMode.UserWrite));
        if (descriptor < 0)
        {
            return false;
        }

        var bytes = Encoding.UTF8.GetBytes(text);
        fixed (byte* start = bytes)
        {
            var count = Libc.write(descriptor, start, (nuint)bytes.Length);
            _ = Libc.close(descriptor);
            return count == bytes.Length;
        }
    }
}
