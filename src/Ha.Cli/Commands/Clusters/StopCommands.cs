using System.CommandLine;
using Ha.Api;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Cli.Commands.Procedures;
using Ha.InformationBase.Records;

namespace Ha.Cli.Commands.Clusters;

/// <summary>The <c>ha cluster stop</c> and <c>ha cluster dissolve</c> commands; see <see
/// cref="ClusterStop"/>.</summary>
internal static class StopCommands
{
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
        var cancel = new Option<bool>("--cancel") { Description = "Cancel a cluster stop that is running or has failed, and start the resources again" };
        command.Add(wait);
        var keep = new Option<bool>("--keep-running") { Description = "Leave the resources running where they are" };
        command.Add(isDissolving ? keep : cancel);
        ClusterStop KindOf(ParseResult parsed) =>
            !isDissolving ? ClusterStop.Stop : parsed.GetValue(keep) ? ClusterHandBack.Kind : ClusterStop.Dissolve;
        return MemberSession.Run(
            command,
            (session, parsed) => !isDissolving && parsed.GetValue(cancel) ? Cancel(session)
                : Run(session, KindOf(parsed), parsed.GetValue(yes), Arguments.Duration(parsed.GetValue(wait))),
            allowsCorosync: !isDissolving);
    }

    private static async Task<int> Cancel(MemberSession session)
    {
        var (answer, error) = await new ProcedureClient(session.Call, session.Cancel)
            .Cancel(Procedure.RunningStop(session.Cib)?.Key ?? ClusterStop.Stop.Name, session.IsDryRun, session.Reason);
        return answer is null ? session.Call.Fail(error!)
            : session.Done($"{(session.IsDryRun ? "Would cancel" : "Canceled")} 'ha cluster stop'. {answer.Text}");
    }

    private static async Task<int> Run(MemberSession session, ClusterStop kind, bool isConfirmed, TimeSpan? wait)
    {
        var (call, isDissolving) = (session.Call, kind != ClusterStop.Stop);
        var steps = isDissolving && HandBackSteps.Of(session.Cib, kind is ClusterHandBack).ToList() is [_, ..] lines
            ? $"\nTo run the services without the cluster:\n{string.Join('\n', lines)}\n" : "";
        var client = new ProcedureClient(call, session.Cancel) { CancelsOnInterrupt = true };
        var request = new ProcedureRequest(
            ProcedureRequest.Start, kind.Name, DryRun: true, Yes: true, session.Reason,
            ProcedureClient.SecondsOf(wait));
        var (answer, error) = await client.Send(request);
        if (error is { Code: ExitCode.NoQuorum })
        {
            return call.Fail(error.Code, $"{error.Text} You can also run '{(isDissolving ? "ha cluster leave" : "systemctl stop ha")}' on each host.");
        }

        if (answer is null || session.IsDryRun)
        {
            return answer is null ? call.Fail(error!) : session.Done(answer.Text + steps);
        }

        if (!isConfirmed && !SetupSteps.IsConfirmed(call, answer.Text))
        {
            return SetupSteps.NotConfirmed(call, answer.Text);
        }

        (answer, error) = await client.Send(request with { DryRun = false });
        (var last, error) = answer is null ? new(null, error) : await client.Follow(answer.Procedure);
        return last is null ? call.Fail(error!) : await AwaitExit(session, isDissolving, steps.TrimEnd());
    }

    private static async Task<int> AwaitExit(MemberSession session, bool isDissolving, string steps)
    {
        var (call, list, settings) = (session.Call, session.NodeList, session.Settings);
        List<string> running = [];
        async Task<bool> HaveExited()
        {
            running = await SetupSteps.Listening(list, list.Nodes, session.Cancel);
            var isHere = await SetupSteps.IsDaemonRunning(call, settings, session.Cancel)
                || (isDissolving && File.Exists(settings.NodesFile));
            running = isHere ? [.. running.Union([settings.Name])] : running;
            return running.Count == 0;
        }

        return !await SetupSteps.WaitUntil(HaveExited, s_exitTimeout, session.Cancel)
            ? call.Fail(ExitCode.TimedOut, $"ha is still running on {string.Join(", ", running)}, or has started again. Check 'ha status' there, and run 'systemctl stop ha' to finish the stop.")
            : session.Done(isDissolving
                ? $"The cluster is dissolved (permanently stopped). Each host keeps its cluster key, node list and state in a backup directory, "
                    + $"{settings.StateDirectory}/dissolved-* (named after the current time).{steps}"
                : "The cluster is stopped. To start it again, run 'systemctl start ha' on each host, or reboot the hosts.");
    }
}
