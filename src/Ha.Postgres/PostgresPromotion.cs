using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Postgres;

/// <summary>Promotes a PostgreSQL standby. It collects the other nodes' WAL positions, fetches missing WAL, commits the
/// new <see cref="SyncRecord"/>, and only then enables writes.</summary>
internal sealed class PostgresPromotion : ICandidate
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_fetchTimeout = TimeSpan.FromSeconds(10);

    // A standby that has just lost its primary may be sleeping and miss the promotion request. After this delay it is
    // woken by a signal.
    private static readonly TimeSpan s_wakeDelay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(3);

    private readonly PostgresServer _server;
    private readonly PromotionPoll _poll;
    private readonly FailoverTimings _timings;

    public PostgresPromotion(PostgresServer server)
    {
        _server = server;
        _poll = new PromotionPoll(this);
        _timings = new FailoverTimings(server.Facts, server.Time, server.Log, server.CountCommits);
    }

    /// <inheritdoc cref="PromotionPoll.HasOpenPoll"/>
    public bool HasOpenPoll => _poll.HasOpenPoll;

    InstanceFacts ICandidate.Facts => _server.Facts;

    TimeProvider ICandidate.Time => _server.Time;

    Action<string> ICandidate.Log => _server.Log;

    bool ICandidate.MustStayDetached => _server.MustStayDetached;

    ulong? ICandidate.MaxLoss => _server.Settings.MaxLoss;

    bool ICandidate.IsRunning => _server.Process.Find();

    string ICandidate.LastError => _server.LastError;

    Task<DataReport?> ICandidate.GetDataReport(CancellationToken cancel) => _server.GetDataReport(cancel);

    /// <inheritdoc cref="PromotionPoll.Prepare"/>
    public Task Prepare(CancellationToken cancel) => _poll.Prepare(cancel);

    // Create the replication slots early, because the other standbys start replicating from this one as soon as they
    // have reported their positions. A standby that finds no slot waits before retrying, which would delay client
    // commits.
    async Task<bool> ICandidate.Detach(CancellationToken cancel)
    {
        var isFree = await _server.Detach(cancel);
        if (isFree)
        {
            await CreateSlots(cancel);
        }

        return isFree;
    }

    /// <summary>Promotes the server.</summary>
    /// <returns>The list of synchronous standbys in effect, or null and an error message.</returns>
    public async Task<(SyncList? List, string Error)> Run(TimeSpan limit, CancellationToken cancel)
    {
        var facts = _server.Facts;
        _timings.Begin();
        var (allowed, error) = await _poll.WaitUntilAllowed(cancel);
        if (allowed is not { } own)
        {
            return (null, error);
        }

        var self = facts.Cluster.Self;
        var seen = facts.Record;
        var record = seen ?? new SyncRecord(0, own.SystemId, self, [], _server.Settings.Rule.Needed, own.Position);
        var list = SyncListMachine.AtPromotion(self, record, _server.Settings.Rule, facts.Cluster.Nodes);
        _timings.Chosen();
        var committing = facts.CommitRecord(
            seen, SyncListMachine.PromotionRecord(self, record, list, own.Position), cancel);

        if (_server.LastStatus?.SyncNames != list.Text)
        {
            ApplySyncList(list);
        }

        var listed = await WaitForSyncList(list, limit, cancel);
        error = await committing;
        if (error.Length > 0 || listed.Length > 0)
        {
            return (null, error.Length > 0 ? $"the promotion could not be committed: {error}" : listed);
        }

        // Publish the primary's score before the promotion is reported. Otherwise the scheduler would move the role to
        // a standby with a higher score.
        _timings.Committed();
        var scoring = facts.PublishScore(PromotionScoreRules.Primary, cancel);
        error = await Promote(limit, cancel);
        await scoring;
        if (error.Length > 0)
        {
            return (null, error);
        }

        _timings.Promoted();
        _poll.Succeeded();
        return (list, "");
    }

    /// <summary>Presets <c>synchronous_standby_names</c> on a standby to the value it would need as primary. The
    /// setting has no effect on a standby, and a promotion then need not wait for all server processes to reload
    /// it.</summary>
    public void PresetSyncList(PostgresStatus status)
    {
        var cluster = _server.Facts.Cluster;
        _server.EnforceSyncCommit(status);
        if (_server.Facts.Record is { } record && SyncListMachine.AtPromotion(
            cluster.Self, record, _server.Settings.Rule, cluster.Nodes) is var list && list.Text != status.SyncNames)
        {
            ApplySyncList(list);
        }
    }

    private void ApplySyncList(SyncList list)
    {
        _server.Configure(("synchronous_standby_names", list.Text));
    }

    /// <summary>Withdraws this node's request for the other nodes' positions (<see cref="PromotionPoll"/>). This is
    /// deferred until after the promotion so that it does not delay clients.</summary>
    public Task<string> WithdrawPoll(CancellationToken cancel) => _server.Facts.SetPoll(null, cancel);

    // Streams the missing WAL from another standby. There is no primary at this point, and that WAL may contain
    // acknowledged commits.
    async Task<string> ICandidate.Fetch(PromotionAnswer.AfterCatchUp after, CancellationToken cancel)
    {
        var cluster = _server.Facts.Cluster;
        _server.SetPrimary(cluster.AddressOf(after.Node), ("primary_slot_name", null));
        var began = _server.Time.GetTimestamp();
        while (_server.Time.GetElapsedTime(began) < s_fetchTimeout)
        {
            if (await _server.GetDataReport(cancel) is { } own && own.Position >= after.Position)
            {
                return "";
            }

            await Task.Delay(s_pollInterval, _server.Time, cancel);
        }

        return $"{after.Node} has more of the log ({after.Position}), and does not give it";
    }

    private async Task CreateSlots(CancellationToken cancel)
    {
        var cluster = _server.Facts.Cluster;
        var text = PostgresPrimaryLoop.SlotsSql(cluster.Nodes.Where(node => node != cluster.Self).ToValueList());
        try
        {
            if (await _server.Session(cancel) is { } session)
            {
                _server.HasSlots = true;
                await session.Execute(text, s_timeout, cancel);
            }
        }
        catch (Exception e) when (PostgresServer.IsExpected(e))
        {
            _server.Log(SafeText.Of($"makes no slots for the others: {e.Message}"));
        }
    }

    // Waits until the new synchronous_standby_names is in effect, which must happen before the first client can write.
    private async Task<string> WaitForSyncList(SyncList list, TimeSpan limit, CancellationToken cancel)
    {
        if (await _server.Session(cancel) is not { } session)
        {
            return _server.LastError;
        }

        try
        {
            await CreateSlots(cancel);
            var text = list.Text.Replace("'", "''", StringComparison.Ordinal);
            var began = _server.Time.GetTimestamp();
            while (!await session.QueryBool($"select current_setting('synchronous_standby_names') = '{text}'", cancel))
            {
                if (_server.Time.GetElapsedTime(began) > limit / 4)
                {
                    return "the server does not take up its list of synchronous standbys";
                }

                await Task.Delay(s_pollInterval, _server.Time, cancel);
            }

            return "";
        }
        catch (Exception e) when (PostgresServer.IsExpected(e))
        {
            return SafeText.Of($"the server went away before its promotion: {e.Message}");
        }
    }

    private async Task<string> Promote(TimeSpan limit, CancellationToken cancel)
    {
        if (await _server.Session(cancel) is not { } session)
        {
            return _server.LastError;
        }

        try
        {
            if (await session.QueryBool("select pg_is_in_recovery()", cancel))
            {
                await session.Execute("select pg_promote(false)", limit, cancel);
            }

            var began = _server.Time.GetTimestamp();
            var poke = s_wakeDelay;
            while (await session.QueryBool("select pg_is_in_recovery()", cancel))
            {
                var waited = _server.Time.GetElapsedTime(began);
                if (waited > limit)
                {
                    return $"the server is not primary after {limit.TotalSeconds:0} s";
                }

                if (waited > poke)
                {
                    _server.Process.WakeStartup();
                    poke = waited * 2;
                }

                await Task.Delay(s_pollInterval, _server.Time, cancel);
            }

            return "";
        }
        catch (Exception e) when (PostgresServer.IsExpected(e))
        {
            return SafeText.Of($"the server went away during its promotion: {e.Message}");
        }
    }
}
