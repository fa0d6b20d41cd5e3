using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Decides whether a restarted daemon of a pair may act on the loss of its peer, as the previous daemon would
/// have. Pure functions.</summary>
/// <remarks>The peer can have continued alone only after it has fenced this host, which removes the
/// <see cref="EpochMark"/>, or after this node has given up its vote or was stopped. So the log is not stale, and no
/// fencing loop can arise.</remarks>
internal static class InheritedEpochRules
{
    /// <summary>True if the mark names the epoch of this log, and the peer was a member of it.</summary>
    public static bool InheritsEpoch(ReplicaState state, long? mark) =>
        mark == state.Log.Meta.LogEpoch && state is { Disk: DiskState.Sound, Log.Meta.FenceBasis.IsEmpty: true }
        && state.Log.Cib.Configuration.Nodes.Where(node => node is { Kind: NodeKind.Member, Votes: > 0 }).ToList()
            is { Count: 2 } voters
        && voters.TrueForAll(node => state.Log.Cib.Status.Find(node.Name) is { Expected: "member" })
        && !ClaimRules.IsNeeded(state);

    /// <summary>Returns what the mark must say now.</summary>
    public static long? MarkOf(ReplicaState state) =>
        (state.WasActive || state.InheritsEpoch) && state is { IsLeaving: false, HasHandedOver: false }
            ? state.Log.Meta.LogEpoch : null;

    /// <summary>True if this daemon has not been in an epoch, and may nevertheless fence the peer, for which it has
    /// waited this long.</summary>
    public static bool MayFence(StepContext step, ReplicaState state, TimeSpan waited) =>
        state is { InheritsEpoch: true, IsLeaving: false, HasHandedOver: false }
        && waited >= FormationChecks.ColdTimeoutOf(step, state);
}
