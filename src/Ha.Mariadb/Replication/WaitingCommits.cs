using Ha.Mariadb.Server;

namespace Ha.Mariadb.Replication;

/// <summary>Resolves a deadlock during a MariaDB backup: commits that wait for a replica hold a lock that the backup
/// needs, and there may be no replica until the backup finishes. The deadlock cannot occur while a replica is
/// connected.</summary>
/// <remarks>One connection waits on behalf of a whole commit group. Killing it makes the other commits of the group
/// report success, including those that join later. New writes are therefore blocked first, and the waiting connections
/// are killed last.</remarks>
internal sealed class WaitingCommits(MariadbServer server)
{
    private const string Threads = "select id from information_schema.processlist where";
    private const string Waits = "state like 'Waiting for semi-sync ACK%'";

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Ends any commits that have waited for a replica for two seconds. All clients are disconnected, so none
    /// of them sees such a commit succeed.</summary>
    public async Task Release(CancellationToken cancel)
    {
        if (await server.QueryColumn($"{Threads} {Waits} and time >= 2", cancel) is not [_, ..])
        {
            return;
        }

        using var side = await MariadbSession.Open(server.Settings, server.Account);
        var locking = side.Execute("flush tables with read lock", s_timeout * 2, CancellationToken.None);
        try
        {
            // Wait until the FLUSH statement is queued for its lock. From then on, new writes queue behind it.
            while (!locking.IsCompleted && await server.QueryColumn(
                $"{Threads} id = {side.Id} and state = 'Waiting for backup lock'", cancel) is not [_])
            {
                await Task.Delay(s_pollInterval, server.Time, cancel);
            }

            if (!locking.IsCompleted && !await DisconnectAll())
            {
                server.Log("killing the database server, because its clients could not be disconnected. The clients might otherwise see a commit succeed that no replica has received");
                await server.Terminate(isClean: false, s_timeout);
            }
        }
        finally
        {
            await server.Execute($"kill connection {side.Id}", CancellationToken.None);
            await locking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Takes no cancellation token: stopping halfway could let a client see a commit succeed that no replica has.
    private async Task<bool> DisconnectAll()
    {
        server.Log("disconnecting the clients whose commits wait for a replica, because those commits prevent copying the data to a new replica. "
            + "The clients get no confirmation, but their commits may still take effect");
        var spared = $"({Waits} or (user = {MariadbSession.Quoted(server.Settings.User)} and not state <=> 'Commit'))";
        var areGone = false;
        for (var began = server.Time.GetTimestamp(); server.Time.GetElapsedTime(began) < s_timeout;)
        {
            areGone = areGone || await server.DisconnectClients(CancellationToken.None, spared);
            var left = !areGone ? null
                : await server.QueryColumn($"{Threads} {Waits} or state = 'Commit'", CancellationToken.None);
            if (left is [])
            {
                return true;
            }

            foreach (var id in left ?? [])
            {
                await server.Execute($"kill connection {id}", CancellationToken.None);
            }

            await Task.Delay(s_pollInterval, server.Time);
        }

        return false;
    }
}
