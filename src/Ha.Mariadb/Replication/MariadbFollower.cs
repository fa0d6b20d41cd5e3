using System.Globalization;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Mariadb.Data;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Replication;

/// <summary>Makes the local server a replica of the current primary, keeps it replicating, and publishes whether it
/// acknowledges commits.</summary>
internal sealed class MariadbFollower(MariadbServer server, RelayLogRecovery relayLog)
{
    // The server process is found by its working directory. On a busy host, a new process can take seconds to change
    // into the data directory.
    private static readonly TimeSpan s_appearTimeout = TimeSpan.FromSeconds(10);
    // A replication failure that lasts this long is not expected to clear by itself.
    private static readonly TimeSpan s_divergedAfter = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_applyTimeout = TimeSpan.FromSeconds(2);

    // InnoDB's errors for a redo log that it cannot apply, and the server's for a binlog that it cannot read.
    private static readonly string[] s_damage =
        ["Data structure corruption", "No valid checkpoint", "Missing FILE_CHECKPOINT", "bad magic number"];

    private readonly StallTimer _unapplied = new(server.Time);
    private long _healthyAt;
    private bool _truncatesBinlog;
    private string _followed = "";
    private long? _notAckingSerial;
    private bool _isFollowing;
    private WalPosition _reachedPoint;
    private WalPosition _requiredPoint;

    /// <summary>Detects transactions that were written directly on this replica.</summary>
    public ErrantTransactions Errant { get; } = new(server);

    /// <summary>The reason why the server does not replicate; empty if none is known.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Set if the data cannot replicate from the primary.</summary>
    public Divergence? Divergence { get; private set; }

    /// <summary>True if another node was promoted and the server does not replicate from it yet.</summary>
    public bool NeedsRepoint => server.Facts.Record is { } record && record.Primary != server.Facts.Cluster.Self
        && !server.MustStayDetached && _followed.Length > 0 && _followed != record.PromotionId && Error.Length == 0;

    /// <summary>Resets the timers and findings. Called after a start, a demotion or a copy.</summary>
    public void Reset()
    {
        (_healthyAt, _truncatesBinlog, _followed, Error, Divergence) = (server.Time.GetTimestamp(), false, "", "", null);
        Errant.Reset();
        if (!server.Process.IsAlive())
        {
            server.DataDirectory.Forget();
        }
    }

    /// <summary>True if the server receives the binlog of the current primary.</summary>
    public bool IsReplicating(MariadbStatus status) =>
        status.Source is { IsConnected: true } && server.Facts.Record is { } record && _followed == record.PromotionId
        && IsPointed(record, status);

    /// <summary>Returns the divergence of a replica that has exited during its start. Crash recovery must remove
    /// unacknowledged transactions from the binlog, and MariaDB exits if a non-transactional statement follows them, or
    /// if one of its logs is damaged.</summary>
    /// <param name="lastError">The errors in the log of a server that has exited.</param>
    public Divergence? DivergenceWhileDown(string lastError) => Divergence ??= !_truncatesBinlog ? null
        : lastError.Contains("Cannot truncate the binary log", StringComparison.Ordinal)
            ? new Divergence("crash recovery cannot remove the unacknowledged transactions from the binlog")
        : s_damage.Any(text => lastError.Contains(text, StringComparison.Ordinal))
            ? new Divergence($"the server cannot recover from its log ({lastError})") : null;

    /// <summary>Starts the server. Returns an error message, or empty on success.</summary>
    public async Task<string> Launch(CancellationToken cancel)
    {
        if (await server.Programs.CheckInstalled(cancel) is { Length: > 0 } missing)
        {
            return missing;
        }

        if (await server.External.PrepareLaunch(cancel) is { Length: > 0 } mismatch)
        {
            return mismatch;
        }

        // A server that may continue as the primary must keep its whole binlog.
        var (record, self) = (server.Facts.Record, server.Facts.Cluster.Self);
        _truncatesBinlog = record is not null && record.Primary != self && server.Facts.AcceptedLoss?.Node != self
            && UncheckedNodes.PositionOf(server.Facts.Option(DatabaseNames.Unchecked), self) is null;
        server.ClearStatus();
        server.GuardedAt = null;
        await server.Programs.Dialect.CopyFor(server).CleanUp(cancel);
        server.Process.RemoveStaleSocket(server.Settings.Socket);
        var error = await server.Programs.Start(!_truncatesBinlog, record?.Reached.Timeline ?? 0, cancel);
        if (error.Length == 0 && !await server.WaitForProcess(s_appearTimeout))
        {
            return $"the server exited during startup: {server.DataDirectory.ReadLastError(server.Programs.ErrorLog)}";
        }

        (_followed, _notAckingSerial, _isFollowing) = ("", server.Facts.Record?.Serial ?? 0, false);
        _requiredPoint = server.IsComplete ? _requiredPoint : ReplicaAttribute.Unreachable;
        return error;
    }

    /// <summary>Runs one reconcile pass for a running replica.</summary>
    public async Task Follow(MariadbStatus status, CancellationToken cancel)
    {
        if (status is { IsQuiesced: true, IsWaiting: true })
        {
            await server.Control(sql => $"set global {sql.SemiSyncPrimary} = 0", cancel);
        }

        // A promotion candidate can fetch only the transactions that this server has applied.
        if (_unapplied.Add(server.MustStayDetached && status.Number > status.AppliedNumber, status.AppliedNumber)
            > MariadbServer.LockGrace)
        {
            await server.DisconnectBlockingClients(cancel);
        }

        if (server.Facts.Record is not { } record || record.Primary == server.Facts.Cluster.Self
            || server.MustStayDetached)
        {
            _healthyAt = server.Time.GetTimestamp();
            return;
        }

        if (server.DataDirectory.Marker is not { } marker)
        {
            // The data replicated from the primary before the cluster managed it. Its relay log has another name.
            server.DataDirectory.Write(new MariadbMarker(record.SystemId, Era: 0, Run: "", Gtid: ""));
            Error = await server.Control(sql => $"stop {sql.Replica}; reset {sql.Replica} all", cancel);
            return;
        }

        Recognize(record, marker, status);
        await (_followed == record.PromotionId && IsPointed(record, status)
            ? Maintain(record, marker, status, cancel) : Repoint(record, marker, status, cancel));
    }

    /// <summary>Publishes whether the server replicates and acknowledges, without changing it.</summary>
    /// <param name="status">Null if the server is not running.</param>
    public async Task Watch(MariadbStatus? status, CancellationToken cancel)
    {
        if (server.Facts.Record is not { } record || record.Primary == server.Facts.Cluster.Self)
        {
            return;
        }

        if (status is not null && server.DataDirectory.Marker is { } marker)
        {
            Recognize(record, marker, status);
        }

        _isFollowing = status is { MayAcknowledge: true } && IsReplicating(status);
        await PublishState(cancel);
    }

    /// <summary>Publishes that a silent server does not replicate, if its disk is full and the primary may go on
    /// without it.</summary>
    /// <remarks>The I/O thread waits for space with a lock that the status query needs. It stays connected, so the
    /// primary's commits would wait for it.</remarks>
    public async Task ReportFullDisk(CancellationToken cancel)
    {
        if (server.Settings.ContinuesWithoutReplicas && server.Disk().IsFull
            && server.Facts.Record is { } record && record.Primary != server.Facts.Cluster.Self)
        {
            _isFollowing = false;
            await PublishState(cancel);
        }
    }

    /// <summary>Stops receiving, and publishes that this node acknowledges no commits. MySQL would otherwise keep
    /// acknowledging, although its diverged data makes it ineligible for promotion.</summary>
    public async Task Hold(CancellationToken cancel)
    {
        if (server.Facts.Record is not { } record || record.Primary == server.Facts.Cluster.Self
            || (server.Process.IsAlive() && server.LastStatus?.Source is { Receiving: not "No" }
                && (await server.StopReceiving(cancel)).Length > 0))
        {
            return;
        }

        (_isFollowing, _followed) = (false, "");
        _notAckingSerial = record.SyncStandbys.Contains(server.Facts.Cluster.Self) ? record.Serial : _notAckingSerial
            ?? 0;
        await PublishState(cancel);
    }

    /// <summary>Removes errant transactions that changed no data, by restarting the binlog at the applied position.
    /// Returns an error message, or empty on success.</summary>
    public async Task<string> DropHarmlessTransactions(CancellationToken cancel)
    {
        await Hold(cancel);
        var error = await server.StopApplying(cancel);
        if (error.Length > 0 || await server.QueryStatus(cancel) is not { } status || !Errant.IsHarmless(status))
        {
            return error.Length > 0 ? error : "the cluster could not confirm that the statements are still harmless (the replica did not respond, or its binlog has changed). It will check again";
        }

        // The next errant transaction can get the same GTID, so the result of the examination must not outlive these.
        Errant.Reset();
        error = await server.Control(sql => sql.InitCopySql(GtidText.MergeAll(status.Applied, "")), cancel);
        await server.QueryStatus(cancel);
        return error;
    }

    private bool IsEligible => !server.Facts.IsMarked(server.Facts.Cluster.Self, DatabaseNames.NoSync);

    private bool IsPointed(SyncRecord record, MariadbStatus status) =>
        status.Source?.Host == server.Facts.Cluster.AddressOf(record.Primary);

    // Finds out whether the daemon was restarted, and the server kept replicating from the right primary meanwhile.
    private void Recognize(SyncRecord record, MariadbMarker marker, MariadbStatus status)
    {
        if (_followed.Length == 0 && IsPointed(record, status) && status.Source!.IsConnected
            && marker.Era == record.Reached.Timeline && marker.Run == server.RunId)
        {
            _followed = record.PromotionId;
            _notAckingSerial = status.MayAcknowledge ? null : record.Serial;
        }
    }

    // Points the server at a new primary, after it has applied everything that it received from the previous one.
    private async Task Repoint(
        SyncRecord record, MariadbMarker marker, MariadbStatus status, CancellationToken cancel)
    {
        var (era, self) = (record.Reached.Timeline, server.Facts.Cluster.Self);
        var own = new WalPosition(marker.Era, status.Number);
        var isBeginning = SyncStandbyMachine.IsPrefix(record, own) || HasReconnected(record, marker, status);
        if (!isBeginning && marker.Era >= era - 1)
        {
            Divergence = new Divergence(
                $"the server has transactions up to GTID sequence number {status.Number}, but {record.Primary} was promoted at sequence number {record.Reached.Lsn}, so the two servers have diverged");
            return;
        }

        if (status.Sets is { } sets)
        {
            if (server.Lineage.LineageOf(record) is not { } lineage)
            {
                return;
            }

            if (LineageChecks.Foreign(sets, lineage) is { IsEmpty: false } foreign)
            {
                Divergence = new Divergence($"the server has transactions that {record.Primary} never had (GTIDs {foreign.Text})");
                return;
            }

            server.DataDirectory.Write(lineage);
        }

        Error = await server.StopReceiving(cancel);
        status = server.LastStatus ?? status;
        if (Error.Length == 0 && status.Source?.Applying == "Yes")
        {
            Error = await server.WaitUntilApplied(s_applyTimeout, cancel);
        }

        if (Error.Length > 0)
        {
            // The new primary would otherwise count on this replica, and not report that its commits are blocked.
            _isFollowing = false;
            await PublishState(cancel);
            return;
        }

        // Repointing discards transactions that were received but cannot be applied. The primary still has them.
        var isComplete = server.IsComplete && (marker.Run == MariadbMarker.Clean
            || status.Source is { Applying: "Yes" } || relayLog.HasAppliedAll(status));
        var mayAcknowledge = isBeginning && IsEligible && SyncStandbyMachine.MayAcknowledge(
            record, self, isComplete, _notAckingSerial);
        _notAckingSerial = mayAcknowledge ? null : record.Serial;
        if (!mayAcknowledge)
        {
            _requiredPoint = NextPoint(record);
        }

        _isFollowing = true;
        await PublishState(cancel);
        server.DataDirectory.Write(new MariadbMarker(marker.Identity, isBeginning ? era : marker.Era, isComplete ? server.RunId : "", ""));
        Error = await server.StopApplying(cancel);

        // The position must be read while nothing is being applied.
        status = status.Source is null ? status : await server.QueryStatus(cancel) ?? status;
        Error = Error.Length > 0 ? Error : await server.Control(
            sql => $"{sql.ChangeSourceSql(server.Authority.Next(status), server.Facts.Cluster.AddressOf(record.Primary), status)}; set global {sql.SemiSyncPrimary} = 0; "
            + $"set global server_id = {MariadbPrograms.ReplicaIdOf(self, era)}; "
            + $"set global {sql.SemiSyncReplica} = {(mayAcknowledge ? 1 : 0)}; {server.StartSql(sql)}", cancel);
        if (Error.Length == 0)
        {
            server.Log($"replicating from {record.Primary}{(mayAcknowledge ? "" : ", asynchronously until the cluster makes this node a semi-synchronous replica")}");
            (_followed, _healthyAt) = (record.PromotionId, server.Time.GetTimestamp());
        }
    }

    // If the same node was promoted again, the server may have reconnected by itself and received new transactions. The
    // primary has then accepted its position.
    private bool HasReconnected(SyncRecord record, MariadbMarker marker, MariadbStatus status) =>
        marker.Era == record.Reached.Timeline - 1 && IsPointed(record, status) && server.Facts.UncheckedAfter is null
        && status.Source is { IsConnected: true, Received: { Length: > 0 } received }
        && (status.Sets is not null || GtidText.Parts(received).Exists(gtid => gtid.Domain == 0
            && gtid.Server == MariadbPrograms.PrimaryIdOf(record.Primary) && gtid.Number == status.Number));

    private Task<string> SetAcknowledging(bool isOn, CancellationToken cancel) => server.Control(
        sql => $"stop {sql.Replica} io_thread; set global {sql.SemiSyncReplica} = {(isOn ? 1 : 0)}; start {sql.Replica} io_thread", cancel);

    private async Task Maintain(
        SyncRecord record, MariadbMarker marker, MariadbStatus status, CancellationToken cancel)
    {
        if (server.Lineage.LineageOf(record) is { } lineage)
        {
            server.DataDirectory.Write(lineage);
        }

        _isFollowing = status.Source is { IsConnected: true };
        if (!_isFollowing)
        {
            await HandleBrokenReplication(record, marker, status, cancel);
            return;
        }

        _healthyAt = server.Time.GetTimestamp();
        Error = status.Source!.IsPaused
            ? $"the SQL thread was stopped, but not by the cluster. To resume it, run 'start {status.Dialect.Replica} sql_thread' on the server" : "";
        if (status.Source.IsPaused)
        {
            // Changing whether the server acknowledges restarts the I/O thread, which would discard the relay log.
            await PublishState(cancel);
            return;
        }

        if (PointOf(server.Facts, record) is { } point && status.Number >= point.Number)
        {
            _reachedPoint = point.Name;
        }

        if (_reachedPoint >= _requiredPoint && (marker.Run != server.RunId || marker.Era != record.Reached.Timeline))
        {
            // The replica has reached the binlog position (sync point) that it asked the primary to publish. It
            // therefore again has every row that it acknowledged before its server exited.
            server.DataDirectory.Write(marker with { Run = server.RunId, Era = record.Reached.Timeline });
        }

        var isSyncStandby = record.SyncStandbys.Contains(server.Facts.Cluster.Self);
        if (!status.MayAcknowledge && _notAckingSerial is not null && IsEligible
            && SyncStandbyMachine.MayAcknowledge(
                record, server.Facts.Cluster.Self, server.IsComplete, _notAckingSerial))
        {
            // Publish the change before enabling acknowledgments. The SQL thread must keep running while the I/O thread
            // restarts, or the server would discard its relay log.
            _notAckingSerial = null;
            await PublishState(cancel);
            Error = await SetAcknowledging(isOn: true, cancel);
            return;
        }

        if (status.MayAcknowledge && !(isSyncStandby && IsEligible))
        {
            Error = await SetAcknowledging(isOn: false, cancel);
        }
        else if (!status.MayAcknowledge)
        {
            _notAckingSerial = isSyncStandby ? record.Serial : _notAckingSerial ?? record.Serial;
        }

        await PublishState(cancel);
    }

    // Handles a replica that is not replicating. The cause may be transient, may need an administrator, or may be data
    // that has diverged from the primary.
    private async Task HandleBrokenReplication(
        SyncRecord record, MariadbMarker marker, MariadbStatus status, CancellationToken cancel)
    {
        await PublishState(cancel);
        var isUp = server.Facts.PrimaryAt(record.Primary) is not null
            && server.Facts.Cluster.Members.Contains(record.Primary);
        if (!isUp || server.DiskWarning().Length > 0 || status.Source is not { } source)
        {
            _healthyAt = server.Time.GetTimestamp();
            return;
        }

        var (cannotReceive, cannotApply) = (source.HasNoPosition || source.HasSameUuid, source.ApplyError.Number != 0);
        Error = cannotApply ? $"the server cannot apply a transaction from the primary ({source.ApplyError.Text})"
            : source.ReceiveError.Number != 0 ? $"the server cannot receive from the primary ({source.ReceiveError.Text})" : Error;
        if (server.Time.GetElapsedTime(_healthyAt) < s_divergedAfter)
        {
            return;
        }

        if (cannotReceive || cannotApply)
        {
            Divergence = new Divergence(Error);
            return;
        }

        // There is no fatal error. Replication was stopped manually, ran out of retries, or has an outdated password.
        _healthyAt = server.Time.GetTimestamp();
        var triesAuthority = server.Authority.MayHelp(source);
        if (source.Receiving == "No" || source.IsDenied || triesAuthority)
        {
            server.Log(triesAuthority ? "reconnecting with the current tls_ca, because the TLS connection has failed"
                : source.IsDenied ? "reconnecting with the current replication_password, because the primary rejected the login"
                : "restarting replication, because the I/O thread was stopped. To keep replication stopped, first enter maintenance mode with 'ha pause', or stop only the SQL thread");
            await Repoint(record, marker, status, cancel);
        }
    }

    private Task<string> PublishState(CancellationToken cancel) =>
        server.Facts.Publish(
            ReplicaAttribute.Name,
            new ReplicaAttribute(_notAckingSerial, _isFollowing, _reachedPoint, _requiredPoint).Text, cancel);

    // Returns the ID of a sync point (a numbered binlog position) that the primary will publish only after this replica
    // has asked for it. One number is skipped, because the primary may already be creating the next point.
    private WalPosition NextPoint(SyncRecord record) =>
        new(record.Reached.Timeline, (PointOf(server.Facts, record)?.Name.Lsn ?? 0) + 2);

    private static (WalPosition Name, ulong Number)? PointOf(InstanceFacts facts, SyncRecord record) =>
        facts.Published(record.Primary, ReplicaAttribute.PointName)?.Split(' ') is [var name, var numberText]
            && WalPosition.TryParse(name, out var point) && point.Timeline == record.Reached.Timeline
            && ulong.TryParse(numberText, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                ? (point, number) : null;
}
