using Ha.Actors.Messaging;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>The fencer's steps that cancel a job, and that handle and report what its device still does; see
/// <see cref="LateFencing"/>.</summary>
internal static class CanceledJobs
{
    private const int MaxLateResults = 8;

    private static readonly TimeSpan s_bootMargin = TimeSpan.FromSeconds(1);

    public static void Cancel(FencerStep step, FencingJob job)
    {
        step[job.Target] = step[job.Target] with { Job = null };
        if (job.AgentBeganAt == TimeSpan.Zero || job.Progress.Steps.IsEmpty)
        {
            return;
        }

        UnfinishedReboots.Complete(step, job, wasCanceled: true, hasSucceeded: false);
        if (step[job.Target].Agent is not null)
        {
            step[job.Target] = step[job.Target] with { Agent = new RunningAgent.OfCanceledJob(job) };
            step.Effects.Add(new FencerEffect.EndAgent(job.Target));
        }
    }

    public static void OnAgentEnded(FencerStep step, FencingJob job, FenceResult result)
    {
        var target = job.Target;
        var hasRejoined =
            !step.Cib.Status.Fencing.Any(one => one.Target == target && one.State == FencingState.Pending);

        // If the job had already waited, the node boots more slowly than that, and the next one must start at once.
        if (result.Succeeded && hasRejoined && !job.WaitedForBoot)
        {
            var bootedAt = step.Now + step.View.DetectionTime + result.Took + s_bootMargin;
            step[target] = step[target] with { NotBefore = bootedAt };
        }

        if (result.Succeeded && FencingMachine.After(job.Progress, succeeded: true, "") is FencingNext.Succeeded done)
        {
            KeepLateSuccess(step, job, done.Devices);
            return;
        }

        step[target] = step[target] with { UnknownResult = new UnknownResult(job, step.Now - job.AgentBeganAt) };
        ReportImminent(step, job, FenceRaceRules.TimeToFence(step.View, target), succeededAt: 0, device: "");
        if (job.IsForEpoch)
        {
            // The log has no such request, and without this event a reset would look like a fault of the hardware.
            step.Effects.Add(new FencerEffect.ReportUnlogged(job.Record with
            {
                State = FencingState.Failed, CompletedAt = step.ClusterTime,
                Error = $"it was canceled while the fence agent was running, so the device may still have reset {target}",
            }));
        }
    }

    /// <summary>Returns how long a new job waits for its target to boot after a late reset, or null.</summary>
    public static TimeSpan? TimeToBoot(FencerStep step, FencingJob job)
    {
        // A device can carry out a command after its agent has ended. The target gets the time that it needed before.
        var target = step[job.Target];
        return target.UnknownResult is { Job: { WaitedForBoot: false } earlier } unknown
            && earlier.TargetDaemon != job.TargetDaemon && step.Now < earlier.Until + ResetNoticedWithin(step)
                ? unknown.RanFor + s_bootMargin : target.NotBefore - step.Now;
    }

    public static string DaemonOf(Cib cib, string node) => cib.Status.Find(node)?.Incarnation.Split('.')[0] ?? "";

    public static CibChange.RecordFencing? ResultOfLateHit(FencerStep step, FencingRecord request) =>
        step.Cib.Status.Find(request.Target) is { IsMember: false }
        && LateHitOn(step, request.Target, request.Action) is { } hit
            ? new CibChange.RecordFencing(request.Id, FencingState.Succeeded, hit.Device, "", step.ClusterTime) : null;

    /// <summary>Without an epoch, the CIB may lack the latest entries. The target must therefore not have been in an
    /// epoch with this node since the hit.</summary>
    public static bool IsLostByLateHit(FencerStep step, string target, string action) =>
        !step.View.Hosts.Contains(target) && LateHitOn(step, target, action)?.LogEpoch == step.View.LogEpoch;

    public static void AddLateResult(FencerStep step, LateFencing report, TimeSpan imminentFor)
    {
        if (step.State.LateResults.All(known => known.Report.RequestId != report.RequestId))
        {
            var results = step.State.LateResults.Append(new LateResult(report, step.Now + imminentFor));
            step.State = step.State with { LateResults = results.TakeLast(MaxLateResults).ToValueList() };
        }
    }

    public static void Report(FencerStep step)
    {
        if (!step.View.IsActive || step.Cib.Status.Find(step.Self) is not { IsProcessUp: true, Join: "member" } own)
        {
            return;
        }

        var ended = step.State.LateResults.Select(one => one.Report with { IsImminent = step.Now < one.Until });
        var running = step.State.Targets.Values.Select(target => target.Agent).OfType<RunningAgent.OfCanceledJob>()
            .Select(agent => agent.Job.Record).Where(request => request.Action != "on")
            .Select(request => new LateFencing(request.Id, request.Target, IsImminent: true, 0, ""));
        var text = LateFencing.TextOf(ended.Concat(running));
        if (text != own.Attributes.FindFirst(LateFencing.Attribute)?.Value)
        {
            var change = new CibChange.SetAttribute(step.Self, LateFencing.Attribute, text, IsPermanent: false, "");
            step.ProposeOnce(LateFencing.Attribute, change);
        }
    }

    // A late agent has ended every daemon that was older than the agent, with its resources. A newer daemon starts
    // nothing before it is in the CIB. The time is limited, because a node can outlive a fencing of its network port.
    private static LateHit? LateHitOn(FencerStep step, string target, string action) =>
        step[target].LateHit is { Job: { TargetDaemon.Length: > 0 } job } hit
        && step.Now < hit.Until && job.Record.Action == action && DaemonOf(step.Cib, target) == job.TargetDaemon
            ? hit : null;

    // The request may be assigned to this node again. The result is still valid then, because a rejoin of the target
    // would have canceled the request.
    private static void KeepLateSuccess(FencerStep step, FencingJob job, string device)
    {
        var result = new CibChange.RecordFencing(job.Record.Id, FencingState.Succeeded, device, "", step.ClusterTime);
        step.KeepResult(result);
        step[job.Target] = step[job.Target] with { FencedInEpoch = job.LogEpoch };
        if (job.Record.Action != "on")
        {
            var until = step.Now + ResetNoticedWithin(step) + step.View.DetectionTime;
            step[job.Target] = step[job.Target] with { LateHit = new LateHit(job, device, until, step.View.LogEpoch) };
        }

        // The target was running when the job was canceled, and its loss will cause no further fencing.
        UnfinishedReboots.Complete(step, job, wasCanceled: true, hasSucceeded: true);
        ReportImminent(step, job, TimeSpan.Zero, result.At, device);
        if (job.IsForEpoch)
        {
            UnloggedResults.Keep(step, job.Record, result);
        }
    }

    private static void ReportImminent(
        FencerStep step, FencingJob job, TimeSpan resetWithin, long succeededAt, string device)
    {
        if (job.Record.Action != "on")
        {
            var report = new LateFencing(job.Record.Id, job.Target, IsImminent: true, succeededAt, device);
            var noticedWithin = resetWithin + ResetNoticedWithin(step);
            AddLateResult(step, report, noticedWithin);
            step.After(noticedWithin, new FencerInput.LateResetOver(job.Target));
        }
    }

    private static TimeSpan ResetNoticedWithin(FencerStep step) =>
        EngineTiming.ResetNoticedWithin(step.View.DetectionTime);
}
