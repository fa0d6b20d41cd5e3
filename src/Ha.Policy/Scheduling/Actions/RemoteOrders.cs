using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>The state of the connection to a remote node, which determines how actions on that node are
/// ordered.</summary>
internal enum RemoteState
{
    /// <summary>Not connected, but expected to connect.</summary>
    Unknown,

    /// <summary>Connected through a healthy host.</summary>
    Alive,

    /// <summary>The connection's host is offline or unclean, or the connection is migrating. Actions wait until it is
    /// up again.</summary>
    Resting,

    /// <summary>The connection failed and cannot be recovered.</summary>
    Failed,

    /// <summary>The connection is being stopped and will not be restarted.</summary>
    Stopped,
}

/// <summary>Orders actions on remote and guest nodes so that they run while the node's connection is up.</summary>
internal static class RemoteOrders
{
    public static void Add(PolicyRun run)
    {
        if (!run.HasRemoteNodes)
        {
            return;
        }

        for (var index = run.Actions.Count - 1; index >= 0; index--)
        {
            var action = run.Actions[index];
            if (action.Resource is not { } resource)
            {
                continue;
            }

            // Restart a failed connection only after its fail count has been cleared.
            if (resource.RemoteNode is not null && action.Is(Tasks.ClearFailCount))
            {
                ActionTable.Order(
                    run, resource, null, action, resource, ActionTable.Key(resource.Id, Tasks.Start, 0), null,
                    OrderKind.Ordered);
                continue;
            }

            if (action is { IsPseudo: false, Node: { IsRemoteKind: true, RemoteResource: { } connection } })
            {
                AddFor(run, action, connection);
            }
        }
    }

    private static void AddFor(PolicyRun run, PolicyAction action, PolicyResource connection)
    {
        if (action.Is(Tasks.Start))
        {
            // A resource that moves to a remote node stops on its old node only after the connection has started.
            foreach (var other in action.Resource!.Actions)
            {
                if (other.Is(Tasks.Stop) && other.Node is not null && other.Node != action.Node)
                {
                    OrderAfterStartOf(run, connection, other, OrderKind.None, OrderKind.Ordered);
                }
            }
        }

        if (connection.Launcher is { } container)
        {
            AddForGuest(run, action, connection, container);
        }
        else
        {
            AddForRemote(run, action, connection);
        }
    }

    private static void AddForRemote(PolicyRun run, PolicyAction action, PolicyResource connection)
    {
        var state = StateOf(action.Node!);
        switch (action.Task)
        {
            case Tasks.Start or Tasks.Promote:
                // If the connection must be recovered, the resources on the remote node must be recovered too.
                OrderAfterStartOf(run, connection, action,
                    state == RemoteState.Failed ? OrderKind.FirstImpliesThen : OrderKind.None);
                break;
            case Tasks.Stop or Tasks.MigrateTo or Tasks.MigrateFrom:
                AddStop(run, action, connection, state);
                break;
            case Tasks.Demote:
                if (state is RemoteState.Resting or RemoteState.Unknown)
                {
                    OrderAfterStartOf(run, connection, action, OrderKind.None);
                }

                break;
            default:
                AddOther(run, action, connection, state);
                break;
        }
    }

    private static void AddStop(PolicyRun run, PolicyAction action, PolicyResource connection, RemoteState state)
    {
        if (state == RemoteState.Alive)
        {
            OrderBeforeStopOf(run, action, connection, OrderKind.ThenImpliesFirst);
        }
        else if (state == RemoteState.Failed)
        {
            const string Reason = PacemakerReasons.ActiveWithoutConnection;
            FencingRequests.Add(run, action.Node!, Reason, isDelayed: false);
        }
        else if (connection.NextRole == Role.Stopped)
        {
            OrderBeforeStopOf(run, action, connection, OrderKind.ThenImpliesFirst);
        }
        else
        {
            OrderAfterStartOf(run, connection, action, OrderKind.None);
        }
    }

    private static void AddOther(PolicyRun run, PolicyAction action, PolicyResource connection, RemoteState state)
    {
        if (action.IntervalMs > 0 && !action.Is(Tasks.Cancel))
        {
            OrderAfterStartOf(run, connection, action, OrderKind.FirstImpliesThen);
            return;
        }

        if (action.Is(Tasks.Monitor) && state == RemoteState.Failed)
        {
            const string Reason = PacemakerReasons.UnknownWithoutConnection;
            FencingRequests.Add(run, action.Node!, Reason, isDelayed: false);
        }

        if (connection.CurrentNode is not null && state == RemoteState.Stopped)
        {
            // A cancel that cannot run does not block the connection's stop, because the monitor ends with the resource
            // anyway.
            OrderBeforeStopOf(run, action, connection,
                action.Is(Tasks.Cancel) ? OrderKind.Ordered : OrderKind.UnrunnableFirstBlocks);
        }
        else
        {
            OrderAfterStartOf(run, connection, action, OrderKind.None);
        }
    }

    private static void AddForGuest(
        PolicyRun run, PolicyAction action, PolicyResource connection, PolicyResource container)
    {
        if (container.HasFailed)
        {
            FencingRequests.Add(run, action.Node!, "container failed", isDelayed: false);
        }

        switch (action.Task)
        {
            case Tasks.Start or Tasks.Promote:
                OrderAfterStartOf(run, container, action, OrderKind.FirstImpliesThen);
                OrderAfterStartOf(run, connection, action, OrderKind.None);
                break;
            case Tasks.Stop or Tasks.Demote or Tasks.MigrateTo or Tasks.MigrateFrom:
                // Stopping a failed container stops everything in it, so no ordering is needed then. An unmanaged
                // resource, or a migration that may not happen, does not block the connection's stop.
                if (!container.HasFailed)
                {
                    var isCertain = action is { Task: Tasks.Stop or Tasks.Demote, Resource.IsManaged: true };
                    OrderBeforeStopOf(run, action, connection,
                        isCertain ? OrderKind.UnrunnableFirstBlocks : OrderKind.Ordered);
                }

                break;
            case Tasks.Cancel when action.IntervalMs > 0:
                break;
            default:
                OrderAfterStartOf(run, connection, action,
                    action.IntervalMs > 0 ? OrderKind.FirstImpliesThen : OrderKind.None);
                break;
        }
    }

    private static void OrderAfterStartOf(
        PolicyRun run, PolicyResource first, PolicyAction then, OrderKind extra,
        OrderKind kind = OrderKind.UnrunnableFirstBlocks) =>
        ActionTable.Order(
            run, first, ActionTable.Key(first.Id, Tasks.Start, 0), null, then.Resource, null, then, kind | extra);

    private static void OrderBeforeStopOf(
        PolicyRun run, PolicyAction first, PolicyResource then, OrderKind kind) =>
        ActionTable.Order(
            run, first.Resource, null, first, then, ActionTable.Key(then.Id, Tasks.Stop, 0), null, kind);

    public static RemoteState StateOf(PolicyNode node)
    {
        var connection = node.RemoteResource;
        if (connection is null)
        {
            return RemoteState.Unknown;
        }

        var host = connection.CurrentNode;
        if (connection.NextRole == Role.Stopped || connection.AssignedTo is null)
        {
            if (host is { IsUnclean: true })
            {
                return RemoteState.Failed;
            }

            if (!connection.HasFailed)
            {
                return RemoteState.Stopped;
            }

            // The node was fenced and reconnect_interval is set, so the next connection attempt will show whether it is
            // reachable. IsShuttingDown does not apply, because a stopped connection also sets it.
            return connection.NextRole == Role.Stopped && connection.RemoteReconnectMs != 0 && node.WasRemoteFenced
                && node.Attribute("shutdown") is null or "0"
                ? RemoteState.Unknown
                : RemoteState.Failed;
        }

        if (host is null)
        {
            return RemoteState.Unknown;
        }

        if (host.IsUnclean || !host.IsOnline)
        {
            return RemoteState.Resting;
        }

        return connection is { ActiveOn.Count: > 1, MigrationSource: not null, MigrationTarget: not null }
            ? RemoteState.Resting
            : RemoteState.Alive;
    }
}
