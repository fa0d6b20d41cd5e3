namespace Ha.Resources.Database;

/// <summary>Reads the end of a server's log, which may be very large.</summary>
internal static class LogFile
{
    private const int MaxBytes = 32 * 1024;

    /// <summary>Returns the last lines of a file.</summary>
    public static List<string> LastLines(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        file.Position = Math.Max(0, file.Length - MaxBytes);
        using var reader = new StreamReader(file);
        return [.. reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries)];
    }
}
