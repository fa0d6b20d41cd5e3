using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Marks nodes as unclean and records why they must be fenced. Source: Pacemaker Explained,
/// "Fencing".</summary>
internal static class FencingRequests
{
    /// <summary>Requests fencing of a node.</summary>
    /// <param name="run">The scheduler run.</param>
    /// <param name="node">The node.</param>
    /// <param name="reason">The reason shown in the transition summary.</param>
    /// <param name="isDelayed">True if priority-fencing-delay applies.</param>
    public static void Add(PolicyRun run, PolicyNode node, string reason, bool isDelayed)
    {
        var connection = node.RemoteResource;
        if (node.IsGuest)
        {
            // A guest node is fenced by recovering its container. It is not marked unclean, so it can be used once that
            // is done.
            var launcher = connection!.Launcher!;
            if (!launcher.HasFailed && launcher.IsManaged)
            {
                node.NeedsRemoteReset = true;
                MarkFailed(launcher);
            }

            return;
        }

        if (IsGuestWithoutContainer(node))
        {
            MarkFailed(connection!);
            return;
        }

        if (node.IsRemoteKind && connection is not null)
        {
            if (!connection.IsManaged)
            {
                return;
            }

            node.NeedsRemoteReset = true;
        }

        node.IsUnclean = true;
        node.FencingReason ??= reason;
        node.IsFencingDelayed |= isDelayed && !node.IsRemoteKind;

        // Create the fencing action now, which determines its position in the action list. Whether it is required is
        // decided later.
        FenceActionFactory.Get(run, node, null, isOptional: true, reason);
    }

    /// <summary>Marks a resource as failed, so that it is stopped before any other action.</summary>
    public static void MarkFailed(PolicyResource resource)
    {
        resource.HasFailed = true;
        resource.IsStoppedIfFailed = true;
    }

    // True if the container was removed from the configuration but its guest's connection still exists.
    private static bool IsGuestWithoutContainer(PolicyNode node) =>
        node.IsRemoteKind && node.RemoteResource is { IsRemoved: true, Launcher: null, IsRemovedLaunched: true };

    /// <summary>Returns true if the node becomes unclean when a stop cannot run on it. The exception is a remote node
    /// with fencing disabled. The cluster waits for such a node, because its connection may recover on another host and
    /// the stop can then run.</summary>
    public static bool IsUncleanIfStopUnrunnable(PolicyRun run, PolicyNode node) =>
        run.Options.IsFencingEnabled || node.RemoteResource is null;
}
