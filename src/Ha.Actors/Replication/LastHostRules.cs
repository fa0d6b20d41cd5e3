using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Decides when the nodes that are left may form an epoch without the votes for one. Pure functions.</summary>
/// <remarks>
/// <para>After a reboot, half of the votes may continue if their last epoch already lacked the other half, and its
/// fence devices report it as off. That half has joined no epoch since, so its log is older and it cannot fence. A
/// clean shutdown in the log is not enough: after a shutdown of all nodes, each could start alone in turn, and the
/// second would lack the first one's changes.</para>
/// <para>Less than half may continue if an administrator has confirmed that every other voter is off. A majority that
/// is switched on again and cannot reach these nodes fences them first. With watchdog fencing it would only wait, so
/// confirmations do not count there.</para>
/// </remarks>
internal static class LastHostRules
{
    /// <summary>True if confirmations can replace the votes of a majority in this cluster.</summary>
    public static bool AcceptsConfirmations(Cib cib) => WatchdogPromise.ConfiguredTimeout(cib.Configuration) is null
        && cib.Status.Nodes.All(node => WatchdogPromise.Of(node) is null);

    /// <summary>True if an administrator has confirmed that all voters but these nodes are off.</summary>
    public static bool AreOthersConfirmed(
        ReplicaState state, IReadOnlyCollection<uint> nodes, ValueList<BasisEntry> basis) =>
        VoteChecks.Votes(state, nodes) > 0
        && VoteChecks.Missing(state, nodes, []).All(one => basis.HasStopped(one) && basis.Has(Absence.Confirmed, one))
        && AcceptsConfirmations(CommitMachine.CibWithUncommitted(state));

    /// <summary>Returns the fence basis that remains once these nodes have adopted an epoch. A node that has promised
    /// it is running again, and a confirmation is used up when enough votes have returned.</summary>
    public static ValueList<BasisEntry> BasisAfter(
        ReplicaState state, IEnumerable<uint> promised, ValueList<BasisEntry> basis)
    {
        var (nodes, present) = (promised.ToList(), promised.Select(state.NameOf).ToHashSet(StringComparer.Ordinal));
        var isMinority = !VoteChecks.IsAtLeastHalf(state, VoteChecks.Votes(state, nodes));
        return [.. basis.Where(one => !present.Contains(one.Node) && (isMinority || one.Kind != Absence.Confirmed))];
    }

    /// <summary>Returns the nodes for which a device's answer "off" lets this newly started daemon continue.</summary>
    public static ValueList<string> PeersToAskAbout(ReplicaState state)
    {
        if (state is not { WasActive: false, Disk: DiskState.Sound, Quorum: { } quorum, Phase.CurrentView: { } view }
            || ClaimRules.IsNeeded(state))
        {
            return [];
        }

        var present = view.Members.Select(member => member.NodeId).Distinct().ToList();
        var missing = VoteChecks.Missing(state, present, state.Log.Meta.FenceBasis);
        if (missing.IsEmpty || VoteChecks.Votes(state, present) * 2 != VoteChecks.Voters(state).Values.Sum()
            || quorum.Nodes.Select(state.NameOf).Any(missing.Contains))
        {
            return [];
        }

        var cib = CommitMachine.CibWithUncommitted(state);
        return missing.All(name => cib.Status.Find(name) is { IsMember: false, Expected: "down", Join: "down" })
            ? missing : [];
    }
}
