namespace Ha.Mariadb;

/// <summary>Demotes or stops a server without confirming commits that no replica has. If commits are still waiting for
/// a replica, the server is killed, so that their clients never receive a success.</summary>
internal sealed class MariadbDemotion(MariadbServer server)
{
    private static readonly TimeSpan s_publishTimeout = TimeSpan.FromSeconds(2);

    // Commits finish within milliseconds if a replica is connected. Without a replica they would wait forever.
    private static readonly TimeSpan s_waitTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Publishes that this node is no longer the primary, together with its new promotion score.</summary>
    public async Task PublishDemotion(int? score)
    {
        using var deadline = new CancellationTokenSource(s_publishTimeout, server.Time);
        try
        {
            await Task.WhenAll(
                server.Facts.PublishScore(score, deadline.Token), server.Facts.ClearPrimary(deadline.Token));
        }
        catch (OperationCanceledException)
        {
            // Timed out. The attributes are published again later.
        }
    }

    /// <summary>Makes the primary read-only, disconnects its clients and publishes its final binlog position, so that
    /// its successor can catch up fully. Kills the server if it cannot be made read-only.</summary>
    /// <returns>False if the server process could not be killed.</returns>
    public async Task<bool> Demote(TimeSpan limit)
    {
        if (!await MakeReadOnly(limit))
        {
            return await server.Terminate(isClean: false, limit / 2);
        }

        using var deadline = new CancellationTokenSource(s_publishTimeout, server.Time);
        try
        {
            if (server.Facts.Record is { } record && record.Primary == server.Facts.Cluster.Self
                && await server.GetDataReport(deadline.Token) is { } own
                && (own.IsAtRest || server.LastStatus is { IsQuiesced: true }))
            {
                await server.Facts.PublishFinalPosition(record, own with { IsAtRest = true }, deadline.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // Publishing timed out. The node to be promoted will ask this node for its position instead.
        }

        return true;
    }

    /// <summary>Stops the server.</summary>
    /// <returns>False if the server process could not be killed.</returns>
    public async Task<bool> Stop(TimeSpan limit)
    {
        if (!server.Process.Find())
        {
            return await server.Terminate(isClean: false, limit);
        }

        var status = await server.QueryStatus(CancellationToken.None);
        var isAtRest = status switch
        {
            null => false,
            { IsReadOnly: false } or { IsWaiting: true } => await Demote(limit / 2)
                && server.Process.IsAlive(),
            _ => (await server.StopReceiving(CancellationToken.None)).Length == 0
                && (await server.WaitUntilApplied(limit / 4, CancellationToken.None)).Length == 0,
        };
        if (isAtRest && server.IsComplete && server.DataDirectory.Marker is { } marker
            && await server.QueryStatus(CancellationToken.None) is { } last
            && server.Lineage.ErrantTransactionsError(last).Length == 0)
        {
            server.DataDirectory.Write(
                marker with { Run = MariadbMarker.Clean, Gtid = GtidText.Merge(last.Logged, last.Applied) });
        }

        if (isAtRest)
        {
            await server.StopApplying(CancellationToken.None);
        }

        // An unresponsive replica may be in crash recovery, so it is shut down cleanly to avoid repeating the recovery.
        // A primary is killed instead, because a clean shutdown would complete commits that are still waiting for a
        // replica.
        var isClean = isAtRest || (status is null ? server.Facts.Record?.Primary != server.Facts.Cluster.Self
            : status is { IsReadOnly: true, IsWaiting: false });
        return await server.Terminate(isClean, limit / 2);
    }

    private async Task<bool> MakeReadOnly(TimeSpan limit)
    {
        var timeout = limit / 3 < s_waitTimeout ? limit / 3 : s_waitTimeout;
        if (!server.Process.Find())
        {
            return false;
        }

        if (await server.Execute(sql => sql.ReadOnlySql, timeout, CancellationToken.None)
            is { Length: > 0 })
        {
            server.Log("the server does not end its writes in time: it is killed");
            return false;
        }

        // Disconnect the clients so that they notice the demotion immediately rather than at their next write.
        await server.DisconnectClients(CancellationToken.None);

        // MySQL takes a second to disable semi-sync while replicas are connected, so that is left to the next reconcile
        // pass.
        return server.LastStatus is { Dialect.ReadOnlyBlocksAll: true }
            || (await server.Execute(sql => $"set global {sql.SemiSyncPrimary} = 0", CancellationToken.None)).Length == 0;
    }
}
