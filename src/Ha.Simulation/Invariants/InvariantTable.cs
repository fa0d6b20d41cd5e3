using Ha.Simulation.Services;

namespace Ha.Simulation.Invariants;

/// <summary>Lists all invariants of the simulation, with their numbers and the code that checks them.</summary>
/// <remarks>S invariants are safety properties, checked after every event. L invariants are liveness properties,
/// checked after all faults have ended. If an invariant has no checker of its own, the last column names the faults
/// that exercise it.</remarks>
public static class InvariantTable
{
    /// <summary>One row per invariant: its number, its statement and the code that checks it.</summary>
    public static IReadOnlyList<(string Number, string Statement, string CheckedBy)> Rows { get; } =
    [
        ("S1", "a primitive that is not cloned never runs on two powered hosts", nameof(PlacementChecker)),
        ("S2", "a clone never exceeds its limits for instances and promoted instances", nameof(PlacementChecker)),
        ("S3", "an acknowledged change is in the log of every later epoch, at the same index", nameof(LogChecker)),
        ("S4", "a start or promotion has an intent that was committed in the active epoch", nameof(ExecutionChecker)),
        ("S5", "a resource that may run on a lost host starts elsewhere only after confirmed fencing", nameof(PlacementChecker)),
        ("S6", "fencing is requested in the log or needed for an epoch, never hits a healthy member, and runs once per target", nameof(FencingChecker)),
        ("S7", "replicas at the same index have the same entry and the same state", nameof(LogChecker)),
        ("S8", "a start on another node follows a stop, a negative probe or fencing", nameof(PlacementChecker)),
        ("S9", "each result belongs to an intent for that node", nameof(ExecutionChecker)),
        ("S10", "an epoch has one coordinator, and epochs do not overlap in the log", nameof(LogChecker)),
        ("S11", "the order of the log agrees with the times of requests and answers", nameof(AnswerChecker)),
        ("S12", "a resource does not start while the cluster has stopped one that must start before it", nameof(OrderChecker)),
        ("S13", "a start never violates a location ban or a mandatory anti-colocation", nameof(OrderChecker)),
        ("S14", "only monitors run in maintenance mode", nameof(ExecutionChecker)),
        ("S15", "an instance has one operation at a time on a node", nameof(ExecutionChecker)),
        ("S16", "the recorded result of an operation is the agent's result, or its timeout", nameof(ExecutionChecker)),
        ("S17", "a failure is counted once", nameof(ExecutionChecker)),
        ("S18", "the epoch, the promised epoch and the commit index never decrease", nameof(LogChecker)),
        ("S19", "the state that is read from disk equals the state that was written", nameof(LogChecker)),
        ("S20", "the scheduler returns the same plan for the same input", nameof(LogChecker)),
        ("S21", "a node that boots alone starts nothing until it has formed an epoch with enough votes", nameof(PlacementChecker)),
        ("S22", "all invariants hold under clock jumps, pauses and hung disks", "FaultKind.ClockJump, ProgramPause, HostPause, SwitchPause and DiskHang"),
        ("S23", "a rejected change has no effect", nameof(LogChecker)),
        ("S24", "no secret appears in the log", nameof(SimulatedCluster)),
        ("S25", "a fenced virtual router's address is never on two hosts, and a free one's ends up on exactly one", "SimulatedRouters, SeedRun"),
        ("S26", "timers do not leak: an idle cluster has only a few", nameof(SeedRun)),
        ("S27", "a change that was reported as failed is never applied", nameof(AnswerChecker)),
        ("S28", "a node whose log differs from the majority stops acting", "FaultKind.Alter: an entry that differs at one replica"),
        ("S29", "every actor message is handled by its recipient", nameof(SimulatedCluster)),
        ("S30", "a node is unfenced only by itself, in an active epoch, while it runs nothing and is not being fenced", nameof(StorageChecker)),
        ("S31", "a resource starts only on a node that was unfenced for every disk, and since its last boot and fencing", nameof(StorageChecker)),
        ("S32", "a node counts as fenced by a storage device only after its key was removed from every disk", nameof(StorageChecker)),
        ("S50", "a resource's operations and log entries on a node stay below a limit per minute", nameof(RateChecker)),
        ("S60", "a service never moves by itself from a ready node to one that is known not to be", nameof(ServiceScene)),
        ("S61", "a fault that leaves the clients served restarts nothing", nameof(ClientRun)),
        ("S62", "a fault of all nodes moves a service only a few times", nameof(ClientRun)),
        ("M1", "adding a node stops no resource", nameof(MembershipRun)),
        ("M2", "a node that has never joined is not fenced", nameof(MembershipRun)),
        ("M3", "every membership change completes, and all nodes end with the same members and votes", nameof(MembershipRun)),
        ("S40", "one failure or administrator action stops and fences nothing on other nodes, and fences its own node at most once", nameof(AvailabilityRun)),
        ("R1", "a node does not report HEALTHY while a wanted resource runs nowhere, once that can have been detected", nameof(ReportingChecker)),
        ("R2", "every outage is alerted while a daemon from before the outage is running", nameof(ReportingChecker)),
        ("R3", "a node does not report HEALTHY while no client is served or no standby is ready, once that can have been detected", nameof(ServiceScene)),
        ("L1", "all resources run as planned, and the plan is empty", nameof(SeedRun)),
        ("L2", "an epoch forms that includes all nodes", nameof(SeedRun)),
        ("L3", "every request is answered by its deadline", nameof(AnswerChecker)),
        ("L4", "a failed resource is detected and recovered", nameof(LivenessCheck)),
        ("L5", "the resources of a lost node fail over", nameof(LivenessCheck)),
        ("L6", "an idle cluster stays idle", nameof(SeedRun)),
        ("L7", "a lost coordinator is replaced", nameof(LivenessCheck)),
        ("L8", "a drained node ends up without resources", nameof(LivenessCheck)),
        ("L9", "a node that was offline catches up while changes continue", nameof(LivenessCheck)),
        ("L10", "a node rejoins when its disk is writable again", nameof(LivenessCheck)),
        ("L11", "fencing starts without delay", nameof(FencingChecker)),
        ("L12", "the cluster recovers from any state without an administrator", nameof(SeedRun)),
        ("L13", "the majority keeps a stable epoch although one node cannot receive the log", nameof(AvailabilityRun)),
        ("L14", "every node ends up unfenced", nameof(StorageChecker)),
        ("L20", "a service ends on a ready node if there is one", nameof(ClientRun)),
        ("L21", "a service returns without an administrator when its fault has ended", nameof(ClientRun)),
    ];
}
