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

        if (reach == Reach.No || (reach == Reach.Unknown && !step.Context.HasCarrier()))
        {
            step.After(s_pause, new FencerInput.ThirdPartiesDue());
            return;
        }

        step.State = step.State with { Needed = [] };
        step.Send(new ReplicaMessage.FenceBasisConfirmed(peer) { LogEpoch = step.View.LogEpoch, IsAssumed = true });
    }
}
