namespace Ha.Simulation.Faults;

/// <summary>The failures, repairs and administrator requests that a simulation can inject. Each kind defines what
/// <see cref="Fault.Amount"/> means for it.</summary>
public enum FaultKind
{
    /// <summary>A host loses power and boots again after <see cref="Fault.Amount"/> milliseconds. If the amount is 0,
    /// the host stays off.</summary>
    PowerLoss,

    /// <summary>A host is powered on.</summary>
    PowerOn,

    /// <summary>The daemon is killed and restarts after <see cref="Fault.Amount"/> milliseconds.</summary>
    ProgramKill,

    /// <summary>The daemon is suspended for <see cref="Fault.Amount"/> milliseconds.</summary>
    ProgramPause,

    /// <summary>The whole host is suspended for <see cref="Fault.Amount"/> milliseconds and then receives a burst of
    /// old messages.</summary>
    HostPause,

    /// <summary>A host's wall clock jumps by <see cref="Fault.Amount"/> seconds.</summary>
    ClockJump,

    /// <summary>The network splits into two or three random partitions. If <see cref="Fault.Amount"/> is positive, only
    /// the fault's node is cut off from the others.</summary>
    Split,

    /// <summary>The network partition heals.</summary>
    Unsplit,

    /// <summary>A node's outgoing packets are lost for <see cref="Fault.Amount"/> milliseconds, which makes the
    /// membership flap.</summary>
    OneWayCut,

    /// <summary>The cluster engine crashes while the daemon keeps running. The engine restarts after
    /// <see cref="Fault.Amount"/> milliseconds.</summary>
    EngineCrash,

    /// <summary>The engine rejects a node's outgoing messages for <see cref="Fault.Amount"/> milliseconds.</summary>
    Clog,

    /// <summary>The next write to a disk fails.</summary>
    DiskError,

    /// <summary>A disk is full for <see cref="Fault.Amount"/> milliseconds.</summary>
    DiskFull,

    /// <summary>From this point on, an fsync on the host takes up to <see cref="Fault.Amount"/> milliseconds.</summary>
    DiskSlow,

    /// <summary>A host loses power and a bit flips in its stored log.</summary>
    BitRot,

    /// <summary>A host's resource agents begin to fail, hang and report false results, at random rates.</summary>
    AgentTrouble,

    /// <summary>The resource agents on all hosts work normally again.</summary>
    AgentsWell,

    /// <summary>One of the resources that run on a host crashes.</summary>
    ResourceCrash,

    /// <summary>Fence devices begin to fail, act slowly or report late, at random. If <see cref="Fault.Amount"/> is
    /// positive, all devices are unreachable instead, and their agents fail after that many milliseconds.</summary>
    FencingTrouble,

    /// <summary>Fencing works normally again.</summary>
    FencingWell,

    /// <summary>An administrator sets cluster properties through one node. <see cref="Fault.Amount"/> is the number of
    /// properties; 0 means one.</summary>
    AddProperty,

    /// <summary>Administrators set cluster properties through all nodes at the same time. <see cref="Fault.Amount"/> is
    /// the number of properties per node; 0 means one.</summary>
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

    /// <summary>The next log entry is corrupted in the memory of one node, in a way that checksums cannot detect. The
    /// affected node is always the last one by name.</summary>
    Alter,

    /// <summary>A node misses the next one or two messages from a random node, as when corosync does not recognize the
    /// sender yet. If <see cref="Fault.Amount"/> is positive, the node misses up to that many messages from every other
    /// node.</summary>
    Skip,

    /// <summary>Administrators undo their requests: maintenance mode, drained nodes and stopped resources.</summary>
    TakeBack,

    /// <summary>Waits for the next epoch that adds a member, and then injects a random failure, such as a partition or
    /// a power loss. <see cref="Fault.Amount"/> is the delay after the start of the epoch, in microseconds.</summary>
    Ambush,

    /// <summary>Waits until a non-recurring operation completes on any node. The other nodes then miss that node's next
    /// one or two messages, so the operation's result is lost.</summary>
    AmbushResult,

    /// <summary>Waits until a start or promote is queued behind another operation on the same resource. A daemon or an
    /// engine then crashes, which ends the epoch. <see cref="Fault.Amount"/> is the delay before the crash, in
    /// milliseconds.</summary>
    AmbushTurn,

    /// <summary>Waits until the result of a failed stop is committed, which requires the node to be fenced. An
    /// administrator then clears failures, racing with the fencing. <see cref="Fault.Amount"/> is the delay before the
    /// cleanup, in microseconds.</summary>
    AmbushFailure,

    /// <summary>From this point on, stop operations fail on all hosts.</summary>
    StopsFail,

    /// <summary>From this point on, recurring monitors take up to <see cref="Fault.Amount"/> milliseconds on all
    /// hosts.</summary>
    MonitorsSlow,

    /// <summary>The daemon moves its resources away and shuts down cleanly. It starts again after
    /// <see cref="Fault.Amount"/> milliseconds. If the amount is 0, the whole host reboots instead.</summary>
    Leave,

    /// <summary>The daemon restarts without moving its resources, as during an upgrade. It is down for
    /// <see cref="Fault.Amount"/> milliseconds.</summary>
    Restart,

    /// <summary>All links are silent for <see cref="Fault.Amount"/> milliseconds. The network is then whole.</summary>
    SwitchPause,

    /// <summary>Writes to a host's disk hang for <see cref="Fault.Amount"/> milliseconds.</summary>
    DiskHang,

    /// <summary>The fence device reports a host as off for <see cref="Fault.Amount"/> milliseconds, although it
    /// runs.</summary>
    WrongPowerStatus,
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
