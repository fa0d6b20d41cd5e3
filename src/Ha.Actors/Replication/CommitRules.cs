using System.Numerics;

namespace Ha.Actors.Replication;

/// <summary>The calculations that <see cref="CommitMachine"/> repeats for every acknowledgment and entry.</summary>
internal static class CommitRules
{
    /// <summary>Returns true unless this log holds a different entry at the acknowledged index.</summary>
    public static bool Agrees(ReplicaLog log, ClusterMessage.Persisted persisted) =>
        log.HashAt(persisted.Index) is not { } own || own.Hex == persisted.Hash;

    /// <summary>Returns the highest index above the commit index that a quorum has on disk, or 0 if there is
    /// none.</summary>
    public static long QuorumIndex(ReplicaState state)
    {
        var working = (ReplicaPhase.Working)state.Phase;
        var ahead = new List<(long Index, uint Node)>(working.Persisted.Count);
        foreach (var (node, persisted) in working.Persisted)
        {
            if (persisted.Index > state.Log.CommitIndex && Agrees(state.Log, persisted))
            {
                ahead.Add((persisted.Index, node));
            }
        }

        // Most acknowledgments complete no quorum, which a single count shows.
        var holders = ahead.ConvertAll(ack => ack.Node);
        if (!VoteChecks.IsCommitted(state, holders, working))
        {
            return 0;
        }

        ahead.Sort();
        holders.Clear();
        for (var at = ahead.Count - 1; at >= 0; at--)
        {
            holders.Add(ahead[at].Node);

            // An entry that this node has not received yet cannot be applied here, even if a quorum has it.
            var index = ahead[at].Index;
            if ((at == 0 || ahead[at - 1].Index < index) && index <= state.Log.LastIndex
                && VoteChecks.IsCommitted(state, holders, working))
            {
                return index;
            }
        }

        return 0;
    }

    /// <summary>True if the members compare their CIB digests at the log's commit index. A digest reads the whole CIB,
    /// so the interval doubles with its size. A member that sends no digest for an index is not compared.</summary>
    public static bool IsDigestDue(ReplicaConfig config, ReplicaLog log)
    {
        if (log.CommitIndex % config.EntriesBetweenDigests != 0)
        {
            return false;
        }

        var thousands = (uint)log.Cib.Status.CountHistories() / 1000;
        return log.CommitIndex / config.EntriesBetweenDigests % BitOperations.RoundUpToPowerOf2(thousands + 1) == 0;
    }

    /// <summary>True if the log should be compacted. A snapshot encodes the whole CIB, so a large one is written up to
    /// eight times less often.</summary>
    public static bool IsSnapshotDue(ReplicaConfig config, ReplicaLog log) => log.CommitIndex - log.SnapshotIndex
        >= config.EntriesBeforeSnapshot * Math.Clamp(log.Cib.Status.CountHistories() / 4000, 1, 8);
}
