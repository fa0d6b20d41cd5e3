using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Hocon;

namespace Ha.Cli;

/// <summary>How one command was called: what every command needs.</summary>
internal sealed record Invocation
{
    private static readonly TimeSpan s_answerTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_changeTimeout = ApiLimits.ChangeDeadline + TimeSpan.FromSeconds(5);

    /// <summary>The command tree that parsed this call.</summary>
    public required CommandRoot Root { get; init; }

    /// <summary>Path of the node's socket.</summary>
    public required string Socket { get; init; }

    /// <summary>Somebody named the socket, on the command line or in the environment.</summary>
    public bool IsSocketGiven { get; init; }

    /// <summary>One JSON object on the standard output instead of text.</summary>
    public required bool Json { get; init; }

    /// <summary>Nothing but the result.</summary>
    public required bool Quiet { get; init; }

    /// <summary>Colours are allowed.</summary>
    public required bool Color { get; init; }

    /// <summary>A person sits at a terminal.</summary>
    public required bool Interactive { get; init; }

    /// <summary>How long an answer may take; null where nobody said.</summary>
    public required TimeSpan? Timeout { get; init; }

    /// <summary>Text for people and JSON for programs.</summary>
    public required TextWriter Out { get; init; }

    /// <summary>Notes, progress, errors.</summary>
    public required TextWriter Error { get; init; }

    /// <summary>A connection to the node on this host.</summary>
    public NodeClient Connect() => new(Socket, Timeout ?? s_answerTimeout);

    /// <summary>The same for a change, which a majority has to write to disk first.</summary>
    public NodeClient ConnectForChange() => new(Socket, Timeout ?? s_changeTimeout);

    /// <summary>The same for an answer that waits until something happens.</summary>
    public NodeClient ConnectForWait() => new(Socket, ApiLimits.LongestWait + s_answerTimeout);

    /// <summary>Prints a reply: as JSON where asked for, else as text, in which nothing steers the terminal.</summary>
    /// <param name="reply">The reply.</param>
    /// <param name="type">Its JSON.</param>
    /// <param name="text">Its text.</param>
    /// <param name="paint">Adds colours of ours to the safe text.</param>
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

    /// <summary>Prints a reply whose text is a file for programs: another file gets it to the letter.</summary>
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

    /// <summary>Prints one of many replies: JSON is one line then.</summary>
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

    /// <summary>Prints an error and gives its exit code.</summary>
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

    /// <summary>Prints an error and gives its exit code.</summary>
    public int Fail(int code, string text) => Fail(new ErrorReply { Code = code, Text = text });

    /// <summary>Writes a file that was asked for.</summary>
    /// <returns>False when it cannot be written; the error is printed.</returns>
    public bool Write(string path, string text)
    {
        try
        {
            File.WriteAllText(path, text);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Fail(ExitCode.Failed, $"{path} cannot be written: {e.Message}");
            return false;
        }
    }

    /// <summary>Prints a note, unless silence was asked for.</summary>
    public void Note(string text)
    {
        if (!Quiet)
        {
            Error.WriteLine(PlainText.Lines(text));
        }
    }

    private void WriteText(string text, Func<string, string>? paint)
    {
        var safe = PlainText.Lines(text);
        Out.Write(paint is null ? safe : paint(safe));
    }
}
