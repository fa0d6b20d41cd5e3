using Ha.Actors.Replication;
using Ha.Daemon.Api;

namespace Ha.Daemon.Hosting;

/// <summary>Delays the end of the daemon's start, so that the next command of a script works. Each wait is limited,
/// because an administrator needs the API most when the disk or the other nodes do not respond.</summary>
internal static class StartupWaits
{
    private static readonly TimeSpan s_loadLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_rejoinLimit = TimeSpan.FromSeconds(20);

    /// <summary>Waits until the log has been read. Before that, the cluster seems to have no configuration.</summary>
    public static Task Loaded(INodeGateway node, ReplicaView initial, Task exit) =>
        Until(node, view => !ReferenceEquals(view, initial), s_loadLimit, exit);

    /// <summary>Waits until a daemon that was restarted, as by an upgrade, has quorum again. After a clean shutdown it
    /// does not wait, because the other nodes may be started only after this one.</summary>
    public static Task Rejoined(INodeGateway node, Task exit) =>
        node.View.Cib.Status.Find(node.View.Self) is not { Expected: "member" } ? Task.CompletedTask
        : Until(node, HasJoined, s_rejoinLimit, exit);

    private static bool HasJoined(ReplicaView view) =>
        view.IsActive && view.Cib.Status.Find(view.Self) is { IsProcessUp: true };

    private static async Task Until(INodeGateway node, Func<ReplicaView, bool> isReached, TimeSpan timeout, Task exit)
    {
        using var limit = new CancellationTokenSource(timeout, TimeProvider.System);
        for (var next = node.NextChange(limit.Token);
            !limit.IsCancellationRequested && !exit.IsCompleted && !isReached(node.View);
            next = node.NextChange(limit.Token))
        {
            await Task.WhenAny(next, exit);
        }
    }
}
