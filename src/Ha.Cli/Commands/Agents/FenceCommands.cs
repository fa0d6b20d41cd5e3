using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Commands.Access;
using Ha.Cli.Commands.Service;
using Ha.Cli.Text;
using Ha.Daemon.ClusterTests;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Metadata;
using Ha.Resources.Fencing;

namespace Ha.Cli.Commands.Agents;

/// <summary>The read-only <c>ha fence</c> commands: test the fence devices and show targets, levels and history. To
/// actually fence a node, use <c>ha node fence</c>.</summary>
internal static class FenceCommands
{
    public static void AddTo(RootCommand root) => root.Add(new Command("fence", "Test fence devices and show fencing history")
    {
        AdminRelay.Wrap(Test()), Targets(), Levels(), History(),
    });

    private static Argument<string> Node(string description)
    {
        var argument = Arguments.Name("node", description);
        argument.Arity = ArgumentArity.ZeroOrOne;
        return argument;
    }

    private static Option<string> File() => new("--file", "-f")
    {
        Description = "Use this configuration file instead of the running cluster's configuration",
    };

    private static Command Targets()
    {
        var (node, file) = (Node("Show only the devices that fence the named node"), File());
        var command = new Command("targets", "Show which devices fence each node, in which order, and how long that can take")
        {
            node, file,
        };
        command.SetAction((parsed, cancel) => WithCib(parsed, node, file, cancel, (call, found, only) =>
        {
            var reply = FenceView.Targets(found.Cib, only);
            call.Print(reply, ReplyJson.Default.FenceTargetsReply, FenceText.Targets);
            return Task.FromResult(reply.Covered ? ExitCode.Ok : ExitCode.Failed);
        }));
        return command;
    }

    private static Command Levels()
    {
        var (node, file) = (Node("Show only the fencing levels of the named node"), File());
        var command = new Command("levels", "Show the fencing levels and their targets") { node, file };
        command.SetAction((parsed, cancel) => WithCib(parsed, node, file, cancel, (call, found, only) =>
        {
            var reply = FenceView.Levels(found.Cib.Configuration, only);
            call.Print(reply, ReplyJson.Default.FenceLevelsReply, FenceText.Levels);
            return Task.FromResult(reply.Levels.Any(level => level.Missing.Count > 0) ? ExitCode.Failed : ExitCode.Ok);
        }));
        return command;
    }

    private static Command History()
    {
        var node = Node("Show only the fencing history of the named node");
        var command = new Command("history", "Show which nodes were fenced, when, by which device and why") { node };
        command.SetAction((parsed, cancel) => WithCib(parsed, node, null, cancel, (call, found, only) =>
        {
            var history = found.History is { } records
                ? new FenceHistoryReply { Records = [.. records.Where(record => only is null || record.Node == only)] }
                : FenceView.History(found.Cib, only);
            call.Print(history, ReplyJson.Default.FenceHistoryReply, FenceText.History);
            return Task.FromResult(ExitCode.Ok);
        }));
        return command;
    }

    private static Command Test()
    {
        var (node, file) = (Node("Test only the devices that fence the named node"), File());
        var command = new Command("test", "Query every fence device from this host for the power state of its targets, without fencing")
        {
            node, file,
        };
        command.SetAction((parsed, cancel) => WithCib(parsed, node, file, cancel, async (call, found, only) =>
        {
            var (code, settings) = RunCommand.ReadSettings(call, null);
            if (settings is null)
            {
                return code;
            }

            if (Witnesses.Contains(found.Cib.Configuration, found.Self))
            {
                return call.Fail(ExitCode.Refused, $"{found.Self} is a witness, which never uses a fence device. Run 'ha fence test' on the other nodes.");
            }

            var test = new FenceTest(
                settings.FenceAgentsWith(settings.OpenSecrets()),
                new AgentDescriptions(
                    settings.OcfRoot, settings.FenceDirectory, settings.InitDirectory, settings.RunDirectory))
            {
                Status = found.Cib.Status,
            };
            var reply = await test.Run(found.Cib.Configuration, only, found.Self, found.Online, cancel);
            call.Print(reply, ReplyJson.Default.FenceTestReply, FenceText.Test);
            return reply.Good ? ExitCode.Ok : ExitCode.Failed;
        }));
        return command;
    }

    private static async Task<int> WithCib(
        ParseResult parsed, Argument<string> node, Option<string>? file, CancellationToken cancel,
        Func<Invocation, FenceCommandInput, string?, Task<int>> work)
    {
        var call = CommandRoot.InvocationOf(parsed);
        var (found, code) = file is not null && parsed.GetValue(file) is { } path
            ? LoadFromFile(call, path)
            : await LoadFromCluster(call, cancel);
        var only = parsed.GetValue(node);
        return found is null ? code
            : only is not null && NameLookup.UnknownNode(found.Cib, only) is { } nameError
            ? call.Fail(ExitCode.NoSuchObject, nameError)
            : await work(call, found, only);
    }

    private static (FenceCommandInput? Found, int Code) LoadFromFile(Invocation call, string path)
    {
        var input = ClusterFileInput.Read(path, null, call.Root.Agents);
        if (input.File is not { } read)
        {
            return (null, call.Fail(ExitCode.BadData, input.Error));
        }

        if (read.Configuration is not { } configuration)
        {
            DiagnosticsText.Print(call, path, read.Diagnostics, withSummary: true);
            return (null, ExitCode.BadConfiguration);
        }

        return (new FenceCommandInput(Cib.Empty with { Configuration = configuration }, Environment.MachineName, []),
            ExitCode.Ok);
    }

    private static async Task<(FenceCommandInput? Found, int Code)> LoadFromCluster(
        Invocation call, CancellationToken cancel)
    {
        using var client = call.Connect();
        var (state, cib, error) = await client.ReadCib(cancel);
        if (state is null || cib is null)
        {
            return (null, call.Fail(error!));
        }

        var status = await client.Get("v1/status", ReplyJson.Default.StatusReply, cancel);
        var online = status.Value?.Nodes.Where(node => node.State is "online" or "drained" or "maintenance")
            .Select(node => node.Name).ToList() ?? [];
        return (new FenceCommandInput(cib, state.Node, online, state.Fencing), ExitCode.Ok);
    }

    /// <summary>The input of a fence command.</summary>
    /// <param name="Cib">The configuration and the fencing history.</param>
    /// <param name="Self">This host's node name.</param>
    /// <param name="Online">The nodes known to be powered on.</param>
    /// <param name="History">The fencing history, if the daemon has attempts that are not in the CIB.</param>
    private sealed record FenceCommandInput(
        Cib Cib, string Self, IReadOnlyList<string> Online, IReadOnlyList<FenceRecordReply>? History = null);
}
