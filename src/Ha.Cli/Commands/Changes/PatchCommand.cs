using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using Ha.Api;
using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Cli.Commands.Changes;

/// <summary>The <c>ha node patch</c> command: takes the cluster-wide lock, drains this node, runs a command, and hands
/// over to the daemon (<see cref="PatchRules"/>).</summary>
internal sealed class PatchCommand(Invocation call, NodeClient client, TimeSpan limit, CancellationToken cancel)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_shortestLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_defaultLimit = TimeSpan.FromHours(1);

    // How long the command waits for a degraded cluster when no other node is being patched.
    private static readonly TimeSpan s_readyTimeout = TimeSpan.FromSeconds(30);

    private Cib _cib = Cib.Empty;
    private StatusReply _status = null!;
    private ErrorReply? _error;
    private bool _isOutcomeUnknown;

    private static long Now => TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();

    private PatchLock? Held => PatchLock.Of(_cib);

    private string Self => _status.Node;

    private bool IsRunningHere => Held is { Phase: PatchPhase.Running } held && held.Node == Self;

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
                    : "Specify a command to run (as in 'ha node patch -- apt-get -y upgrade'), the option --reboot, or both.");
            }

            if (program is [var name, ..] && !Exists(name))
            {
                return call.Fail(ExitCode.Usage, $"The program '{name}' was not found, so nothing was changed. "
                    + "'ha node patch' always patches the host on which it runs, and takes no node name. Example: ha node patch -- apt-get -y upgrade");
            }

            var limit = Arguments.Duration(parsed.GetValue(within)) ?? s_defaultLimit;
            if (limit < s_shortestLimit)
            {
                return call.Fail(ExitCode.Usage, $"--within must be at least {s_shortestLimit.TotalSeconds:0}s, because it includes the drain and five seconds of a healthy cluster.");
            }

            using var client = call.ConnectForChange();
            var run = new PatchCommand(call, client, limit, cancel);
            return !await run.Refresh() ? call.Fail(run._error!)
                : parsed.GetValue(unlock) ? await run.Unlock(parsed.GetValue(dryRun))
                : parsed.GetValue(dryRun) ? run.Preview(program, parsed.GetValue(reboot))
                : await run.Patch(program, parsed.GetValue(reboot));
        });
        return command;
    }

    private static bool Exists(string program) => File.Exists(program)
        || (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
            .Any(directory => File.Exists(Path.Combine(directory, program)));

    private int Preview(string[] program, bool reboots)
    {
        var obstacle = Held is { } held && (held.Phase != PatchPhase.Failed || held.Node != Self)
            ? $"an earlier 'ha node patch' {(held.Phase == PatchPhase.Failed ? "has failed" : "has not finished yet")} on {held.Node}"
            : WhyNotReady(reboots);
        var running = program.Length > 0 ? $", run '{string.Join(' ', program)}'" : "";
        return Done(
            (obstacle is null ? "" : $"'ha node patch' cannot begin now, because {obstacle}. ")
                + $"{(obstacle is null ? "Would" : "Once that is resolved, 'ha node patch' would")} drain {Self} (standby)"
                + $"{running}{(reboots ? $", reboot {Self}" : "")} and take {Self} out of standby. Nothing was changed.",
            isChanged: false);
    }

    private string? WhyNotReady(bool reboots) =>
        PatchRules.WhyNotReady(_status, isRetry: Held is not null) ?? PatchRules.WhyNeeded(_cib, Self, reboots, Now);

    private int Done(string text, bool isChanged = true)
    {
        var reply = new ChangeReply
        {
            Outcome = "ok",
            Text = text,
            Epoch = _status.Epoch,
            Index = 0,
            Revision = _cib.Revision,
            Changed = isChanged,
        };
        call.Print(reply, ReplyJson.Default.ChangeReply, done => done.Text + "\n");
        return ExitCode.Ok;
    }

    private async Task<int> Unlock(bool isDryRun)
    {
        if (Held is not { } held || isDryRun)
        {
            return Done(
                $"{(Held is null ? "No node holds the 'ha node patch' lock." : $"Would release the cluster-wide patch lock that {Held.Node} holds, so that other nodes can run 'ha node patch'.")} Nothing was changed.",
                isChanged: false);
        }

        if (!await Commit(PatchLock.Replace(_cib, null, $"released the 'ha node patch' lock of {held.Node}")))
        {
            return call.Fail(_error!);
        }

        return Done($"Released the patch lock that {held.Node} held, so other nodes can run 'ha node patch' again. If {held.Node} is still drained (in standby), run 'ha node undrain {held.Node}'.");
    }

    private async Task<int> Patch(string[] program, bool reboots)
    {
        if (await TakeLock(reboots) is var code and not ExitCode.Ok)
        {
            return code;
        }

        call.Note($"Draining {Self}.");
        var error = await Drain();
        if (error is null && program.Length > 0)
        {
            error = await Execute(program);
            var probing = reboots && error is null ? null : await ProbeAgain();
            error ??= probing;
        }

        error ??= reboots ? await WaitUntilRebootIsSafe() : null;
        error ??= await HandOver(program.Length > 0, reboots);
        if (error is null && reboots)
        {
            error = await Execute(["systemctl", "reboot"]);
        }

        if (error is not null)
        {
            await Commit(() => Held is { Phase: not PatchPhase.Failed } held && held.Node == Self
                ? held.Fail(_cib, error) : null);
            var failed = new PatchLock(Self, PatchPhase.Failed, 0, error);
            return call.Fail(ExitCode.Failed, Held?.Node == Self ? $"{failed.FailureText} {failed.Advice}"
                : $"Patching of {Self} failed: {error}. {Self} no longer holds the lock that keeps other nodes from being patched. "
                    + $"Unless someone has already taken {Self} out of standby, run 'ha node undrain {Self}'.");
        }

        return reboots ? Done($"Rebooting. After the reboot, the ha daemon takes {Self} out of standby automatically. Other nodes can run 'ha node patch' once the cluster is healthy.")
            : await WaitForRelease();
    }

    // Another node's patch ends by its deadline, so the wait for it needs no limit of its own.
    private async Task<int> TakeLock(bool reboots)
    {
        var (freeSince, waitingFor) = (Now, "");
        var unconfirmed = new List<PatchLock?>();
        for (; ; await Pause())
        {
            if (unconfirmed.Contains(Held))
            {
                return ExitCode.Ok;
            }

            if (Held is { } held && (held.Phase == PatchPhase.Failed) != (held.Node == Self))
            {
                return call.Fail(ExitCode.Refused, held.Phase == PatchPhase.Failed ? $"{held.FailureText} {held.Advice}"
                    : $"An earlier 'ha node patch' has not finished on {Self}. If that command was interrupted, run 'ha node undrain {Self}' to end standby, and 'ha node patch --unlock' to release its lock.");
            }

            var isOthers = Held is { } other && other.Node != Self;
            if (isOthers && _error is null && _status.Quorate)
            {
                if (waitingFor != Held!.Node)
                {
                    call.Note($"Waiting until 'ha node patch' has finished on {waitingFor = Held.Node}. Only one node at a time can run that command.");
                }

                freeSince = Now;
                continue;
            }

            var obstacle = _error?.Text.TrimEnd('.') ?? (isOthers ? "this node has no quorum" : WhyNotReady(reboots));
            var own = new PatchLock(Self, PatchPhase.Running, Now + (long)limit.TotalSeconds)
            {
                Boot = HostBoot.CurrentName,
            };
            if (obstacle is null && await Commit(PatchLock.Replace(_cib, own, $"began to patch {Self}")))
            {
                return ExitCode.Ok;
            }

            // A request that timed out may still be committed, and this command then holds the lock.
            unconfirmed.AddRange(obstacle is null && _isOutcomeUnknown ? [own] : []);
            if (_error is { Code: ExitCode.NotPermitted } || Now - freeSince >= s_readyTimeout.TotalSeconds)
            {
                var need = _status.State == "HEALTHY" ? "" : "Patching requires a cluster without problems such as offline nodes or failed resources. To accept a warning, run 'ha conditions ack KEY'. ";
                return obstacle is null
                    ? call.Fail(_error! with { Text = $"'ha node patch' did not drain or patch {Self}, because its request for the cluster-wide patch lock failed. {_error!.Text}" })
                    : call.Fail(ExitCode.Refused, _error is not null ? $"'ha node patch' did not start on {Self}, because it cannot read the cluster's state. {_error.Text}"
                        : $"'ha node patch' did not start on {Self}, because {obstacle}. {need}Run 'ha status' for details.");
            }
        }
    }

    // The methods below return the reason for a failure, or null.
    private async Task<string?> Drain()
    {
        if (!await Commit(() => PatchRules.Drain(Self, isOn: true)))
        {
            return "the node could not be drained (put in standby), because the cluster did not accept the request ('ha status' may show why)";
        }

        const int confirmations = 2;
        for (var seen = 0; seen < confirmations && IsRunningHere && Now <= Held!.Deadline; await Pause())
        {
            seen = _error is null && _status.Transition == "settled" ? seen + 1 : 0;
        }

        if (!IsRunningHere || _status.Transition != "settled")
        {
            return "the drain (the move of all resources to other nodes) did not finish, so resources may still be running on the node";
        }

        if (_status.State != "DOWN" && _status.Nodes.Any(node => node.Name == Self && node.Tasks == 0))
        {
            return null;
        }

        await Commit(() => PatchRules.Drain(Self, isOn: false));
        return "some of the node's resources cannot run on another node, so nothing was patched and the node was taken out of standby again";
    }

    private async Task<string?> Execute(string[] program)
    {
        try
        {
            using var process = Process.Start(program[0], program[1..]);

            // The child process gets Ctrl-C too. Wait for it, so that a package manager can exit cleanly.
            await process.WaitForExitAsync(CancellationToken.None);
            return process.ExitCode == 0 ? null : $"{Path.GetFileName(program[0])} exited with status {process.ExitCode}";
        }
        catch (Win32Exception e)
        {
            return $"{program[0]} could not be started ({new Win32Exception(e.NativeErrorCode).Message})";
        }
    }

    // A package script may have started a service that the cluster manages.
    private async Task<string?> ProbeAgain()
    {
        var services = _cib.Configuration.Resources.Where(one => one is not Primitive { IsFencingDevice: true });
        foreach (var resource in services)
        {
            // The first attempt does not read the status and the CIB again, which is slow with many resources.
            var probe = new CibChange.Cleanup(resource.Id, Self, $"automatic re-probe on {Self} by 'ha node patch'");
            if ((await Post(probe)).Value?.Outcome != "ok" && !await Commit(() => probe))
            {
                return $"your command has run, but the cluster did not accept the request to re-probe {resource.Id} ('ha status' may show why). "
                    + "The probe is needed because a package upgrade can start a service outside the cluster's control";
            }
        }

        return null;
    }

    // Waits briefly, because the administrator's command may have restarted the daemon.
    private async Task<string?> WaitUntilRebootIsSafe()
    {
        await Refresh();
        for (var began = Now; ; await Pause())
        {
            var obstacle = _error?.Text.TrimEnd('.') ?? PatchRules.WhyNotReboot(_cib, _status);
            if (obstacle is null || Now - began >= s_readyTimeout.TotalSeconds)
            {
                return obstacle is null ? null : $"only the reboot remains to be done, but it was not started, because {obstacle}";
            }
        }
    }

    private async Task<string?> HandOver(bool hasRun, bool reboots)
    {
        try
        {
            if (reboots)
            {
                await File.WriteAllTextAsync(PatchRules.RebootMarkerOf(call.Socket), "", cancel);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"the host was not rebooted, because 'ha node patch' could not write the file that tells the ha daemon about the reboot ({e.Message})";
        }

        var phase = reboots ? PatchPhase.Rebooting : PatchPhase.Returning;
        return await Commit(() => IsRunningHere
            ? PatchLock.Replace(_cib, Held! with { Phase = phase }, $"ran the command given to 'ha node patch' on {Self}") : null)
            ? null : $"{(hasRun ? "your command succeeded, but " : "")}'ha node patch' did not {(reboots ? $"reboot {Self}" : $"take {Self} out of standby")}, because {WhyNotHandedOver()}";
    }

    private string WhyNotHandedOver() => Held switch
    {
        { Phase: PatchPhase.Failed } held when held.Node == Self => "the time limit (--within) was exceeded",
        { } held when held.Node == Self => "the cluster did not confirm the request to do so ('ha status' may show why)",
        _ => "someone ran 'ha node patch --unlock' in the meantime",
    };

    private async Task<int> WaitForRelease()
    {
        call.Note($"Waiting until {Self} is out of standby and the cluster is healthy.");
        while (Held is { Phase: not PatchPhase.Failed } held && held.Node == Self
            && Now <= held.Deadline + s_readyTimeout.TotalSeconds)
        {
            await Pause();
        }

        if (Held is { } last && last.Node == Self)
        {
            return call.Fail(ExitCode.NotAchieved, last.Phase == PatchPhase.Failed ? $"{last.FailureText} {last.Advice}"
                : $"{Self} was patched, but the cluster did not become healthy within the time limit (--within). Run 'ha status' for details.");
        }

        return Done($"'ha node patch' has finished. {Self} has been patched, and the cluster is healthy.");
    }

    // Retries, because the administrator's command may have restarted the daemon.
    private async Task<bool> Commit(Func<CibChange?> decide)
    {
        await Refresh();
        for (var began = Now; Now - began <= s_readyTimeout.TotalSeconds; await Pause())
        {
            if (_error is null && decide() is var change && (change is null || await Commit(change)))
            {
                return change is not null;
            }
        }

        return false;
    }

    private async Task<bool> Commit(CibChange change)
    {
        var sent = await Post(change);
        var error = sent.Error
            ?? (sent.Value!.Outcome == "ok" ? null : new ErrorReply { Code = ExitCode.Failed, Text = sent.Value.Text });
        _isOutcomeUnknown = sent.Value?.Outcome == "unknown" || sent.Error?.Code == ExitCode.TimedOut;
        await Refresh();
        _error = error ?? _error;
        return error is null;
    }

    private Task<ApiResult<ChangeReply>> Post(CibChange change) =>
        client.Post("v1/change", CibCodec.Encode(change), ReplyJson.Default.ChangeReply, cancel);

    private async Task Pause()
    {
        await Task.Delay(s_interval, TimeProvider.System, cancel);
        await Refresh();
    }

    // The lock is read last, so that a status is never newer than it.
    private async Task<bool> Refresh()
    {
        var status = await client.Get("v1/status", ReplyJson.Default.StatusReply, cancel);
        var (_, cib, error) = await client.ReadCib(cancel);
        (_status, _cib, _error) = (status.Value ?? _status, cib ?? _cib, status.Error ?? error);
        return _error is null;
    }
}
