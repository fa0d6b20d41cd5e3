using System.Globalization;
using Ha.Resources.Linux;

namespace Ha.Resources.Agents;

/// <summary>A <see cref="StartRecord"/> in a file beside the log, good for one boot of the host: a program that is
/// started anew knows what those before it have started.</summary>
public sealed class StartRecordFile : StartRecord
{
    private const string FileName = "started";
    private const string OpenWord = "all-but";
    private const string ClosedWord = "only";

    // One write within a page is whole or not at all, whenever the program ends.
    private const int PageBytes = 4096;

    private readonly string _path;
    private readonly string _boot;

    // Of the file as this program left it; the text is ASCII.
    private int _length = int.MaxValue;

    private StartRecordFile(string path, string boot, bool isOpen, IEnumerable<string> named)
    {
        (_path, _boot, IsOpen) = (path, boot, isOpen);
        Restore(named);
        Save();
    }

    /// <summary>Names this life of the host; empty where it cannot be told.</summary>
    public string Boot => _boot;

    /// <summary>Reads the record. Where there is none of this boot, nothing was started in it, unless the log was
    /// written in it: then by a program that kept no record, and everything may run.</summary>
    /// <param name="folder">Where the log is. To be called before the log is opened.</param>
    /// <param name="now">The wall clock.</param>
    public static StartRecordFile Open(string folder, DateTimeOffset now)
    {
        var boot = HostBoot.Read(now);
        var path = Path.Combine(folder, FileName);
        return Read(path) is [var of, OpenWord or ClosedWord, ..] lines && of == boot.Name && boot.Name.Length > 0
            ? new StartRecordFile(path, boot.Name, lines[1] == OpenWord, lines[2..].Select(Uri.UnescapeDataString))
            : new StartRecordFile(path, boot.Name, boot.Name.Length == 0 || IsWrittenSince(folder, boot.At), []);
    }

    /// <inheritdoc/>
    protected override void Save()
    {
        var text = string.Join('\n', [_boot, IsOpen ? OpenWord : ClosedWord, .. Named.Select(Uri.EscapeDataString)]);

        // Each start and stop waits for this, and ext4 sends a file to the disk when it takes another's place.
        _length = Math.Max(_length, text.Length);
        if (_length <= PageBytes && KernelFile.TryWrite(_path, text.PadRight(_length, '\n')))
        {
            return;
        }

        try
        {
            if (!KernelFile.TryMake($"{_path}.new", text))
            {
                Directory.CreateDirectory(Path.GetDirectoryName(_path)!);
                File.WriteAllText($"{_path}.new", text);
            }

            File.Move($"{_path}.new", _path, overwrite: true);
            _length = text.Length;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // An old record would be believed; without one the next program takes it that everything may run.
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
            // A disk that takes nothing has no vote either: its node starts nothing.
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

    private static bool IsWrittenSince(string folder, DateTimeOffset boot) => Directory.Exists(folder)
        && Directory.EnumerateFiles(folder, "log.db*").Any(file => File.GetLastWriteTimeUtc(file) >= boot.UtcDateTime);

    /// <summary>One life of the host, or of the container that stands for it: what ran before is gone.</summary>
    /// <param name="Name">Another one after each boot; empty where it cannot be told.</param>
    /// <param name="At">When it began.</param>
    private sealed record HostBoot(string Name, DateTimeOffset At)
    {
        private const int TicksPerSecond = 100;

        public static HostBoot Read(DateTimeOffset now)
        {
            try
            {
                var first = OperationJournal.StartOf(1);
                var uptime = double.Parse(
                    File.ReadAllText("/proc/uptime").Split(' ')[0], CultureInfo.InvariantCulture);
                var id = File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();
                return new HostBoot(
                    string.Create(CultureInfo.InvariantCulture, $"{id}/{first}"),
                    now - TimeSpan.FromSeconds(uptime - ((double)first / TicksPerSecond)));
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
            {
                return new HostBoot("", DateTimeOffset.UnixEpoch);
            }
        }
    }
}
