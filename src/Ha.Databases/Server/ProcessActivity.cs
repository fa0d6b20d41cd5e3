using System.Globalization;

namespace Ha.Databases.Server;

/// <summary>Reads from /proc what a process is doing.</summary>
internal static class ProcessActivity
{
    /// <summary>Returns how many MiB the processes have written to files. The unit hides log messages.</summary>
    public static ulong MebibytesWritten(params IEnumerable<int> ids) => (ulong)ids
        .SelectMany(id => Read($"/proc/{id}/io").Split('\n'))
        .Sum(line => line.Split(": ") is ["wchar" or "write_bytes", var bytes]
            ? long.Parse(bytes, CultureInfo.InvariantCulture) >> 20 : 0);

    /// <summary>Returns the children of a single-threaded process.</summary>
    public static IEnumerable<int> ChildrenOf(int id) => Read($"/proc/{id}/task/{id}/children")
        .Split(' ', StringSplitOptions.RemoveEmptyEntries)
        .Select(text => int.Parse(text, CultureInfo.InvariantCulture));

    /// <summary>Returns the children whose title contains a word.</summary>
    public static IEnumerable<int> ChildrenOf(int id, string word) =>
        ChildrenOf(id).Where(child => ServerProcess.TitleOf(child).Contains(word, StringComparison.Ordinal));

    private static string Read(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
