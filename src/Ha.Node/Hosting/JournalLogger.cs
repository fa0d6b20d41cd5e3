using Akka.Event;
using Ha.Resources.Linux;

namespace Ha.Node.Hosting;

/// <summary>Named in the configuration: writes what actors and Akka itself tell to the journal, in the turn of whoever
/// tells it, so that the last words of a program that ends are there.</summary>
internal sealed class JournalLogger(ConsoleLog log) : MinimalLogger
{
    private const string Actors = "/user/";

    /// <summary>As Akka makes it: the level is in the configuration.</summary>
    public JournalLogger()
        : this(new ConsoleLog(LogLevel.DebugLevel))
    {
    }

    /// <summary>An actor is called by its path below the host's name.</summary>
    public static string NameOf(string source) => source.IndexOf(Actors, StringComparison.Ordinal) is >= 0 and var at
        ? Uri.UnescapeDataString(source[(at + Actors.Length)..])
        : source;

    private static bool IsOfAkka(string source) => source.Contains("akka://", StringComparison.Ordinal)
        && !source.Contains(Actors, StringComparison.Ordinal);

    /// <inheritdoc/>
    protected override void Log(object message)
    {
        // What Akka tells of itself, and is no trouble, is nothing to people.
        if (message is LogEvent line && !(line is Info && IsOfAkka(line.LogSource)))
        {
            log.Write(
                line.LogLevel(), NameOf(line.LogSource), line.Cause is { } cause ? $"{line.Message}: {cause}" : $"{line.Message}");
        }
    }
}

/// <summary>Lines whose level is known when they come.</summary>
internal static class LogLines
{
    /// <summary>Writes one line, as it is.</summary>
    public static void Write(this ILoggingAdapter log, LogLevel level, string text) => log.Log(level, null, text);
}
