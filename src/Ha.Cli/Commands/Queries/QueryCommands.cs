using System.CommandLine;
using System.Globalization;
using System.Runtime.InteropServices;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Text;
using Ha.Health.Records;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Cli.Commands.Queries;

/// <summary>The read-only commands: status, why, events and version.</summary>
internal static class QueryCommands
{
    public static void AddTo(RootCommand root)
    {
        root.Add(Status());
        root.Add(WhyCommand.Create());
        root.Add(LogsCommand.Create());
        root.Add(Events());
        root.Add(Version());
    }

    private static Command Status()
    {
        var names = Arguments.Names("name", "The resources and nodes to show (default: all)");
        var watch = new Option<bool>("--watch", "-w") { Description = "Refresh the status whenever it changes, until Ctrl-C" };
        var check = new Option<bool>("--check")
        {
            Description = "Print one line and exit with a Nagios status: 0 (healthy), 1 (resources run, but there is a problem), 2 (a resource that should run is down) or 3 (unknown)",
        };
        var exitCode = new Option<bool>("--exit-code") { Description = "Exit with status 20 if resources run but there is a problem such as an offline node, or 21 if a resource that should run is down" };
        var command = new Command("status", "Show the state of the cluster, its nodes and its resources")
        {
            names, watch, check, exitCode,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            using var client = call.Connect();
            // Include CPU and memory usage when specific resources or nodes are named.
            var path = parsed.GetValue(names) is { Length: > 0 } ? "v1/status?usage=true" : "v1/status";
            var answer = await client.Get(path, ReplyJson.Default.StatusReply, cancel);
            if (answer.Value is not { } status)
            {
                return parsed.GetValue(check) ? CheckUnknown(call, answer.Error!) : call.Fail(answer.Error!);
            }

            if (parsed.GetValue(check))
            {
                call.Print(status, ReplyJson.Default.StatusReply, reply => StatusText.OneLine(reply) + "\n");
                return CheckCode(status);
            }

            var wanted = parsed.GetValue(names) ?? [];
            if (StatusView.UnknownName(status, wanted) is { } nameError)
            {
                return call.Fail(ExitCode.NoSuchObject, nameError);
            }

            if (parsed.GetValue(watch))
            {
                return await Watch(call, status, wanted, cancel);
            }

            var shown = StatusView.Filter(status, wanted);
            var output = await LogsCommand.LastOutput(call, LogsCommand.FailingIn(shown), cancel);
            call.Print(
                shown, ReplyJson.Default.StatusReply, reply => StatusText.Of(reply) + output,
                Painter(call, status.State));
            return parsed.GetValue(exitCode) ? StateCode(status) : ExitCode.Ok;
        });
        return command;
    }

    private static Func<string, string>? Painter(Invocation call, string state) =>
        call.Color ? text => StatusText.Paint(text, state) : null;

    private static async Task<int> Watch(
        Invocation call, StatusReply first, IReadOnlyList<string> wanted, CancellationToken cancel)
    {
        using var client = call.ConnectForWait();
        var status = first;
        var last = "";
        while (!cancel.IsCancellationRequested)
        {
            var shown = StatusView.Filter(status, wanted);
            var text = StatusText.Of(shown);
            if (text != last)
            {
                var paint = Painter(call, shown.State);
                call.PrintNext(
                    shown, ReplyJson.Default.StatusReply, _ => text, safe => paint is null ? "\n" + safe : "\e[H\e[2J" + paint(safe));
                last = text;
            }

            try
            {
                var answer = await client.Get(
                    $"v1/status?after={Uri.EscapeDataString(status.Token)}", ReplyJson.Default.StatusReply, cancel);
                if (answer.Error is { } error)
                {
                    return call.Fail(error);
                }

                status = answer.Value!;
            }
            catch (OperationCanceledException)
            {
                break;
            }
        }

        return ExitCode.Ok;
    }

    private static int CheckUnknown(Invocation call, ErrorReply error)
    {
        if (call.Json)
        {
            call.Fail(error);
        }
        else
        {
            call.Out.WriteLine($"UNKNOWN - {PlainText.Line(error.Text)}");
        }

        return ExitCode.Unknown;
    }

    private static int CheckCode(StatusReply status) =>
        status.State switch { "HEALTHY" => 0, "DEGRADED" => 1, "DOWN" => 2, _ => ExitCode.Unknown };

    private static int StateCode(StatusReply status) => status.State switch
    {
        "HEALTHY" => ExitCode.Ok,
        "DEGRADED" => ExitCode.Degraded,
        "DOWN" => ExitCode.Down,
        _ => ExitCode.Unknown,
    };

    private static Command Events()
    {
        var follow = new Option<bool>("--follow", "-f") { Description = "Keep printing new events, until Ctrl-C" };
        var since = new PastTimeOption("--since", $"Show only events from this time on, such as {TimeText.PastForms}", TimeText.Since);
        var node = Arguments.NameOption("--node", "Show only events about this node");
        var resource = Arguments.NameOption("--resource", "Show only events about this resource");
        var kind = new Option<string>("--kind")
        {
            Description = "Show only events of this kind: condition (a problem began or ended), config, plan (actions that the scheduler planned), op (operation results), fence, member (membership), "
                + "history (problems with saving past events and configuration revisions)",
        };
        var transition = new Option<string>("--transition") { Description = "Show only events of this scheduler transition, such as T12" };
        var cause = new Option<bool>("--cause") { Description = "Also show what caused each event, and the scheduler transition that it belongs to" };
        var incidents = new Option<bool>("--incidents") { Description = "Show each outage as a timeline, with the time that each step took" };
        var command = new Command("events", "Show the cluster's event log") { follow, since, node, resource, kind, transition, cause, incidents };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var isFollowing = parsed.GetValue(follow);
            var isFiltered = (parsed.GetValue(node) ?? parsed.GetValue(kind) ?? parsed.GetValue(transition)) != null;
            if (parsed.GetValue(incidents) && (isFollowing || isFiltered))
            {
                return call.Fail(ExitCode.Usage, "A timeline needs all events of its period. Combine --incidents only with --since and --resource.");
            }

            using var client = isFollowing ? call.ConnectForWait() : call.Connect();
            var filter = string.Concat(
                QueryParameter("node", parsed.GetValue(node)), QueryParameter("resource", parsed.GetValue(resource)),
                QueryParameter("kind", parsed.GetValue(kind)), QueryParameter("transition", parsed.GetValue(transition)),
                QueryParameter("incidents", parsed.GetValue(incidents) ? "true" : null),
                since.AsQuery(parsed));
            long last = 0;
            var wait = false;
            do
            {
                var path = $"v1/events?after={last.ToString(CultureInfo.InvariantCulture)}&wait={(wait ? "true" : "false")}{filter}";
                try
                {
                    var answer = await client.Get(path, ReplyJson.Default.EventsReply, cancel);
                    if (answer.Value is not { } events)
                    {
                        return call.Fail(answer.Error!);
                    }

                    last = events.Last;
                    Show(call, events, isFollowing, isFirst: !wait, parsed.GetValue(cause));
                }
                catch (OperationCanceledException) when (isFollowing)
                {
                    break;
                }

                wait = true;
            }
            while (isFollowing && !cancel.IsCancellationRequested);
            return ExitCode.Ok;
        });
        return command;
    }

    private static void Show(Invocation call, EventsReply events, bool isFollowing, bool isFirst, bool withCause)
    {
        var (now, zone) = (TimeProvider.System.GetUtcNow(), ClusterTimeZone.ReadHostZone());
        if (events.Trouble is { } historyError && isFirst && !call.Json)
        {
            call.Note($"This list may lack older events: {historyError}");
        }

        if (!isFollowing)
        {
            call.Print(events, ReplyJson.Default.EventsReply, reply => EventsText.Of(reply, withCause, now, zone));
        }
        else if (isFirst || events.Events.Count > 0)
        {
            call.PrintNext(events, ReplyJson.Default.EventsReply, reply => EventsText.Of(reply, withCause, now, zone));
        }
    }

    private static string QueryParameter(string name, string? value) =>
        value is null ? "" : $"&{name}={Uri.EscapeDataString(value)}";

    private static Command Version()
    {
        var command = new Command("version", "Show the version of ha on each node");
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            using var client = call.Connect();
            var status = await client.Get("v1/status", ReplyJson.Default.StatusReply, cancel);
            var reply = new VersionReply
            {
                Version = NodeBuild.Version,
                Runtime = RuntimeInformation.FrameworkDescription,
                Nodes = new SortedDictionary<string, string>((status.Value?.Nodes ?? [])
                    .Where(node => node.Version.Length > 0).ToDictionary(node => node.Name, node => node.Version)),
            };
            call.Print(reply, ReplyJson.Default.VersionReply, version => $"ha {version.Version} ({version.Runtime})\n"
                + string.Concat(version.Nodes.Select(node => $"{node.Key}: {node.Value}\n")));
            return ExitCode.Ok;
        });
        return command;
    }
}
