using Akka.Event;

namespace Ha.Actors.Replication;

/// <summary>The steps of <see cref="FormationMachine"/> that carry out the <see cref="UnfencedPairRules"/>.</summary>
internal static class UnfencedPairMachine
{
    /// <summary>With corosync, its quorum decides. Otherwise the fencer first asks the third parties.</summary>
    public static ReplicaState AskToContinue(
        StepContext step, ReplicaState state, ReplicaPhase.Gathering gathering, string peer)
    {
        if (!gathering.AskedForFencing.IsEmpty
            || (!state.WasActive && step.Now - gathering.Since < FormationChecks.ColdTimeoutOf(step, state)))
        {
            return state;
        }

        if (step.Config.UsesCorosync)
        {
            return OnAssumedOff(step, state, peer);
        }

        step.NeedsFencing([peer]);
        return state with { Phase = gathering with { AskedForFencing = [peer] } };
    }

    /// <summary>Retries the formation on the assumption that the peer is off, if that is still allowed.</summary>
    public static ReplicaState OnAssumedOff(StepContext step, ReplicaState state, string peer)
    {
        if (UnfencedPairRules.PeerToAssumeOff(state) != peer)
        {
            return state;
        }

        step.Log(LogLevel.WarningLevel, EpochReasons.ContinuingAlone(peer));
        return FormationMachine.OnFenceBasis(step, state, new BasisEntry(Absence.Assumed, peer));
    }
}
