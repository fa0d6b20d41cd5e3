using Ha.InformationBase.Model;
using Ha.Resources.Linux.Dbus;

namespace Ha.Resources.Agents.Systemd;

/// <summary>Executes one operation on one systemd unit: reads the unit's state, submits jobs and waits, as
/// <see cref="UnitMachine"/> directs.</summary>
/// <param name="runDirectory">The runtime directory under which drop-ins are written, normally /run.</param>
/// <param name="action">The action, such as start, stop or monitor.</param>
/// <param name="named">The unit's name in the cluster configuration, which may be an alias.</param>
/// <param name="keepStopped">True to also stop the unit's triggers (socket, timer and path units) if the unit is found
/// stopped, so that it stays stopped.</param>
/// <param name="limit">Canceled when the operation times out.</param>
internal sealed class UnitRun(
    SystemdBus bus, string runDirectory, string action, string named, bool keepStopped, CancellationToken limit)
{
    // systemd sends no signal when a process of a stopped unit exits.
    private static readonly TimeSpan s_leftoverInterval = TimeSpan.FromMilliseconds(100);

    private readonly string _configured = named;

    // The configured name at first, and the unit's primary name once that has been resolved.
    private string _unit = named;
    private string _note = "";
    private string _error = "systemd did not respond";
    private UnitState? _last;
    private bool _ignoresOrdering;
    private bool _hasSignaledLeftovers;
    private int _jobs;

    /// <summary>True to add the drop-in to a unit that is active without it, because the cluster did not start
    /// it.</summary>
    public bool AdoptsUnit { get; init; }

    /// <summary>Called with the unit's own timeouts before the first job; null if they are not needed.</summary>
    public Action<UnitTimeouts>? OnTimeouts { get; init; }

    /// <summary>The unit's D-Bus object path; empty until it has been resolved.</summary>
    public string Path { get; private set; } = "";

    /// <summary>A description of what the operation is waiting for, used in timeout messages.</summary>
    public string Situation => _last is null ? $"last error: {_error}" : $"last known state: {UnitMachine.Show(_last)}";

    /// <summary>Returns the result to report if the operation times out in the current state, or null if it counts as a
    /// timeout.</summary>
    public UnitStep.Answer? ResultOnTimeout() => _last is null ? null : UnitMachine.ResultOnTimeout(action, _last);

    /// <summary>Runs the operation over one connection. Returns null if the connection breaks or the operation times
    /// out before there is a result.</summary>
    public async Task<UnitStep.Answer?> OnOneConnection(TimeSpan pollInterval, int maxJobs)
    {
        var (connection, error) = await bus.Connect(limit);
        if (connection is null)
        {
            _error = error;
            return null;
        }

        // Write the drop-in before systemd loads the unit, which avoids a daemon-reload.
        WriteDropIn();
        switch (await UnitLookup.Find(bus, connection, _unit, limit))
        {
            case UnitReply<(string Name, string Path)>.Answered { Value: var (name, path) }:
                if (name != _unit)
                {
                    UnitDropIn.Remove(runDirectory, _unit);
                    _unit = name;
                    WriteDropIn();
                }

                Path = path;
                OnTimeouts?.Invoke(await bus.ReadTimeouts(connection, _unit, path, limit));
                using (var watch = SystemdBus.Watch(connection, _unit, path))
                {
                    var answer = await Loop(connection, path, watch, pollInterval, maxJobs);
                    if (keepStopped && answer is { ExitCode: OcfExit.NotRunning })
                    {
                        await SubmitForTriggers(connection, "StopUnit");
                    }

                    if (AdoptsUnit && answer is { ExitCode: 0 } && !File.Exists(UnitDropIn.PathOf(runDirectory, _unit))
                        && UnitDropIn.Write(runDirectory, _unit).Length == 0)
                    {
                        await LoadDropIn(connection, path);
                    }

                    return answer is null ? null : Finish(answer);
                }

            case UnitReply<(string Name, string Path)>.Refused refused:
                return ResultOfError(refused.Name, refused.Text);
            case UnitReply<(string Name, string Path)>.Lost lost:
                _error = lost.Reason;
                return null;
            default:
                return null;
        }
    }

    private void WriteDropIn()
    {
        if (action == OperationName.Start && SetPermits(isAllowed: true) is var problem && _note.Length == 0)
        {
            _note = problem.Length > 0 ? problem : UnitDropIn.Write(runDirectory, _unit);
        }
    }

    // The guard has the configured name if the unit was installed after it, and otherwise the primary name.
    private string SetPermits(bool isAllowed) => ((string[])[_configured, _unit]).Distinct()
        .Select(name => UnitGuard.SetPermit(runDirectory, name, isAllowed)).Max(StringComparer.Ordinal)!;

    // Stops or starts the unit's triggers (socket, timer and path units) with it. Left running, they would restart a
    // unit that the cluster has stopped. Enabled triggers are started with the unit, because some services need their
    // sockets. Triggers that are cluster resources themselves are skipped. Dependencies are ignored, because the unit's
    // own job follows and ha.service may be stopping.
    private async Task SubmitForTriggers(DbusConnection connection, string method)
    {
        foreach (var trigger in _last!.Triggers.Where(one => !File.Exists(UnitDropIn.PathOf(runDirectory, one))))
        {
            if (await bus.Find(connection, trigger, limit) is not UnitReply<string>.Answered path
                || await bus.Read(connection, trigger, path.Value, limit)
                    is not UnitReply<UnitState>.Answered { Value: var state })
            {
                continue;
            }

            var isUp = state.Active is not ("inactive" or "failed");
            if (method == "StopUnit" ? isUp : !isUp && state.FileState == "enabled")
            {
                _ = await bus.Submit(connection, method, trigger, "ignore-dependencies", limit);
                _note = method == "StopUnit" ? $"the cluster stopped {trigger} together with {_unit}, because {trigger} would start {_unit} again" : _note;
            }
        }
    }

    private async Task<UnitStep.Answer?> Loop(
        DbusConnection connection, string path, DbusWatch watch, TimeSpan pollInterval, int maxJobs)
    {
        UnitProgress progress = new UnitProgress.NotSubmitted();
        while (!limit.IsCancellationRequested && connection.DisconnectReason.Length == 0)
        {
            progress = AfterSignals(watch, progress);
            switch (await Read(connection, path))
            {
                case UnitReply<UnitState>.Answered answered:
                    _last = answered.Value;
                    break;
                case UnitReply<UnitState>.Refused refused:
                    return ResultOfError(refused.Name, refused.Text);
                case UnitReply<UnitState>.Lost lost:
                    _error = lost.Reason;
                    return null;
            }

            // If the job is gone but its JobRemoved signal was missed, treat it as done and let the unit's state decide
            // the result.
            if (progress is UnitProgress.Submitted && !_last!.HasJob)
            {
                progress = AfterSignals(watch, progress) is UnitProgress.Ended ended ? ended : new UnitProgress.Ended("done");
            }

            if (action == OperationName.Stop && progress is UnitProgress.NotSubmitted)
            {
                await SubmitForTriggers(connection, "StopUnit");
            }

            switch (UnitMachine.Next(action, _last!, progress))
            {
                case UnitStep.Answer answer:
                    return answer;
                case UnitStep.Submit when ++_jobs > maxJobs:
                    return new UnitStep.Answer(1, $"gave up after asking systemd {maxJobs} times to {action} the unit; {UnitMachine.Show(_last!)}"
                        + (action == OperationName.Stop ? ". Check whether something keeps starting it, such as a timer or another unit" : ""));
                case UnitStep.Submit submit:
                    var (asked, answerNow) = await Submit(connection, submit.Method, path);
                    if (asked is null)
                    {
                        return answerNow;
                    }

                    progress = asked;
                    break;
                case UnitStep.AwaitLeftovers leftovers:
                    await AwaitLeftovers(connection, watch, leftovers);
                    break;
                default:
                    await watch.Wait(pollInterval, limit);
                    progress = await AfterWait(connection, progress);
                    break;
            }
        }

        return null;
    }

    private Task<UnitReply<UnitState>> Read(DbusConnection connection, string path) =>
        action is OperationName.Stop or OperationName.Monitor or "status"
            ? bus.ReadWithLeftovers(connection, _unit, path, limit)
            : bus.Read(connection, _unit, path, limit);

    // SIGKILL is never sent: a unit that leaves processes behind has asked systemd not to kill them.
    private async Task AwaitLeftovers(DbusConnection connection, DbusWatch watch, UnitStep.AwaitLeftovers leftovers)
    {
        if (leftovers.NeedsSignal && !_hasSignaledLeftovers)
        {
            _hasSignaledLeftovers = true;
            await bus.Terminate(connection, _unit, limit);
        }

        await watch.Wait(s_leftoverInterval, limit);
    }

    // Resubmits a pending stop job if ha.service has begun to stop in the meantime. The job would otherwise wait for
    // the daemon to exit; the new job ignores dependencies.
    private async Task<UnitProgress> AfterWait(DbusConnection connection, UnitProgress progress) =>
        progress is UnitProgress.Submitted && action == OperationName.Stop && !_ignoresOrdering
            && await WaitsForOwnUnit(connection)
            ? new UnitProgress.NotSubmitted()
            : progress;

    private async Task<(UnitProgress? Asked, UnitStep.Answer? Answer)> Submit(
        DbusConnection connection, string method, string path)
    {
        if (method != "StopUnit" && await LoadDropIn(connection, path) is { } refusal)
        {
            return (null, refusal);
        }

        if (action == OperationName.Start && method == "StartUnit")
        {
            await SubmitForTriggers(connection, method);
        }

        _ignoresOrdering = method == "StopUnit" && await WaitsForOwnUnit(connection);
        var mode = _ignoresOrdering ? "ignore-dependencies" : "replace";
        switch (await bus.Submit(connection, method, _unit, mode, limit))
        {
            case UnitReply<string>.Answered job:
                return (new UnitProgress.Submitted(job.Value), null);
            case UnitReply<string>.Refused refused:
                return (null, ResultOfError(refused.Name, refused.Text));
            case UnitReply<string>.Lost lost:
                _error = lost.Reason;
                return (null, null);
            default:
                return (null, null);
        }
    }

    // Runs a daemon-reload if systemd loaded the unit before the drop-in was written.
    private async Task<UnitStep.Answer?> LoadDropIn(DbusConnection connection, string path)
    {
        var file = UnitDropIn.PathOf(runDirectory, _unit);
        if ((action != OperationName.Start && !AdoptsUnit) || _last!.DropIns.Contains(file, StringComparer.Ordinal)
            || !File.Exists(file))
        {
            return null;
        }

        switch (await bus.ReloadFor(connection, _unit, path, file, limit))
        {
            case UnitReply<string>.Refused refused:
                _note = $"systemd refused to load the cluster's drop-in for {_unit}, so systemd may restart or stop the unit outside the cluster's control: {refused.Text}";
                break;
            case UnitReply<string>.Lost lost:
                _error = lost.Reason;
                break;
        }

        return null;
    }

    // At host shutdown, a normally ordered stop job would deadlock: the job waits for the daemon to exit, and the
    // daemon waits for the job. Otherwise the dependencies must apply, because they stop the unit's parts.
    private async Task<bool> WaitsForOwnUnit(DbusConnection connection) =>
        await StateOf(connection, UnitDropIn.OwnUnit) is { Active: "deactivating" }
        && (_last!.Before.Contains(UnitDropIn.OwnUnit, StringComparer.Ordinal)
            || await StateOf(connection, UnitDropIn.ResourcesTarget) is not { Active: "active", HasJob: false });

    private async Task<UnitState?> StateOf(DbusConnection connection, string name) =>
        await bus.Find(connection, name, limit) is UnitReply<string>.Answered found
        && await bus.Read(connection, name, found.Value, limit) is UnitReply<UnitState>.Answered read
            ? read.Value : null;

    private static UnitProgress AfterSignals(DbusWatch watch, UnitProgress progress)
    {
        while (watch.TryTake(out var signal))
        {
            if (progress is UnitProgress.Submitted asked && SystemdBus.JobOf(signal!) is { } ended
                && ended.Job == asked.Job)
            {
                progress = new UnitProgress.Ended(ended.Result);
            }
        }

        return progress;
    }

    private UnitStep.Answer Finish(UnitStep.Answer answer)
    {
        var hasStopped = action == OperationName.Stop && answer.ExitCode == 0;
        if (hasStopped)
        {
            UnitDropIn.Remove(runDirectory, _unit);
        }

        var isGone = hasStopped || (keepStopped && answer.ExitCode == OcfExit.NotRunning);
        if ((isGone || (action == OperationName.Monitor && answer.ExitCode == 0))
            && SetPermits(isAllowed: !isGone) is [_, ..] problem)
        {
            _note = problem;
        }

        return answer is { ExitCode: 0, Reason: "" } ? answer with { Reason = _note } : answer;
    }

    // Maps a D-Bus error to a result. Returns null for transient errors, such as during a systemd reload, so that the
    // operation is retried.
    private UnitStep.Answer? ResultOfError(string name, string text)
    {
        switch (name[(name.LastIndexOf('.') + 1)..])
        {
            case "NoReply" or "Timeout" or "TimedOut" or "Disconnected" or "UnknownObject" or "ServiceUnknown"
                or "NameHasNoOwner":
                _error = text;
                return null;
            case "NoSuchUnit" or "LoadFailed" or "InvalidName":
                return action == OperationName.Stop ? new UnitStep.Answer(0, "") : new UnitStep.Answer(5, text);
            case "UnitMasked":
                return new UnitStep.Answer(5, $"{text} (run 'systemctl unmask {_unit}')");
            case "AccessDenied" or "InteractiveAuthorizationRequired":
                return new UnitStep.Answer(4, text);
            default:
                return new UnitStep.Answer(1, text);
        }
    }
}
