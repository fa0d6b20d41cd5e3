using System.CommandLine;
using System.Net.Sockets;
using Ha.Api;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Cli.Commands.Procedures;
using Ha.Cli.Commands.Service;
using Ha.Daemon.Hosting;
using Ha.Daemon.Hosts;
using Ha.Daemon.Settings;
using Ha.Engine;

namespace Ha.Cli.Commands.Clusters;

/// <summary>The <c>ha cluster leave</c> command, which takes this host out of its cluster.</summary>
/// <remarks><see cref="ClusterLeave"/> stops the daemon and removes the node. The command does both itself if this node
/// has no quorum, or if the remaining nodes are too old. It never claims that resources are stopped, so a node that did
/// not shut down cleanly stays a member and is fenced.</remarks>
internal static class LeaveCommand
{
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan s_removeTimeout = TimeSpan.FromSeconds(15);

    public static Command Create()
    {
        var (config, dryRun, yes) = (ClusterCommands.Config(), Arguments.DryRun(), Arguments.Yes());
        var command = new Command("leave", "Remove this host from its cluster, and move its cluster key, node list and state to a backup directory")
        {
            config, dryRun, yes,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (code, settings) = RunCommand.ReadSettings(call, parsed.GetValue(config));
            if (settings is null || !settings.IsEmbedded)
            {
                return settings is null ? code : ClusterCommands.ReadCluster(call, parsed.GetValue(config)).Code;
            }

            if (!File.Exists(settings.NodesFile))
            {
                return ClusterCommands.Unchanged(call, new NodeList(), "This host is not in a cluster.");
            }

            if (!Environment.IsPrivilegedProcess && parsed.GetValue(config) is null)
            {
                return call.Fail(ExitCode.NotPermitted, "Only root can remove this host from its cluster.");
            }

            call = call.IsSocketGiven ? call : call with { Socket = settings.Socket };
            var (refusal, effect, hasQuorum) = await Plan(call, settings, cancel);
            if (refusal is not null || parsed.GetValue(dryRun))
            {
                return refusal is null ? ClusterCommands.Unchanged(call, new NodeList(), effect) : call.Fail(refusal);
            }

            if (!parsed.GetValue(yes) && !SetupSteps.IsConfirmed(call, effect))
            {
                return SetupSteps.NotConfirmed(call, effect);
            }

            return await StopDaemon(call, settings, hasQuorum, cancel) is { } error
                ? call.Fail(error) : await Leave(call, settings, isService: parsed.GetValue(config) is null, cancel);
        });
        return command;
    }

    private static ProcedureRequest RequestOf(NodeSettings settings) =>
        new(ProcedureRequest.Start, $"{ClusterLeave.Kind.Name}/{settings.Name}", Yes: true);

    private static async Task<(ErrorReply? Refusal, string Effect, bool HasQuorum)> Plan(
        Invocation call, NodeSettings settings, CancellationToken cancel)
    {
        var (answer, error) = await new ProcedureClient(call, cancel).Send(RequestOf(settings) with { DryRun = true });
        var files = $"Its cluster key, nodes.conf, CIB, history, web UI tokens and shared secrets will be moved to the backup directory {settings.StateDirectory}/left-TIMESTAMP.";
        var alone = $"{settings.Name} will leave the cluster permanently. {files}";
        return error?.Code switch
        {
            null => (null, $"{answer!.Text} {files} {answer.Warning}".Trim(), true),
            ExitCode.Unreachable => (null, $"{alone} ha is not running here, so this command will not stop any resources that are still running on this host.", false),
            ExitCode.NoQuorum or ExitCode.NoSuchObject => (null, $"{alone} ha will first stop the resources on this host.", false),
            _ => (error, "", false),
        };
    }

    private static async Task<int> Leave(
        Invocation call, NodeSettings settings, bool isService, CancellationToken cancel)
    {
        // The other nodes need a moment to regain quorum.
        var peers = new PeerClient(settings);
        var request = new HostRequest(HostRequestKind.RemoveNode)
        {
            Name = settings.Name,
            Value = ThisHost.Identity()?.Text,
        };
        HostAnswer[] answers = [];
        bool IsRemoved() => answers.Any(answer => answer.State is HostAnswer.Ok or HostAnswer.NotMember);
        bool IsCopy() => answers.Any(answer => answer.State == HostAnswer.Duplicate);
        var isListed = peers.ReadNodes()?.Nodes.Any(node => node.Name == settings.Name) != false;
        if (isListed && !await SetupSteps.WaitUntil(
            async () => (answers = await peers.AskAll(request, cancel)).All(answer => answer.State != HostAnswer.Failed)
                || IsRemoved() || IsCopy(),
            s_removeTimeout, cancel))
        {
            var failed = answers.First(answer => answer.State == HostAnswer.Failed);
            return call.Fail(
                ExitCode.Refused,
                $"This host ({settings.Name}) has not finished leaving the cluster, because {failed.Node} could not remove it from the node list "
                    + $"({(failed.Text.Length > 0 ? failed.Text : failed.Problem()).TrimEnd('.')}). "
                    + "ha is now stopped on this host, and its cluster files are unchanged. To leave, fix the error and repeat the command. "
                + "After 'ha cluster recover' on another node, stop ha on all former nodes first. To stay, if the other nodes still list this host, run 'systemctl start ha'.");
        }

        if (await GuardedUnits.FreeAll() is [_, ..] problem)
        {
            return call.Fail(ExitCode.Failed, $"Cannot free the cluster's systemd units ({problem}). Fix that and repeat the command.");
        }

        var (directory, error) = ClusterState.MoveAside(settings, "left");
        if (error.Length > 0)
        {
            return call.Fail(ExitCode.Failed, $"Cannot move the cluster's files to {directory} ({error}). Fix that and repeat the command.");
        }

        var isDisabled = isService && await OwnService.Disable(cancel);
        call.Note($"This host has left the cluster{(isDisabled ? ", and ha.service is disabled" : "")}. This host's cluster files are now in {directory}. "
            + (IsRemoved() || !isListed
                ? $"Delete any mention of {settings.Name} from cluster.conf before the next 'ha apply'."
                : IsCopy() ? $"The node {settings.Name} stays in the cluster, which knows it as another machine than this one."
                : $"No other node confirmed the removal. If the cluster still exists, run 'ha node remove {settings.Name}' on one of its nodes."));
        return ClusterCommands.PrintMembership(call, new NodeList(), []);
    }

    // Returns null once no daemon is running.
    private static async Task<ErrorReply?> StopDaemon(
        Invocation call, NodeSettings settings, bool hasQuorum, CancellationToken cancel)
    {
        if (await DaemonProcess(call, cancel) is not { } process)
        {
            return null;
        }

        // A witness may not start a procedure. The dry run has shown that the cluster keeps quorum without it.
        var isInTurn = hasQuorum && !new PeerClient(settings).IsRestricted(settings.Name);
        if (await (isInTurn ? StopInTurn(call, settings, cancel) : StopAlone(call, settings, cancel)) is { } error)
        {
            return error;
        }

        // The daemon closes its socket before it closes the log, so wait for the process.
        return await SetupSteps.WaitUntil(() => Task.FromResult(HasExited(process)), s_stopTimeout, cancel)
            && !await SetupSteps.IsDaemonRunning(call, settings, cancel) ? null
            : Failure("The ha daemon on this host was asked to stop but is still running, so the host has not left the cluster. Check 'ha status' for resources that are still stopping, then repeat the command.");
    }

    private static async Task<ErrorReply?> StopInTurn(Invocation call, NodeSettings settings, CancellationToken cancel)
    {
        var client = new ProcedureClient(call, cancel) { CancelsOnInterrupt = true };
        var (answer, error) = await client.Send(RequestOf(settings));
        if (answer is { Warning.Length: > 0 })
        {
            call.Note($"Warning: {answer.Warning}");
        }

        return error ?? (await client.Follow(answer!.Procedure)).Error;
    }

    private static async Task<ErrorReply?> StopAlone(Invocation call, NodeSettings settings, CancellationToken cancel)
    {
        call.Note("Stopping ha on this host.");
        var (answers, error) = await HostRequests.Send(
            call, new HostRequest(HostRequestKind.Stop) { Nodes = [settings.Name] }, cancel);
        return (error?.Text ?? HostAnswer.Problems(answers!)) is not { Length: > 0 } problem ? null
            : Failure($"This host ({settings.Name}) has not left the cluster, because the request to stop its ha daemon failed. {problem} Run 'systemctl stop ha', then repeat the command.");
    }

    private static ErrorReply Failure(string text) => new() { Code = ExitCode.Failed, Text = text };

    private static async Task<int?> DaemonProcess(Invocation call, CancellationToken cancel)
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(call.Socket), cancel);
            return PeerCredentials.Of(socket)?.ProcessId ?? 0;
        }
        catch (SocketException)
        {
            return null;
        }
    }

    // A process that has exited has no executable, even while its parent has not collected it.
    private static bool HasExited(int process) => new FileInfo($"/proc/{process}/exe").LinkTarget is null;
}
