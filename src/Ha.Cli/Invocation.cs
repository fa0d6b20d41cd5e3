using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Hocon;

namespace Ha.Cli;

/// <summary>The global options and output streams of one CLI command, with helpers to connect to the daemon and print
/// results.</summary>
internal sealed record Invocation
{
    private static readonly TimeSpan s_answerTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_changeTimeout =
        ApiLimits.InspectionDeadline + ApiLimits.ChangeDeadline + TimeSpan.FromSeconds(5);

    /// <summary>The command tree that parsed this call.</summary>
    public required CommandRoot Root { get; init; }

    /// <summary>The path of the daemon's API socket.</summary>
    public required string Socket { get; init; }

    /// <summary>The daemon's state directory, assuming that another socket than the default one lies in it.</summary>
    public string StateDirectory =>
        Socket == NodeClient.DefaultSocket ? "/var/lib/ha" : Path.GetDirectoryName(Socket) ?? "/";

    /// <summary>True if the socket was set explicitly, with --socket or HA_SOCKET.</summary>
    public bool IsSocketGiven { get; init; }

    /// <summary>True to print one JSON object instead of text.</summary>
    public required bool Json { get; init; }

    /// <summary>True to print only the result, without notes.</summary>
    public required bool Quiet { get; init; }

    /// <summary>True to print internal details as well.</summary>
    public bool Verbose { get; init; }

    /// <summary>False if the daemon runs the command for a user who may not read logs.</summary>
    public bool MayReadLogs { get; init; }

    /// <summary>True if colored output is allowed.</summary>
    public required bool Color { get; init; }

    /// <summary>True if stdin and stderr are terminals, so the command may prompt.</summary>
    public required bool Interactive { get; init; }

    /// <summary>The request timeout from --timeout; null for the default.</summary>
    public required TimeSpan? Timeout { get; init; }

    /// <summary>The stream for results, as text or JSON.</summary>
    public required TextWriter Out { get; init; }

    /// <summary>The stream for notes, progress and errors.</summary>
    public required TextWriter Error { get; init; }

    /// <summary>Creates a client for the local daemon.</summary>
    public NodeClient Connect() => new(Socket, Timeout ?? s_answerTimeout);

    /// <summary>Creates a client with a longer timeout, because a change must be persisted by a majority.</summary>
    public NodeClient ConnectForChange() => new(Socket, Timeout ?? s_changeTimeout);

    /// <summary>Creates a client with a timeout suitable for long polling.</summary>
    public NodeClient ConnectForWait() => new(Socket, ApiLimits.MaxLongPoll + s_answerTimeout);

    /// <summary>Prints a reply as JSON if requested, and otherwise as text with terminal control characters
    /// neutralized.</summary>
    /// <param name="reply">The reply.</param>
    /// <param name="type">Its JSON serializer.</param>
    /// <param name="text">Formats it as text.</param>
    /// <param name="paint">Adds color to the sanitized text.</param>
    public void Print<T>(T reply, JsonTypeInfo<T> type, Func<T, string> text, Func<string, string>? paint = null)
    {
        if (Json)
        {
            Out.WriteLine(JsonSerializer.Serialize(reply, type));
        }
        else
        {
            WriteText(text(reply), paint);
        }
    }

    /// <summary>Prints a reply whose text is the content of a file. If stdout is redirected, the text is written
    /// verbatim, without sanitizing.</summary>
    public void PrintDocument<T>(T reply, JsonTypeInfo<T> type, Func<T, string> text)
    {
        if (!Json && Console.IsOutputRedirected)
        {
            Out.Write(text(reply));
        }
        else
        {
            Print(reply, type, text);
        }
    }

    /// <summary>Prints one of a series of replies, as for --watch or --follow, and flushes the output. JSON is written
    /// on a single line.</summary>
    public void PrintNext<T>(T reply, JsonTypeInfo<T> type, Func<T, string> text, Func<string, string>? paint = null)
    {
        if (Json)
        {
            using var document = JsonSerializer.SerializeToDocument(reply, type);
            Out.WriteLine(JsonSerializer.Serialize(document.RootElement, ReplyJson.Compact.JsonElement));
        }
        else
        {
            WriteText(text(reply), paint);
        }

        Out.Flush();
    }

    /// <summary>Prints an error and returns its exit code.</summary>
    public int Fail(ErrorReply error)
    {
        if (Json)
        {
            Out.WriteLine(JsonSerializer.Serialize(error, ReplyJson.Default.ErrorReply));
        }
        else
        {
            Error.WriteLine($"ha: {PlainText.Lines(error.Text)}");
        }

        return error.Code;
    }

    /// <summary>Prints an error and returns its exit code.</summary>
    public int Fail(int code, string text) => Fail(new ErrorReply { Code = code, Text = text });

    /// <summary>Writes text to a file.</summary>
    /// <returns>False, after printing the error, if the file cannot be written.</returns>
    public bool WriteFile(string path, string text)
    {
        try
        {
            File.WriteAllText(path, text);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Fail(ExitCode.Failed, $"Cannot write {path}: {e.Message}");
            return false;
        }
    }

    /// <summary>Prints a note to stderr, unless --quiet was given.</summary>
    public void Note(string text)
    {
        if (!Quiet)
        {
            Error.WriteLine(PlainText.Lines(text));
        }
    }

    /// <summary>Asks the user at the terminal to type "yes".</summary>
    /// <param name="warning">The sentences before the question, each followed by a space.</param>
    public bool Confirm(string warning)
    {
        Error.Write($"{PlainText.Line(warning).TrimEnd()} Type 'yes' to continue: ".TrimStart());
        return Console.ReadLine()?.Trim() == "yes";
    }

    private void WriteText(string text, Func<string, string>? paint)
    {
        var safe = PlainText.Lines(text);
        Out.Write(paint is null ? safe : paint(safe));
    }
}
