using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using Ha.Actors.Membership;
using Ha.Api;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Health.Records;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Linux.Distributions;

namespace Ha.Cli.Commands.Procedures;

/// <summary>The <c>ha node patch</c> command. It runs the administrator's command and the reboot when
/// <see cref="NodePatch"/> has reached those phases.</summary>
internal sealed class PatchCommand(Invocation call, CibReply state, Cib cib, CancellationToken cancel)
{
    private readonly ProcedureClient _client = new(call, cancel);

    private string Key => $"{NodePatch.Kind.Name}/{state.Node}";

    private bool IsWitness => WitnessPatch.IsRestricted(cib, state.Node);

    public static Command Make()
    {
        var words = new Argument<string[]>("command") { Description = "The command to run while the node is drained (in standby). Put -- before it", Arity = ArgumentArity.ZeroOrMore };
        var reboot = new Option<bool>("--reboot") { Description = "Reboot the host while it is drained (in standby), after the given command (if any) has succeeded" };
        var unlock = new Option<bool>("--unlock") { Description = "Release the cluster-wide lock that a failed or interrupted 'ha node patch' left behind, so that other nodes can be patched" };
        var within = Arguments.DurationOption("--within", "Time limit from putting the node in standby until the cluster is healthy again. If the limit is exceeded, 'ha node patch' counts as failed (default: 1h)");
        var dryRun = Arguments.DryRun();
        var command = new Command("patch", "Drain this node (standby), run a command such as a package upgrade, and undrain the node. Only one node at a time can run 'ha node patch'")
        {
            words, reboot, unlock, within, dryRun,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            var (call, program) = (CommandRoot.InvocationOf(parsed), parsed.GetValue(words) ?? []);
            if (parsed.GetValue(unlock) == (program.Length > 0 || parsed.GetValue(reboot)))
            {
                return call.Fail(ExitCode.Usage, parsed.GetValue(unlock) ? "--unlock cannot be combined with a command to run or with --reboot."
                    : $"Specify a command to run (as in 'ha node patch -- {Distribution.Host.UpgradeCommand}'), the option --reboot, or both.");
            }

            if (program is [var name, ..] && !Exists(name))
            {
                return call.Fail(ExitCode.Usage, $"The program '{name}' was not found, so nothing was changed. "
                    + $"'ha node patch' always patches the host on which it runs, and takes no node name. Example: ha node patch -- {Distribution.Host.UpgradeCommand}");
            }

            using var client = call.Connect();
            var (state, cib, error) = await client.ReadCib(cancel);
            if (state is null || cib is null)
            {
                return call.Fail(error!);
            }

            var run = new PatchCommand(call, state, cib, cancel);
            var request = new ProcedureRequest(
                ProcedureRequest.Start, run.Key, parsed.GetValue(dryRun),
                Reboot: parsed.GetValue(reboot), Attended: true,
                TimeoutSeconds: ProcedureClient.SecondsOf(Arguments.Duration(parsed.GetValue(within))));
            return await (parsed.GetValue(unlock) ? run.Unlock(request.DryRun)
                : run.Run(request, program, [.. parsed.Tokens.Select(token => token.Value)]));
        });
        return command;
    }

    private static bool Exists(string program) => File.Exists(program)
        || (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
            .Any(directory => File.Exists(Path.Combine(directory, program)));

    private static async Task<string?> Execute(string[] program, int alsoOk = 0)
    {
        try
        {
            var end = await Process.RunAsync(program[0], program[1..]);
            return end.ExitCode == 0 || end.ExitCode == alsoOk ? null
                : $"{Path.GetFileName(program[0])} exited with status {end.ExitCode}";
        }
        catch (Win32Exception e)
        {
            return $"{program[0]} could not be started ({new Win32Exception(e.NativeErrorCode).Message})";
        }
    }

    private async Task<int> Run(ProcedureRequest request, string[] program, string[] commandLine)
    {
        // Another user's command may need the terminal, for the password prompt of sudo.
        var detaches = Environment.IsPrivilegedProcess && !DetachedRun.IsThisProcess;
        var (answer, error) = await _client.Send(request with { DryRun = request.DryRun || detaches });
        var isRefused = error is { Code: ExitCode.Refused or ExitCode.NoQuorum };
        if (request.DryRun && (answer is not null || isRefused))
        {
            return Preview(answer?.Warning ?? error!.Text, program, request.Reboot);
        }

        if (answer is null)
        {
            return call.Fail(isRefused ? error! with { Code = ExitCode.Refused } : error!);
        }

        return await (detaches ? Detach(commandLine) : Patch(answer.Procedure, program, request.Reboot));
    }

    private int Preview(string obstacle, string[] program, bool reboots)
    {
        var running = program.Length > 0 ? $", run '{string.Join(' ', program)}'" : "";
        var (first, last) = IsWitness
            ? ("take the cluster-wide patch lock", "release the lock")
            : ($"drain {state.Node} (standby)", $"take {state.Node} out of standby");
        return Done(
            $"{(obstacle.Length == 0 ? "Would" : $"{obstacle} Once that is resolved, 'ha node patch' would")} {first}"
                + $"{running}{(reboots ? $", reboot {state.Node}" : "")} and {last}. Nothing was changed.",
            isChanged: false);
    }

    // Ctrl-C cancels a patch whose update has not begun. An interrupted package manager could damage the host.
    private async Task<int> Detach(string[] commandLine)
    {
        using var run = new DetachedRun("ha-patch", commandLine);
        if (await run.Follow(call, cancel) is { } code)
        {
            return code;
        }

        var list = (await _client.List()).Value;
        var phase = list?.Procedures.FirstOrDefault(one => one.Key == Key && one.Code is null)?.Phase;
        if (phase == NodePatch.Reboot)
        {
            return Rebooting();
        }

        if (Interruption.IsHangUp || list is null || phase is not (null or NodePatch.Queued or NodePatch.Drain))
        {
            return call.Fail(ExitCode.TimedOut, $"The update continues in the background, with its output in {run.OutputDirectory}. To follow it, run 'ha procedures wait {Key}'.");
        }

        // The daemon cancels the procedure when its client has ended.
        run.Kill();
        return call.Fail(ExitCode.Failed, $"Canceled. {state.Node} is not patched.");
    }

    private async Task<int> Patch(ProcedureReply procedure, string[] program, bool reboots)
    {
        Task<ApiResult<ProcedureReply>> Reach(ProcedureReply from, string phase) =>
            _client.Follow(from, one => one.State == ProcedureStates.Running && one.Phase == phase);

        var (reached, error) = await Reach(procedure, NodePatch.Update);
        if (reached is not null)
        {
            _client.Show(reached);
            error = await Continue(program.Length > 0 ? await Execute(program) : null);
            (reached, error) = error is null ? await Reach(reached, NodePatch.Reboot) : new(null, error);
        }

        if (reached is null || !reboots)
        {
            return reached is null ? call.Fail(error!) : Done($"'ha node patch' has finished. {reached.Text}");
        }

        // The shutdown can send SIGTERM to systemctl and to this process before systemctl has exited.
        if (await Execute(["systemctl", "reboot"], alsoOk: 128 + 15) is { } failure && !cancel.IsCancellationRequested)
        {
            return call.Fail(await Continue(failure) ?? (await _client.Follow(reached)).Error
                ?? new ErrorReply { Code = ExitCode.Failed, Text = failure });
        }

        return Rebooting();
    }

    private int Rebooting() =>
        Done($"Rebooting. {(IsWitness ? "" : $"After the reboot, the ha daemon takes {state.Node} out of standby automatically. ")}Other nodes can run 'ha node patch' once the cluster is healthy.");

    // A refusal means that the procedure has ended or moved on, which the caller then sees.
    private async Task<ErrorReply?> Continue(string? failure)
    {
        var sent = await _client.SendPatiently(new ProcedureRequest(ProcedureRequest.Continue, Key, Error: failure));
        return sent.Error is not { Code: not ExitCode.Refused } error ? null
            : new ErrorReply { Code = ExitCode.Failed, Text = $"The update has ended ({failure ?? "successfully"}), but {state.Node} {(IsWitness ? "keeps the patch lock" : "stays drained")}. {error.Text}" };
    }

    private async Task<int> Unlock(bool isDryRun)
    {
        if (PatchLock.Of(cib) is not { Node: var node } held)
        {
            return Done("No node holds the 'ha node patch' lock. Nothing was changed.", isChanged: false);
        }

        if (IsWitness && node != state.Node)
        {
            return call.Fail(ExitCode.NotPermitted, $"{node} holds the lock. {WitnessRules.NotPermitted(state.Node)}.");
        }

        if (isDryRun)
        {
            return Done($"Would release the cluster-wide patch lock that {node} holds, so that other nodes can run 'ha node patch'. Nothing was changed.", isChanged: false);
        }

        var error = held.Phase == PatchPhase.Failed && !IsWitness
            ? await Release(node) : (await _client.Cancel($"{NodePatch.Kind.Name}/{node}")).Error;
        return error is not null ? call.Fail(error)
            : Done($"Released the patch lock that {node} held, so other nodes can run 'ha node patch' again."
                + (held.IsOfWitness ? "" : $" If {node} is still drained (in standby), run 'ha node undrain {node}'."));
    }

    private async Task<ErrorReply?> Release(string node)
    {
        using var client = call.ConnectForChange();
        var change = PatchLock.Replace(cib, null, $"released the 'ha node patch' lock of {node}");
        var sent = await client.Submit(change, cancel);
        return sent.Value is { Outcome: not "ok" } reply
            ? new ErrorReply { Code = ExitCode.Failed, Text = reply.Text } : sent.Error;
    }

    private int Done(string text, bool isChanged = true)
    {
        var reply = new ChangeReply
        {
            Outcome = "ok",
            Text = text,
            Epoch = state.Epoch,
            Revision = cib.Revision,
            Changed = isChanged,
        };
        call.Print(reply, ReplyJson.Default.ChangeReply, done => done.Text + "\n");
        return ExitCode.Ok;
    }
}
