using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>The fencer's steps that switch on a host which a reboot has left off.</summary>
internal static class UnfinishedReboots
{
    private const int MaxAttempts = 3;

    // The recovery goes first, and a power supply should be off for a moment.
    private static readonly TimeSpan s_offTime = TimeSpan.FromSeconds(1);

    /// <param name="step">The step.</param>
    /// <param name="job">The job that has ended.</param>
    /// <param name="wasCanceled">True if the target may have rejoined.</param>
    /// <param name="hasSucceeded">False if the result of the current agent is unknown.</param>
    public static void Complete(FencerStep step, FencingJob job, bool wasCanceled, bool hasSucceeded)
    {
        var devices = FencingMachine.LeftOff(job.Progress, isFinished: hasSucceeded);
        if (job.Record.Action != "reboot" || devices.IsEmpty)
        {
            return;
        }

        // If a canceled agent did switch the host off, the cluster notices that by then, and its next fencing completes
        // the reboot. Switching it on earlier would let it boot into that fencing, and be reset twice.
        var delay = wasCanceled ? EngineTiming.ResetNoticedWithin(step.View.DetectionTime) : s_offTime;
        var attempt = job.Progress.Steps[job.Progress.At].Attempt;
        var record = new PendingPowerOn(
            job.Target, string.Join('+', devices.Select(device => device.Id)), step.Self, job.Record.RequestedAt,
            step.ClusterTime + (long)delay.TotalSeconds,
            HasOneSupply: job.Progress.Steps.Count(other => other.Attempt == attempt) == 1);
        Schedule(step, delay, new SwitchOn(record, devices) { WaitsForOtherFencing = wasCanceled });
    }

    /// <summary>Stores this daemon's unfinished reboots, takes over those of daemons that have stopped, and removes
    /// finished ones.</summary>
    public static void UpdateRecords(FencerStep step)
    {
        if (step.View.Epoch is not EpochState.Active epoch)
        {
            return;
        }

        var stored = PendingPowerOn.AllOf(step.Cib.Configuration);
        foreach (var own in step.State.Targets.Values.Where(one => one.IsSwitchingOn).Select(one => one.PowerOnRecord!))
        {
            if (!stored.Any(other => other.Target == own.Target && other.RequestedAt >= own.RequestedAt))
            {
                Store(step, own.Store(), epoch);
            }
        }

        foreach (var record in stored.Where(record => !step[record.Target].IsSwitchingOn
            && PowerOnRules.ExecutorOf(step.Cib, epoch, record, step.ClusterTime) == step.Self))
        {
            TakeOverOrRemove(step, record, epoch);
        }
    }

    /// <summary>A slow agent would delay the next fencing of a host that is running again.</summary>
    public static void EndNeedless(FencerStep step)
    {
        foreach (var (name, target) in step.State.Targets)
        {
            if (target.Agent is RunningAgent.SwitchingOn agent && PowerOnRules.IsOn(step.View, agent.Wanted.Record))
            {
                step[name] = target with { Agent = new RunningAgent.Needless() };
                step.Effects.Add(new FencerEffect.EndAgent(name));
            }
        }
    }

    public static void SwitchOnNext(FencerStep step, SwitchOn wanted)
    {
        var (target, device) = (wanted.Record.Target, wanted.Devices[0]);
        if (PowerOnRules.IsMeantToBeOff(step.Cib, wanted.Record) || PowerOnRules.IsOn(step.View, wanted.Record))
        {
            step[target] = step[target] with { SwitchOn = null };
            return;
        }

        var isFencedElsewhere = wanted.WaitsForOtherFencing && PowerOnRules.MayBeFencedElsewhere(step.View, target);
        if (!step[target].IsIdle || isFencedElsewhere)
        {
            step.After(FencerMachine.RetryInterval, new FencerInput.SwitchOnDue(target));
            return;
        }

        var parameters = FencingDevices.ParametersOf(device);
        step[target] = step[target] with { SwitchOn = null, Agent = new RunningAgent.SwitchingOn(wanted) };
        step.Effects.Add(new FencerEffect.RunAgent(new FenceRequest
        {
            DeviceId = device.Id,
            Agent = device.Agent!,
            Action = "on",
            Target = target,
            Parameters = parameters,
            Timeout = FencingDevices.TimeoutOf("on", parameters, step.Cib.Configuration),
            NeedsPowerSwitch = true,
        }));
    }

    public static void OnAgentEnded(FencerStep step, SwitchOn wanted, FenceResult result)
    {
        var (target, device) = (wanted.Record.Target, wanted.Devices[0].Id);
        if (result.IsUnsupported)
        {
            // This agent was called with "reboot".
            return;
        }

        if (!result.Succeeded && wanted.Failures + 1 < MaxAttempts)
        {
            Schedule(step, FencerMachine.RetryInterval, wanted with { Failures = wanted.Failures + 1 });
            return;
        }

        if (result.Succeeded)
        {
            step.Info($"Switched {target} on with the fence device {device}, to complete its reboot.");
        }
        else
        {
            step.Warn($"Cannot switch {target} on with the fence device {device}: {result.Text.TrimEnd('.')}. "
                + $"If {target} is off, power it on yourself.");
        }

        if (wanted.Devices.Count > 1)
        {
            Schedule(step, TimeSpan.Zero, wanted with { Devices = wanted.Devices.Skip(1).ToValueList(), Failures = 0 });
        }
    }

    private static void TakeOverOrRemove(FencerStep step, PendingPowerOn record, EpochState.Active epoch)
    {
        var devices = PowerOnRules.DevicesFor(step.Cib, step.Self, record, step.ClusterTime);
        var isFinished = step[record.Target].PowerOnRecord?.RequestedAt >= record.RequestedAt;
        if (isFinished || devices.IsEmpty || PowerOnRules.IsExpired(record, step.ClusterTime))
        {
            Store(step, record.Remove(step.Cib.Configuration), epoch);
            return;
        }

        var delay = s_offTime + TimeSpan.FromSeconds(Math.Max(0, record.DueAt - step.ClusterTime));
        Schedule(step, delay, new SwitchOn(record, devices) { WaitsForOtherFencing = true });
    }

    public static void Schedule(FencerStep step, TimeSpan delay, SwitchOn wanted)
    {
        var target = wanted.Record.Target;
        step[target] = step[target] with { SwitchOn = wanted, PowerOnRecord = wanted.Record };
        step.After(delay, new FencerInput.SwitchOnDue(target));
    }

    private static void Store(FencerStep step, CibChange.SetProperty change, EpochState.Active epoch) =>
        step.ProposeOnce(change.Name, change, epoch);
}
