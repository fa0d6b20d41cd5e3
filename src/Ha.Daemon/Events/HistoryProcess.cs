using System.ComponentModel;
using System.Globalization;
using Ha.Api;
using Ha.Daemon.Hosting;
using Ha.History;

namespace Ha.Daemon.Events;

/// <summary>Runs the short-lived, low-priority child process that copies a node's history from a spool file into its
/// database. Using a child keeps the database libraries out of the daemon's memory.</summary>
internal static class HistoryProcess
{
    /// <summary>The first argument of the child process. It is internal to the daemon and not part of the command
    /// tree.</summary>
    public const string Verb = "keep-history";

    // The child's option for an external history database. It is followed by the server's URL and this node's name in
    // that database. The password is passed on stdin.
    private const string ServerOption = "--server";

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(10);

    /// <summary>Starts the child process for a write request and waits for it to exit.</summary>
    public static HistoryWriteResult Run(HistoryWriteJob job, CancellationToken cancel)
    {
        string[] words =
        [
            Verb,
            .. job.Server is { } server ? (string[])[ServerOption, server.Address.OriginalString, server.Owner] : [],
            job.Path, job.Spool,
            .. job.Limits.Select(limit => string.Create(CultureInfo.InvariantCulture, $"{limit.Key}={limit.Value}")),
        ];
        try
        {
            // A child that is still writing when the daemon exits may finish.
            return Write(words, job.Password).WaitAsync(cancel).GetAwaiter().GetResult();
        }
        catch (OperationCanceledException)
        {
            return new HistoryWriteResult("the write was interrupted because the ha daemon is exiting, so the latest events may be missing from the history", "");
        }
        catch (Exception e) when (e is Win32Exception or IOException)
        {
            return new HistoryWriteResult(e.Message, "");
        }
    }

    /// <summary>The entry point of the child process.</summary>
    /// <param name="words">The arguments: <c>[--server URL NODE] DATABASE SPOOLFILE STREAM=LIMIT...</c>, where each
    /// STREAM is a name from <see cref="HistoryStreams"/>.</param>
    /// <param name="input">Supplies the database server's password.</param>
    /// <param name="output">Receives informational notes.</param>
    /// <param name="error">Receives errors.</param>
    public static int RunChild(string[] words, TextReader input, TextWriter output, TextWriter error)
    {
        var server = words is [ServerOption, var address, var owner, ..] && HistoryServer.Validate(address) is null
            ? new HistoryServer(new Uri(address), owner) : null;
        words = server is null ? words : words[3..];
        var limits = words.Skip(2).Select(word => word.Split('=')).ToList();
        if (words.Length < 3 || limits.Any(pair => pair.Length != 2 || !long.TryParse(pair[1], out _)))
        {
            error.WriteLine($"ha: '{Verb}' was given invalid arguments. The ha daemon uses this internal command to save the event history. Do not run it by hand.");
            return ExitCode.Usage;
        }

        var result = HistoryWriter.Run(new HistoryWriteJob(
            words[0], words[1],
            limits.ToDictionary(pair => pair[0], pair => long.Parse(pair[1], CultureInfo.InvariantCulture)))
        {
            Server = server,
            Password = server is null ? "" : input.ReadToEnd(),
        });
        output.Write(result.Note);
        error.Write(result.Trouble);
        return result.Trouble.Length == 0 ? ExitCode.Ok : ExitCode.Failed;
    }

    private static async Task<HistoryWriteResult> Write(string[] words, string? password)
    {
        using var limit = new CancellationTokenSource(s_timeout);
        try
        {
            // Pass the password on stdin, because a process's arguments are visible to all users.
            var (code, note, error) = await BackgroundProcess.Run(words, password ?? "", limit.Token);
            return new HistoryWriteResult(code == 0 ? "" : ErrorMessageOf(error, code), note.Trim());
        }
        catch (OperationCanceledException)
        {
            return new HistoryWriteResult($"the process that saves the event history did not finish within {s_timeout.TotalMinutes:0} minutes", "");
        }
    }

    private static string ErrorMessageOf(string text, int exitCode) => text.Trim() is { Length: > 0 } trimmed
        ? trimmed.Split('\n')[0]
        : string.Create(CultureInfo.InvariantCulture, $"the process that saves the event history exited with status {exitCode}");
}
