using Ha.Api.Replies;
using Ha.InformationBase.Model;

namespace Ha.Api.Views;

/// <summary>What the status shows about a host that is online again after its fencing.</summary>
internal static class HostNotes
{
    // A fenced host is often back before an administrator looks, and nothing else in the status would show the outage.
    private const int RecentSeconds = 3600;

    /// <summary>Returns the node with a note if it is online and was fenced within the last hour.</summary>
    public static NodeReply WithRecentFencing(NodeReply node, Cib cib, long now) =>
        node is { State: "online", Note: "" }
        && cib.Status.Fencing.LastOrDefault(one => one.Target == node.Name && one.State == FencingState.Succeeded)
            is { } last && now - last.CompletedAt is >= 0 and < RecentSeconds
            ? node with { Note = $"back online after it was {(last.Device == "a person" ? "manually confirmed off" : "fenced")} {Age(now - last.CompletedAt)} ago; see 'ha fence history'" } : node;

    private static string Age(long seconds) => seconds < 60 ? $"{seconds} s" : $"{seconds / 60} min";
}
