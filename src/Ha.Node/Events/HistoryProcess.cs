using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Ha.Api;
using Ha.History;
using Ha.Node.Hosting;

namespace Ha.Node.Events;

/// <summary>The process that puts a node's history into its database, and ends. What it needs is not in the node's
/// memory, and it works when nothing else has to.</summary>
internal static class HistoryProcess
{
    /// <summary>Its first argument. It is no command: nobody but a node has use for it.</summary>
    public const string Verb = "keep-history";

    // Before the address of a server and the node's name there; the password comes on the standard input.
    private const string ServerWord = "--server";

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(10);

    /// <summary>Has an order carried out.</summary>
    public static KeepResult Run(KeepOrder order, CancellationToken cancel)
    {
        string[] words =
        [
            Verb,
            .. order.Server is { } server ? (string[])[ServerWord, server.Address.OriginalString, server.Owner] : [],
            order.Path, order.Spool,
            .. order.Limits.Select(limit => string.Create(CultureInfo.InvariantCulture, $"{limit.Key}={limit.Value}")),
        ];
        try
        {
            using var process = Process.Start(SideProcess.Of(words))!;
            LikeOthers(process.Id);
            // Everybody on the host sees a program's words.
            process.StandardInput.Write(order.Password);
            process.StandardInput.Close();
            return Wait(process, cancel);
        }
        catch (Exception e) when (e is Win32Exception or IOException)
        {
            return new KeepResult(e.Message, "");
        }
    }

    /// <summary>What that process does.</summary>
    /// <param name="words">Where it is one on a server, --server, its address and the node's name; then the database, the
    /// file with what is new, and for each stream NAME=LIMIT.</param>
    /// <param name="input">Has the server's password.</param>
    /// <param name="output">Gets what is worth telling.</param>
    /// <param name="error">Gets what went wrong.</param>
    public static int CarryOut(string[] words, TextReader input, TextWriter output, TextWriter error)
    {
        var server = words is [ServerWord, var address, var owner, ..] && HistoryServer.Wrong(address) is null
            ? new HistoryServer(new Uri(address), owner) : null;
        words = server is null ? words : words[3..];
        var limits = words.Skip(2).Select(word => word.Split('=')).ToList();
        if (words.Length < 3 || limits.Any(pair => pair.Length != 2 || !long.TryParse(pair[1], out _)))
        {
            error.WriteLine($"ha: {Verb} is what a node calls, with DATABASE FILE STREAM=LIMIT...");
            return ExitCode.Usage;
        }

        var result = HistoryWriter.Run(new KeepOrder(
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

    private static KeepResult Wait(Process process, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(s_timeout);
        try
        {
            var note = process.StandardOutput.ReadToEndAsync(limit.Token);
            var trouble = process.StandardError.ReadToEndAsync(limit.Token);
            process.WaitForExitAsync(limit.Token).GetAwaiter().GetResult();
            return new KeepResult(
                process.ExitCode == 0 ? "" : Told(trouble.GetAwaiter().GetResult(), process.ExitCode),
                note.GetAwaiter().GetResult().Trim());
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            return new KeepResult("the node ends before it; it goes on by itself", "");
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            return new KeepResult($"it was not done within {s_timeout.TotalMinutes:0} minutes", "");
        }
    }

    /// <summary>The node is spared when memory is short. Its child is not.</summary>
    public static void LikeOthers(int process)
    {
        try
        {
            File.WriteAllText($"/proc/{process}/oom_score_adj", "0");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It has ended already.
        }
    }

    private static string Told(string text, int exitCode) => text.Trim() is { Length: > 0 } told
        ? told.Split('\n')[0]
        : string.Create(CultureInfo.InvariantCulture, $"its process ended with {exitCode}");
}
