using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Replication;

/// <summary>Decides how one node of an <see cref="UnfencedPair"/> continues without proof that its peer is off. Pure
/// functions.</summary>
/// <remarks>
/// <para>Its fence basis lists the peer as assumed off, and not as stopped. Both nodes can have such an epoch at the
/// same time. When they meet, the log of the higher epoch wins as always, and the other is discarded.</para>
/// <para>That loses no acknowledged change of the configuration, for three reasons. Such an epoch accepts none.
/// A change in an epoch of both nodes is in both logs. And an epoch of one node that has proof gets a number far above
/// any that the peer can reach by itself.</para>
/// <para>A node that has promised such a number, and has not adopted its log, must not continue alone. Its next epoch
/// would be higher still, and would lack those changes.</para>
/// </remarks>
internal static class UnfencedPairRules
{
    // The lead of the node that has a promoted instance. Its log has the later records of a database.
    private const long PrimaryLead = 1000;
    private const long UnadoptedLimit = 2 * PrimaryLead;
    private const long ProofLead = 4 * PrimaryLead;

    // Numbers from the clock in seconds stay below this until the year 5000.
    private const long LowestScaledEpoch = 100_000_000_000;

    /// <summary>Returns what the active epoch assumes, or null.</summary>
    public static Assumption? AssumptionOf(ReplicaState state) =>
        state.Phase is ReplicaPhase.Working { Start: { } start } working && working.FenceBasis.AssumedOff is { } peer
            ? new Assumption(peer, start.At) : null;

    /// <summary>True if these nodes may form an epoch because the only missing voter is assumed to be off.</summary>
    public static bool MayFormAlone(
        ReplicaState state, IReadOnlyCollection<uint> nodes, ValueList<BasisEntry> basis) =>
        VoteChecks.Missing(state, nodes, []) is [var peer] && basis.AssumedOff == peer && HasPromisedLog(state);

    /// <summary>Returns the peer that this node may now assume to be off, or null.</summary>
    public static string? PeerToAssumeOff(ReplicaState state)
    {
        if (state is not { Phase: ReplicaPhase.Gathering, Quorum: { IsQuorate: true, Nodes: [var self] } }
            || !UnfencedPair.IsOn(state.Log.Cib.Configuration) || !HasPromisedLog(state)
            || state.Log.Meta.FenceBasis.AssumedOff is not null
            || state is not { Disk: DiskState.Sound, HasHandedOver: false, IsLeaving: false })
        {
            return null;
        }

        // The peer may know that a change in this log is committed.
        var latest = CommitMachine.CibWithUncommitted(state).Configuration;
        return UnfencedPair.IsOn(latest) && !latest.IsInMaintenance
            && VoteChecks.Missing(state, [self], state.Log.Meta.FenceBasis) is [var peer] ? peer : null;
    }

    /// <summary>Returns the position that a promise reports. After an epoch without proof it claims no commit, because
    /// the base may lack what that epoch committed.</summary>
    public static LogPosition PromisedPosition(ReplicaLog log) =>
        log.Meta.FenceBasis.AssumedOff is null ? log.Position : log.Position with { Commit = 0 };

    /// <summary>True if the peer gets a snapshot of the committed state. That replaces its log in one write, so it can
    /// continue alone at any moment in which the link fails again.</summary>
    public static bool NeedsSnapshot(ReplicaLog log, LogPosition peer) =>
        UnfencedPair.IsOn(log.Cib.Configuration) && peer.Commit == 0 && log.HashAt(peer.Index)?.Hex != peer.Hash;

    /// <summary>Returns the number of an epoch that assumes the peer to be off. The two nodes never choose the same
    /// one.</summary>
    public static long AssumedEpoch(ReplicaState state, string self, string peer, long next)
    {
        var status = state.Log.Cib.Status;
        var leads = status.Find(peer) is { IsMember: true }
            && status.Find(self)?.History.Any(history => ActivityChecks.Of(history) == Activity.Promoted) is true;
        var lowest = leads ? Math.Max(next, state.Log.Meta.LogEpoch + PrimaryLead) : next;
        return lowest % 2 == (string.CompareOrdinal(self, peer) < 0 ? 0 : 1) ? lowest : lowest + 1;
    }

    /// <summary>Returns the number of an epoch of one node that has proof, or null if its peer never continues without
    /// proof.</summary>
    public static long? ProvenEpoch(ReplicaState state, long next, long clock) =>
        UnfencedPair.IsOn(state.Log.Cib.Configuration)
        || UnfencedPair.IsOn(CommitMachine.CibWithUncommitted(state).Configuration)
            ? Math.Max(next + ProofLead, clock * ProofLead) : null;

    /// <summary>Returns the clock in the scale of a cluster's epochs, which stays when the option is removed.</summary>
    public static long Scaled(long clock, long next) => next > LowestScaledEpoch ? clock * ProofLead : clock;

    /// <summary>True for a change that an administrator relies on to last. The others describe the resources' current
    /// state, which is found again after a split.</summary>
    public static bool NeedsProof(CibChange change, bool isFromDaemon) => change switch
    {
        CibChange.SetConfiguration => true,
        _ when isFromDaemon => false,
        CibChange.SetProperty { Reason: CibChange.AgentReason } set =>
            PropertyCatalog.Cluster.Any(known => known.Name == set.Name),
        CibChange.SetProperty set => Acknowledgment.Of(set) is null,
        CibChange.SetAttribute { IsPermanent: true } set =>
            set.Reason != CibChange.AgentReason || set.Name is AttributeName.Standby or AttributeName.Maintenance,
        CibChange.SetMeta or CibChange.SetTicket => true,
        _ => false,
    };

    /// <summary>Returns why a change is refused while a peer is assumed to be off.</summary>
    public static string Refusal(string peer) =>
        $"{peer} is unreachable and may still be running, so the change could be lost when the two nodes meet again. "
        + $"Start ha on {peer}, or repair the network. If you have verified that {peer} is powered off, run 'ha node confirm-off {peer}', and try again";

    private static bool HasPromisedLog(ReplicaState state) =>
        state.Log.Meta.Promised - state.Log.Meta.LogEpoch < UnadoptedLimit;
}
