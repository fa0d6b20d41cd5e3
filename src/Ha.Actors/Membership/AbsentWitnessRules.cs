using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Actors.Membership;

/// <summary>Takes the vote from the absent witness of two hosts that can fence each other. With that vote, the loss of
/// either host would end quorum. Without it, they fail over like a pair without a witness.</summary>
/// <remarks>
/// <para>The witness becomes a learner, so <see cref="MembershipRules"/> of any release returns its vote when it has
/// rejoined.</para>
/// <para>Both hosts must have the change on disk before it is committed. A host that is fenced later therefore does not
/// form a majority with the witness, which still counts its own vote.</para>
/// </remarks>
public static class AbsentWitnessRules
{
    /// <summary>How long an absent witness keeps its vote. A restart of its daemon takes less.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    /// <summary>Returns the absent witness if it has one vote, and the only other voters are two present hosts with
    /// equal votes. Otherwise returns null.</summary>
    public static string? AbsentVoter(Configuration configuration, ValueList<string> present)
    {
        var voters = configuration.Nodes.Where(node => node is { Kind: NodeKind.Member, Votes: > 0 })
            .ToLookup(node => Witnesses.Contains(configuration, node.Name));
        return voters[true].ToList() is [{ Votes: 1, Name: var witness }] && !present.Contains(witness)
            && voters[false].ToList() is [var one, var other] && one.Votes == other.Votes
            && present.Contains(one.Name) && present.Contains(other.Name) ? witness : null;
    }

    /// <summary>Returns the next change for a witness that has been absent for <see cref="Grace"/>, or null.</summary>
    /// <param name="view">The state of a node in an active epoch.</param>
    /// <param name="present">The members of that epoch.</param>
    /// <param name="now">Unix time in seconds.</param>
    public static CibChange? Next(ReplicaView view, ValueList<string> present, long now)
    {
        var cib = view.Cib;
        if (AbsentVoter(cib.Configuration, present) is not { } name || MemberList.Of(cib.Configuration) is not { } list
            || list.Find(name) is not { Votes: 1, WantedVotes: null or 1, IsLeaving: false } witness)
        {
            return null;
        }

        // 1.1 changes nothing while versions differ, and would undo a change. Remove this in 1.3.
        if (!NodeVersions.AreEqual(cib.Status))
        {
            return null;
        }

        var withoutVote = MembershipRules.SetVotes(
            cib, name, 0, $"automatic change that takes the quorum vote from the offline witness {name} until it returns");
        if (!CanHostsFenceEachOther(withoutVote.Configuration, view, now))
        {
            return null;
        }

        return witness.WantedVotes is null
            ? list.With(witness with { WantedVotes = 1 }).Replacing(cib.Configuration, "") : withoutVote;
    }

    /// <summary>True if the member is a witness that has no vote because of its absence.</summary>
    public static bool HasLostVote(Cib cib, ClusterMember member) => member.IsLearner
        && Witnesses.Contains(cib.Configuration, member.Name)
        && cib.Configuration.Nodes.Any(node => node.Name == member.Name)
        && cib.Status.Find(member.Name) is { Expected: not null };

    // Storage fencing relies on watchdogs, which need three votes.
    private static bool CanHostsFenceEachOther(Configuration pair, ReplicaView view, long now)
    {
        var forecast = new LossForecast(pair, view.EngineNodes, now);
        return pair.IsFencingEnabled && !DeviceTargets.Enabled(pair).Any(StorageFencing.IsDevice)
            && pair.Nodes.Where(node => node is { Kind: NodeKind.Member, Votes: > 0 })
                .All(host => forecast.After([host.Name], isEngineQuorate: true) == LossOutcome.Continues);
    }
}
