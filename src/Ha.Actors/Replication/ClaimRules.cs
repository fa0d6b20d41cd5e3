using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Replication;

/// <summary>What a node must ask of the witness store before it may form an epoch alone.</summary>
/// <param name="Peer">The node that is missing.</param>
/// <param name="Store">The record to claim.</param>
/// <param name="LogEpoch">The last epoch whose base this node has adopted.</param>
/// <param name="Promised">The highest epoch that it has promised.</param>
/// <param name="NotBefore">Until when a newly started daemon waits for its peer, on the monotonic clock.</param>
public sealed record DueClaim(string Peer, StoreInUse Store, long LogEpoch, long Promised, TimeSpan NotBefore);

/// <summary>Decides when one of two nodes needs a claim in the witness store to form an epoch. Pure functions. The
/// model is tests/Ha.Simulation.Tests/store.pml.</summary>
/// <remarks>
/// <para>While a store is in use, a granted claim is the only basis for half of the votes. A node that continued after
/// a fencing or a clean shutdown would leave its peer in the record, and that peer could later claim it with an older
/// log. Only an administrator's confirmation overrides that.</para>
/// <para>A claim is no fencing. The fence basis does not list the peer as stopped, so the epoch starts with
/// an unclean peer, as after the loss of one of three nodes.</para>
/// <para>A grant counts only if this node has adopted no epoch since it asked, and it ends with the next epoch of
/// both nodes. The record names both again only after such an epoch.</para>
/// <para>While a change of <see cref="StoreInUse"/> is not known to be committed, neither a claim nor a fencing counts.
/// The peer may be following the other rule.</para>
/// </remarks>
internal static class ClaimRules
{
    /// <summary>True if a fencing is not enough to form an epoch.</summary>
    public static bool IsNeeded(ReplicaState state) =>
        state.Log.Cib.Configuration.Property(RecordKeys.WitnessStore.Name) is not null || IsChanging(state);

    /// <summary>Returns the entries of a fence basis that make up for a missing vote.</summary>
    public static ValueList<BasisEntry> EffectiveBasis(ReplicaState state, ValueList<BasisEntry> basis)
    {
        if (basis.IsEmpty || !IsNeeded(state))
        {
            return basis;
        }

        var claimed = basis.Nodes(Absence.Claimed).Where(_ => StoreOf(state) is not null).Select(BasisEntry.Stopped);
        var confirmed = basis.Where(entry => basis.Has(Absence.Confirmed, entry.Node));
        return [.. claimed, .. confirmed];
    }

    /// <summary>Returns the claim that would let this node form an epoch, or null.</summary>
    /// <param name="coldTimeout">See <see cref="FormationChecks.ColdTimeoutOf"/>.</param>
    public static DueClaim? Due(ReplicaState state, Func<TimeSpan> coldTimeout)
    {
        var meta = state.Log.Meta;
        if (PresentVoters(state) is not [var self] || self != state.Local?.NodeId
            || state is not { Disk: DiskState.Sound, IsLeaving: false } || meta.FenceBasis.HasClaim)
        {
            return null;
        }

        return StoreOf(state) is { } store && VoteChecks.Missing(state, [self], []) is [var peer]
            ? new(peer, store, meta.LogEpoch, meta.Promised, state.WasActive ? TimeSpan.Zero : coldTimeout()) : null;
    }

    /// <summary>True if a grant still applies. A node that is forming an epoch with its peer asks again if that
    /// fails.</summary>
    public static bool Accepts(ReplicaState state, DueClaim granted) =>
        state.Phase is ReplicaPhase.Gathering or ReplicaPhase.Minority && state.Disk == DiskState.Sound
        && state.Log.Meta.LogEpoch == granted.LogEpoch && StoreOf(state) == granted.Store;

    /// <summary>True if this node is alone in its epoch because of a claim.</summary>
    public static bool HasClaimed(ReplicaState state) =>
        state.Phase is ReplicaPhase.Working working && working.FenceBasis.HasClaim;

    /// <summary>Explains what a node with a due claim waits for.</summary>
    /// <param name="problem">Why its last attempt failed; empty if none has.</param>
    public static string Reason(DueClaim claim, string problem) => problem.Length == 0
        ? $"{claim.Peer} is unreachable. This node continues alone as soon as the witness store grants its claim."
        : $"This node cannot continue without {claim.Peer}, because {problem}. Start ha on {claim.Peer}, or repair the network. "
            + $"If you have verified that {claim.Peer} is powered off, run 'ha node confirm-off {claim.Peer}'. Any changes that it has made alone are then lost.";

    private static List<uint> PresentVoters(ReplicaState state) => state.Phase switch
    {
        ReplicaPhase.Gathering { Obstacle.Length: > 0 } gathering =>
            VoteChecks.ClassifyMembers(state, gathering.Statuses).Able,
        ReplicaPhase.Minority minority => [.. minority.View.Members.Select(member => member.NodeId).Distinct()],
        _ => [],
    };

    private static StoreInUse? StoreOf(ReplicaState state) =>
        IsChanging(state) ? null : StoreInUse.Of(state.Log.Cib.Configuration);

    private static bool IsChanging(ReplicaState state) => state.Log.Entries
        .Skip((int)(state.Log.CommitIndex - state.Log.SnapshotIndex))
        .Any(entry => entry.TryRead(out var change, out _)
            && change is CibChange.SetProperty set && set.Name == RecordKeys.WitnessStore.Name);
}
