using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Systemd;

/// <summary>The state of the systemd job for an operation on a unit.</summary>
internal closed record UnitProgress
{
    /// <summary>No job has been submitted, or the submitted job may have been lost with the connection.</summary>
    public sealed record NotSubmitted : UnitProgress;

    /// <summary>The job has been submitted and has not finished.</summary>
    public sealed record Submitted(string Job) : UnitProgress;

    /// <summary>The job has finished.</summary>
    /// <param name="Result">systemd's job result: done, canceled, timeout, failed, dependency, skipped and so
    /// on.</param>
    public sealed record Ended(string Result) : UnitProgress;
}

/// <summary>The next step of an operation on a systemd unit.</summary>
internal closed record UnitStep
{
    /// <summary>The operation is complete, with this OCF exit code and exit reason.</summary>
    public sealed record Answer(int ExitCode, string Reason) : UnitStep;

    /// <summary>Submit a job to systemd.</summary>
    /// <param name="Method">StartUnit, StopUnit, RestartUnit or ReloadUnit.</param>
    public sealed record Submit(string Method) : UnitStep;

    /// <summary>The unit is down, but its cgroup is not empty. Wait for those processes to exit.</summary>
    /// <param name="NeedsSignal">True if systemd may not have sent them SIGTERM, as with KillMode=process.</param>
    public sealed record AwaitLeftovers(bool NeedsSignal) : UnitStep;

    /// <summary>The operation is still in progress. Reread the unit's state at the next signal.</summary>
    public sealed record Wait : UnitStep;
}

/// <summary>Pure logic that maps a systemd unit's state to the next step of a resource operation. A unit in a
/// transitional state (activating, deactivating, reloading) counts as neither running nor stopped, and the operation
/// waits for it. A unit is stopped only if its cgroup is empty, because systemd can give up on a process and leave it
/// running. Sources: org.freedesktop.systemd1(5); OCF exit codes.</summary>
internal static class UnitMachine
{
    private static readonly UnitStep s_wait = new UnitStep.Wait();

    /// <summary>Returns the next step of an operation.</summary>
    /// <param name="action">monitor, status, start, stop, restart, reload or validate-all.</param>
    /// <param name="unit">The unit's current state.</param>
    /// <param name="progress">The state of the operation's job.</param>
    public static UnitStep Next(string action, UnitState unit, UnitProgress progress) => action switch
    {
        OperationName.Monitor or "status" => Probe(unit),
        OperationName.Start or "restart" or "reload" => Start(action, unit, progress),
        OperationName.Stop => Stop(unit, progress),
        "validate-all" => CheckInstalled(unit) ?? new UnitStep.Answer(OcfExit.Ok, ""),
        _ => new UnitStep.Answer(OcfExit.Unimplemented, $"systemd units do not support the action {SafeText.Of(action)}"),
    };

    /// <summary>Returns success if an operation other than stop timed out only because the unit is reloading. Otherwise
    /// returns null, and the operation counts as timed out.</summary>
    public static UnitStep.Answer? ResultOnTimeout(string action, UnitState unit) =>
        action != OperationName.Stop && unit.Active is "reloading" or "refreshing" ? new UnitStep.Answer(OcfExit.Ok, "") : null;

    /// <summary>Describes a unit for messages: its state, result and main process.</summary>
    public static string Show(UnitState unit) =>
        $"{unit.Name} is {unit.Active}"
        + (unit.Sub.Length > 0 && unit.Sub != unit.Active ? $" ({unit.Sub})" : "")
        + (unit.Result.Length > 0 && unit.Result != "success" ? $", result {unit.Result}" : "")
        + (unit.MainProcess != 0 ? $", main process {unit.MainProcess}" : "")
        + (unit.Leftovers.IsEmpty ? "" : $", but {LeftoversOf(unit)}");

    private static string LeftoversOf(UnitState unit) => unit.Leftovers is [var only]
        ? $"its process {only} is still running"
        : $"{unit.Leftovers.Count} of its processes are still running, such as {unit.Leftovers[0]}";

    // Kept short, because 'ha why' repeats it for each node. The service's own error is in the journal.
    private static string FailureOf(UnitState unit, string jobResult = "done")
    {
        var isFailed = unit.Active == "failed";
        var state = !isFailed ? Show(unit)
            : unit.Result is "" or "success" ? $"{unit.Name} failed" : $"{unit.Name} failed ({unit.Result})";
        var job = jobResult == "done" || (isFailed && jobResult == "failed") ? "" : $", job result '{SafeText.Of(jobResult)}'";
        return $"{state}{job}; see 'journalctl -u {unit.Name}'";
    }

    private static UnitStep Probe(UnitState unit) => unit.Active switch
    {
        "active" => new UnitStep.Answer(OcfExit.Ok, ""),

        // A drop-in such as override.conf can override the cluster's Restart=no.
        "activating" when unit.Sub.StartsWith("auto-restart", StringComparison.Ordinal) => new UnitStep.Answer(
            OcfExit.Failed, $"{unit.Name} exited, and systemd is restarting it; see 'journalctl -u {unit.Name}'"),
        "activating" or "deactivating" or "reloading" or "refreshing" => s_wait,
        "inactive" or "failed" when unit.HasJob => s_wait,
        "inactive" or "failed" when !unit.Leftovers.IsEmpty =>
            new UnitStep.Answer(OcfExit.Failed, $"{Show(unit)}; see 'systemctl status {unit.Name}'"),
        "inactive" => CheckInstalled(unit) ?? new UnitStep.Answer(OcfExit.NotRunning, ""),
        "failed" => new UnitStep.Answer(OcfExit.NotRunning, FailureOf(unit)),
        _ => new UnitStep.Answer(OcfExit.Failed, Show(unit)),
    };

    private static UnitStep Start(string action, UnitState unit, UnitProgress progress)
    {
        if (progress is UnitProgress.Submitted)
        {
            return s_wait;
        }

        if (progress is UnitProgress.NotSubmitted)
        {
            var isUp = action == OperationName.Start && unit is { Active: "active", HasJob: false };
            if (unit.Active is "inactive" or "failed" && CheckInstalled(unit) is { } missing)
            {
                return missing;
            }

            return isUp ? new UnitStep.Answer(OcfExit.Ok, "") : new UnitStep.Submit(action switch
            {
                "restart" => "RestartUnit",
                "reload" => "ReloadUnit",
                _ => "StartUnit",
            });
        }

        var result = ((UnitProgress.Ended)progress).Result;
        return unit.Active switch
        {
            "active" => new UnitStep.Answer(OcfExit.Ok, ""),
            "reloading" or "refreshing" => s_wait,
            "activating" or "deactivating" when result == "done" => s_wait,
            "inactive" when result == "done" => new UnitStep.Answer(OcfExit.Failed, unit.ConditionHeld
                ? $"{unit.Name} exited right after it started; a oneshot unit needs RemainAfterExit=yes"
                : $"{unit.Name} was skipped because a start condition is not met; see 'systemctl status {unit.Name}'"),
            _ => new UnitStep.Answer(OcfExit.Failed, FailureOf(unit, result)),
        };
    }

    private static UnitStep Stop(UnitState unit, UnitProgress progress) => (unit.Active, progress) switch
    {
        ("failed", UnitProgress.NotSubmitted or UnitProgress.Ended) when unit.MainProcess != 0 =>
            new UnitStep.Answer(OcfExit.Failed, $"{unit.Name} failed, and its main process {unit.MainProcess} is still running; see 'journalctl -u {unit.Name}'"),

        // A start job from elsewhere, such as a timer's, replaces the stop job.
        (_, UnitProgress.Ended { Result: "canceled" }) => new UnitStep.Submit("StopUnit"),
        ("inactive" or "failed", UnitProgress.Ended) when unit.HasJob => new UnitStep.Submit("StopUnit"),
        ("inactive" or "failed", UnitProgress.Ended) => AfterStop(unit),
        ("inactive" or "failed", UnitProgress.NotSubmitted) when !unit.HasJob => AfterStop(unit),
        (_, UnitProgress.NotSubmitted) => new UnitStep.Submit("StopUnit"),
        (_, UnitProgress.Submitted) or ("deactivating", _) => s_wait,
        ("activating", UnitProgress.Ended { Result: "done" }) => new UnitStep.Submit("StopUnit"),
        (_, UnitProgress.Ended ended) => new UnitStep.Answer(OcfExit.Failed, FailureOf(unit, ended.Result)),
        _ => s_wait,
    };

    // After a timeout, the processes are already shutting down, and some treat a second SIGTERM as an order to abort.
    private static UnitStep AfterStop(UnitState unit) => unit.Leftovers.IsEmpty
        ? new UnitStep.Answer(OcfExit.Ok, "")
        : new UnitStep.AwaitLeftovers(NeedsSignal: unit.Result != "timeout");

    public static UnitStep.Answer? CheckInstalled(UnitState unit) => unit.Load switch
    {
        "not-found" => new UnitStep.Answer(
            OcfExit.NotInstalled, $"unit {unit.Name} does not exist on this node; install the package that provides it"),
        "masked" => new UnitStep.Answer(OcfExit.NotInstalled, $"{unit.Name} is masked on this node; run 'systemctl unmask {unit.Name}'"),
        "bad-setting" or "error" => new UnitStep.Answer(
            OcfExit.NotInstalled, $"systemd cannot load {unit.Name}; see 'systemctl status {unit.Name}'"),
        _ => null,
    };
}
