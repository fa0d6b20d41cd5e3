using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Network;

namespace Ha.Actors.Fencing;

/// <summary>What a host of a pair has seen of the other on their Ethernet segment, while that one sent no
/// heartbeats.</summary>
public enum Presence
{
    /// <summary>Packets have passed in both directions, or the hosts do not look for each other.</summary>
    TwoWay,

    /// <summary>No packet of the peer has arrived, while the gateway has kept answering.</summary>
    Silent,

    /// <summary>Anything else, such as a link that works in one direction, or has only just returned.</summary>
    Unsure,
}

/// <summary>A round of probes, and the time of its end.</summary>
internal sealed record TimedRound(TimeSpan At, LinkRound Round);

/// <summary>Decides whether the hosts of a pair look for each other, and what the probes show. Pure
/// functions.</summary>
/// <remarks><see cref="FenceRaceRules"/> rely on one property: if one host finds <see cref="Presence.TwoWay"/>, the
/// other does not find <see cref="Presence.Silent"/>. A round trip proves that the peer has received a packet of this
/// host. The hosts decide at slightly different times, so it takes one early and one late in the silence.</remarks>
internal static class PeerLinkRules
{
    // The fewest rounds from which a host decides. One that was paused meets its peer meanwhile.
    private const int MinRounds = 2;

    // With less, the silence is too short for enough rounds.
    private static readonly TimeSpan s_shortestDetection = TimeSpan.FromSeconds(5);

    /// <summary>Returns the peer and the link to it, or null. Both hosts get the same answer, because it depends only
    /// on the committed state.</summary>
    public static (string Peer, PeerLink Link)? Of(ReplicaView view)
    {
        var (cib, own) = (view.Cib, ThirdPartyReport.Of(view.Cib.Status.Find(view.Self)));
        if (own?.Link is not { } link || view.DetectionTime < s_shortestDetection || !cib.Configuration.IsFencingEnabled
            || cib.Configuration.Nodes.Where(node => node is { Kind: NodeKind.Member, Votes: > 0 }).Take(3).ToList()
                is not { Count: 2 } voters
            || voters.FindAll(node => node.Name != view.Self) is not [{ Name: var peer }]
            || ThirdPartyReport.Of(cib.Status.Find(peer)) is not { Link: { } back } other)
        {
            return null;
        }

        return (back.Own, back.Peer) == (link.Peer, link.Own) && HasGateway(own) && HasGateway(other)
            && Standings.IsShared(cib) ? (peer, link) : null;
    }

    /// <summary>Returns what the rounds of the current silence show.</summary>
    public static Presence PresenceOf(ValueList<TimedRound> rounds, TimeSpan detectionTime)
    {
        var half = rounds.Count / 2;
        if (rounds.Take(half).Any(one => one.Round.IsTwoWay) && rounds.Skip(half).Any(one => one.Round.IsTwoWay))
        {
            return Presence.TwoWay;
        }

        // A busy router drops an ARP request now and then. The gateway of a rack answers without the rack's uplink too.
        var isSilent = IsLong(rounds, detectionTime) && !rounds.Any(one => one.Round.IsHeard)
            && rounds.Count(one => !one.Round.HasRouter) <= rounds.Count / 3
            && rounds.Any(one => !one.Round.HasLostNextHop);
        return isSilent ? Presence.Silent : Presence.Unsure;
    }

    /// <summary>True if a host can decide. With slow heartbeats, the rounds begin too late to have shown a silence
    /// when the peer counts as lost.</summary>
    public static bool AreEnough(ValueList<TimedRound> rounds, TimeSpan detectionTime) =>
        rounds.Count >= MinRounds && (rounds.Any(one => one.Round.IsHeard) || IsLong(rounds, detectionTime));

    private static bool IsLong(ValueList<TimedRound> rounds, TimeSpan detectionTime) =>
        rounds.Count > MinRounds && rounds[^1].At - rounds[0].At >= detectionTime / 5;

    private static bool HasGateway(ThirdPartyReport report) =>
        report.Gateway is GatewayStates.Answers or GatewayStates.NeverAnswered;
}
