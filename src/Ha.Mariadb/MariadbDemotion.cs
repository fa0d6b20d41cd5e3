namespace Ha.Mariadb;

/// <summary>Demotes or stops a server without confirming commits that no replica has. If commits are still waiting for
/// a replica, the server is killed, so that their clients never receive a success.</summary>
internal sealed class MariadbDemotion(MariadbScene scene)
{
    private static readonly TimeSpan s_tellTimeout = TimeSpan.FromSeconds(2);

    // Commits finish within milliseconds if a replica is connected. Without a replica they would wait forever.
    private static readonly TimeSpan s_waitTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Publishes that this node is no longer the primary, together with its new promotion score.</summary>
    public async Task TellNoPrimary(int? score)
    {
        using var patience = new CancellationTokenSource(s_tellTimeout, scene.Time);
        try
        {
            await Task.WhenAll(scene.Facts.Score(score, patience.Token), scene.Facts.SayNoPrimary(patience.Token));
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
            return await scene.End(isClean: false, limit / 2);
        }

        using var patience = new CancellationTokenSource(s_tellTimeout, scene.Time);
        try
        {
            if (scene.Facts.Record is { } record && record.Primary == scene.Facts.Cluster.Self
                && await scene.Report(patience.Token) is { } own
                && (own.IsAtRest || scene.Last is { IsStill: true }))
            {
                await scene.Facts.AnswerAtEnd(record, own with { IsAtRest = true }, patience.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // Timed out. The promotion candidate will poll this node for its position instead.
        }

        return true;
    }

    /// <summary>Stops the server.</summary>
    /// <returns>False if the server process could not be killed.</returns>
    public async Task<bool> Stop(TimeSpan limit)
    {
        if (!scene.Process.Find())
        {
            return await scene.End(isClean: false, limit);
        }

        var look = await scene.Look(CancellationToken.None);
        var isAtRest = look switch
        {
            null => false,
            { IsReadOnly: false } or { IsWaiting: true } => await Demote(limit / 2)
                && scene.Process.IsAlive(),
            _ => (await scene.StopReceiving(CancellationToken.None)).Length == 0
                && (await scene.Apply(limit / 4, CancellationToken.None)).Length == 0,
        };
        if (isAtRest && scene.IsComplete && scene.Folder.Mark is { } mark
            && await scene.Look(CancellationToken.None) is { } last
            && scene.Lineage.Errant(last).Length == 0)
        {
            scene.Folder.Write(mark with { Run = DataMark.Rest, Gtid = GtidText.Both(last.Logged, last.Applied) });
        }

        if (isAtRest)
        {
            await scene.StopApplying(CancellationToken.None);
        }

        // An unresponsive replica may be in crash recovery, so it is shut down cleanly to avoid repeating the recovery.
        // A primary is killed instead, because a clean shutdown would complete commits that are still waiting for a
        // replica.
        var isClean = isAtRest || (look is null ? scene.Facts.Record?.Primary != scene.Facts.Cluster.Self
            : look is { IsReadOnly: true, IsWaiting: false });
        return await scene.End(isClean, limit / 2);
    }

    private async Task<bool> MakeReadOnly(TimeSpan limit)
    {
        var patience = limit / 3 < s_waitTimeout ? limit / 3 : s_waitTimeout;
        if (!scene.Process.Find())
        {
            return false;
        }

        if (await scene.Do(sql => sql.Seal, patience, CancellationToken.None)
            is { Length: > 0 })
        {
            scene.Log("the server does not end its writes in time: it is killed");
            return false;
        }

        // Disconnect the clients so that they notice the demotion immediately rather than at their next write.
        await scene.SendClientsAway(CancellationToken.None);

        // MySQL takes a second to disable semi-sync while replicas are connected, so that is left to the next reconcile
        // pass.
        return scene.Last is { Dialect.SealsAll: true }
            || (await scene.Do(sql => $"set global {sql.Waiting} = 0", CancellationToken.None)).Length == 0;
    }
}
