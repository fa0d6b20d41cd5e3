using Ha.Actors.Replication;
using Ha.InformationBase.Records;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>The fencer's steps that learn a <see cref="PowerOffTime"/> from a test.</summary>
internal static class PowerOffTimes
{
    /// <summary>Notes when the targets of tests fall silent, and stores what has been learned.</summary>
    public static void Watch(FencerStep step)
    {
        foreach (var (name, target) in step.State.Targets)
        {
            if (target is { Job: { } job, Agent: RunningAgent.OfJob } && FenceRaceRules.IsTest(job.Record))
            {
                // Only the last silence counts, because an earlier one was a pause.
                var silence = step.View.SilenceOf(name).SilentAfter;
                var isNew = silence is not null && silence != job.Silence?.Id;
                step.SetJob(isNew ? job with { Silence = (silence!.Value, step.ClusterTime) } : job);
            }
            else if (target.PowerOffTime is { } learned && step.View.Epoch is EpochState.Active epoch)
            {
                Store(step, learned, epoch);
            }
        }
    }

    /// <summary>Other devices can silence a host that still runs.</summary>
    public static void OnSucceeded(FencerStep step, FencingJob job)
    {
        var hasReturned = step.View.IsActive && PowerStatusRules.IsRunning(step.View, job.Target);
        if (job.Silence is var (_, at) && !hasReturned
            && PowerSwitches.Includes(job.Progress.Steps[job.Progress.At].Device))
        {
            step[job.Target] = step[job.Target] with { PowerOffTime = new(job.Target, job.Record.Id, at) };
        }
    }

    private static void Store(FencerStep step, PowerOffTime learned, EpochState.Active epoch)
    {
        if (PowerOffTime.AllOf(step.Cib.Configuration).Contains(learned))
        {
            step[learned.Target] = step[learned.Target] with { PowerOffTime = null };
            return;
        }

        var change = learned.Store();
        step.ProposeOnce(change.Name, change, epoch);
    }
}
