using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Finds the hosts of guest nodes.</summary>
internal static class GuestHosts
{
    /// <summary>Returns the node that a guest node's container runs on or, if it is not running, is assigned to.
    /// Returns null for other nodes.</summary>
    public static PolicyNode? Of(PolicyNode node) =>
        node.IsGuest && node.RemoteResource!.Launcher is { } container
            ? container.CurrentNode ?? container.AssignedTo
            : null;
}
