using System.Globalization;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>Promotes a MariaDB or MySQL replica. It collects the other nodes' positions, fetches and applies missing
/// transactions, commits the new <see cref="SyncRecord"/>, and only then enables writes.</summary>
internal sealed class MariadbPromotion : ICandidate
{
    private static readonly TimeSpan s_fetchTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(3);

    private readonly MariadbServer _server;
    private readonly PromotionPoll _poll;
    private readonly FailoverTimings _timings;

    public MariadbPromotion(MariadbServer server)
    {
        _server = server;
        _poll = new PromotionPoll(this);
        _timings = new FailoverTimings(server.Facts, server.Time, server.Log, CountCommits);
    }

    /// <inheritdoc cref="PromotionPoll.HasOpenPoll"/>
    public bool HasOpenPoll => _poll.HasOpenPoll;

    InstanceFacts ICandidate.Facts => _server.Facts;

    TimeProvider ICandidate.Time => _server.Time;

    Action<string> ICandidate.Log => _server.Log;

    bool ICandidate.MustStayDetached => _server.MustStayDetached;

    ulong? ICandidate.MaxLoss => null;

    bool ICandidate.IsRunning => _server.Process.Find();

    string ICandidate.LastError => _server.LastError;

    Task<bool> ICandidate.Detach(CancellationToken cancel) => _server.Detach(cancel);

    PromotionAnswer ICandidate.Decide(PromotionView view) => _server.LastStatus?.Sets is { } sets
        ? LineageChecks.Decide(view, sets.All, _server.Lineage.HeldBy) : PromotionChecks.Decide(view);

    // If no node has a database yet, the promoted node's fresh installation becomes the cluster's database.
    async Task<DataReport?> ICandidate.GetDataReport(CancellationToken cancel) =>
        await _server.GetDataReport(cancel) is { } own
            ? own.SystemId == 0 && _server.Facts.Record is null && _server.DataDirectory.Kind == DataKind.Fresh
                && _server.Facts.Reports(null).All(report => report.SystemId == 0)
                    ? own with { SystemId = _server.DataDirectory.OwnIdentity } : own
            : null;

    /// <inheritdoc cref="PromotionPoll.Prepare"/>
    public Task Prepare(CancellationToken cancel) => _poll.Prepare(cancel);

    /// <summary>Withdraws this node's request for the other nodes' positions (<see cref="PromotionPoll"/>). This is
    /// deferred until after the promotion so that it does not delay clients.</summary>
    public Task<string> WithdrawPoll(CancellationToken cancel) => _server.Facts.SetPoll(null, cancel);

    /// <summary>Promotes the server.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> Run(TimeSpan limit, CancellationToken cancel)
    {
        var facts = _server.Facts;
        _timings.Begin();
        var (allowed, error) = await _poll.WaitUntilAllowed(cancel);
        if (allowed is not { } own)
        {
            return error;
        }

        var seen = facts.Record;

        // Stop only the I/O thread at first. Stopping the SQL thread too would discard transactions that were received
        // and acknowledged.
        error = await _server.StopReceiving(cancel);
        error = error.Length > 0 ? error : await _server.WaitUntilApplied(limit, cancel);
        error = error.Length > 0 || seen is not null ? error : await CreateReplicationUser(cancel);
        if (error.Length > 0 || await _server.QueryStatus(cancel) is not { } status)
        {
            return error.Length > 0 ? error : _server.LastError;
        }

        _timings.Chosen();
        var record = SyncStandbyMachine.AtPromotion(facts.Cluster.Self, seen, own.SystemId, status.Number);
        var committing = facts.CommitRecord(seen, record, cancel);
        var publishing = _server.Lineage.PublishLineage(record, status, cancel);
        error = await _server.StopApplying(cancel);
        error = error.Length > 0 ? error : await _server.Execute(
            sql => $"reset {sql.Replica} all; set global server_id = {MariadbPrograms.PrimaryIdOf(facts.Cluster.Self)}; "
            + $"set global {sql.SemiSyncReplica} = 0; set global {sql.SemiSyncPrimary} = 1",
            cancel);

        // Existing sessions would keep writing under the replica's server_id, so they are disconnected. See
        // MariadbPrograms.ReplicaIdOf.
        await _server.DisconnectClients(cancel);
        var refused = await committing;
        await publishing;
        if (error.Length > 0 || refused.Length > 0)
        {
            return refused.Length > 0 ? $"the promotion could not be committed: {refused}" : error;
        }

        // Publish the primary's score before the promotion is reported. Otherwise the scheduler would move the role to
        // a replica with a higher score.
        _timings.Committed();
        var scoring = facts.PublishScore(PromotionScoreRules.Primary, cancel);
        _server.DataDirectory.Write(new MariadbMarker(own.SystemId, record.Reached.Timeline, MariadbMarker.Clean, ""));
        error = await _server.Execute("set global read_only = 0", cancel);
        await scoring;
        if (error.Length > 0)
        {
            return error;
        }

        _timings.Promoted();
        _poll.Succeeded();
        return "";
    }

    async Task<string> ICandidate.Fetch(PromotionAnswer.AfterCatchUp after, CancellationToken cancel)
    {
        var address = _server.Facts.Cluster.AddressOf(after.Node);
        if (await _server.QueryStatus(cancel) is not { } status)
        {
            return _server.LastError;
        }

        if (status.Source?.Host != address || status.Source.Receiving != "Yes")
        {
            var error = await _server.WaitUntilApplied(s_fetchTimeout, cancel);
            error = error.Length > 0 ? error : await _server.StopApplying(cancel);
            error = error.Length > 0 ? error : await _server.Execute(
                sql => $"{sql.ChangeSourceSql(_server.Settings, address, status)}; start {sql.Replica}", cancel);
            if (error.Length > 0)
            {
                return error;
            }
        }

        var began = _server.Time.GetTimestamp();
        while (await _server.QueryStatus(cancel) is { } now)
        {
            if (now.Number >= after.Position.Lsn)
            {
                if (_server.DataDirectory.Marker is { } mark && mark.Era < after.Position.Timeline)
                {
                    // This node has now caught up with the other node's history, so it adopts that node's era
                    // (promotion number).
                    _server.DataDirectory.Write(mark with { Era = after.Position.Timeline });
                }

                return "";
            }

            if (_server.Time.GetElapsedTime(began) > s_fetchTimeout)
            {
                break;
            }

            await Task.Delay(s_pollInterval, _server.Time, cancel);
        }

        return $"{after.Node} has more of the log ({after.Position}), and does not give it";
    }

    // Creates the replication user. This must happen before commits start to wait for a replica, because no replica can
    // connect without it.
    private Task<string> CreateReplicationUser(CancellationToken cancel) => _server.Execute(
        sql => sql.CreateUserSql(_server.Settings, MariadbPrograms.PrimaryIdOf(_server.Facts.Cluster.Self)), cancel);

    // Returns the number of completed commits: those in the binlog, minus those still waiting for a replica.
    private async Task<long?> CountCommits() => _server.LastStatus is { } status
        && await _server.QueryColumn(status.Dialect.CommitCountSql, CancellationToken.None) is [var text]
        && text.Split(' ', 2) is [var waiting, var position]
            ? (long)GtidText.NumberOf(position) - long.Parse(waiting, CultureInfo.InvariantCulture) : null;
}
