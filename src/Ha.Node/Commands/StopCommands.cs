using System.CommandLine;
using System.Globalization;
using Ha.Actors.Execution;
using Ha.Actors.Membership;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli;
using Ha.InformationBase.Model;

namespace Ha.Node.Commands;

/// <summary>The <c>ha cluster stop</c> and <c>ha cluster dissolve</c> commands.</summary>
/// <remarks>First stop-all-resources stops every resource where it is, in the configured order. Then every node is
/// marked as shutting down, which keeps the resources stopped, and the option is removed again. A daemon's restart
/// clears the mark, so the cluster starts normally. Only then do the daemons exit, through their usual clean
/// shutdown.</remarks>
internal static class StopCommands
{
    private const string StopAll = ShutdownRules.StopAllOption;
    private const string OwnValue = ShutdownRules.ClusterStopValue;

    private static readonly TimeSpan s_defaultWait = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_exitTimeout = TimeSpan.FromMinutes(1);

    public static Command Stop() => Create(
        new Command("stop", "Stop all resources without failing them over, then stop ha on every node"), isDissolving: false);

    public static Command Dissolve() => Create(
        new Command("dissolve", "Stop the cluster permanently, and move each node's cluster key, node list and state to a backup directory"),
        isDissolving: true);

    private static Command Create(Command command, bool isDissolving)
    {
        var yes = Arguments.Yes();
        var wait = Arguments.DurationOption("--wait", "Wait this long for the resources to stop. If any is still running then, cancel the stop and start the resources again (default 10m)");
        command.Add(yes);
        var cancel = new Option<bool>("--cancel") { Description = "Start the resources again that an interrupted 'ha cluster stop' left stopped" };
        command.Add(wait);
        if (!isDissolving)
        {
            command.Add(cancel);
        }

        return MemberSession.Run(
            command,
            async (session, parsed) =>
            {
                var nodes = session.Present;
                if (!isDissolving && parsed.GetValue(cancel))
                {
                    return await Cancel(session);
                }

                if (await Refusal(session, isDissolving) is { Length: > 0 } refusal)
                {
                    return session.Call.Fail(session.IsActive ? ExitCode.Refused : ExitCode.NoQuorum, refusal);
                }

                var effect = $"The command will stop {(ShutdownRules.Active(session.Cib) is { Count: > 0 } active ? $"all resources ({string.Join(", ", active)}), and then stop " : "")}"
                    + $"the ha daemon on {string.Join(", ", nodes)}."
                    + (isDissolving ? " Each host then disables ha.service and moves its cluster key, node list and state to a backup directory." : "");
                if (session.IsDryRun)
                {
                    return session.Done(effect);
                }

                if (!parsed.GetValue(yes) && !SetupSteps.IsConfirmed(session.Call, effect))
                {
                    return SetupSteps.NotConfirmed(session.Call, effect);
                }

                var code = await StopResources(
                    session, nodes, Arguments.Duration(parsed.GetValue(wait)) ?? s_defaultWait);
                return code == ExitCode.Ok ? await StopDaemons(session, nodes, isDissolving) : code;
            },
            allowsCorosync: !isDissolving);
    }

    private static async Task<int> Cancel(MemberSession session)
    {
        if (!ShutdownRules.IsClusterStopping(session.Cib))
        {
            return session.Call.Fail(ExitCode.Refused, "No cluster stop is in progress. Run 'ha why NAME' to see why a resource is stopped.");
        }

        const string reason = "'ha cluster stop' was canceled";
        var code = session.IsDryRun ? ExitCode.Ok : await Mark(session, session.Present, null, reason);
        code = session.IsDryRun || code != ExitCode.Ok ? code
            : await session.Commit(() => new MemberDecision(new CibChange.SetProperty(StopAll, null, reason), ""));
        return code != ExitCode.Ok ? code : session.Done(session.IsDryRun
            ? "Would cancel 'ha cluster stop' and start the resources again."
            : "Canceled 'ha cluster stop'. The cluster starts the resources again.");
    }

    private static async Task<string> Refusal(MemberSession session, bool isDissolving)
    {
        if (!session.IsActive)
        {
            return "This node has no quorum, so it cannot stop the cluster. Run the command on a node with quorum, "
                + $"or run '{(isDissolving ? "ha cluster leave" : "systemctl stop ha")}' on each host.";
        }

        if (ShutdownRules.StopRefusal(session.Cib, session.Present) is { Length: > 0 } refusal)
        {
            return refusal;
        }

        // A host that missed the dissolution would keep the cluster's key and log.
        var ping = new HostRequest(HostRequestKind.Ping)
        {
            Nodes = [.. session.NodeList.Nodes.Select(node => node.Name)],
        };
        return !isDissolving ? ""
            : ping.Nodes.FirstOrDefault(node => !session.Present.Contains(node)) is { } absent
            ? $"{absent} is offline, and every node must be online to dissolve the cluster. Start ha there, or run 'ha node remove {absent}' first."
            : HostRequests.Problems(await session.Ask(ping));
    }

    private static async Task<int> StopResources(MemberSession session, ValueList<string> nodes, TimeSpan wait)
    {
        var before = session.Cib.Configuration.Property(StopAll);
        var isOurs = before == OwnValue || !BooleanText.IsTrue(before);
        var reason = session.Reason.Length > 0 ? session.Reason : "the cluster is stopping";
        Task<int> SetOption(string? value, string why) => isOurs
            ? session.Commit(() => new MemberDecision(new CibChange.SetProperty(StopAll, value, session.Reason.Length > 0 ? reason : why), ""))
            : Task.FromResult(ExitCode.Ok);
        bool IsStopped() => ShutdownRules.Active(session.Cib).Count == 0;

        var code = ExitCode.Failed;
        var isMarked = false;
        try
        {
            code = await SetOption(OwnValue, reason);
            if (code != ExitCode.Ok)
            {
                return code;
            }

            session.Call.Note("Stopping all resources.");
            code = ExitCode.TimedOut;
            if (!await session.WaitUntil(IsStopped, wait))
            {
                return session.Call.Fail(
                    code, $"These resources did not stop in time: {string.Join(", ", ShutdownRules.Active(session.Cib))}. Run 'ha status' for the cause.");
            }

            if (!session.Present.ToHashSet().SetEquals(nodes)
                || ShutdownRules.StopRefusal(session.Cib, nodes).Length > 0)
            {
                return session.Call.Fail(code = ExitCode.Refused, "A node joined or failed while the resources were stopping. Check 'ha status' and repeat the command.");
            }

            isMarked = true;
            var now = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture);
            var marked = await Mark(session, nodes, now, reason);
            return code = marked == ExitCode.Ok ? await SetOption(null, "no longer needed, because all nodes are now shutting down and start no resources") : marked;
        }
        finally
        {
            if (code is not (ExitCode.Ok or ExitCode.NotPermitted))
            {
                session.BeginCleanup();
                var isUndone = (!isMarked || await Mark(session, nodes, null, reason) == ExitCode.Ok)
                    && await SetOption(null, "'ha cluster stop' was canceled") == ExitCode.Ok;
                session.Call.Note(isUndone
                    ? "The cluster stop was canceled, and stopped resources are starting again."
                    : "The cluster stop is incomplete, and resources may stay stopped. Check that the cluster has quorum. "
                        + "Then repeat the command to finish the stop, or run 'ha cluster stop --cancel' to start the resources again.");
            }
        }
    }

    private static async Task<int> Mark(MemberSession session, ValueList<string> nodes, string? value, string reason)
    {
        var code = ExitCode.Ok;
        foreach (var node in nodes.TakeWhile(_ => code == ExitCode.Ok))
        {
            code = await session.Commit(() => new MemberDecision(
                new CibChange.SetAttribute(node, LeaveMachine.Attribute, value, IsPermanent: false, reason), ""));
        }

        return code;
    }

    private static async Task<int> StopDaemons(MemberSession session, ValueList<string> nodes, bool isDissolving)
    {
        var (call, list, settings) = (session.Call, session.NodeList, session.Settings);
        var pings = await session.Ask(new HostRequest(HostRequestKind.Ping) { Nodes = [.. nodes] });
        var ready = pings.Where(answer => answer.State == HostAnswer.Ok).Select(answer => answer.Node).ToList();

        // Unless all daemons can stop together, all stay up, so that the others keep quorum for their clean shutdown.
        if (ready.Count < nodes.Count)
        {
            return call.Fail(
                ExitCode.NotAchieved,
                $"All resources are stopped, but this node cannot stop ha on {string.Join(", ", nodes.Except(ready))} remotely. {HostRequests.Problems(pings)} "
                    + $"This command stops the ha daemons only all together, so it stopped none. Run 'systemctl stop ha' on {string.Join(", ", nodes)}. No resource moves or starts while you stop the daemons.");
        }

        var answers = await session.Ask(
            new HostRequest(isDissolving ? HostRequestKind.Dissolve : HostRequestKind.Stop) { Nodes = ready });
        var advice = isDissolving ? "To finish dissolving the cluster, run 'ha cluster leave' on each node where ha did not stop." : "Run 'systemctl stop ha' on each node where ha did not stop.";
        if (HostRequests.Problems(answers) is { Length: > 0 } problems)
        {
            return call.Fail(ExitCode.NotAchieved, $"At least one node did not stop its ha daemon. {problems} {advice}");
        }

        List<string> running = [];
        async Task<bool> HaveExited()
        {
            running = await SetupSteps.Listening(
                list, list.Nodes.Where(node => nodes.Contains(node.Name)), session.Cancel);
            var isHere = await SetupSteps.IsDaemonRunning(call, settings, session.Cancel)
                || (isDissolving && File.Exists(settings.NodesFile));
            running = isHere ? [.. running.Union([settings.Name])] : running;
            return running.Count == 0;
        }

        return !await SetupSteps.WaitUntil(HaveExited, s_exitTimeout, session.Cancel)
            ? call.Fail(ExitCode.TimedOut, $"All resources are stopped, but the shutdown has not finished on {string.Join(", ", running)}. Check 'journalctl -u ha' there.")
            : session.Done(isDissolving
                ? $"The cluster is dissolved (permanently stopped). Each host keeps its cluster key, node list and state in a backup directory, {settings.StateDirectory}/dissolved-* (named after the current time)."
                : "The cluster is stopped. To start it again, run 'systemctl start ha' on each host, or reboot the hosts.");
    }
}
