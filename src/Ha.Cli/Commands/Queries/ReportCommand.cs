using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Ha.Api;
using Ha.Cli.Commands.Config;
using Ha.Hocon;

namespace Ha.Cli.Commands.Queries;

/// <summary>The <c>ha report</c> command: creates a support bundle for this host, with secrets removed.</summary>
internal static class ReportCommand
{
    private const int MaxOutputBytes = 64 * 1024 * 1024;
    private const string RedactedLine = "[a line with a secret is left out]";

    private static readonly TimeSpan s_commandTimeout = TimeSpan.FromSeconds(20);

    // The ha commands whose output is collected, each with its file name in the bundle.
    private static readonly (string File, string Words)[] s_haCommands =
    [
        ("version.txt", "version"),
        ("status.txt", "status"),
        ("status.json", "status --json"),
        ("events.txt", "events"),
        ("history.txt", "history"),
        ("cluster.conf", "config export --as conf"),
        ("check.txt", "check --node"),
    ];

    private static readonly (string File, string Words)[] s_hostCommands =
    [
        ("journal.txt", "journalctl -u ha -u ha-vrrp -u corosync -n 50000 --no-pager -o short-iso-precise"),
        ("system.txt", "uname -a"),
        ("system.txt", "cat /etc/os-release"),
        ("system.txt", "uptime"),
        ("system.txt", "free -m"),
        ("system.txt", "df -h"),
        ("network.txt", "ip -br address"),
        ("network.txt", "ip -br link"),
        ("network.txt", "ip route"),
        ("corosync.txt", "corosync-quorumtool -s"),
        ("corosync.txt", "corosync-cfgtool -s"),
        ("node.conf", "cat /etc/ha/node.conf"),
        ("nodes.conf", "cat /etc/ha/nodes.conf"),
    ];

    public static Command Make(Func<string[], TextWriter, TextWriter, Task<int>> runCommand)
    {
        var file = new Argument<string>("file")
        {
            Description = "The archive that is written (default: ha-report-HOST.tar.gz)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("report", "All that whoever helps you needs of this host, without secrets") { file };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var path = parsed.GetValue(file) ?? $"ha-report-{Environment.MachineName}.tar.gz";
            var parts = new SortedDictionary<string, StringBuilder>(StringComparer.Ordinal);
            foreach (var (name, words) in s_haCommands)
            {
                using var text = new StringWriter();
                await runCommand([.. words.Split(' '), "--socket", call.Socket, "--no-color"], text, text);
                Add(parts, name, text.ToString());
            }

            foreach (var (name, words) in s_hostCommands)
            {
                var heading = s_hostCommands.Count(part => part.File == name) > 1 ? $"$ {words}\n" : "";
                Add(parts, name, heading + await RunAndCapture(words.Split(' '), cancel));
            }

            if (PrivateFile.Write(path, Pack(parts)) is { Length: > 0 } error)
            {
                return call.Fail(ExitCode.Failed, $"{path} cannot be written: {error}");
            }

            call.Print(
                new ReportReply { File = Path.GetFullPath(path), Parts = [.. parts.Keys] },
                ConfigJson.Default.ReportReply,
                reply => $"{path}: {string.Join(", ", reply.Parts)}; read it before you give it away\n");
            return ExitCode.Ok;
        });
        return command;
    }

    // Appends text to a file of the bundle, redacting every line that may contain a secret. The whole line is replaced,
    // because user-defined parameter names are not known here.
    private static void Add(SortedDictionary<string, StringBuilder> parts, string name, string text)
    {
        if (!parts.TryGetValue(name, out var part))
        {
            parts.Add(name, part = new StringBuilder());
        }

        foreach (var line in text.Split('\n'))
        {
            part.Append(SecretNames.AreSetIn(line) ? RedactedLine : line).Append('\n');
        }
    }

    private static byte[] Pack(SortedDictionary<string, StringBuilder> parts)
    {
        using var bytes = new MemoryStream();
        using (var packed = new GZipStream(bytes, CompressionLevel.Optimal, leaveOpen: true))
        using (var archive = new TarWriter(packed, leaveOpen: true))
        {
            foreach (var (name, text) in parts)
            {
                archive.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, $"ha-report/{name}")
                {
                    DataStream = new MemoryStream(Encoding.UTF8.GetBytes(text.ToString())),
                    ModificationTime = TimeProvider.System.GetUtcNow(),
                });
            }
        }

        return bytes.ToArray();
    }

    private static async Task<string> RunAndCapture(string[] words, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(s_commandTimeout);
        try
        {
            using var process = Process.Start(new ProcessStartInfo(words[0], words[1..])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
            try
            {
                var errors = process.StandardError.ReadToEndAsync(limit.Token);
                var text = await process.StandardOutput.ReadToEndAsync(limit.Token);
                text += await errors;
                return text.Length > MaxOutputBytes ? text[^MaxOutputBytes..] : text;
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                process.Kill();
                return $"no end after {s_commandTimeout.TotalSeconds} s\n";
            }
        }
        catch (Win32Exception e)
        {
            return $"{words[0]}: {e.Message}\n";
        }
    }
}

/// <summary>The result of <c>ha report</c>.</summary>
internal sealed record ReportReply
{
    /// <summary>The schema identifier.</summary>
    public string Schema { get; } = "ha/report/1";

    /// <summary>The path of the archive.</summary>
    public required string File { get; init; }

    /// <summary>The names of the files in the archive.</summary>
    public required IReadOnlyList<string> Parts { get; init; }
}
