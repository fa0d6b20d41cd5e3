using Ha.Actors.Replication;

namespace Ha.Health.Facts;

/// <summary>Remembers when a member fell silent. If it is lost afterwards, that was the beginning of the outage. Most
/// silences are pauses, which cause no event.</summary>
internal sealed class SilenceTimes
{
    // The engine ends a silence shortly before it reports the membership without that node.
    private static readonly TimeSpan s_membershipDelay = TimeSpan.FromSeconds(3);

    private readonly Dictionary<string, Silence> _silences = new(StringComparer.Ordinal);

    /// <summary>Returns the lost nodes that this node must report now, each with the time of its last sign.</summary>
    /// <param name="suspectAfter">How long a node has been silent when the view first shows it.</param>
    public List<(string Node, DateTimeOffset Since)> Step(ReplicaView view, TimeSpan suspectAfter, DateTimeOffset now)
    {
        foreach (var peer in view.Silences)
        {
            if (peer.SilentAfter is { } id && view.Cib.Status.Find(peer.Node) is { Expected: "member", IsMember: true }
                && (_silences.GetValueOrDefault(peer.Node) is not { } known || (known.Id != id && !known.IsLost)))
            {
                _silences[peer.Node] = new Silence(id, now - suspectAfter);
            }
        }

        var lost = new List<(string, DateTimeOffset)>();
        foreach (var (node, silence) in _silences)
        {
            silence.EndedAt ??= view.SilenceOf(node).SilentAfter is null ? now : null;
            var wasPause = !silence.IsLost && now - silence.EndedAt > s_membershipDelay;
            silence.IsLost |= !wasPause && silence.EndedAt is not null && !view.Hosts.Contains(node);
            if (silence.IsLost && view.Epoch is EpochState.Active active)
            {
                var isOwnReport = active.Coordinator == view.Self && !active.Members.Contains(node);
                lost.AddRange(isOwnReport ? [(node, silence.Since)] : []);
            }

            if (wasPause || (silence.IsLost && view.IsActive))
            {
                _silences.Remove(node);
            }
        }

        return lost;
    }

    private sealed record Silence(long Id, DateTimeOffset Since)
    {
        public DateTimeOffset? EndedAt { get; set; }

        public bool IsLost { get; set; }
    }
}
