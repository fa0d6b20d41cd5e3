using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Checks;
using Ha.Policy;

namespace Ha.Cli.Commands.Queries;

/// <summary>The <c>ha logs</c> command, and the last output that other commands show with a failure.</summary>
internal static class LogsCommand
{
    private const int MaxFailures = 3;

    // The output is an addition, and must not delay a status during an outage.
    private static readonly TimeSpan s_lastOutputTimeout = TimeSpan.FromSeconds(2);

    public static Command Create()
    {
        var name = Arguments.Name("resource", "The resource, group or clone");
        var node = Arguments.NameOption("--node", "Read only this node's journal");
        var lines = new Option<uint?>("--lines", "-n")
        {
            Description = $"Show this many lines, at most {LogsReply.MaxLines} (default: {LogsReply.DefaultLines})",
        };
        var since = new PastTimeOption("--since", $"Show only lines from this time on, such as {TimeText.PastForms}", TimeText.Since);
        var until = new PastTimeOption("--until", "Show only lines up to this time", TimeText.Until);
        var command = new Command("logs", "Show a resource's journal, from all nodes that have run it") { name, node, lines, since, until };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            using var client = call.ConnectForWait();
            var path = $"v1/logs/{Uri.EscapeDataString(parsed.GetRequiredValue(name))}?lines={parsed.GetValue(lines) ?? LogsReply.DefaultLines}"
                + (parsed.GetValue(node) is { } only ? $"&node={Uri.EscapeDataString(only)}" : "")
                + since.AsQuery(parsed) + until.AsQuery(parsed);
            var (reply, error) = await client.Get(path, ReplyJson.Default.LogsReply, cancel);
            if (reply is null)
            {
                return call.Fail(error!);
            }

            call.Print(reply, ReplyJson.Default.LogsReply, TextOf);
            return ExitCode.Ok;
        });
        return command;
    }

    /// <summary>Returns what the resources wrote before their last failures; empty if the user may not read
    /// it.</summary>
    public static async Task<string> LastOutput(
        Invocation call, IEnumerable<string> resources, CancellationToken cancel)
    {
        async Task<string> Of(string id)
        {
            using var client = new NodeClient(call.Socket, s_lastOutputTimeout);
            var answer = await client.Get(
                $"v1/logs/{Uri.EscapeDataString(id)}?failure=true&lines=3", ReplyJson.Default.LogsReply, cancel);
            return answer.Value?.Lines is not ([var first, ..] and var lines) ? ""
                : $"\nLast output of {id} before it failed on {first.Node} (more with 'ha logs {id}'):\n"
                    + string.Concat(lines.Select(line => $"  {line.Text}\n"));
        }

        return call.Json || !call.MayReadLogs ? ""
            : string.Concat(await Task.WhenAll(resources.Distinct().Take(MaxFailures).Select(Of)));
    }

    /// <summary>Returns the resources that have a problem now, and failures or a check that may fail.</summary>
    public static IEnumerable<string> FailingIn(StatusReply status) =>
        status.Resources.SelectMany(StatusView.WithMembers)
        .Where(one => one.Failures is not ("" or "-") || one is { Down: true, Check: RemoteChecks.NotVerified })
        .Select(one => one.Id)
        .Intersect((status.Conditions ?? []).Select(one => one.Subject));

    private static string TextOf(LogsReply reply) =>
        string.Concat(reply.Lines.Select(line => $"{line.At} {line.Node} {line.Text}\n")
            .DefaultIfEmpty($"No journal has a line about {reply.Resource}.\n"))
        + string.Concat(reply.Errors.Select(error => $"Incomplete: {error}\n"));
}
