using System.Globalization;
using Ha.Resources.Linux;

namespace Ha.Resources.Agents;

/// <summary>A <see cref="StartRecord"/> stored in a file, so that it survives a daemon restart. It is valid for one
/// boot of the host.</summary>
/// <remarks>The file is in /run, because an agent's result waits for the write, and the state disk may hang.</remarks>
public sealed class StartRecordFile : StartRecord
{
    private const string FileName = "started";
    private const string AllButKeyword = "all-but";
    private const string OnlyKeyword = "only";

    // A single write within one page is atomic, even if the daemon is killed.
    private const int PageBytes = 4096;

    private readonly string _path;
    private readonly string _boot;

    // The file's length as this daemon last wrote it. The text is ASCII, so characters equal bytes.
    private int _length = int.MaxValue;

    private StartRecordFile(string path, string boot, bool isOpen, IEnumerable<string> named)
    {
        (_path, _boot, MayRunByDefault) = (path, boot, isOpen);
        Restore(named);
        Save();
    }

    /// <summary>An identifier of the host's current boot; empty if it cannot be determined.</summary>
    public string Boot => _boot;

    /// <summary>Loads the record. Call this before opening the replicated log.</summary>
    /// <remarks>If there is no record for this boot, nothing counts as started. The exception is a replicated log that
    /// was written during this boot: a daemon then ran without keeping a record, so any resource may be
    /// running.</remarks>
    /// <param name="runDirectory">The directory of the record.</param>
    /// <param name="stateDirectory">The directory of the replicated log.</param>
    /// <param name="now">The current wall-clock time.</param>
    public static StartRecordFile Open(string runDirectory, string stateDirectory, DateTimeOffset now)
    {
        var boot = HostBoot.Read(now);
        var path = Path.Combine(runDirectory, FileName);
        return Read(path) is [var of, AllButKeyword or OnlyKeyword, ..] lines && of == boot.Name && of.Length > 0
            ? new StartRecordFile(path, of, lines[1] == AllButKeyword, lines[2..].Select(Uri.UnescapeDataString))
            : new StartRecordFile(
                path, boot.Name, boot.Name.Length == 0 || IsWrittenSince(stateDirectory, boot.At), named: []);
    }

    /// <inheritdoc/>
    protected override void Save()
    {
        var text = string.Join(
            '\n', [_boot, MayRunByDefault ? AllButKeyword : OnlyKeyword, .. Exceptions.Select(Uri.EscapeDataString)]);

        // Overwrite in place if possible. Every start and stop waits for this write, and it needs no free space.
        _length = Math.Max(_length, text.Length);
        if (_length <= PageBytes && KernelFile.TryWrite(_path, text.PadRight(_length, '\n')))
        {
            return;
        }

        try
        {
            if (!KernelFile.TryCreate($"{_path}.new", text))
            {
                Directory.CreateDirectory(Path.GetDirectoryName(_path)!);
                File.WriteAllText($"{_path}.new", text);
            }

            File.Move($"{_path}.new", _path, overwrite: true);
            _length = text.Length;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Delete the outdated record so that it is not trusted. Without a record, the next daemon process assumes
            // that any resource may be running.
            Remove(_path);
        }
    }

    private static void Remove(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The file system is read-only, so nothing else can be done.
        }
    }

    private static string[] Read(string path)
    {
        try
        {
            return File.ReadAllText(path).TrimEnd('\n').Split('\n');
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static bool IsWrittenSince(string directory, DateTimeOffset boot) => Directory.Exists(directory)
        && Directory.EnumerateFiles(directory, "log.db*").Any(file => File.GetLastWriteTimeUtc(file) >= boot.UtcDateTime);
}
