using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>Everything that the fencer of one daemon remembers.</summary>
internal sealed record FencerState
{
    /// <summary>Null until the replica's first event.</summary>
    public ReplicaView? View { get; init; }

    public Absences Absences { get; init; } = Absences.None;

    public ValueMap<TargetState> Targets { get; init; }

    /// <summary>The nodes that must be fenced before an epoch can form, and whose fencing has not started.</summary>
    public ValueList<string> Needed { get; init; } = [];

    /// <summary>When the nodes in <see cref="Needed"/> were lost. The fence race counts from then.</summary>
    public TimeSpan NeededAt { get; init; }

    /// <summary>True while the fencing of <see cref="Needed"/> waits for the node's standing.</summary>
    public bool IsAskingNetwork { get; init; }

    /// <summary>True while <see cref="SilentPeer"/> waits for a round.</summary>
    public bool IsProbing { get; init; }

    /// <summary>The rounds since the peer fell silent, oldest first.</summary>
    public ValueList<TimedRound> Rounds { get; init; } = [];

    /// <summary>Null unless <see cref="UnfencedPeer"/> is waiting.</summary>
    public PairWait? Wait { get; init; }

    /// <summary>The results that are not in the log yet, by request ID. Invariant: a request listed here is not
    /// executed again.</summary>
    public ValueMap<CibChange.RecordFencing> Results { get; init; }

    public UnloggedFencing Unlogged { get; init; } = UnloggedFencing.None;

    /// <summary>The canceled requests whose agent has ended, oldest first.</summary>
    public ValueList<LateResult> LateResults { get; init; } = [];

    /// <summary>The request IDs, options and attributes that must not be proposed again yet.</summary>
    public ValueList<string> Proposed { get; init; } = [];

    /// <summary>True once this daemon has seen a request to fence itself that no other node can execute.</summary>
    public bool HasSelfRequest { get; init; }

    /// <summary>The previous daemon's reboot, until <see cref="InterruptedReboots"/> has taken it over.</summary>
    public OpenReboot? Inherited { get; init; }

    /// <summary>Makes the IDs of jobs, records and proposals unique.</summary>
    public long NextNumber { get; init; }
}

/// <summary>What the fencer does to one node, and what it has done. There is at most one job and one agent.</summary>
internal sealed record TargetState
{
    public static TargetState None { get; } = new();

    public FencingJob? Job { get; init; }

    public RunningAgent? Agent { get; init; }

    /// <summary>The earliest time for the next fencing, so that the node can boot after a late reset.</summary>
    public TimeSpan? NotBefore { get; init; }

    /// <summary>The log epoch in which this daemon's last successful fencing began.</summary>
    public long? FencedInEpoch { get; init; }

    public LateHit? LateHit { get; init; }

    public UnknownResult? UnknownResult { get; init; }

    /// <summary>The second half of a reboot, while it waits for its time.</summary>
    public SwitchOn? SwitchOn { get; init; }

    /// <summary>The last reboot that this daemon has worked on. It is finished unless
    /// <see cref="IsSwitchingOn"/>.</summary>
    public PendingPowerOn? PowerOnRecord { get; init; }

    /// <summary>What the last test has shown, until that is in the log.</summary>
    public PowerOffTime? PowerOffTime { get; init; }

    /// <summary>True while <see cref="AbsentPeers"/> waits for a device's answer, or for the time to ask again.</summary>
    public bool IsAskedAbout { get; init; }

    public bool IsIdle => Job is null && Agent is null;

    public bool IsSwitchingOn => SwitchOn is not null || Agent is RunningAgent.SwitchingOn;
}

/// <summary>What a running fence agent was started for.</summary>
internal closed record RunningAgent
{
    /// <summary>It carries out a step of the target's job.</summary>
    public sealed record OfJob : RunningAgent;

    /// <summary>Its job was canceled, but the device may still act.</summary>
    public sealed record OfCanceledJob(FencingJob Job) : RunningAgent;

    public sealed record SwitchingOn(SwitchOn Wanted) : RunningAgent;

    /// <summary>It was to switch on a host that is running again, so its result is ignored.</summary>
    public sealed record Needless : RunningAgent;
}

/// <summary>The success of a canceled job. It counts for a loss of the target until the given time.</summary>
internal sealed record LateHit(FencingJob Job, string Device, TimeSpan Until, long LogEpoch);

/// <summary>A canceled job whose agent was ended before it had a result.</summary>
internal sealed record UnknownResult(FencingJob Job, TimeSpan RanFor);

/// <summary>A report that counts as imminent until the given time, by which the engine has detected a reset.</summary>
internal sealed record LateResult(LateFencing Report, TimeSpan Until);

/// <summary>The second half of a reboot, with the devices that are left.</summary>
internal sealed record SwitchOn(PendingPowerOn Record, ValueList<Primitive> Devices)
{
    /// <summary>False right after this node's own successful fencing, which leaves no reason for another.</summary>
    public bool WaitsForOtherFencing { get; init; }

    public int Failures { get; init; }
}
