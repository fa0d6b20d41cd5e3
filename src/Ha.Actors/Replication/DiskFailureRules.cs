using Ha.Actors.Execution;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Replication;

/// <summary>Decides when a state disk counts as failed, and how long the nodes then wait for each other. Pure
/// functions.</summary>
/// <remarks>
/// <para>An overdue write counts as a failed one. A hung disk reports no error, and its node would otherwise be shown
/// as healthy although it cannot vote.</para>
/// <para>An idle node makes test writes. Otherwise a hung disk would be found only by the failover that needs
/// it.</para>
/// <para>A node that cannot write stops its resources only if the nodes that can write have at least half of the votes.
/// With fewer, no epoch can start the resources elsewhere. Disks often fail together, because hosts share a SAN or fill
/// up at the same rate. The other nodes therefore test their own disks at once, and the node waits for the
/// outcome.</para>
/// <para>The other nodes do not fence such a node before it has had time to stop its resources. It reports when it has,
/// and then needs no fencing.</para>
/// </remarks>
public static class DiskFailureRules
{
    /// <summary>The time after which a write is overdue.</summary>
    public static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long a node that cannot write keeps its resources although the others seem able to take over. By
    /// then, their test writes have succeeded or are overdue, and this node has tried to reopen its log. Older releases
    /// fence the node after 20 s.</summary>
    public static readonly TimeSpan HandoverDelay = WriteTimeout + TimeSpan.FromSeconds(4);

    // Nothing waits for a routine test write, so a file system that is frozen for a backup gets more time.
    private static readonly TimeSpan s_routineTestTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_routineTestInterval = TimeSpan.FromSeconds(10);

    // The time for a stopped node's report to arrive, and for the epoch that records it to form.
    private static readonly TimeSpan s_reportTime = TimeSpan.FromSeconds(10);

    /// <summary>Returns true if a node that has not written for the given time should make a test write.</summary>
    public static bool IsTestDue(ReplicaState state, TimeSpan idleTime) =>
        state.Disk != DiskState.Failed && (!state.UnwritablePeers.IsEmpty || idleTime >= s_routineTestInterval);

    /// <summary>Returns the time after which the write in progress is overdue.</summary>
    /// <param name="state">The replica's state.</param>
    /// <param name="isOnlyTest">True if it is a test write, and no other write waits behind it.</param>
    public static TimeSpan TimeoutOf(ReplicaState state, bool isOnlyTest) =>
        isOnlyTest && state.UnwritablePeers.IsEmpty ? s_routineTestTimeout : WriteTimeout;

    /// <summary>Returns how long a node that cannot write may take to stop its resources and report that.</summary>
    /// <param name="cib">The committed state.</param>
    /// <param name="node">The node that cannot write.</param>
    /// <param name="seconds">The cluster time in Unix seconds.</param>
    public static TimeSpan TimeToStop(Cib cib, string node, long seconds)
    {
        // The sum of all timeouts would delay the fencing after a failed stop for too long.
        var alone = LocalStopRules.AloneWithoutQuorum(cib, node, stopAll: true, []);
        var longestStop = PolicyEngine.Plan(alone, seconds, withReasons: false).Graph.Actions
            .Where(action => action is { Kind: ActionKind.Operation, Task: OperationName.Stop or OperationName.Demote })
            .Select(action => action.Timeout).DefaultIfEmpty().Max();
        return HandoverDelay + longestStop + s_reportTime;
    }

    /// <summary>Returns the cluster time until which the coordinator does not request the fencing of a node, because
    /// the node cannot write and may be stopping its resources. Returns null if there is no reason to wait.</summary>
    /// <param name="view">The coordinator's view.</param>
    /// <param name="node">The node to fence.</param>
    /// <param name="now">The monotonic clock.</param>
    /// <param name="seconds">The cluster time in Unix seconds.</param>
    public static long? SparedUntil(ReplicaView view, string node, TimeSpan now, long seconds)
    {
        if (!view.Unwritable.Contains(node) || view.Cib.Status.Find(node) is not { IsProcessUp: false } state)
        {
            return null;
        }

        var writableSince = seconds - (long)(now - (view.WritableSince ?? now)).TotalSeconds;
        var end = Math.Max(state.ProcessSince, writableSince) + (long)TimeToStop(view.Cib, node, seconds).TotalSeconds;
        return seconds < end ? end : null;
    }

    /// <summary>Returns true if a formation must not request the fencing of a node yet, for the same reason as in
    /// <see cref="SparedUntil"/>.</summary>
    internal static bool MayBeStopping(StepContext step, ReplicaState state, string node)
    {
        if (!state.UnwritablePeers.Any(peer => state.NameOf(peer) == node))
        {
            return false;
        }

        var waited = WaitedForHandover(state.InactiveSince, state.WritableSince, step.Now);
        return waited < HandoverDelay || waited < TimeToStop(state.Log.Cib, node, ClusterClock.ClockOf(step, state));
    }

    /// <summary>Returns for how long a node has had no epoch while enough nodes could write to form one.</summary>
    internal static TimeSpan WaitedForHandover(TimeSpan inactiveSince, TimeSpan? writableSince, TimeSpan now) =>
        writableSince is { } since ? now - (since > inactiveSince ? since : inactiveSince) : TimeSpan.Zero;

    /// <summary>Records what a peer's status says about its disk.</summary>
    internal static ReplicaState AfterStatus(ReplicaState state, uint sender, DiskState disk, TimeSpan now)
    {
        var isUnwritable = disk == DiskState.Failed && sender != state.Local?.NodeId;
        if (isUnwritable == state.UnwritablePeers.Contains(sender))
        {
            return state;
        }

        var others = state.UnwritablePeers.Where(peer => peer != sender).ToValueList();
        return Recount(state with { UnwritablePeers = isUnwritable ? others.Add(sender) : others }, now);
    }

    /// <summary>Forgets the peers that have left, and updates <see cref="ReplicaState.WritableSince"/>.</summary>
    internal static ReplicaState Recount(ReplicaState state, TimeSpan now)
    {
        if (state.UnwritablePeers.IsEmpty && state.Disk != DiskState.Failed)
        {
            return state.WritableSince is null ? state with { WritableSince = now } : state;
        }

        var areEnough = VoteChecks.IsAtLeastHalf(state, VoteChecks.Votes(state, WritableMembers(state)))
            && !IsNeededByPeers(state);
        return state with
        {
            UnwritablePeers = state.UnwritablePeers
                .Where(peer => state.Members.Any(member => member.NodeId == peer)).ToValueList(),
            WritableSince = areEnough ? state.WritableSince ?? now : null,
        };
    }

    /// <summary>Returns true if this node cannot write, and its disk may still list the nodes that can as fenced or
    /// shut down. They must not continue without it (see <see cref="VoteChecks"/>), so it keeps its
    /// resources.</summary>
    internal static bool IsNeededByPeers(ReplicaState state) =>
        state.Disk == DiskState.Failed && VoteChecks.MayBeExcludedBy(
            state, WritableMembers(state), state.Log.Meta.FenceBasis.AddRange(state.FormerFenceBasis));

    private static List<uint> WritableMembers(ReplicaState state) =>
    [
        .. state.Members.Select(member => member.NodeId).Distinct().Where(node =>
            node == state.Local?.NodeId ? state.Disk != DiskState.Failed : !state.UnwritablePeers.Contains(node)),
    ];
}
