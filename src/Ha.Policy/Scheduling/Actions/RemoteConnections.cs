using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Determines how actions are routed to remote and guest nodes.</summary>
internal static class RemoteConnections
{
    /// <summary>Returns the cluster node that hosts the remote connection while the action runs. If the connection
    /// moves, this is its old or new host, depending on the action.</summary>
    public static PolicyNode? HostFor(PolicyRun run, PolicyAction action)
    {
        if (action.Node is not { IsRemoteKind: true, RemoteResource: { } connection })
        {
            return null;
        }

        var began = connection.Launcher?.CurrentNode is { } host && connection.CurrentNode is null
            ? host
            : connection.CurrentNode;
        var ended = connection.AssignedTo;
        if (connection.Launcher is { } launcher)
        {
            ended ??= launcher.AssignedTo;
        }

        if (began is null)
        {
            return ended;
        }

        if (ended is null || began == ended)
        {
            return began;
        }

        // If the connection moves, actions that take resources down go through the old host, and the others go through
        // the new host.
        return action.Task is Tasks.Stop or Tasks.Demote or Tasks.MigrateTo or Tasks.Cancel
            || (action.Is(Tasks.Notify)
                && action.Meta?.GetValueOrDefault("notify_operation") is Tasks.Stop or Tasks.Demote)
            ? began
            : ended;
    }
}
