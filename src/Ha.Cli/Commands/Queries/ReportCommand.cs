using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Text;
using System.Text.RegularExpressions;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Commands.Config;
using Ha.Cli.Text;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.Policy;

namespace Ha.Cli.Commands.Queries;

/// <summary>The <c>ha report</c> command: creates a support bundle for all nodes, with secrets removed.</summary>
internal static partial class ReportCommand
{
    private const int MaxOutputBytes = 64 * 1024 * 1024;
    private const string RedactedLine = "[line removed because it contains a secret]";

    private static readonly TimeSpan s_commandTimeout = TimeSpan.FromSeconds(20);

    // The ha commands whose output is collected, each with its file name in the bundle.
    private static readonly (string File, string Words)[] s_haCommands =
    [
        ("version.txt", "version"),
        ("status.txt", "status"),
        ("status.json", "status --json"),
        ("history.txt", "history"),
        ("cluster.conf", "config export --as conf"),
        ("check.txt", "check --node"),
    ];

    private static readonly (string File, string Words)[] s_hostCommands =
    [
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
            Description = "The archive to write, or a directory for it (default: ha-report-HOST.tar.gz)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var from = new PastTimeOption("--from", $"Include events and journal entries from this time on, such as {TimeText.PastForms}", TimeText.Since);
        var to = new PastTimeOption("--to", "Include events and journal entries up to this time (default: now)", TimeText.Until);
        var local = new Option<bool>("--local") { Description = "Collect from this node only" };
        var command = new Command("report", "Create a support bundle (an archive of diagnostic data) for all nodes, with secrets removed") { file, from, to, local };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (start, end) = (from.In(parsed), to.In(parsed));
            if (start > end)
            {
                return call.Fail(ExitCode.Usage, "--from must not be later than --to.");
            }

            var parts = await Collect(call, runCommand, start, end, cancel);
            var (answers, notes) = parsed.GetValue(local) ? ([], "") : await AddOtherNodes(call, parts, [start, end], cancel);
            var path = PrivateFile.PathOf(parsed.GetValue(file), $"ha-report-{Environment.MachineName}.tar.gz");
            if (PrivateFile.Write(path, Pack(parts)) is { Length: > 0 } error)
            {
                return call.Fail(ExitCode.Failed, $"Cannot write {path}: {error}");
            }

            var reply = new ReportReply
            {
                File = Path.GetFullPath(path),
                Parts = [.. parts.Keys],
                Nodes = [.. answers.Where(answer => answer.Data is not null).Select(answer => answer.Node)],
                Missing = [.. answers.Where(answer => answer.Data is null).Select(answer => answer.Node)],
            };
            call.Print(reply, ConfigJson.Default.ReportReply, _ =>
                $"Wrote {path}, with the data of this node{(reply.Nodes.Count > 0 ? $" and of {string.Join(", ", reply.Nodes)}" : "")}.\n{notes}"
                + "Known secrets are removed. Review the files before you share them.\n");
            return ExitCode.Ok;
        });
        return command;
    }

    private static async Task<SortedDictionary<string, StringBuilder>> Collect(
        Invocation call, Func<string[], TextWriter, TextWriter, Task<int>> runCommand, DateTimeOffset? from,
        DateTimeOffset? to, CancellationToken cancel)
    {
        var parts = new SortedDictionary<string, StringBuilder>(StringComparer.Ordinal);
        foreach (var (name, words) in s_haCommands)
        {
            using var text = new StringWriter();
            await runCommand([.. words.Split(' '), "--socket", call.Socket, "--no-color"], text, text);
            Add(parts, name, text.ToString());
        }

        Add(parts, "events.txt", await Events(call, from, to, cancel));
        string[] journal =
        [
            .. "journalctl -u ha -u ha-vrrp -u corosync -n 50000 --no-pager --utc -o short-iso-precise".Split(' '),
            .. from is { } since ? [$"--since=@{since.ToUnixTimeSeconds()}"] : Array.Empty<string>(),
            .. to is { } until ? [$"--until=@{until.ToUnixTimeSeconds() + 1}"] : Array.Empty<string>(),
        ];
        Add(parts, "journal.txt", await RunAndCapture(journal, cancel));
        foreach (var (name, words) in s_hostCommands)
        {
            var heading = s_hostCommands.Count(part => part.File == name) > 1 ? $"$ {words}\n" : "";
            Add(parts, name, heading + await RunAndCapture(words.Split(' '), cancel));
        }

        return parts;
    }

    private static async Task<string> Events(
        Invocation call, DateTimeOffset? from, DateTimeOffset? to, CancellationToken cancel)
    {
        // The daemon's range is relative to its own time, so ask for a little more and filter here.
        var span = TimeProvider.System.GetUtcNow() - from + s_commandTimeout;
        using var client = call.Connect();
        var answer = await client.Get(
            span is { } length ? $"v1/events?sinceMs={(long)length.TotalMilliseconds}" : "v1/events",
            ReplyJson.Default.EventsReply, cancel);
        var (first, last) =
            (ReplyTime.Of(from ?? DateTimeOffset.UnixEpoch), ReplyTime.Of(to ?? DateTimeOffset.MaxValue));
        return answer.Value is not { } reply ? answer.Error!.Text : EventsText.Of(
            reply with
            {
                Events = [.. reply.Events.Where(
                    one => string.CompareOrdinal(one.At, first) >= 0 && string.CompareOrdinal(one.At, last) <= 0)],
            },
            withCause: true, DateTimeOffset.UnixEpoch);
    }

    // Adds each node's files under nodes/NAME, and names the missing nodes in missing-nodes.txt.
    private static async Task<(IReadOnlyList<HostAnswer> Answers, string Notes)> AddOtherNodes(
        Invocation call, SortedDictionary<string, StringBuilder> parts, DateTimeOffset?[] range,
        CancellationToken cancel)
    {
        var request = new HostRequest(HostRequestKind.Report)
        {
            Words = [.. range.Select(time => time?.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) ?? "")],
        };
        var (answers, error) = await HostRequests.Send(call, request, cancel);
        var notes = error is null ? "" : $"The support bundle has no data from the other nodes. Run 'ha report --local' on each of them. Collecting their data through this node's ha daemon failed: {error.Text}\n";
        foreach (var answer in answers ?? [])
        {
            if (answer.Data is null)
            {
                notes += $"The support bundle has no data from {answer.Node}. To collect that data separately, run 'ha report --local' on {answer.Node}. The request for the data failed as follows: {answer.Problem()}\n";
                continue;
            }

            await using var archive = new TarReader(
                new GZipStream(new MemoryStream(answer.Data), CompressionMode.Decompress));
            while (await archive.GetNextEntryAsync(cancellationToken: cancel) is { } entry)
            {
                using var text = new StreamReader(entry.DataStream ?? Stream.Null);
                parts[$"nodes/{answer.Node}/{Path.GetFileName(entry.Name)}"] = new(await text.ReadToEndAsync(cancel));
            }
        }

        if (notes.Length > 0)
        {
            Add(parts, "missing-nodes.txt", notes);
        }

        return (answers ?? [], notes);
    }

    // Appends text to a file of the bundle, redacting every line that may contain a secret. The whole line is replaced,
    // because user-defined parameter names are not known here.
    private static void Add(SortedDictionary<string, StringBuilder> parts, string name, string text)
    {
        if (!parts.TryGetValue(name, out var part))
        {
            parts.Add(name, part = new StringBuilder());
        }

        foreach (var line in text.Split('\n').Select(line => WithoutWebhooks(name, CommandSecrets.MaskedLine(line))))
        {
            part.Append(SecretNames.AreSetIn(line) ? RedactedLine : EmbeddedSecrets.Hidden(line)).Append('\n');
        }
    }

    // The path of a webhook's URL is often its only secret, and its form is not known.
    private static string WithoutWebhooks(string file, string line) =>
        file is "system.txt" ? line : HttpUrl().Replace(line, url => EmbeddedSecrets.HostOnly(url.Value));

    [GeneratedRegex(@"https?://[^\s""'\\]+")]
    private static partial Regex HttpUrl();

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
            var output = await Process.RunAndCaptureTextAsync(words[0], words[1..], limit.Token);
            var text = output.StandardOutput + output.StandardError;
            return text.Length > MaxOutputBytes ? text[^MaxOutputBytes..] : text;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return $"{words[0]} timed out after {s_commandTimeout.TotalSeconds} s, so none of its output is included\n";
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

    /// <summary>The other nodes whose data is in the archive.</summary>
    public IReadOnlyList<string> Nodes { get; init; } = [];

    /// <summary>The nodes whose data could not be collected.</summary>
    public IReadOnlyList<string> Missing { get; init; } = [];
}
