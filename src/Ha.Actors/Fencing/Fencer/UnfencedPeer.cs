using Ha.Actors.Execution;
using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>The fencer's steps in place of fencing, when a node of a pair without fencing has lost its peer. See
/// <see cref="UnfencedPairRules"/>.</summary>
/// <remarks>The node continues alone, or asks again after a pause. While it waits, it keeps its resources only if the
/// peer cannot serve in its place, as far as it can tell.</remarks>
internal static class UnfencedPeer
{
    // Short, so that a lost ping or two do not delay a sound node.
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    // A peer that is sound has taken over by then, and one that is dead never will.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    // Covers the pause and the next inquiry.
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(10);

    public static void OnAnswer(FencerStep step, NetworkAnswer answer)
    {
        if (step.State.Needed is not [var peer])
        {
            return;
        }

        var (now, last) = (step.Now, step.State.Wait);
        var own = ThirdPartyRules.AddressesOn(step.Cib, step.Self);
        var isServing = last is not { HasReleased: true } && !own.IsEmpty;
        var since = last?.Since ?? now;
        var isCutOff = IsCutOff(answer, isServing, isPatient: now - since < s_patience);
        var wait = new PairWait(since, isCutOff ? now : last?.CutOffAt, last is { HasReleased: true });

        // A network that has just returned reaches a third party sooner than the daemons connect.
        if (!isCutOff && answer.HeldByPeer.IsEmpty && !(now - wait.CutOffAt < step.View.DetectionTime))
        {
            step.State = step.State with { Needed = [], Wait = null };
            step.Send(new ReplicaMessage.FenceBasisConfirmed(peer) { LogEpoch = step.View.LogEpoch, IsAssumed = true });
            return;
        }

        var holdLimit = LocalStopRules.QuorumLossLimit + step.View.DetectionTime;
        var mayKeep = !wait.HasReleased && !answer.HeldByPeer.Intersect(own).Any()
            && (!isCutOff || (MayBeSwitch(answer) && now - since < holdLimit));
        if (!answer.HeldByPeer.IsEmpty && last is not { SawPeer: true })
        {
            step.Warn($"{peer} is unreachable, but still answers for {answer.HeldByPeer[0]}. This node takes nothing over until that ends.");
        }

        var sawPeer = !answer.HeldByPeer.IsEmpty;
        step.State = step.State with { Wait = wait with { HasReleased = !mayKeep, SawPeer = sawPeer } };
        step.Effects.Add(new FencerEffect.KeepRunning(mayKeep ? s_lease : TimeSpan.Zero));
        step.After(s_pause, new FencerInput.InquiryDue());
    }

    // A neighbor is reason enough to go on serving, but not to take over at once. A node with a fault of its own makes
    // way only for a peer that is there.
    private static bool IsCutOff(NetworkAnswer answer, bool isServing, bool isPatient) => answer.Fault switch
    {
        NetworkFault.None => false,
        NetworkFault.GatewaySilent => !isServing && isPatient,
        NetworkFault.Isolated => true,
        NetworkFault.SomeSubnets => isPatient && !answer.IsPeerAbsent,
        _ => !answer.ReachesAny || (isPatient && !(isServing && answer.IsPeerAbsent)),
    };

    // A silent switch cuts clients off from both nodes, so stopping would only add a restart to the outage.
    private static bool MayBeSwitch(NetworkAnswer answer) =>
        answer is { Fault: NetworkFault.Isolated or NetworkFault.GatewaySilent, RefusesClients: false };
}

/// <summary>The wait of a node without fencing since it has lost its peer.</summary>
/// <param name="Since">The time of its first inquiry.</param>
/// <param name="CutOffAt">The last time at which its network had a fault; null if it had none.</param>
/// <param name="HasReleased">True once it has given up its resources.</param>
internal sealed record PairWait(TimeSpan Since, TimeSpan? CutOffAt, bool HasReleased)
{
    /// <summary>True if the peer answered for a virtual IP in the last inquiry.</summary>
    public bool SawPeer { get; init; }
}
