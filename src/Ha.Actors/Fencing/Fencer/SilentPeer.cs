using Ha.InformationBase.Model;
using Ha.Resources.Network;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>The fencer's steps that look for the other host of a pair, from its first missing heartbeats until both
/// hosts have decided the fence race. See <see cref="PeerLinkRules"/>.</summary>
internal static class SilentPeer
{
    // The rounds of one silence follow each other at once, except while the engine is removing the peer.
    private static readonly TimeSpan s_longestGap = TimeSpan.FromSeconds(1);

    /// <summary>Starts a round if one is needed.</summary>
    public static void Watch(FencerStep step)
    {
        var view = step.View;
        var isSilent = view.Silences.Any(one => one.Node != step.Self && one.SilentAfter is not null);

        // The peer may notice the loss later, and needs this host's acknowledgments until then.
        var isJustLost = !view.IsActive && view.Hosts.Count < 2 && step.Now - view.HostLostAt < view.DetectionTime;
        if (!step.State.IsProbing && (isSilent || isJustLost || IsAwaited(step))
            && PeerLinkRules.Of(view) is var (_, link))
        {
            step.State = step.State with { IsProbing = true, Rounds = Current(step) };
            step.Effects.Add(new FencerEffect.ProbeLink(link, step.State.Rounds.Any(one => one.Round.IsHeard)));
        }
    }

    public static void OnRound(FencerStep step, LinkRound round)
    {
        step.State = step.State with { IsProbing = false, Rounds = step.State.Rounds.Add(new(step.Now, round)) };
        FormationFencing.BeginNeeded(step);
    }

    /// <summary>True if the fence race must wait for another round.</summary>
    public static bool IsAwaited(FencerStep step) => !step.State.Needed.IsEmpty
        && !PeerLinkRules.AreEnough(Current(step), step.View.DetectionTime)
        && PeerLinkRules.Of(step.View) is var (peer, _) && step.State.Needed.Contains(peer)
        && !FenceRaceRules.IsConnected(step.View, peer);

    public static Presence PresenceOf(FencerStep step, string target) =>
        PeerLinkRules.Of(step.View)?.Peer == target && !FenceRaceRules.IsConnected(step.View, target)
            ? PeerLinkRules.PresenceOf(Current(step), step.View.DetectionTime) : Presence.TwoWay;

    private static ValueList<TimedRound> Current(FencerStep step) =>
        step.State is { IsProbing: false, Rounds: [.., var last] } && step.Now - last.At > s_longestGap ? []
        : [.. step.State.Rounds.Where(one => step.Now - one.At <= step.View.DetectionTime)];
}
