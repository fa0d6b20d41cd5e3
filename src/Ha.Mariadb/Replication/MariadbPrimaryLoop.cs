using System.Globalization;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Mariadb.Data;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Replication;

/// <summary>The periodic work on a primary: maintains the set of replicas that may acknowledge commits (the synchronous
/// standbys), serves data copies, and produces warnings for the administrator.</summary>
internal sealed class MariadbPrimaryLoop(MariadbServer server)
{
    private const string UnprovenNote =
        "a commit has stopped waiting for a replica without an acknowledgment, as after KILL QUERY. No replica is promoted until one has caught up";

    private const string ReadOnlyNote =
        "the primary was made read-only, but not by the cluster. To allow writes, run 'set global read_only = 0' on the server";

    // A status that was read during the promotion still says read-only.
    private static readonly TimeSpan s_readOnlyAfter = TimeSpan.FromSeconds(2);

    // With when_alone = go-on, commits stop waiting after this time without a replica. A reconnect takes less.
    private static readonly TimeSpan s_aloneAfter = TimeSpan.FromSeconds(2);

    // The set of synchronous standbys is left unchanged for this long after a promotion, because the old primary often
    // returns quickly.
    private static readonly TimeSpan s_standbyChangeDelay = TimeSpan.FromSeconds(1);

    // How often to check for commits that are stuck waiting for a semi-sync acknowledgment; see TriggerAck.
    private static readonly TimeSpan s_pushInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pushTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_unblockInterval = TimeSpan.FromSeconds(15);

    private readonly Dictionary<string, long> _notAckingSince = new(StringComparer.Ordinal);
    private readonly KilledCommits _killed = new(server);
    private IServerCopy? _copy;
    private long? _promotedAt;
    private long _point;
    private ulong? _highestNumber;
    private long _hadCopyAt;
    private long? _waitingSince;
    private (string Release, long Point, ulong Number)? _stuck;
    private long _pushedAt;
    private long? _failingSince;
    private long? _readOnlySince;
    private Task _pushing = Task.CompletedTask;

    /// <summary>Resets the state after the server was promoted, or after the daemon found it already running.</summary>
    public void Reset(bool isPromoted)
    {
        _notAckingSince.Clear();
        _killed.Reset();
        (Blocked, _readOnlySince) = (null, null);
        _highestNumber = isPromoted ? 0 : null;
        (_stuck, _waitingSince, _hadCopyAt) = (null, null, server.Time.GetTimestamp());
        (_promotedAt, _point) = (isPromoted ? server.Time.GetTimestamp() : null, 0);
    }

    /// <summary>Forgets since when commits have waited for a replica, because that was not enforced in maintenance
    /// mode.</summary>
    public void Resume() => (_waitingSince, _hadCopyAt) = (null, server.Time.GetTimestamp());

    /// <summary>Records how far the binlog has reached, to detect a reset. Call it with each status in the order of
    /// the queries. <see cref="MariadbServer.LastStatus"/> is not suitable, because background checks set it
    /// too.</summary>
    public void TrackLog(MariadbStatus status)
    {
        if (server.Facts.Record is not { } record || record.Primary != server.Facts.Cluster.Self)
        {
            return;
        }

        var before = _highestNumber ?? server.DataDirectory.ReadReached(record.PromotionId);
        _highestNumber = LogRules.Highest(before, status.Number);
        try
        {
            if (_highestNumber != before)
            {
                server.DataDirectory.WriteReached(record.PromotionId, _highestNumber.Value);
            }
        }
        catch (IOException)
        {
            // The disk is full. Only a reset that coincides with a daemon restart would be missed.
        }
    }

    /// <summary>Not null if the binary log was reset. The replicas' positions are then beyond the primary's, and would
    /// wrongly show that they have every commit.</summary>
    public Finding? ResetLog => _highestNumber != LogRules.WentBack ? null : new Finding(
        Finding.WritesBlocked,
        "the binary log was reset, so the replicas receive nothing and commits are blocked. Switch over with 'ha move', "
        + $"then rebuild the database on {server.Facts.Cluster.Self} with 'ha db reclone {server.Facts.Resource} {server.Facts.Cluster.Self}'");

    /// <summary>Not null while commits wait for an absent replica although the record promises nothing, or while
    /// someone has made the primary read-only. The cluster could not conclude either by itself.</summary>
    public Finding? Blocked { get; private set; }

    /// <summary>Runs one reconcile pass on the primary.</summary>
    /// <returns>Warnings for the administrator, or empty if there are none.</returns>
    public async Task<string> Reconcile(MariadbStatus status, CancellationToken cancel)
    {
        var facts = server.Facts;
        if (facts.Record is not { } record || record.Primary != facts.Cluster.Self)
        {
            return "";
        }

        if (ResetLog is { } reset)
        {
            return reset.Text;
        }

        var lineageError = await server.Lineage.PublishLineage(record, status, cancel);
        await facts.PublishPrimary(record.Reached.Lsn, isReady: true, cancel);
        await facts.Publish(ReplicaAttribute.Name, null, cancel);
        _copy ??= status.Dialect.CopyFor(server);
        var wasHolding = _copy.IsHoldingWrites;
        await _copy.Serve(CancellationToken.None);
        await UnblockHosts(cancel);
        var view = ViewOf(record);
        await _killed.Track(view, status.Dialect, cancel);
        view = view with { UnprovenPoint = _killed.UnprovenPoint, IsProofOverdue = _killed.IsProofOverdue };
        var isBlocked = record.Needed == 0 && status.IsWaiting && !view.HasCopy && !view.MayRunAlone
            && !server.Settings.ContinuesWithoutReplicas;
        _readOnlySince = status.IsReadOnly && !wasHolding ? _readOnlySince ?? server.Time.GetTimestamp() : null;
        var rejectsWrites = _readOnlySince is { } since && server.Time.GetElapsedTime(since) > s_readOnlyAfter;
        Blocked = rejectsWrites ? new Finding(Finding.WritesBlocked, ReadOnlyNote)
            : isBlocked ? new Finding(Finding.WritesBlocked, SyncStandbyMachine.BlockedNote) : null;
        var notes = (string[])
        [
            view.IsProofOverdue && !server.Settings.ContinuesWithoutReplicas ? UnprovenNote : "",
            await SetWaiting(view, status, cancel),
            IsWithin(s_standbyChangeDelay) ? "" : await UpdateSyncStandbys(view with { WaitingSince = _waitingSince }, cancel),
            lineageError.Length > 0 ? "the primary's GTID set may be missing from the CIB. Replicas cannot connect without that set, which is used to check them for errant transactions. "
                + $"The CIB update will be retried. Its last error: {lineageError}" : "",
            wasHolding ? "the primary's data is now being copied to a new replica. No other replica can acknowledge commits, so the primary refuses writes with an error until the copying ends"
                : status.IsReadOnly ? ReadOnlyNote : "",
        ];
        return string.Join("; ", notes.Where(note => note.Length > 0));
    }

    // A replica that cannot complete its handshake tries each second, and max_connect_errors would keep it out even
    // after the cause is gone. Setting the size of the host cache clears it, in MariaDB and MySQL alike.
    private async Task UnblockHosts(CancellationToken cancel)
    {
        var isFailing = server.Facts.Cluster.Members.Any(node =>
            ReplicaAttribute.Parse(server.Facts.Published(node, ReplicaAttribute.Name)) is { IsFollowing: false });
        _failingSince = isFailing ? _failingSince ?? server.Time.GetTimestamp() : null;
        if (_failingSince is { } since && server.Time.GetElapsedTime(since) > s_unblockInterval)
        {
            _failingSince = null;
            await server.Control(_ => "set global host_cache_size = @@global.host_cache_size", cancel);
        }
    }

    // Commits wait for a replica unless the committed record says that they need not.
    private async Task<string> SetWaiting(SyncStandbyView view, MariadbStatus status, CancellationToken cancel)
    {
        // The replicas of an inherited primary restart before they can acknowledge, and its clients must not notice.
        var isAdopting = server.Inherited.IsRunning && view.Record.SyncStandbys.IsEmpty;
        var mustWait = view.Record.Needed > 0 || view.HasCopy
            || (!isAdopting && (!server.Settings.ContinuesWithoutReplicas || (status.IsWaiting && !view.MayRunAlone)));
        _waitingSince = mustWait && status.IsWaiting ? _waitingSince ?? _point : null;
        if (mustWait == status.IsWaiting)
        {
            return "";
        }

        await server.Control(sql => $"set global {sql.SemiSyncPrimary} = {(mustWait ? 1 : 0)}", cancel);
        if (view.Record.Needed == 0)
        {
            server.Log(mustWait ? "semi-synchronous replication is on again, so commits wait for a replica"
                : isAdopting ? "commits do not wait for a replica until the first one has restarted"
                : "commits no longer wait for a replica, because no replica is connected and the resource parameter when_alone is go-on. A failover could lose the commits made from now on");
            return "";
        }

        var warning = $"{status.Dialect.SemiSyncPrimary} was set to 0 outside the cluster, so commits did not wait for a replica. The cluster is setting it back to 1";
        server.Log(warning);
        return warning;
    }

    private bool IsWithin(TimeSpan time) => _promotedAt is { } at && server.Time.GetElapsedTime(at) < time;

    private async Task<string> UpdateSyncStandbys(SyncStandbyView view, CancellationToken cancel)
    {
        var record = view.Record;
        if (view.HasCopy)
        {
            await TriggerAck(cancel);
        }

        switch (SyncStandbyMachine.Next(view))
        {
            case SyncStandbyStep.Commit commit:
                var error = await server.Facts.CommitRecord(record, commit.Record, cancel);
                if (error.Length == 0)
                {
                    server.Log($"the primary now has these synchronous replicas: {PromotionChecks.Names(commit.Record.SyncStandbys)}");
                }

                return error.Length > 0 ? $"the new list of synchronous replicas could not be recorded in the CIB. The cluster will retry. Cause: {error}" : "";
            case SyncStandbyStep.NewPoint point:
                await PublishPoint(record, point.Number, cancel);
                return "";
            case SyncStandbyStep.Idle rest:
                await ReleaseStuckCommit(view, cancel);
                return rest.Note;
            default:
                return "";
        }
    }

    // Publishes a new sync point: a numbered binlog position that replicas report when they reach it. The position is
    // queried afresh, so that it includes everything that any replica had received when the point was requested.
    private async Task<ulong?> PublishPoint(SyncRecord record, long point, CancellationToken cancel)
    {
        if (await server.QueryStatus(cancel) is not { } now)
        {
            return null;
        }

        var name = new WalPosition(record.Reached.Timeline, (ulong)point);
        var text = string.Create(CultureInfo.InvariantCulture, $"{name} {now.Number}");
        if ((await server.Facts.Publish(ReplicaAttribute.PointName, text, cancel)).Length > 0)
        {
            return null;
        }

        _point = point;
        return now.Number;
    }

    // Releases a commit that is stuck waiting for a semi-sync acknowledgment. A dummy write cannot help once two commit
    // groups are waiting, because nothing more reaches the binlog. Instead, the commit is released when a synchronous
    // standby reports in its node attribute that it has the whole binlog.
    private async Task ReleaseStuckCommit(SyncStandbyView view, CancellationToken cancel)
    {
        var voters = view.Others
            .Where(one => one is { IsFollowing: true, NotAckingSince: null } && view.Record.SyncStandbys.Contains(
                one.Node))
            .ToList();
        if (_pushing.IsCompleted || voters.Count == 0 || server.LastStatus?.Dialect.StuckCommitSql is not { } text
            || await server.QueryColumn(text, cancel) is not [var release, ..])
        {
            return;
        }

        if (_stuck is not { } stuck || stuck.Release != release
            || (await server.QueryStatus(cancel))?.Number != stuck.Number)
        {
            _stuck = await PublishPoint(view.Record, _point + 1, cancel) is { } number
                ? (release, _point, number) : null;
        }
        else if (voters.Find(one => one.ReachedPoint >= stuck.Point) is { } voter)
        {
            server.Log($"letting a waiting commit complete, because the ha daemon on {voter.Node} reports that its replica has the transaction, "
                + "although no semi-sync acknowledgment arrived. The commit is safely replicated");
            await server.Execute(release, cancel);
        }
    }

    // Issues a dummy write if a commit is waiting for a semi-sync acknowledgment. A replica never acknowledges what it
    // received before semi-sync was enabled, so on an idle primary such a commit would wait forever. The acknowledgment
    // of the dummy write also covers all earlier transactions.
    private async Task TriggerAck(CancellationToken cancel)
    {
        if (!_pushing.IsCompleted || server.Time.GetElapsedTime(_pushedAt) < s_pushInterval)
        {
            return;
        }

        _pushedAt = server.Time.GetTimestamp();
        if (await server.QueryColumn(
            "select id from information_schema.processlist where state like 'Waiting for semi-sync ACK%' and time >= 1", cancel) is { Count: > 0 })
        {
            _pushing = Task.Run(DummyWrite, CancellationToken.None);
        }
    }

    // Uses a separate connection, because the dummy write blocks for an acknowledgment like any other commit.
    private async Task DummyWrite()
    {
        try
        {
            using var session = await MariadbSession.Open(server.Settings, server.Account);

            // The agent's account can write to a demoted MariaDB server. A later demotion closes this connection.
            if (await session.QueryColumn("select 1 from dual where not @@global.read_only", CancellationToken.None) is [_])
            {
                // An earlier dummy write may itself be waiting, and then still holds the lock on its table's name.
                await session.Execute(
                    FormattableString.Invariant($"drop table if exists mysql.ha_nothing_{session.Id}"), s_pushTimeout, CancellationToken.None);
            }
        }
        catch (Exception e) when (MariadbServer.IsExpected(e))
        {
            // A later reconcile pass retries the write.
        }
    }

    private SyncStandbyView ViewOf(SyncRecord record)
    {
        var (cluster, era) = (server.Facts.Cluster, record.Reached.Timeline);
        var replicas = cluster.Nodes.Concat(record.SyncStandbys).Distinct(StringComparer.Ordinal).Where(
            node => node != cluster.Self)
            .Select(
                node => (Node: node, Word: ReplicaAttribute.Parse(server.Facts.Published(node, ReplicaAttribute.Name))))
            .ToList();
        long NumberOf(WalPosition? point) => point is { } one && one.Timeline == era ? (long)one.Lsn : 0;

        // After a daemon restart, continue numbering the sync points (published binlog positions) from the highest one
        // that a replica has reached.
        _point = Math.Max(_point, replicas.Select(one => NumberOf(one.Word?.ReachedPoint)).DefaultIfEmpty().Max());
        foreach (var (node, word) in replicas)
        {
            if (!cluster.IsOff(node) && word?.NotAckingSerial != record.Serial)
            {
                _notAckingSince.Remove(node);
            }
            else
            {
                _notAckingSince.TryAdd(node, _point);
            }
        }

        var view = new SyncStandbyView(
            cluster.Self, record, _point,
            replicas.Select(one => new MariadbReplicaView(
                one.Node,
                one.Word is { IsFollowing: true } && cluster.Members.Contains(one.Node)
                    && !server.Facts.IsMarked(one.Node, DatabaseNames.NoSync)
                    && !server.Facts.SlowsCommits(one.Node, server.Settings.ContinuesWithoutReplicas),
                _notAckingSince.TryGetValue(one.Node, out var since) ? since : null, NumberOf(one.Word?.ReachedPoint),
                    NumberOf(one.Word?.RequiredPoint)))
                .ToValueList());
        _hadCopyAt = view.HasCopy ? server.Time.GetTimestamp() : _hadCopyAt;
        return view with
        {
            MayRunAlone = server.Settings.ContinuesWithoutReplicas && server.Time.GetElapsedTime(
                _hadCopyAt) > s_aloneAfter,
        };
    }
}
