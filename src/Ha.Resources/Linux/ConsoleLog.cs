using Akka.Event;
using Ha.Hocon;

namespace Ha.Resources.Linux;

/// <summary>Writes single-line log messages to stderr, with the syslog priority prefix that journald parses.</summary>
public sealed class ConsoleLog(LogLevel least, TextWriter? target = null)
{
    private readonly Lock _gate = new();

    // The journal records the time itself. JOURNAL_STREAM is "DEVICE:INODE" of the stream; see systemd.exec(5).
    private readonly bool _isJournal = target is null
        && Environment.GetEnvironmentVariable("JOURNAL_STREAM")?.Split(':') is [_, var inode]
        && new FileInfo("/proc/self/fd/2").LinkTarget == $"socket:[{inode}]";

    /// <summary>Writes a message if its level is enabled, escaping control characters.</summary>
    public void Write(LogLevel level, string source, string text)
    {
        if (level < least)
        {
            return;
        }

        var priority = level switch
        {
            LogLevel.ErrorLevel => 3,
            LogLevel.WarningLevel => 4,
            LogLevel.InfoLevel => 6,
            _ => 7,
        };
#pragma warning disable RS0030 // The log's time is the time of day.
        var time = DateTimeOffset.UtcNow;
#pragma warning restore RS0030
        lock (_gate)
        {
            (target ?? Console.Error).WriteLine($"<{priority}>{(_isJournal ? "" : $"{time:HH:mm:ss.fff} ")}{source}: {Escape(text)}");
        }
    }

    private static string Escape(string text) => !text.Any(PlainText.IsUnsafe) ? text
        : string.Concat(text.Select(letter => !PlainText.IsUnsafe(letter) ? letter.ToString()
            : letter == '\n' ? " | " : letter > 0xff ? $"\\u{(int)letter:x4}" : $"\\x{(int)letter:x2}"));
}
