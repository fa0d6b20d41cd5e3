using System.CommandLine;
using System.Net.Sockets;
using Ha.Actors.Membership;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli;
using Ha.Engine;
using Ha.InformationBase.Model;
using Ha.Node.Hosts;
using Ha.Node.Settings;

namespace Ha.Node.Commands;

/// <summary>The <c>ha cluster leave</c> command, which takes this host out of its cluster.</summary>
/// <remarks>The daemon shuts down as usual, and another node commits the removal by the rules of <c>ha node
/// remove</c>. The command never claims that resources are stopped, so a node that did not shut down cleanly stays a
/// member and is fenced.</remarks>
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
            var (refusal, effect) = await Plan(call, settings, cancel);
            return refusal.Length > 0 ? call.Fail(ExitCode.Refused, refusal)
                : parsed.GetValue(dryRun) ? ClusterCommands.Unchanged(call, new NodeList(), effect)
                : parsed.GetValue(yes) || SetupSteps.IsConfirmed(call, effect)
                ? await Leave(call, settings, isService: parsed.GetValue(config) is null, cancel)
                : SetupSteps.NotConfirmed(call, effect);
        });
        return command;
    }

    private static async Task<(string Refusal, string Effect)> Plan(
        Invocation call, NodeSettings settings, CancellationToken cancel)
    {
        using var client = call.Connect();
        var (state, cib, _) = await client.ReadCib(cancel);
        var effect = $"{settings.Name} will leave the cluster permanently. "
            + $"Its cluster key, nodes.conf, CIB, history and shared secrets will be moved to the backup directory {settings.StateDirectory}/left-TIMESTAMP.";
        if (state is not { Active: true } || MemberList.Of(cib!.Configuration) is not { } members)
        {
            return ("", effect + (state is null
                ? " ha is not running here, so this command will not stop any resources that are still running on this host."
                : " ha will first stop the resources on this host."));
        }

        var present = cib.Status.Nodes.Where(node => node is { IsMember: true, IsProcessUp: true })
            .Select(node => node.Name).ToValueList();
        var stopped = PreviewView.StoppedByDrain(
            cib, PatchRules.Drain(settings.Name, isOn: true), TimeProvider.System.GetUtcNow().ToUnixTimeSeconds());
        return (ShutdownRules.LeaveRefusal(cib, members, present, settings.Name), stopped.Count > 0
            ? $"{effect} No other node can run {string.Join(", ", stopped)}, so this causes an outage."
            : $"{effect} The resources on this host will first move to other nodes.");
    }

    // Returns the exit code if the daemon keeps running.
    private static async Task<int?> StopInTurn(Invocation call, NodeSettings settings, CancellationToken cancel)
    {
        var isStopped = false;
        try
        {
            if (await LeaveTurn.Take(call, settings.Name, cancel) is { Length: > 0 } refusal)
            {
                return call.Fail(ExitCode.Refused, refusal);
            }

            var running = await StopDaemon(call, settings, cancel);
            isStopped = running.Length == 0;
            return isStopped ? null : call.Fail(ExitCode.Failed, running);
        }
        finally
        {
            if (!isStopped)
            {
                await LeaveTurn.Withdraw(call, settings.Name);
            }
        }
    }

    private static async Task<int> Leave(
        Invocation call, NodeSettings settings, bool isService, CancellationToken cancel)
    {
        if (await StopInTurn(call, settings, cancel) is { } failure)
        {
            return failure;
        }

        // The other nodes need a moment to regain quorum.
        var peers = new PeerClient(settings);
        var request = new HostRequest(HostRequestKind.RemoveNode) { Name = settings.Name };
        HostAnswer[] answers = [];
        bool IsRemoved() => answers.Any(answer => answer.State is HostAnswer.Ok or HostAnswer.NotMember);
        var isListed = peers.ReadNodes()?.Nodes.Any(node => node.Name == settings.Name) != false;
        if (isListed && !await SetupSteps.WaitUntil(
            async () => (answers = await peers.AskAll(request, cancel)).All(answer => answer.State != HostAnswer.Failed)
                || IsRemoved(),
            s_removeTimeout, cancel))
        {
            var failed = answers.First(answer => answer.State == HostAnswer.Failed);
            return call.Fail(
                ExitCode.Refused,
                $"This host ({settings.Name}) has not finished leaving the cluster, because {failed.Node} could not remove it from the node list "
                    + $"({(failed.Text.Length > 0 ? failed.Text : failed.Problem()).TrimEnd('.')}). "
                    + "ha is now stopped on this host, and its cluster files are unchanged. To leave, fix the error and repeat the command. To stay, if the other nodes still list this host, run 'systemctl start ha'.");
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
                : $"No other node confirmed the removal. If the cluster still exists, run 'ha node remove {settings.Name}' on one of its nodes."));
        return ClusterCommands.PrintMembership(call, new NodeList(), []);
    }

    // Returns an error message, or empty once no daemon is running.
    private static async Task<string> StopDaemon(Invocation call, NodeSettings settings, CancellationToken cancel)
    {
        if (await DaemonProcess(call, cancel) is not { } process)
        {
            return "";
        }

        call.Note("Stopping ha on this host.");
        var (answers, error) = await HostRequests.Send(
            call, new HostRequest(HostRequestKind.Stop) { Nodes = [settings.Name] }, cancel);
        var problem = error?.Text ?? HostRequests.Problems(answers!);

        // The daemon closes its socket before it closes the log, so wait for the process.
        return problem.Length > 0
            ? $"This host ({settings.Name}) has not left the cluster, because the request to stop its ha daemon failed. {problem} Once the error is fixed, run 'systemctl stop ha', then repeat the command."
            : await SetupSteps.WaitUntil(() => Task.FromResult(HasExited(process)), s_stopTimeout, cancel)
                && !await SetupSteps.IsDaemonRunning(call, settings, cancel) ? ""
            : "The ha daemon on this host was asked to stop but is still running, so the host has not left the cluster. Check 'ha status' for resources that are still stopping, then repeat the command.";
    }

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
