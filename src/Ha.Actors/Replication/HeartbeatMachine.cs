using System.Collections.Immutable;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>The heartbeats that a node has sent in its epoch, and their acknowledgments.</summary>
/// <param name="Epoch">The epoch of the heartbeats.</param>
/// <param name="Number">The sequence number of the latest heartbeat. Invariant: it only increases, also across
/// epochs.</param>
/// <param name="SentAt">The send time of each recent heartbeat, by sequence number. Invariant: all were sent in this
/// epoch.</param>
/// <param name="AckedAt">For each node, the send time of the latest heartbeat that it acknowledged. Invariant: within
/// an epoch, a node's time never decreases.</param>
public sealed record HeartbeatState(
    long Epoch, long Number, ImmutableSortedDictionary<long, TimeSpan> SentAt,
    ImmutableSortedDictionary<uint, TimeSpan> AckedAt)
{
    /// <summary>The state before the first heartbeat.</summary>
    public static HeartbeatState None { get; } = new(
        0, 0, ImmutableSortedDictionary<long, TimeSpan>.Empty, ImmutableSortedDictionary<uint, TimeSpan>.Empty);
}

/// <summary>Computes when this node was last known to be in contact with a quorum. The watchdog is fed based on that
/// time, much like a leader lease in Raft. Pure functions.</summary>
/// <remarks>
/// <para>A node acknowledges a heartbeat only while its log has no later epoch without the sender. Such an epoch
/// becomes active only when a node of the acknowledging quorum has its first entry. It therefore starts after the
/// computed time, and its members can safely count this node's watchdog timeout from that start.</para>
/// <para>Heartbeats go on while a new epoch forms. Otherwise one node that keeps breaking the formation would let the
/// watchdogs of all healthy nodes expire.</para>
/// <para>The contact time is the time when the heartbeat was sent, not when the acknowledgment arrived. Otherwise a
/// delayed acknowledgment would keep the watchdog fed after the other nodes had started their countdown.</para>
/// <para>The quorum is the same as for a commit. The engine's quorum flag is not used, because it stays set on an
/// isolated node for several seconds.</para>
/// <para>Sequence numbers are not reused in a later epoch, so an old acknowledgment cannot match a new
/// heartbeat.</para>
/// </remarks>
public static class HeartbeatMachine
{
    // The number of recent heartbeats to remember. An acknowledgment of an older one is too stale to be useful.
    private const int MaxTrackedHeartbeats = 64;

    /// <summary>For a node that was active in an epoch, returns true if this log has that epoch, and no later one
    /// without the node.</summary>
    public static bool IsMemberSince(ReplicaState replica, uint node, long epoch)
    {
        if (replica.Epoch is EpochState.Active active && active.Number == epoch)
        {
            return active.Members.Contains(replica.NameOf(node));
        }

        var entries = replica.Log.Entries;
        var at = entries.Count - 1;
        for (; at > 0 && entries[at].Epoch > epoch; at--)
        {
            if (entries[at - 1].Epoch < entries[at].Epoch && !StartsEpochWith(entries[at], replica.NameOf(node)))
            {
                return false;
            }
        }

        return replica.Disk == DiskState.Sound && at >= 0 && entries[at].Epoch == epoch;
    }

    /// <summary>Creates the next heartbeat and records its send time.</summary>
    public static (HeartbeatState Next, ClusterMessage.Heartbeat Call) NextHeartbeat(
        HeartbeatState state, long epoch, TimeSpan now)
    {
        // Sequence numbers continue across epochs, so an acknowledgment from an earlier epoch matches no heartbeat of
        // this one.
        var number = state.Number + 1;
        var known = state.Epoch == epoch ? state : HeartbeatState.None;
        return (
            new HeartbeatState(
                epoch, number, known.SentAt.Remove(number - MaxTrackedHeartbeats).Add(number, now), known.AckedAt),
            new ClusterMessage.Heartbeat(epoch, number));
    }

    /// <summary>Records the sender's acknowledgment of a heartbeat that this node sent in the current epoch.</summary>
    public static HeartbeatState OnAck(HeartbeatState state, uint self, uint sender, ClusterMessage.HeartbeatAck ack)
    {
        foreach (var acked in ack.Heartbeats)
        {
            if (ack.Epoch == state.Epoch && acked.Node == self && state.SentAt.TryGetValue(acked.Number, out var at)
                && (!state.AckedAt.TryGetValue(sender, out var before) || before < at))
            {
                return state with { AckedAt = state.AckedAt.SetItem(sender, at) };
            }
        }

        return state;
    }

    /// <summary>Returns the send time of the latest heartbeat that a commit quorum, including this node, has
    /// acknowledged.</summary>
    /// <returns>Null if there is no such heartbeat in this node's last epoch.</returns>
    public static TimeSpan? LastQuorumContact(ReplicaState replica, HeartbeatState state)
    {
        if (replica.Local is not { } local || !IsMemberSince(replica, local.NodeId, state.Epoch))
        {
            return null;
        }

        var holders = new List<uint> { local.NodeId };
        if (IsQuorum(replica, holders))
        {
            return state.SentAt.IsEmpty ? null : state.SentAt[state.Number];
        }

        foreach (var (node, at) in state.AckedAt.OrderByDescending(pair => pair.Value).ThenBy(pair => pair.Key))
        {
            holders.Add(node);
            if (IsQuorum(replica, holders))
            {
                return at;
            }
        }

        return null;
    }

    private static bool StartsEpochWith(LogEntry entry, string node) => entry.TryRead(out var change, out _)
        && change is CibChange.StartEpoch start && start.Members.Any(member => member.Node == node);

    private static bool IsQuorum(ReplicaState replica, List<uint> nodes) =>
        replica is { Epoch: EpochState.Active, Phase: ReplicaPhase.Working working }
            ? VoteChecks.IsCommitted(replica, nodes, working)
            : VoteChecks.Votes(replica, nodes) >= VoteChecks.Quorum(replica);
}
