namespace Ha.Mariadb;

/// <summary>Ends a server or its time as primary without a row that was written and never acknowledged becoming one
/// that nobody else has: what waits for a replica is killed with the server.</summary>
internal sealed class MariadbDemotion(MariadbScene scene)
{
    private static readonly TimeSpan s_tellTimeout = TimeSpan.FromSeconds(2);

    // Commits that have a replica are through in milliseconds; others would wait for ever.
    private static readonly TimeSpan s_waitTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Tells the others that this is no primary any more.</summary>
    public async Task TellNoPrimary(int? score)
    {
        using var patience = new CancellationTokenSource(s_tellTimeout, scene.Time);
        try
        {
            await Task.WhenAll(scene.Facts.Score(score, patience.Token), scene.Facts.SayNoPrimary(patience.Token))
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // Its time was over; what it was to tell is told again.
        }
    }

    /// <summary>Makes a primary read-only, sends its clients away, and says where its log ends: whoever takes its place
    /// has all of it then. One that cannot is killed.</summary>
    /// <returns>False where its process cannot be ended.</returns>
    public async Task<bool> Demote(TimeSpan limit)
    {
        if (!await MakeReadOnly(limit).ConfigureAwait(false))
        {
            return await scene.End(isClean: false, limit / 2).ConfigureAwait(false);
        }

        using var patience = new CancellationTokenSource(s_tellTimeout, scene.Time);
        try
        {
            if (scene.Facts.Record is { } record && record.Primary == scene.Facts.Cluster.Self
                && await scene.Report(patience.Token).ConfigureAwait(false) is { } own
                && (own.IsAtRest || scene.Last is { IsStill: true }))
            {
                await scene.Facts.AnswerAtEnd(record, own with { IsAtRest = true }, patience.Token)
                    .ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // Whoever is promoted asks for it.
        }

        return true;
    }

    /// <summary>Ends the server.</summary>
    /// <returns>False where its process cannot be ended.</returns>
    public async Task<bool> Stop(TimeSpan limit)
    {
        if (!scene.Process.Find())
        {
            return await scene.End(isClean: false, limit).ConfigureAwait(false);
        }

        var look = await scene.Look(CancellationToken.None).ConfigureAwait(false);
        var isAtRest = look switch
        {
            null => false,
            { IsReadOnly: false } or { IsWaiting: true } => await Demote(limit / 2).ConfigureAwait(false)
                && scene.Process.IsAlive(),
            _ => (await scene.StopReceiving(CancellationToken.None).ConfigureAwait(false)).Length == 0
                && (await scene.Apply(limit / 4, CancellationToken.None).ConfigureAwait(false)).Length == 0,
        };
        if (isAtRest && scene.IsComplete && scene.Folder.Mark is { } mark
            && await scene.Look(CancellationToken.None).ConfigureAwait(false) is { } last
            && scene.Lineage.Errant(last).Length == 0)
        {
            scene.Folder.Write(mark with { Run = DataMark.Rest, Gtid = GtidText.Both(last.Logged, last.Applied) });
        }

        if (isAtRest)
        {
            await scene.StopApplying(CancellationToken.None).ConfigureAwait(false);
        }

        // A replica that did not answer may be busy with its recovery, which is not to be done twice; a primary may
        // have commits that wait, and would end with them.
        var isClean = isAtRest || (look is null ? scene.Facts.Record?.Primary != scene.Facts.Cluster.Self
            : look is { IsReadOnly: true, IsWaiting: false });
        return await scene.End(isClean, limit / 2).ConfigureAwait(false);
    }

    private async Task<bool> MakeReadOnly(TimeSpan limit)
    {
        var patience = limit / 3 < s_waitTimeout ? limit / 3 : s_waitTimeout;
        if (!scene.Process.Find())
        {
            return false;
        }

        if (await scene.Do(sql => sql.Seal, patience, CancellationToken.None).ConfigureAwait(false)
            is { Length: > 0 })
        {
            scene.Log("the server does not end its writes in time: it is killed");
            return false;
        }

        // They learn of it now, and not at their next write.
        await scene.SendClientsAway(CancellationToken.None).ConfigureAwait(false);

        // MySQL takes a second for it while replicas are connected: that is left to the next round.
        return scene.Last is { Dialect.SealsAll: true }
            || (await scene.Do(sql => $"set global {sql.Waiting} = 0", CancellationToken.None).ConfigureAwait(false)).Length == 0;
    }
}
