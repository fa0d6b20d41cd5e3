using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Postgres;

/// <summary>Promotes a PostgreSQL standby: polls the other nodes, fetches missing WAL, commits the new sync record, and
/// only then enables writes.</summary>
internal sealed class ServerPromotion : ICandidate
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_fetchTimeout = TimeSpan.FromSeconds(10);

    // A standby that has just lost its primary may be sleeping and miss the promotion request. After this delay it is
    // woken by a signal.
    private static readonly TimeSpan s_pokeDelay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(3);

    private readonly ServerScene _scene;
    private readonly PromotionTalk _talk;
    private readonly TakeoverParts _parts;

    public ServerPromotion(ServerScene scene)
    {
        _scene = scene;
        _talk = new PromotionTalk(this);
        _parts = new TakeoverParts(scene.Facts, scene.Time, scene.Log, scene.Completed);
    }

    /// <inheritdoc cref="PromotionTalk.IsSettled"/>
    public bool IsSettled => _talk.IsSettled;

    InstanceFacts ICandidate.Facts => _scene.Facts;

    TimeProvider ICandidate.Time => _scene.Time;

    Action<string> ICandidate.Log => _scene.Log;

    bool ICandidate.IsPromised => _scene.IsPromised;

    ulong? ICandidate.MaxLoss => _scene.Settings.MaxLoss;

    bool ICandidate.IsThere => _scene.Process.Find();

    string ICandidate.Refusal => _scene.Refusal;

    Task<DataReport?> ICandidate.Report(CancellationToken cancel) => _scene.Report(cancel);

    /// <inheritdoc cref="PromotionTalk.Prepare"/>
    public Task Prepare(CancellationToken cancel) => _talk.Prepare(cancel);

    // Create the replication slots early, because nodes that answer the poll start replicating from this standby. A
    // node that finds no slot waits before retrying, which would delay client commits.
    async Task<bool> ICandidate.LetGo(CancellationToken cancel)
    {
        var isFree = await _scene.LetGo(cancel);
        if (isFree)
        {
            await MakeSlots(cancel);
        }

        return isFree;
    }

    /// <summary>Promotes the server.</summary>
    /// <returns>The list of synchronous standbys in effect, or null and an error message.</returns>
    public async Task<(SyncList? List, string Error)> Run(TimeSpan limit, CancellationToken cancel)
    {
        var facts = _scene.Facts;
        _parts.Begin();
        var (allowed, error) = await _talk.Allowed(cancel);
        if (allowed is not { } own)
        {
            return (null, error);
        }

        var self = facts.Cluster.Self;
        var seen = facts.Record;
        var record = seen ?? new SyncRecord(0, own.SystemId, self, [], _scene.Settings.Rule.Needed, own.Position);
        var list = SyncListMachine.AtPromotion(self, record, _scene.Settings.Rule, facts.Cluster.Nodes);
        _parts.Chosen();
        var committing = facts.Write(
            seen, SyncListMachine.PromotionRecord(self, record, list, own.Position), cancel);

        if (_scene.Last?.SyncNames != list.Text)
        {
            Obey(list);
        }

        var listed = await Listed(list, limit, cancel);
        error = await committing;
        if (error.Length > 0 || listed.Length > 0)
        {
            return (null, error.Length > 0 ? $"the promotion could not be committed: {error}" : listed);
        }

        // Publish the primary's score before the promotion is reported. Otherwise the scheduler would move the role to
        // a standby with a higher score.
        _parts.Committed();
        var scoring = facts.Score(PromotionScoreMachine.Primary, cancel);
        error = await Promote(limit, cancel);
        await scoring;
        if (error.Length > 0)
        {
            return (null, error);
        }

        _parts.Promoted();
        _talk.Succeeded();
        return (list, "");
    }

    /// <summary>Presets <c>synchronous_standby_names</c> on a standby to the value it would need as primary. The
    /// setting has no effect on a standby, and a promotion then need not wait for all server processes to reload
    /// it.</summary>
    public void KeepList(ServerLook look)
    {
        var cluster = _scene.Facts.Cluster;
        _scene.KeepCommits(look);
        if (_scene.Facts.Record is { } record && SyncListMachine.AtPromotion(
            cluster.Self, record, _scene.Settings.Rule, cluster.Nodes) is var list && list.Text != look.SyncNames)
        {
            Obey(list);
        }
    }

    private void Obey(SyncList list)
    {
        _scene.Configure(("synchronous_standby_names", list.Text));
    }

    /// <summary>Withdraws this node's promotion poll. This is deferred until after the promotion so that it does not
    /// delay clients.</summary>
    public Task<string> TakeBack(CancellationToken cancel) => _scene.Facts.Ask(null, cancel);

    // Streams the missing WAL from another standby. There is no primary at this point, and that WAL may contain
    // acknowledged commits.
    async Task<string> ICandidate.Fetch(PromotionAnswer.After after, CancellationToken cancel)
    {
        var cluster = _scene.Facts.Cluster;
        _scene.Follow(cluster.AddressOf(after.Node), ("primary_slot_name", null));
        var began = _scene.Time.GetTimestamp();
        while (_scene.Time.GetElapsedTime(began) < s_fetchTimeout)
        {
            if (await _scene.Report(cancel) is { } own && own.Position >= after.Position)
            {
                return "";
            }

            await Task.Delay(s_pollInterval, _scene.Time, cancel);
        }

        return $"{after.Node} has more of the log ({after.Position}), and does not give it";
    }

    private async Task MakeSlots(CancellationToken cancel)
    {
        var cluster = _scene.Facts.Cluster;
        var text = PrimaryCare.SlotsText(cluster.Nodes.Where(node => node != cluster.Self).ToValueList());
        try
        {
            if (await _scene.Session(cancel) is { } session)
            {
                _scene.HasSlots = true;
                await session.Do(text, s_patience, cancel);
            }
        }
        catch (Exception e) when (ServerScene.IsExpected(e))
        {
            _scene.Log(SafeText.Of($"makes no slots for the others: {e.Message}"));
        }
    }

    // Waits until the new synchronous_standby_names is in effect, which must happen before the first client can write.
    private async Task<string> Listed(SyncList list, TimeSpan limit, CancellationToken cancel)
    {
        if (await _scene.Session(cancel) is not { } session)
        {
            return _scene.Refusal;
        }

        try
        {
            await MakeSlots(cancel);
            var text = list.Text.Replace("'", "''", StringComparison.Ordinal);
            var began = _scene.Time.GetTimestamp();
            while (!await session.Is($"select current_setting('synchronous_standby_names') = '{text}'", cancel))
            {
                if (_scene.Time.GetElapsedTime(began) > limit / 4)
                {
                    return "the server does not take up its list of synchronous standbys";
                }

                await Task.Delay(s_pollInterval, _scene.Time, cancel);
            }

            return "";
        }
        catch (Exception e) when (ServerScene.IsExpected(e))
        {
            return SafeText.Of($"the server went away before its promotion: {e.Message}");
        }
    }

    private async Task<string> Promote(TimeSpan limit, CancellationToken cancel)
    {
        if (await _scene.Session(cancel) is not { } session)
        {
            return _scene.Refusal;
        }

        try
        {
            if (await session.Is("select pg_is_in_recovery()", cancel))
            {
                await session.Do("select pg_promote(false)", limit, cancel);
            }

            var began = _scene.Time.GetTimestamp();
            var poke = s_pokeDelay;
            while (await session.Is("select pg_is_in_recovery()", cancel))
            {
                var waited = _scene.Time.GetElapsedTime(began);
                if (waited > limit)
                {
                    return $"the server is not primary after {limit.TotalSeconds:0} s";
                }

                if (waited > poke)
                {
                    _scene.Process.WakeStartup();
                    poke = waited * 2;
                }

                await Task.Delay(s_pollInterval, _scene.Time, cancel);
            }

            return "";
        }
        catch (Exception e) when (ServerScene.IsExpected(e))
        {
            return SafeText.Of($"the server went away during its promotion: {e.Message}");
        }
    }
}
