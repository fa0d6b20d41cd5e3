using Ha.Api.Replies;
using Ha.InformationBase.Model;

namespace Ha.Api.Views;

/// <summary>What the status shows about hosts that are online: a full disk, a broken link and a recent
/// fencing.</summary>
internal static class HostNotes
{
    // A fenced host is often back before an administrator looks, and nothing else in the status would show the outage.
    private const int RecentSeconds = 3600;

    public static IEnumerable<AttentionReply> FullDisks(Cib cib) =>
        from state in cib.Status.Nodes
        let path = DiskReport.FullDirectoryOf(state)
        where path is not null && state is { IsMember: true, IsProcessUp: true }
        select new AttentionReply(
            $"The file system that contains {path} on {state.Name} is full. If a write fails there, {state.Name} stops its resources and leaves the cluster.",
            $"Free some space on {state.Name}.");

    /// <summary>Returns the broken links between two other nodes. This node reports its own links itself.</summary>
    public static IEnumerable<AttentionReply> BrokenLinks(Cib cib, string self)
    {
        var others = cib.Status.Nodes
            .Where(state => state is { IsMember: true, IsProcessUp: true } && state.Name != self)
            .ToDictionary(state => state.Name, StringComparer.Ordinal);
        return others.Values
            .SelectMany(state => LinkReport.PeersOf(state).Where(others.ContainsKey)
                .Select(peer => string.CompareOrdinal(state.Name, peer) < 0 ? (state.Name, peer) : (peer, state.Name)))
            .Distinct()
            .Select(link => new AttentionReply(
                $"A network link between {link.Item1} and {link.Item2} is down or blocked. Both nodes are still members.",
                $"Run 'ha status' on {link.Item1} and {link.Item2} for details."));
    }

    /// <summary>Returns the node with a note if it is online and was fenced within the last hour.</summary>
    public static NodeReply WithRecentFencing(NodeReply node, Cib cib, long now) =>
        node is { State: "online", Note: "" }
        && cib.Status.Fencing.LastOrDefault(one => one.Target == node.Name && one.State == FencingState.Succeeded)
            is { } last && now - last.CompletedAt is >= 0 and < RecentSeconds
            ? node with { Note = $"back online after it was {(last.Device == "a person" ? "manually confirmed off" : "fenced")} {Age(now - last.CompletedAt)} ago; see 'ha fence history'" } : node;

    private static string Age(long seconds) => seconds < 60 ? $"{seconds} s" : $"{seconds / 60} min";
}
