namespace Ha.Databases.Server;

/// <summary>Reads and rotates a server's log, which may be very large.</summary>
internal static class LogFile
{
    private const int MaxBytes = 32 * 1024;

    // Twice the size at which MariaDB's log is rotated before a start, so that its recovery messages stay readable.
    private const long RotateAboveBytes = 32L << 20;

    /// <summary>If a log exceeds the limit, copies that much of its end to PATH.1, and empties it. The server has the
    /// file open for appending and cannot reopen it, so a line that it writes between these two steps is lost.
    /// </summary>
    /// <returns>True if the log was emptied.</returns>
    public static bool Rotate(string path, long limitBytes = RotateAboveBytes)
    {
        try
        {
            if (new FileInfo(path) is not { Exists: true, LinkTarget: null } info || info.Length <= limitBytes)
            {
                return false;
            }

            using var log = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            using var copy = new FileStream($"{path}.1", new FileStreamOptions
            {
                Mode = FileMode.Create, Access = FileAccess.Write, UnixCreateMode = info.UnixFileMode, BufferSize = 0,
                PreallocationSize = limitBytes,
            });
            log.Position = info.Length - limitBytes;
            log.CopyTo(copy);
            log.SetLength(0);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A full disk has its own warning, and the next call tries again.
            return false;
        }
    }

    /// <summary>Returns the last lines of a file.</summary>
    /// <param name="from">The offset before which nothing is read, unless a rotation has made the file shorter.</param>
    public static List<string> LastLines(string path, long from = 0)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        file.Position = Math.Max(from <= file.Length ? from : 0, file.Length - MaxBytes);
        using var reader = new StreamReader(file);
        return [.. reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries)];
    }
}
