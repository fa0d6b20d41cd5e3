using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.InformationBase.Records;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>The fencer's steps in place of fencing, when a node of a pair without fencing has lost its peer. See
/// <see cref="UnfencedPairRules"/>.</summary>
internal static class UnfencedPeer
{
    // Short, so that a lost ping or two do not make a sound node stop its resources.
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    // A peer that is sound has taken over by then, and one that is dead never will.
    private static readonly TimeSpan s_lossPatience = TimeSpan.FromSeconds(30);

    // Just below the time after which a node without an epoch stops its resources.
    private static readonly TimeSpan s_keptRunning = TimeSpan.FromSeconds(4);

    public static void Ask(FencerStep step)
    {
        if (step.State.Needed.IsEmpty || step.State.IsAskingThirdParties)
        {
            return;
        }

        if (ThirdPartyRules.ForRace(step.Cib, step.Self) is not [_, ..] addresses)
        {
            OnAnswer(step, Reach.Unknown);
            return;
        }

        step.State = step.State with { IsAskingThirdParties = true };
        step.Effects.Add(new FencerEffect.AskThirdParties(step.Cib, addresses));
    }

    public static void OnAnswer(FencerStep step, Reach reach)
    {
        if (step.State.Needed is not [var peer])
        {
            return;
        }

        var (now, first) = (step.Context.Now, step.State.CutOff?.First ?? step.Context.Now);
        var isCutOff = reach == Reach.No || (reach == Reach.Unknown && !step.Context.HasCarrier())
            || (reach == Reach.Partly && now - first < s_lossPatience);
        if (isCutOff || MayMeetPeer(step))
        {
            step.State = isCutOff ? step.State with { CutOff = (first, now) } : step.State;
            step.After(s_pause, new FencerInput.ThirdPartiesDue());
            return;
        }

        step.State = step.State with { Needed = [], CutOff = null };
        step.Send(new ReplicaMessage.FenceBasisConfirmed(peer) { LogEpoch = step.View.LogEpoch, IsAssumed = true });
    }

    // A network that has just returned reaches a third party sooner than the daemons connect. Only a node that still
    // runs its resources continues at once, because it would otherwise stop them.
    private static bool MayMeetPeer(FencerStep step)
    {
        if (step.State.CutOff is not var (first, last))
        {
            return false;
        }

        var now = step.Context.Now;
        var isServing = now - first < s_keptRunning && !FenceRaceRules.Loses(step.Cib, step.Self, step.State.Needed[0]);
        return !isServing && now - last < step.View.DetectionTime;
    }
}
