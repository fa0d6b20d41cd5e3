using Ha.Databases;
using Ha.Mariadb.Data;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Replication;

/// <summary>Demotes or stops a server without confirming commits that no replica has. If commits are still waiting for
/// a replica, the server is killed, so that their clients never receive a success.</summary>
internal sealed class MariadbDemotion(MariadbServer server)
{
    private const string Threads = "select id from information_schema.processlist where";
    private const string IsCommitting = "(state like 'Waiting for semi-sync ACK%' or state = 'Commit')";

    // One attempt to set read_only waits a second for running statements. This is the client's timeout for it.
    private static readonly TimeSpan s_attemptTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_minTimeout = TimeSpan.FromSeconds(2);

    // Clients can reach a demoted server until the virtual IP has moved or the load balancer has noticed.
    private static readonly TimeSpan s_guardTime = TimeSpan.FromSeconds(30);

    // An earlier daemon process may have left the guard in place.
    private bool _mayBeGuarded = true;

    /// <summary>Makes the primary read-only and disconnects its clients. Kills the server if that is not
    /// possible.</summary>
    public async Task<StopOutcome> Demote(TimeSpan limit)
    {
        var began = server.Time.GetTimestamp();
        var outcome = server.Process.Find() ? await MakeReadOnly(began, limit) : StopOutcome.Aborted;
        return outcome == StopOutcome.Clean ? outcome : await server.Kill(
            outcome, limit - server.Time.GetElapsedTime(began));
    }

    /// <summary>Stops the server.</summary>
    /// <param name="isDiverged">Tells whether a status shows errant transactions.</param>
    public async Task<StopOutcome> Stop(TimeSpan limit, Func<MariadbStatus, bool> isDiverged)
    {
        var began = server.Time.GetTimestamp();
        var status = server.Process.Find() ? await server.QueryStatus(CancellationToken.None) : null;
        if (status is { IsReadOnly: false } or { IsWaiting: true } && await Demote(
            limit / 2) is var demoted and not StopOutcome.Clean)
        {
            return demoted;
        }

        var isAtRest = status is not null && (await server.StopReceiving(CancellationToken.None)).Length == 0
            && (await server.WaitUntilApplied(limit / 4, CancellationToken.None)).Length == 0;
        if (isAtRest && server.IsComplete && server.DataDirectory.Marker is { } marker
            && await server.QueryStatus(CancellationToken.None) is { } last && !isDiverged(last))
        {
            MarkClean(marker with { Gtid = GtidText.MergeAll(last.Logged, last.Applied) });
        }

        if (isAtRest)
        {
            await server.StopApplying(CancellationToken.None);
        }

        // An unresponsive replica may be in crash recovery, so it is shut down cleanly to avoid repeating the recovery.
        // An unresponsive primary is killed, because a clean shutdown would complete commits that wait for a replica.
        var isClean = status is not null || server.Facts.Record?.Primary != server.Facts.Cluster.Self;
        return await server.Terminate(isClean, limit - server.Time.GetElapsedTime(began));
    }

    /// <summary>Ends the guard that a demotion sets up against accounts that ignore <c>read_only</c>. It does not stay,
    /// because it also forbids temporary tables.</summary>
    public async Task AllowPrivilegedWritesWhenDue(CancellationToken cancel)
    {
        if ((server.GuardedAt is { } at ? server.Time.GetElapsedTime(at) > s_guardTime : _mayBeGuarded)
            && (await server.Execute("set global transaction read write", cancel)).Length == 0)
        {
            (server.GuardedAt, _mayBeGuarded) = (null, false);
        }
    }

    private void MarkClean(MariadbMarker marker)
    {
        try
        {
            server.DataDirectory.Write(marker with { Run = MariadbMarker.Clean });
        }
        catch (IOException)
        {
            // On a full disk, the server still shuts down cleanly. Its data then counts as incomplete.
        }
    }

    private async Task<StopOutcome> MakeReadOnly(long began, TimeSpan limit)
    {
        // MariaDB's read_only does not stop privileged accounts, but a default of read-only transactions does.
        server.GuardedAt = server.LastStatus is { Dialect.ReadOnlyBlocksAll: true } ? null : server.Time.GetTimestamp();

        // A server that is only slow gets the time after which the monitor would count it as failed.
        var patience = server.Settings.SilenceTimeout < limit / 4 ? server.Settings.SilenceTimeout : limit / 4;
        var error = await server.Execute(
            sql => "set session lock_wait_timeout = 1" + (sql.ReadOnlyBlocksAll ? "" : "; set global transaction read only")
                + (server.LastStatus is { IsSchedulerOn: true } ? "; set global event_scheduler = OFF" : ""),
            server.Silence > patience || patience < s_minTimeout ? s_minTimeout : patience, CancellationToken.None);
        if (error.Length > 0)
        {
            server.Log($"killing the database server, because the SQL to demote it failed: {error}");
            return StopOutcome.Aborted;
        }

        while ((await server.Execute(
            sql => $"set session lock_wait_timeout = 1; {sql.ReadOnlySql}", s_attemptTimeout, CancellationToken.None)).Length > 0)
        {
            if (await EndStatements(server.Time.GetElapsedTime(began), limit) is var outcome and not StopOutcome.Clean)
            {
                return outcome;
            }

            await Task.Delay(s_retryInterval, server.Time);
        }

        // Disconnect the clients so that they notice the demotion immediately rather than at their next write.
        await server.DisconnectClients(CancellationToken.None);

        // MySQL takes a second to disable semi-sync while replicas are connected, so that is left to the next reconcile
        // pass.
        error = await server.Control(
            sql => "set session lock_wait_timeout = default" + (sql.ReadOnlyBlocksAll ? "" : $"; set global {sql.SemiSyncPrimary} = 0"),
            CancellationToken.None);
        return error.Length == 0 ? StopOutcome.Clean : StopOutcome.Aborted;
    }

    // Deals with whatever keeps the server from becoming read-only. InnoDB statements are ended at once, because they
    // roll back. Others get half of the time, because ending them can leave a table partly changed. A connection that
    // is committing is never killed: that would confirm the other commits of its group.
    private async Task<StopOutcome> EndStatements(TimeSpan elapsed, TimeSpan limit)
    {
        if (server.DiskWarning().Length > 0 || await server.QueryColumn(
            $"{Threads} state like 'Waiting for semi-sync ACK%' and time >= 2", CancellationToken.None) is not [])
        {
            server.Log("killing the database server to demote it, because it has commits that cannot complete (its disk is nearly full, or no replica acknowledges them)");
            return StopOutcome.Aborted;
        }

        if (elapsed + s_attemptTimeout > MonitorRules.GraceOf(limit))
        {
            server.Log($"killing the database server, because running statements have kept it from becoming read-only for {elapsed.TotalSeconds:0} s");
            return StopOutcome.TimedOut;
        }

        await server.DisconnectClients(
            CancellationToken.None,
            spared: elapsed > limit / 2 ? IsCommitting
                : $"{IsCommitting} or time < 1 or id not in (select trx_mysql_thread_id from information_schema.innodb_trx)");
        return StopOutcome.Clean;
    }
}
