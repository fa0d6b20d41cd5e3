using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Postgres.Data;
using Ha.Postgres.Server;
using Ha.Resources.Agents;

namespace Ha.Postgres.Replication;

/// <summary>The PostgreSQL steps of a promotion: fetching missing WAL, setting the synchronous standbys, and ending
/// recovery.</summary>
internal sealed class PostgresPromotion(PostgresServer server)
{
    // The promotion itself replays less than this without a noticeable delay.
    private const ulong SmallBacklog = 1 << 20;

    // A site that is cut off may fail over meanwhile, and two sites must never use one timeline number.
    private const int TimelinesOfOtherSite = 8;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_fetchTimeout = TimeSpan.FromSeconds(10);

    // A standby that has just lost its primary may be sleeping and miss the promotion request. After this delay it is
    // woken by a signal.
    private static readonly TimeSpan s_wakeDelay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(3);

    // The timelines that other nodes may have used, but that this server does not know.
    private (int Current, int Last) _usedTimelines;

    /// <summary>The list of synchronous standbys for the latest promotion.</summary>
    public SyncList List { get; private set; } = SyncList.None;

    /// <summary>Disconnects the candidate from its primary, and creates the replication slots. The other standbys
    /// replicate from the candidate as soon as they have reported their positions, and one that finds no slot waits
    /// before retrying, which would delay client commits.</summary>
    public async Task<bool> Detach(CancellationToken cancel)
    {
        var isFree = await server.Detach(cancel);
        if (isFree)
        {
            await CreateSlots(cancel);
        }

        return isFree;
    }

    /// <summary>Chooses the list of synchronous standbys, and returns the record for the promotion.</summary>
    public SyncRecord Prepare(SyncRecord? previous, DataReport own)
    {
        var record = previous ?? new SyncRecord(
            0, own.SystemId, own.Node, [], server.Settings.Rule.Needed, own.Position);
        // The record may still have the timeline that its primary was on before its promotion.
        _usedTimelines = server.Facts is { AcceptedLoss: not null, Record: { } last } && last.SystemId == own.SystemId
            ? (Math.Max(own.Position.Timeline, 1), last.Reached.Timeline + 1) : default;
        if (server.Facts.Option(DatabaseNames.Site) == SiteRules.Forced)
        {
            var highest = Math.Max(own.Position.Timeline, server.Site.Known.Timeline);
            _usedTimelines = (own.Position.Timeline, highest + TimelinesOfOtherSite);
        }

        // The received WAL can end inside a record. After a restart, the server would seem to have lost that part.
        var replayed = own.Position with { Lsn = own.Position.Lsn - (server.LastStatus?.Backlog ?? 0) };
        List = SyncListMachine.AtPromotion(own.Node, record, server.Settings.Rule, server.EligibleNodes);
        return SyncListMachine.PromotionRecord(own.Node, record, List, replayed);
    }

    /// <summary>See <see cref="IDatabaseAdapter.ApplyBacklog"/>. A promotion itself ends a configured delay.</summary>
    public async Task<string> ApplyBacklog(TimeSpan limit, CancellationToken cancel)
    {
        var deadline = new ProgressDeadline(server, limit);
        var status = server.LastStatus;
        while (status is { Backlog: > SmallBacklog, IsDelayed: false })
        {
            if (server.Restore.WhyStuck() is [_, ..] stuck)
            {
                return stuck;
            }

            if (!await server.IsReplaying(cancel))
            {
                break;
            }

            if (deadline.HasPassed(ReplayProgress))
            {
                // A standby that has replayed everything keeps asking the archive for more.
                return server.Restore.Command != 0 ? "" : Stalled(limit);
            }

            await server.ResumeReplay(cancel);
            await server.TerminateBlockingSessions(cancel);
            await Task.Delay(s_wakeDelay * 2, server.Time, cancel);
            status = await server.QueryStatus(cancel);
        }

        return "";
    }

    /// <summary>Runs a step of the promotion. If the archive hangs, restarts the server without it and repeats the
    /// step. The archive has no acknowledged transaction that the synchronous standbys lack.</summary>
    public async Task<string> OrWithoutArchive(
        Func<Task<string>> step, Func<CancellationToken, Task<string>> launch, TimeSpan limit, CancellationToken cancel)
    {
        var error = await step();
        if (error != RestoreWatch.Hangs)
        {
            return error;
        }

        server.Log(error);
        server.RestartTimeout?.Invoke();
        error = await server.Terminate(limit) == StopOutcome.Stuck ? error : await launch(cancel);
        var deadline = new ProgressDeadline(server, limit);
        while (error.Length == 0 && await server.QueryStatus(cancel) is null)
        {
            error = !server.Process.Find() || deadline.HasPassed(ReplayProgress) ? server.LastError : "";
            await Task.Delay(s_wakeDelay, server.Time, cancel);
        }

        return error.Length > 0 ? error : await step();
    }

    private static string Stalled(TimeSpan limit) =>
        $"the server is still in recovery, and its WAL replay has not advanced for {limit.TotalSeconds:0} s. Check its disks and its log";

    // The startup process names the current segment in its title, also while the server accepts no connections.
    private ulong ReplayProgress() => (server.LastStatus?.Progress.Applied
        ?? (uint)server.Process.TitlesOf("startup").GetHashCode(StringComparison.Ordinal))
        + ProcessActivity.MebibytesWritten(ProcessActivity.ChildrenOf(server.Process.Id, "startup"));

    /// <summary>Puts <see cref="List"/> into effect. Returns an error message, or empty on success.</summary>
    public Task<string> RequireStandbys(TimeSpan limit, CancellationToken cancel)
    {
        if (server.LastStatus?.SyncNames != List.Text)
        {
            ApplySyncList(List);
        }

        return WaitForSyncList(List, limit, cancel);
    }

    /// <summary>Presets <c>synchronous_standby_names</c> on a standby to the value it would need as primary. The
    /// setting has no effect on a standby, and a promotion then need not wait for all server processes to reload
    /// it.</summary>
    public void PresetSyncList(PostgresStatus status)
    {
        var cluster = server.Facts.Cluster;
        if (server.Facts.Record is { } record && SyncListMachine.AtPromotion(
            cluster.Self, record, server.Settings.Rule, server.EligibleNodes) is var list
            && list.Text != status.SyncNames)
        {
            ApplySyncList(list);
        }
    }

    private void ApplySyncList(SyncList list)
    {
        server.Configure(("synchronous_standby_names", list.Text));
    }

    /// <summary>Streams the missing WAL from another standby. There is no primary at this point, and that WAL may
    /// contain acknowledged commits.</summary>
    public async Task<string> Fetch(PromotionAnswer.AfterCatchUp after, CancellationToken cancel)
    {
        var cluster = server.Facts.Cluster;
        var deadline = new ProgressDeadline(server, s_fetchTimeout);
        var began = server.Time.GetTimestamp();
        if (server.Facts.Record?.Primary == cluster.Self)
        {
            // A primary that crashed before its first checkpoint accepts connections while it replays its own WAL.
            while (server.Checkpoint.IsPending && await server.IsReplaying(cancel))
            {
                if (await server.QueryStatus(cancel) is null || deadline.HasPassed(ReplayProgress))
                {
                    return $"{after.Node} reports newer data, but this node cannot fetch it yet, because the local server has not finished replaying its own WAL. Wait for the replay to finish";
                }

                await Task.Delay(s_pollInterval, server.Time, cancel);
            }

            if (await server.GetDataReport(cancel) is { } replayed && replayed.Position >= after.Position)
            {
                return "";
            }

            server.Checkpoint.CompareWithStandby(after.Position);
        }

        await server.Checkpoint.Compare(after.Node, cancel);
        if (server.Checkpoint.IsPending)
        {
            return server.Checkpoint.Divergence?.Reason
                ?? $"{after.Node} has newer data (replication position {after.Position.Describe()}), but this node cannot read the WAL of {after.Node}. Check the replication connection between the two nodes";
        }

        server.SetPrimary(cluster.AddressOf(after.Node), ("primary_slot_name", null));
        while (!deadline.HasPassed(() => ReplayProgress() + (server.LastStatus?.Lsn ?? 0)))
        {
            if (await server.GetDataReport(cancel) is { } own && own.Position >= after.Position)
            {
                return "";
            }

            if (server.Time.GetElapsedTime(began) > PostgresServer.QueryGrace)
            {
                await server.ResumeReplay(cancel);
                await server.TerminateBlockingSessions(cancel);
            }

            await Task.Delay(s_pollInterval, server.Time, cancel);
        }

        return $"{after.Node} has newer data (replication position {after.Position.Describe()}), but has sent nothing for {s_fetchTimeout.TotalSeconds:0} s";
    }

    private async Task CreateSlots(CancellationToken cancel)
    {
        var cluster = server.Facts.Cluster;
        var text = PostgresPrimaryLoop.SlotsSql(
            cluster.Nodes.Where(node => node != cluster.Self).ToValueList(),
            server.Facts.Record is { } record ? [record.Primary] : []);
        try
        {
            if (await server.Session(cancel) is { } session)
            {
                server.HasSlots = true;
                await session.Execute(text, s_timeout, cancel);
            }
        }
        catch (Exception e) when (PostgresServer.IsExpected(e))
        {
            server.Log(SafeText.Of($"cannot create replication slots for the standbys before the promotion, which continues without them: {e.Message}"));
        }
    }

    // Waits until the new synchronous_standby_names is in effect, which must happen before the first client can write.
    private async Task<string> WaitForSyncList(SyncList list, TimeSpan limit, CancellationToken cancel)
    {
        if (await server.Session(cancel) is not { } session)
        {
            return server.LastError;
        }

        try
        {
            await CreateSlots(cancel);
            var text = list.Text.Replace("'", "''", StringComparison.Ordinal);
            var began = server.Time.GetTimestamp();
            while (!await session.QueryBool($"select current_setting('synchronous_standby_names') = '{text}'", cancel))
            {
                if (server.Time.GetElapsedTime(began) > limit / 4)
                {
                    return $"the agent set synchronous_standby_names for the new primary, but the server did not load that setting within {(limit / 4).TotalSeconds:0.#} s";
                }

                await Task.Delay(s_pollInterval, server.Time, cancel);
            }

            return "";
        }
        catch (Exception e) when (PostgresServer.IsExpected(e))
        {
            return SafeText.Of($"ha lost its connection to the local PostgreSQL server before the promotion: {e.Message}");
        }
    }

    /// <summary>Stops a server that may still act on a request to promote. Returns true if it never left recovery.
    /// PostgreSQL creates the new timeline and removes <c>standby.signal</c> before it accepts a write.</summary>
    public async Task<bool> Undo(DataReport own, TimeSpan limit)
    {
        var files = server.DataDirectory;
        bool IsUnchanged() => files.State() == DataState.Standby && files.Control().Control?.State == DataState.Standby
            && files.LatestTimeline() == own.Position.Timeline && !files.KnowsTimelineAfter(own.Position.Timeline);
        if (!IsUnchanged() || await server.Terminate(limit) == StopOutcome.Stuck || !IsUnchanged())
        {
            return false;
        }

        server.LastRole.RecordStandby();
        return true;
    }

    /// <summary>Ends recovery. Returns an error message, or empty on success.</summary>
    public async Task<string> Promote(TimeSpan limit, CancellationToken cancel)
    {
        server.Checkpoint.Clear();
        server.LastRole.RecordPrimary(isDurable: false);
        server.DataDirectory.ReserveTimelines(_usedTimelines.Current, _usedTimelines.Last);
        if (await server.Session(cancel) is not { } session)
        {
            return server.LastError;
        }

        try
        {
            if (await session.IsInRecovery(limit, cancel))
            {
                await session.Execute("select pg_promote(false)", limit, cancel);
            }

            var began = server.Time.GetTimestamp();
            var (poke, deadline) = (s_wakeDelay, new ProgressDeadline(server, limit));
            while (await session.IsInRecovery(limit, cancel))
            {
                var waited = server.Time.GetElapsedTime(began);
                if (deadline.HasPassed(() => ReplayProgress() + (ulong)server.Restore.Command))
                {
                    return Stalled(limit);
                }

                if (waited > PostgresServer.QueryGrace)
                {
                    if (server.Restore.WhyStuck() is [_, ..] stuck)
                    {
                        return stuck;
                    }

                    await server.QueryStatus(cancel);
                    await server.TerminateBlockingSessions(cancel);
                    await Task.Delay(s_wakeDelay * 2, server.Time, cancel);
                }

                if (waited > poke)
                {
                    server.Process.WakeStartup();
                    poke = waited * 2;
                }

                await Task.Delay(s_pollInterval, server.Time, cancel);
            }

            server.MarkPromoted();
            return "";
        }
        catch (Exception e) when (PostgresServer.IsExpected(e))
        {
            return SafeText.Of($"ha lost its connection to the local PostgreSQL server during the promotion, so it is unknown whether the server became a primary: {e.Message}");
        }
    }
}
