namespace Ha.Simulation.Faults;

/// <summary>The failures, repairs and administrator requests that a simulation can inject. Amount and Salt refer to the
/// properties of <see cref="Fault"/>.</summary>
public enum FaultKind
{
    /// <summary>A host loses power and boots again after Amount ms; 0 leaves it off.</summary>
    PowerLoss,

    /// <summary>A host is powered on.</summary>
    PowerOn,

    /// <summary>The daemon is killed and restarts after Amount ms.</summary>
    ProgramKill,

    /// <summary>The daemon is suspended for Amount ms.</summary>
    ProgramPause,

    /// <summary>The whole host is suspended for Amount ms and then receives a burst of old messages.</summary>
    HostPause,

    /// <summary>The wall clock jumps by Amount seconds.</summary>
    ClockJump,

    /// <summary>The network splits into two or three partitions chosen by Salt. If Amount is positive, the node is
    /// isolated from all others instead.</summary>
    Split,

    /// <summary>The network partition heals.</summary>
    Unsplit,

    /// <summary>A node's outgoing packets are lost for Amount ms, which makes the ring flap.</summary>
    OneWayCut,

    /// <summary>The cluster engine crashes while the daemon keeps running, and restarts after Amount ms.</summary>
    EngineCrash,

    /// <summary>The engine rejects a node's outgoing messages for Amount ms.</summary>
    Clog,

    /// <summary>The next write to a disk fails.</summary>
    DiskError,

    /// <summary>A disk is full for Amount ms.</summary>
    DiskFull,

    /// <summary>From this point on, an fsync takes up to Amount ms.</summary>
    DiskSlow,

    /// <summary>A host loses power and a bit flips in its stored log.</summary>
    BitRot,

    /// <summary>A host's resource agents begin to fail, hang and report false results, at rates chosen by
    /// Salt.</summary>
    AgentTrouble,

    /// <summary>The resource agents on all hosts work normally again.</summary>
    AgentsWell,

    /// <summary>One of the resources that run on a host crashes.</summary>
    ResourceCrash,

    /// <summary>Fencing begins to fail, be slow or report late, as chosen by Salt. If Amount is positive, all fence
    /// devices are unreachable and report failure after Amount ms.</summary>
    FencingTrouble,

    /// <summary>Fencing works normally again.</summary>
    FencingWell,

    /// <summary>An administrator sets one cluster property through a node, or Amount properties in a burst.</summary>
    AddProperty,

    /// <summary>Administrators set Amount cluster properties through every node at the same time.</summary>
    AddEverywhere,

    /// <summary>An administrator drains or undrains a node.</summary>
    Drain,

    /// <summary>An administrator stops or starts a resource.</summary>
    TargetRole,

    /// <summary>An administrator moves a resource.</summary>
    Move,

    /// <summary>An administrator enters or leaves maintenance mode.</summary>
    Maintenance,

    /// <summary>An administrator clears failures.</summary>
    Cleanup,

    /// <summary>An administrator applies a new configuration, sometimes based on a stale revision.</summary>
    Configure,

    /// <summary>An administrator manually confirms that a powered-off host is off.</summary>
    ConfirmOff,

    /// <summary>An administrator requests fencing of a node.</summary>
    FenceNode,

    /// <summary>The last node receives a different log entry than was sent, as after memory corruption that checksums
    /// cannot detect.</summary>
    Alter,

    /// <summary>A node misses the next messages from one other node, as when corosync does not know the sender yet. If
    /// Amount is positive, it misses up to that many from every other node.</summary>
    Skip,

    /// <summary>Administrators undo their requests: maintenance mode, drained nodes and stopped resources.</summary>
    TakeBack,

    /// <summary>Arms a fault, chosen by Salt, that fires Amount microseconds after the start of the next epoch in which
    /// a node joins.</summary>
    Ambush,

    /// <summary>Arms a fault: when the next non-recurring operation completes, the other nodes miss the next messages
    /// from its node.</summary>
    AmbushResult,

    /// <summary>Arms a fault: when a start or promote has to wait for another operation on the same resource, the epoch
    /// ends Amount ms later, in a way chosen by Salt.</summary>
    AmbushTurn,

    /// <summary>Arms a cleanup: Amount microseconds after a failed stop is committed, which calls for fencing, an
    /// administrator clears failures.</summary>
    AmbushFailure,

    /// <summary>From this point on, stop operations fail on all hosts.</summary>
    StopsFail,

    /// <summary>From this point on, recurring monitors take up to Amount ms on all hosts.</summary>
    MonitorsSlow,

    /// <summary>The daemon shuts down cleanly, moving its resources away first, and starts again Amount ms later. If
    /// Amount is 0, the host reboots.</summary>
    Leave,

    /// <summary>The daemon restarts without moving its resources, as during an upgrade, and is down for Amount
    /// ms.</summary>
    Restart,
}

/// <summary>One fault of a run. It carries its own random seed, so removing other faults from the schedule does not
/// change its random choices.</summary>
/// <param name="At">The time of injection, relative to the start of the fault phase.</param>
/// <param name="Kind">The kind of fault.</param>
/// <param name="Node">The node ID of the affected host, starting at 1.</param>
/// <param name="Amount">A duration or count whose meaning depends on the kind.</param>
/// <param name="Salt">The seed for the fault's own random choices.</param>
public sealed record Fault(TimeSpan At, FaultKind Kind, int Node, int Amount, int Salt)
{
    /// <summary>True if this entry repairs earlier faults instead of causing a failure.</summary>
    public bool IsRepair => Kind is FaultKind.PowerOn or FaultKind.Unsplit or FaultKind.AgentsWell
        or FaultKind.FencingWell or FaultKind.TakeBack || (Kind == FaultKind.DiskSlow && Amount <= HealthySyncMs);

    /// <summary>The longest fsync, in milliseconds, of a healthy disk.</summary>
    internal const int HealthySyncMs = 4;

    /// <inheritdoc/>
    public override string ToString() =>
        $"{At.TotalSeconds:0.000} s {Kind} n{Node}{(Amount > 0 ? $" {Amount}" : "")} (salt {Salt})";
}
