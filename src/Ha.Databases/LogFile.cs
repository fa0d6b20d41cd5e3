namespace Ha.Databases;

/// <summary>Reads the end of a server's log, which may be very large.</summary>
internal static class LogFile
{
    private const int MaxBytes = 32 * 1024;

    /// <summary>Returns the last lines of a file.</summary>
    /// <param name="from">The offset before which nothing is read.</param>
    public static List<string> LastLines(string path, long from = 0)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        file.Position = Math.Max(from, file.Length - MaxBytes);
        using var reader = new StreamReader(file);
        return [.. reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries)];
    }
}
