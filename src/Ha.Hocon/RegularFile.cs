using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Ha.Hocon;

/// <summary>The content of a regular file at a user-supplied path, read with a timeout and a size limit. A pipe, socket
/// or device is rejected without blocking.</summary>
/// <param name="Bytes">The file's content.</param>
/// <param name="UserId">The owner's user ID.</param>
/// <param name="Mode">The permission bits.</param>
public sealed partial record RegularFile(byte[] Bytes, uint UserId, UnixFileMode Mode)
{
    private const int ReadOnlyWithoutWaiting = 0x80000 | 0x800 | 0x100; // O_CLOEXEC, O_NONBLOCK, O_NOCTTY

    /// <summary>Reads a file with a timeout.</summary>
    /// <param name="path">The file's path.</param>
    /// <param name="maxBytes">The maximum size in bytes.</param>
    /// <param name="file">The file; null on failure.</param>
    /// <returns>Empty on success; otherwise an error phrase to append to the file name, such as "is a pipe, not a
    /// file".</returns>
    public static string Read(string path, int maxBytes, out RegularFile? file)
    {
        file = null;
        if (!StatWithTimeout.Try(
            path, () => (Refusal: ReadWithoutTimeout(path, maxBytes, out var found), File: found), out var read))
        {
            return StatWithTimeout.NoAnswer;
        }

        file = read.File;
        return read.Refusal;
    }

    /// <summary>Like <see cref="Read"/>, but on the calling thread and without a timeout.</summary>
    internal static string ReadWithoutTimeout(string path, int maxBytes, out RegularFile? file)
    {
        file = null;
        if (path.Contains('\0', StringComparison.Ordinal))
        {
            return "is not a valid path, because it contains a NUL character";
        }

        using var handle = new SafeFileHandle(Open(path, ReadOnlyWithoutWaiting), ownsHandle: true);
        if (handle.IsInvalid)
        {
            return $"cannot be read: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}";
        }

        if (FileStat.Of((int)handle.DangerousGetHandle()) is not { } facts)
        {
            return $"cannot be read: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}";
        }

        if (facts.Kind != FileKind.File)
        {
            var kind = facts.Kind == FileKind.Folder ? "directory" : facts.Kind.ToString().ToLowerInvariant();
            return $"is a {kind}, not a file";
        }

        // The reported size can be wrong, as in /proc, or the file can grow, so enforce the limit on the bytes actually
        // read.
        var bytes = new byte[(int)Math.Min(maxBytes, Math.Max(facts.Length, 4095)) + 1];
        var length = 0;
        try
        {
            while (RandomAccess.Read(handle, bytes.AsSpan(length), length) is > 0 and var read)
            {
                length += read;
                if (length > maxBytes)
                {
                    return $"is larger than the limit of {maxBytes} bytes";
                }

                if (length == bytes.Length)
                {
                    Array.Resize(ref bytes, (int)Math.Min((long)maxBytes + 1, bytes.Length * 2L));
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"cannot be read: {e.Message}";
        }

        file = new RegularFile(bytes.AsSpan(0, length).ToArray(), facts.UserId, facts.Mode);
        return "";
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Open(string path, int flags);
}
