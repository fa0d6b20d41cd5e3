using System.Globalization;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>Makes the local server a replica of the current primary, keeps it replicating, and publishes whether it
/// acknowledges commits.</summary>
internal sealed class MariadbFollower(MariadbServer server)
{
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(5);

    // How long a former primary delays its restart, to give a replica time to be promoted instead.
    private static readonly TimeSpan s_successorTimeout = TimeSpan.FromSeconds(5);

    // The server process is found by its working directory. On a busy host, a new process can take seconds to change
    // into the data directory.
    private static readonly TimeSpan s_appearTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(5);

    // A replication failure that lasts this long is not expected to clear by itself.
    private static readonly TimeSpan s_divergedAfter = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_applyTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_endTimeout = TimeSpan.FromSeconds(30);

    private long _begunAt;
    private long _failedAt;
    private long _healthyAt;
    private bool _isDiverged;
    private bool _wasStarted;
    private string _divergedReason = "";
    private string _error = "";
    private string _followed = "";
    private long? _notAckingSerial;
    private bool _isFollowing;
    private WalPosition _reachedPoint;
    private WalPosition _requiredPoint;

    /// <summary>Resets the timers and the detected divergence. Called after a start or a demotion.</summary>
    public void Reset() => (_begunAt, _healthyAt, _failedAt, _isDiverged, _wasStarted, _followed) =
        (server.Time.GetTimestamp(), server.Time.GetTimestamp(), 0, false, false, "");

    /// <summary>The reason why the server cannot replicate, or a warning such as a nearly full disk. Empty if there is
    /// no problem.</summary>
    public string Error => _error.Length > 0 ? _error : server.DataDirectory.DiskWarning();

    /// <summary>True if another node was promoted and the server does not replicate from it yet.</summary>
    public bool NeedsRepoint => server.Facts.Record is { } record && record.Primary != server.Facts.Cluster.Self
        && !server.MustStayDetached && _followed.Length > 0 && _followed != PromotionIdOf(record);

    /// <summary>Returns the next step toward running as a replica (start, wait, copy or refuse), without performing
    /// it.</summary>
    public MariadbJoinStep NextJoinStep()
    {
        var (record, marker) = (server.Facts.Record, server.DataDirectory.Marker);
        return MariadbJoinMachine.Next(new MariadbJoinView(
            server.Facts.Cluster.Self, record, server.DataDirectory.Kind, marker?.Identity ?? 0,
            IsPrimaryUp: record is not null && server.Facts.PrimaryAt(record.Primary) is not null, _isDiverged,
            server.Facts.HasSuccessors && server.Time.GetElapsedTime(_begunAt) < s_successorTimeout));
    }

    /// <summary>Runs one reconcile pass for a server that is not running: starts it, or first copies the primary's
    /// data.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> Step(CancellationToken cancel)
    {
        if (_failedAt != 0 && server.Time.GetElapsedTime(_failedAt) < s_retryInterval)
        {
            return _error;
        }

        var step = _wasStarted && DetectTruncateFailure() ? MariadbJoinStep.Wait : NextJoinStep();
        _wasStarted = step == MariadbJoinStep.StartToFollow;
        _error = step switch
        {
            MariadbJoinStep.StartWhole => await Start(keepsBinlog: true, cancel),
            MariadbJoinStep.StartToFollow => await Start(keepsBinlog: false, cancel),
            MariadbJoinStep.Clone => await Clone(cancel),
            MariadbJoinStep.Wait => "waits for a primary",
            _ => ForeignDataError,
        };
        _failedAt = _error.Length > 0 && step != MariadbJoinStep.Wait ? server.Time.GetTimestamp() : 0;
        return _error;
    }

    /// <summary>Runs one reconcile pass for a running replica.</summary>
    /// <returns>True if the server was stopped because it cannot replicate with its current data.</returns>
    public async Task<bool> Follow(MariadbStatus status, CancellationToken cancel)
    {
        var (record, marker) = (server.Facts.Record, server.DataDirectory.Marker);
        if (marker?.Run == MariadbMarker.Copy)
        {
            await BeginCopy(marker, cancel);
            return false;
        }

        if (record is null || record.Primary == server.Facts.Cluster.Self || server.MustStayDetached)
        {
            _healthyAt = server.Time.GetTimestamp();
            return false;
        }

        var step = NextJoinStep();
        if (step is MariadbJoinStep.Refuse or MariadbJoinStep.Clone or MariadbJoinStep.Wait)
        {
            _error = step == MariadbJoinStep.Refuse ? ForeignDataError : "waits for a primary, to have a copy of its data";
            return step == MariadbJoinStep.Clone && await GiveUp(_isDiverged ? _divergedReason : "its data is none of this cluster's");
        }

        if (_followed != PromotionIdOf(record))
        {
            var host = server.Facts.Cluster.AddressOf(record.Primary);
            if (_followed.Length > 0 || status.Source is not { IsRunning: true } || status.Source.Host != host
                || marker!.Era != record.Reached.Timeline || marker.Run != server.RunId)
            {
                return await Repoint(record, marker!, status, cancel);
            }

            // The daemon was restarted, and the server kept replicating from the right primary meanwhile.
            _followed = PromotionIdOf(record);
            _notAckingSerial = status.MayAcknowledge ? null : record.Serial;
        }

        return await Maintain(record, marker!, status, cancel);
    }

    /// <summary>Checks whether the server exited at startup because it could not truncate its binlog. Crash recovery
    /// must remove unacknowledged transactions from the binlog, and MariaDB cannot do so if a non-transactional
    /// statement follows them.</summary>
    /// <returns>True if that is the cause. The data then counts as diverged and must be replaced by a fresh
    /// copy.</returns>
    public bool DetectTruncateFailure()
    {
        if (NextJoinStep() != MariadbJoinStep.StartToFollow
            || !server.DataDirectory.ReadLastError().Contains("Cannot truncate the binary log", StringComparison.Ordinal))
        {
            return false;
        }

        _isDiverged = true;
        _error = _divergedReason = "it cannot take back what it never acknowledged";
        server.Log($"cannot follow the primary with its data: {_divergedReason}");
        return true;
    }

    /// <summary>Publishes that this node acknowledges no commits, because its server is not running or is about to be
    /// stopped.</summary>
    public async Task PublishNotAcking(CancellationToken cancel)
    {
        if (server.Facts.Record is { } record && record.Primary != server.Facts.Cluster.Self)
        {
            _isFollowing = false;
            _notAckingSerial = record.SyncStandbys.Contains(
                server.Facts.Cluster.Self) ? record.Serial : _notAckingSerial ?? 0;
            await PublishState(cancel);
        }
    }

    private string ForeignDataError => "its data is another database's than the cluster's; "
        + $"keep what you need of it, then empty {server.Settings.Data}: it is copied";

    private static string PromotionIdOf(SyncRecord record) =>
        string.Create(CultureInfo.InvariantCulture, $"{record.Primary} {record.Reached.Timeline}");

    private async Task<string> Start(bool keepsBinlog, CancellationToken cancel)
    {
        if (await server.Programs.CheckInstalled(cancel) is { Length: > 0 } missing)
        {
            return missing;
        }

        server.ClearStatus();
        await server.Programs.Dialect.CopyFor(server).CleanUp(cancel);
        var era = server.Facts.Record?.Reached.Timeline ?? 0;
        var error = await server.Programs.Start(keepsBinlog, era, cancel);
        var began = server.Time.GetTimestamp();
        while (error.Length == 0 && !server.Process.Find())
        {
            if (server.Time.GetElapsedTime(began) > s_appearTimeout)
            {
                return $"the server ended as it started: {server.DataDirectory.ReadLastError()}";
            }

            await Task.Delay(s_pollInterval, server.Time, CancellationToken.None);
        }

        (_followed, _notAckingSerial, _isFollowing) = ("", server.Facts.Record?.Serial ?? 0, false);
        _requiredPoint = server.IsComplete ? _requiredPoint : ReplicaAttribute.Unreachable;
        return error;
    }

    private async Task<string> Clone(CancellationToken cancel)
    {
        if (!server.Settings.AutoClone && server.DataDirectory.Kind == DataKind.Marked)
        {
            return $"its data cannot follow the primary; empty {server.Settings.Data} to have it copied (rejoin = none)";
        }

        await PublishNotAcking(cancel);
        var record = server.Facts.Record!;
        server.Log($"takes a fresh copy of {record.Primary}");
        var error = await TakeCopy(record, cancel);
        if (error.Length > 0)
        {
            server.Log(error);
            return error;
        }

        (_isDiverged, _divergedReason) = (false, "");
        return await Start(keepsBinlog: false, cancel);
    }

    // Takes a fresh copy of the primary and replaces the local data with it.
    private async Task<string> TakeCopy(SyncRecord record, CancellationToken cancel)
    {
        var programs = server.Programs;
        var missing = await programs.CheckInstalled(cancel);
        missing = missing.Length > 0 ? missing
            : programs.Dialect.CheckCopySupport(await programs.ConfiguredOptions(cancel));
        if (missing.Length > 0)
        {
            return missing;
        }

        try
        {
            MariadbMarker? marker = null;
            if (!server.DataDirectory.HasCopy)
            {
                server.Account.CreateDirectory(server.Settings.Data, (UnixFileMode)0b111_000_000);
                var (position, error) = await programs.Dialect.CopyFor(server)
                    .Fetch(record, server.DataDirectory.BeginCopy(), cancel);
                if (error.Length > 0)
                {
                    return error;
                }

                // The copy belongs to this era (promotion number) only if no other promotion happened while it was
                // being taken.
                var era = server.Facts.Record is { } now && PromotionIdOf(now) == PromotionIdOf(
                    record) ? record.Reached.Timeline : 0;
                marker = new MariadbMarker(record.SystemId, era, MariadbMarker.Copy, position);
            }

            await server.Account.ImpersonateAsync(() => server.DataDirectory.PutInPlace(marker));
            return "";
        }
        catch (Exception e) when (MariadbCopy.IsExpected(e))
        {
            return SafeText.Of($"no copy of {record.Primary}: {e.Message}");
        }
    }

    // Starts the binlog of a fresh copy at the position that the primary had when it was copied.
    private async Task BeginCopy(MariadbMarker marker, CancellationToken cancel)
    {
        _error = await server.Execute(sql => sql.InitCopySql(marker.Gtid), cancel);
        if (_error.Length == 0)
        {
            server.DataDirectory.Write(marker with { Run = MariadbMarker.Clean });
        }
    }

    // Points the server at a new primary, after it has applied everything that it received from the previous one.
    private async Task<bool> Repoint(
        SyncRecord record, MariadbMarker marker, MariadbStatus status, CancellationToken cancel)
    {
        var (era, self) = (record.Reached.Timeline, server.Facts.Cluster.Self);
        var own = new WalPosition(marker.Era, status.Number);
        var isBeginning = SyncStandbyMachine.IsPrefix(record, own);
        if (!isBeginning && marker.Era >= era - 1)
        {
            _isDiverged = true;
            return await GiveUp($"it has transactions up to {status.Number} that {record.Primary}, promoted at {record.Reached.Lsn}, never had");
        }

        if (status.Sets is { } sets)
        {
            if (server.Lineage.LineageOf(record) is not { } lineage)
            {
                return false;
            }

            if (LineageChecks.Foreign(sets, lineage) is { IsEmpty: false } foreign)
            {
                return await StopDiverged($"it has transactions that {record.Primary} never had: {foreign.Text}", cancel);
            }

            server.DataDirectory.Write(lineage);
        }

        _error = await server.StopReceiving(cancel);
        if (_error.Length == 0 && status.Source?.Applying == "Yes")
        {
            _error = await server.WaitUntilApplied(s_applyTimeout, cancel);
        }

        if (_error.Length > 0)
        {
            return false;
        }

        // Repointing discards transactions that were received but cannot be applied. The primary still has them.
        var isComplete = server.IsComplete && (marker.Run == MariadbMarker.Clean || status.Source is { Applying: "Yes" });
        var mayAcknowledge = isBeginning && SyncStandbyMachine.MayAcknowledge(
            record, self, isComplete, _notAckingSerial);
        _notAckingSerial = mayAcknowledge ? null : record.Serial;
        if (!mayAcknowledge)
        {
            _requiredPoint = NextPoint(record);
        }

        _isFollowing = true;
        await PublishState(cancel);
        server.DataDirectory.Write(new MariadbMarker(marker.Identity, isBeginning ? era : marker.Era, isComplete ? server.RunId : "", ""));
        _error = await server.StopApplying(cancel);
        _error = _error.Length > 0 ? _error : await server.Execute(
            sql => $"{sql.ChangeSourceSql(server.Settings, server.Facts.Cluster.AddressOf(record.Primary), status)}; set global {sql.SemiSyncPrimary} = 0; "
            + $"set global server_id = {MariadbPrograms.ReplicaIdOf(self, era)}; "
            + $"set global {sql.SemiSyncReplica} = {(mayAcknowledge ? 1 : 0)}; start {sql.Replica}", cancel);
        if (_error.Length == 0)
        {
            server.Log($"follows {record.Primary}{(mayAcknowledge ? "" : ", and acknowledges nothing yet")}");
            (_followed, _healthyAt) = (PromotionIdOf(record), server.Time.GetTimestamp());
        }

        return false;
    }

    // Stops replication explicitly. MySQL would otherwise keep replicating and acknowledging commits, although its
    // diverged data makes it ineligible for promotion.
    private async Task<bool> StopDiverged(string why, CancellationToken cancel)
    {
        _error = await server.StopReceiving(cancel);
        if (_error.Length > 0)
        {
            return false;
        }

        _isDiverged = true;
        await PublishNotAcking(cancel);
        return await GiveUp(why);
    }

    private Task<string> SetAcknowledging(bool isOn, CancellationToken cancel) => server.Execute(
        sql => $"stop {sql.Replica} io_thread; set global {sql.SemiSyncReplica} = {(isOn ? 1 : 0)}; start {sql.Replica} io_thread", cancel);

    private async Task<bool> Maintain(
        SyncRecord record, MariadbMarker marker, MariadbStatus status, CancellationToken cancel)
    {
        if (server.Lineage.LineageOf(record) is { } lineage)
        {
            server.DataDirectory.Write(lineage);
        }

        if (server.Lineage.ErrantTransactionsError(status) is { Length: > 0 } errant)
        {
            return await StopDiverged(errant, cancel);
        }

        _isFollowing = status.Source is { IsRunning: true };
        if (!_isFollowing)
        {
            return await HandleBrokenReplication(record, marker, status, cancel);
        }

        (_healthyAt, _error) = (server.Time.GetTimestamp(), "");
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
        if (!status.MayAcknowledge && _notAckingSerial is not null
            && SyncStandbyMachine.MayAcknowledge(
                record, server.Facts.Cluster.Self, server.IsComplete, _notAckingSerial))
        {
            // Publish the change before enabling acknowledgments. The SQL thread must keep running while the I/O thread
            // restarts, or the server would discard its relay log.
            _notAckingSerial = null;
            await PublishState(cancel);
            _error = await SetAcknowledging(isOn: true, cancel);
            return false;
        }

        if (status.MayAcknowledge && !isSyncStandby)
        {
            _error = await SetAcknowledging(isOn: false, cancel);
        }
        else if (!status.MayAcknowledge)
        {
            _notAckingSerial = isSyncStandby ? record.Serial : _notAckingSerial ?? record.Serial;
        }

        await PublishState(cancel);
        return false;
    }

    // Handles a replica that is not replicating. The cause may be transient, may need an administrator, or may be data
    // that has diverged from the primary.
    private async Task<bool> HandleBrokenReplication(
        SyncRecord record, MariadbMarker marker, MariadbStatus status, CancellationToken cancel)
    {
        await PublishState(cancel);
        var isUp = server.Facts.PrimaryAt(record.Primary) is not null
            && server.Facts.Cluster.Members.Contains(record.Primary);
        if (!isUp || server.DataDirectory.DiskWarning().Length > 0)
        {
            // Do not discard the data: if the primary is lost, it may be the only remaining copy.
            _healthyAt = server.Time.GetTimestamp();
            return false;
        }

        if (status.Source is not { } source)
        {
            return await Repoint(record, marker, status, cancel);
        }

        var (cannotReceive, cannotApply) = (source.HasNoPosition, source.ApplyError.Number != 0);
        _error = cannotApply ? $"cannot apply what {record.Primary} has: {source.ApplyError.Text}"
            : source.ReceiveError.Number != 0 ? $"does not receive from {record.Primary}: {source.ReceiveError.Text}" : _error;
        if (server.Time.GetElapsedTime(_healthyAt) < s_divergedAfter)
        {
            return false;
        }

        if (!cannotReceive && !cannotApply)
        {
            // There is no fatal error, so replication was stopped manually or ran out of connection retries. Restart
            // it.
            _healthyAt = server.Time.GetTimestamp();
            return (source.Receiving == "No" || source.Applying == "No")
                && await Repoint(record, marker, status, cancel);
        }

        _isDiverged = true;
        return await GiveUp(_error);
    }

    private async Task<bool> GiveUp(string why)
    {
        if (why != _divergedReason)
        {
            server.Log($"cannot follow the primary with its data: {why}");
        }

        _error = _divergedReason = why;
        if (!server.Settings.AutoClone)
        {
            _error = $"{why}; empty {server.Settings.Data} to have it copied (rejoin = none)";
            return false;
        }

        if (server.Facts.Record is not { } record || server.Facts.PrimaryAt(record.Primary) is null)
        {
            return false;
        }

        await server.Terminate(isClean: false, s_endTimeout);
        await PublishNotAcking(CancellationToken.None);
        return true;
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
