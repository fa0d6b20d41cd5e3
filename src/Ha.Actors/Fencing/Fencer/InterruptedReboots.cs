using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>An incomplete reboot of the peer, which this host started.</summary>
/// <param name="Target">The peer.</param>
/// <param name="RequestedAt">The cluster time of the request, in Unix seconds.</param>
public sealed record OpenReboot(string Target, long RequestedAt);

/// <summary>Keeps an <see cref="OpenReboot"/> on this host's disk.</summary>
/// <param name="Inherited">What the previous daemon has left; null for nothing.</param>
/// <param name="Store">Stores one, or removes it. It must not block.</param>
public sealed record RebootMark(OpenReboot? Inherited, Action<OpenReboot?> Store);

/// <summary>The fencer's steps for a host of a pair that fails after it has switched its peer off.</summary>
/// <remarks>It had no quorum to commit a <see cref="PendingPowerOn"/>, and has none after its reboot until the peer is
/// on. Switching a host on is safe in a pair, where no third node can be fencing it.</remarks>
internal static class InterruptedReboots
{
    // A daemon that has only restarted fences the peer again first, and then completes that reboot.
    private static readonly TimeSpan s_delay = TimeSpan.FromSeconds(20);

    /// <summary>Returns the reboot that the next daemon would have to finish, or null.</summary>
    public static OpenReboot? Open(FencerState state) => state.Inherited ?? (
        from target in state.Targets.Values
        select target.Job is { Record.Action: "reboot" } job ? new OpenReboot(job.Target, job.Record.RequestedAt)
            : target is { IsSwitchingOn: true, PowerOnRecord: { } record } ? new(record.Target, record.RequestedAt)
            : null).FirstOrDefault(one => one is not null);

    /// <summary>Takes over the previous daemon's reboot, once this one has read its log.</summary>
    public static void Resume(FencerStep step)
    {
        if (step.State.Inherited is not var (target, requestedAt) || step.View.CommitIndex == 0)
        {
            return;
        }

        step.State = step.State with { Inherited = null };
        var (configuration, now) = (step.Cib.Configuration, step.ClusterTime);
        var forbidden = FencingFacts.ForbiddenDevices(step.Cib, step.Self, now);
        var level = PowerSwitches.LevelsOf(configuration, target, forbidden) is [var first, ..] ? first : [];
        var record = new PendingPowerOn(
            target, string.Join('+', level.Select(device => device.Id)), step.Self, requestedAt, requestedAt,
            HasOneSupply: level.Count == 1);
        if (!level.IsEmpty && Witnesses.OtherNodes(configuration).Count == 2 && !PowerOnRules.IsExpired(record, now))
        {
            UnfinishedReboots.Schedule(step, s_delay, new SwitchOn(record, level));
        }
    }
}
