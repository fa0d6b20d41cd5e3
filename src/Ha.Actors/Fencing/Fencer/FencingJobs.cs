using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>The fencer's steps that take a job through its delays and devices to its result.</summary>
internal static class FencingJobs
{
    // A device is not retried if less than this remains of its timeout.
    private static readonly TimeSpan s_minRetryTime = TimeSpan.FromSeconds(1);

    public static void Start(FencerStep step, FencingJob job, TimeSpan delay)
    {
        var target = job.Target;
        Must.Hold(step[target].IsIdle);
        Must.Hold(job.IsForEpoch || (step.View.IsActive && target != step.Self));
        job = job with { LogEpoch = step.View.LogEpoch, TargetDaemon = CanceledJobs.DaemonOf(step.Cib, target) };
        if (CanceledJobs.TimeToBoot(step, job) is { } boot && boot > delay)
        {
            (job, delay) = (job with { WaitedForBoot = true, IsInRace = false }, boot);
        }

        step[target] = step[target] with { Job = job, NotBefore = null, UnknownResult = null };
        if (delay == TimeSpan.Zero || job.Progress.Steps.IsEmpty)
        {
            BeginAttempt(step, job);
            return;
        }

        step.Info($"Delaying the fencing of {target} by {delay.TotalSeconds:0.###} s {DelayReason(step, job)}.");
        step.After(delay, new FencerInput.AttemptDue(target, job.Id));
    }

    public static void BeginAttempt(FencerStep step, FencingJob job)
    {
        // FenceRaceRules takes the device's speed from the record, so its time excludes delays and earlier attempts.
        var record = job.IsForEpoch ? job.Record with { RequestedAt = step.ClusterTime } : job.Record;
        Advance(step, job with { IsInRace = false, Record = record }, FencingMachine.Begin(job.Progress));
    }

    public static void OnAgentEnded(FencerStep step, FencingJob job, FenceResult result)
    {
        var isTimeOver = job.Until - step.Now < s_minRetryTime;
        Advance(step, job, FencingMachine.After(job.Progress, result.Succeeded, result.Text, isTimeOver));
    }

    public static void RunDevice(FencerStep step, FencingJob job)
    {
        var current = job.Progress.Steps[job.Progress.At];
        if (WhyUnusable(step, job) is { } why)
        {
            Advance(step, job, FencingMachine.After(job.Progress, succeeded: false, why, isTimeOver: true));
        }
        else if (!FencingDevices.IsWatchdog(current.Device))
        {
            RunAgent(step, job, current.Device, current.Action, current.IsForReboot);
        }
        else if (WatchdogOf(step, job) is WatchdogNext.Wait wait)
        {
            step.After(wait.Time, new FencerInput.DeviceDue(job.Target, job.Id));
        }
        else
        {
            Advance(step, job, FencingMachine.After(job.Progress, succeeded: true, ""));
        }
    }

    private static string? WhyUnusable(FencerStep step, FencingJob job)
    {
        var (steps, current) = (job.Progress.Steps, job.Progress.Steps[job.Progress.At]);
        if (FencingDevices.IsSbd(current.Device) && SbdReport.ProblemOf(step.Cib.Status.Find(job.Target)) is { } why)
        {
            return $"fence_sbd was not used, because {job.Target} last reported that {why}";
        }

        // If its level cannot succeed, removing a key would only break the resources of a node that may be alive.
        var precedesWatchdog = StorageFencing.IsDevice(current.Device)
            && steps.Any(other => other.Attempt == current.Attempt && FencingDevices.IsWatchdog(other.Device));
        var needsWatchdog = precedesWatchdog || FencingDevices.IsWatchdog(current.Device);
        return needsWatchdog && WatchdogOf(step, job) is WatchdogNext.Never never ? never.Why : null;
    }

    private static WatchdogNext WatchdogOf(FencerStep step, FencingJob job) =>
        WatchdogWait.Next(step.View, job.Target, step.State.Absences, step.Now);

    private static void RunAgent(FencerStep step, FencingJob job, Primitive device, string action, bool isForReboot)
    {
        var configuration = step.Cib.Configuration;
        var parameters = StorageFencing.ParametersFor(configuration, device, job.Target);
        var until = job.Progress.Tries > 0 ? job.Until
            : step.Now + FencingDevices.TimeoutOf(isForReboot ? "reboot" : action, parameters, configuration);
        job = job with { Until = until, AgentBeganAt = step.Now };
        step[job.Target] = step[job.Target] with { Job = job, Agent = new RunningAgent.OfJob() };
        var address = FencingMachine.CutsPower(job.Progress)
            ? PowerOffCheck.AddressOf(step.Cib, step.Self, job.Target, device) : null;
        step.Effects.Add(new FencerEffect.RunAgent(new FenceRequest
        {
            DeviceId = device.Id,
            Agent = device.Agent!,
            Action = action,
            Target = job.Target,
            Parameters = parameters,
            Timeout = until - step.Now,
            IsForReboot = isForReboot,
        }, address));
    }

    private static void Advance(FencerStep step, FencingJob job, FencingNext next)
    {
        switch (next)
        {
            case FencingNext.Do then:
                RunAfterDeviceDelay(step, job with { Progress = then.Progress }, then.Step.Device);
                break;
            case FencingNext.Succeeded succeeded:
                step.Warn($"Fencing of {job.Target} succeeded using {succeeded.Devices}.");
                End(step, job, FencingState.Succeeded, succeeded.Devices, "");
                PowerOffTimes.OnSucceeded(step, job);
                UnfinishedReboots.Complete(step, job, wasCanceled: false, hasSucceeded: true);
                break;
            case FencingNext.Failed failed:
                step.Warn($"Fencing of {job.Target} failed: {failed.Error}");
                End(step, job, FencingState.Failed, "", failed.Error);
                break;
        }
    }

    private static void RunAfterDeviceDelay(FencerStep step, FencingJob job, Primitive device)
    {
        step.SetJob(job);
        var delay = job.Progress.Tries > 0 ? TimeSpan.Zero
            : FencingDevices.DelayOf(FencingDevices.ParametersOf(device), job.Target, step.Context.NextShare());
        if (delay > TimeSpan.Zero)
        {
            step.After(delay, new FencerInput.DeviceDue(job.Target, job.Id));
            return;
        }

        RunDevice(step, job);
    }

    private static void End(FencerStep step, FencingJob job, FencingState state, string device, string error)
    {
        var result = new CibChange.RecordFencing(job.Record.Id, state, device, error, step.ClusterTime);
        step[job.Target] = step[job.Target] with { Job = null };
        if (!job.IsForEpoch)
        {
            step.KeepResult(result);
            step.ProposeOnce(result.RequestId, result);
        }

        if (job.IsForEpoch || !step.View.IsActive)
        {
            UnloggedResults.Keep(step, job.Record, result);
        }

        if (state == FencingState.Succeeded && job.Record.Action != "on")
        {
            step[job.Target] = step[job.Target] with { FencedInEpoch = job.LogEpoch };
            if (job.IsForEpoch || step.View.Epoch is EpochState.Inactive { HasVotes: true })
            {
                FormationFencing.ConfirmBasis(step, job.Target, job.LogEpoch);
            }
        }
        else if (job.IsForEpoch)
        {
            FormationFencing.Retry(step, job);
        }
    }

    private static string DelayReason(FencerStep step, FencingJob job) => job switch
    {
        { WaitedForBoot: true } => "because that node was already fenced a moment ago and may still be booting",
        { IsBackup: true } => "because another node fences it first. This node takes over if that fails",
        _ when step.View.InheritsEpoch => "because this daemon has restarted, and does not know since when that node may be fencing this one",
        { Fault: NetworkFault.NoAddress } => "because this node has lost its network link or its own address, so the fault is probably here",
        { Fault: NetworkFault.NoRoute } => "because this node has lost its default route, so the fault is probably here",
        { Fault: NetworkFault.SomeSubnets } => "because this node has lost its default route or its own address for some of the virtual IPs, and the other node may serve them all",
        { Fault: NetworkFault.GatewaySilent } => "because this node's gateway does not answer, so the fault is probably here",
        { Fault: not NetworkFault.None } => "because its pings get no answer, or only some, from "
            + $"{string.Join(" or ", ThirdPartyRules.ForRace(step.Cib, step.Self))}, so the fault is probably on this node",
        { IsInRace: false } => "because of priority-fencing-delay",
        { Presence: Presence.Unsure } => "so that the two nodes do not fence each other at the same time. The link between them works only in part, or this node has lost its way to other networks",
        { Presence: Presence.Silent } => "so that the two nodes do not fence each other at the same time. If the standby is alive and reaches its gateway, it fences first",
        _ => "so that the two nodes do not fence each other at the same time. "
            + "The node that serves (in a tie, the one whose name sorts first) may fence first, and that is the other node",
    };
}
