using Akka.Event;
using Ha.Resources.Linux;

namespace Ha.Daemon.Hosting;

/// <summary>The Akka logger, referenced by name in <see cref="ActorSettings"/>. It writes to the journal synchronously
/// on the caller's thread, so the last messages before an exit are not lost.</summary>
internal sealed class JournalLogger(ConsoleLog log) : MinimalLogger
{
    private const string Actors = "/user/";

    /// <summary>The constructor that Akka calls. Akka filters by the configured log level.</summary>
    public JournalLogger()
        : this(new ConsoleLog(LogLevel.DebugLevel))
    {
    }

    /// <summary>Shortens a log source to the actor's path below /user/.</summary>
    public static string NameOf(string source) => source.IndexOf(Actors, StringComparison.Ordinal) is >= 0 and var at
        ? Uri.UnescapeDataString(source[(at + Actors.Length)..])
        : source;

    // Only debug lines name the actor. To an administrator, "n1/replica" would suggest a database replica.
    private static string PrefixOf(LogEvent line) =>
        line.LogLevel() != LogLevel.DebugLevel && line.LogSource.Contains(Actors, StringComparison.Ordinal)
            ? NameOf(line.LogSource).Split('/')[0]
            : NameOf(line.LogSource);

    private static bool IsOfAkka(string source) => source.Contains("akka://", StringComparison.Ordinal)
        && !source.Contains(Actors, StringComparison.Ordinal);

    /// <inheritdoc/>
    protected override void Log(object message)
    {
        // Drop Akka's own informational messages, which are of no use to administrators.
        if (message is LogEvent line && !(line is Info && IsOfAkka(line.LogSource)))
        {
            var text = line.Cause is { } cause ? $"{line.Message}: {cause}" : $"{line.Message}";
            log.Write(line.LogLevel(), PrefixOf(line), text);
        }
    }
}

/// <summary>Logging with a level that is chosen at run time.</summary>
internal static class LogLines
{
    /// <summary>Logs a message verbatim, without treating it as a format string.</summary>
    public static void Write(this ILoggingAdapter log, LogLevel level, string text) => log.Log(level, null, text);
}
