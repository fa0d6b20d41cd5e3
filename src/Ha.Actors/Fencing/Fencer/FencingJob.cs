using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>One fencing that this node is carrying out.</summary>
/// <param name="Id">The request's ID, or a local one for fencing that precedes an epoch.</param>
/// <param name="Record">The request.</param>
/// <param name="IsForEpoch">True if no epoch can form until the target is fenced.</param>
/// <param name="Progress">The steps, and how far they have got.</param>
internal sealed record FencingJob(string Id, FencingRecord Record, bool IsForEpoch, FencingProgress Progress)
{
    public string Target => Record.Target;

    /// <summary>The <see cref="ReplicaView.LogEpoch"/> when the job started.</summary>
    public long LogEpoch { get; init; }

    /// <summary>The ID of the target's last known daemon when the job started; empty if there was none.</summary>
    public string TargetDaemon { get; init; } = "";

    /// <summary>True if the target's daemon was not connected when the job started.</summary>
    public bool WasAbsent { get; init; }

    /// <summary>True while the job waits for the delay of <see cref="FenceRaceRules"/>.</summary>
    public bool IsInRace { get; init; }

    /// <summary>True if another node of this half fences the target first.</summary>
    public bool IsBackup { get; init; }

    /// <summary>The fault that this node has found in its own network.</summary>
    public NetworkFault Fault { get; init; }

    /// <summary>What this node had seen of the target when the job started.</summary>
    public Presence Presence { get; init; }

    /// <summary>The cluster time at which the first attempt to form an epoch by fencing was scheduled.</summary>
    public long RaceBegan { get; init; }

    /// <summary>True if the job was delayed to let its target boot.</summary>
    public bool WaitedForBoot { get; init; }

    /// <summary>The time at which the job's latest agent was started; zero before the first.</summary>
    public TimeSpan AgentBeganAt { get; init; }

    /// <summary>In a test, the target's last silence, and the cluster time at which it was noticed.</summary>
    public (long Id, long At)? Silence { get; init; }

    /// <summary>The deadline for the current device, shared by all its retries.</summary>
    public TimeSpan Until { get; init; }
}
