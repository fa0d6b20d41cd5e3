using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Postgres;

/// <summary>Makes the local server a standby of the current primary, by rewinding or cloning if necessary, and keeps it
/// replicating.</summary>
internal sealed class PostgresFollower(PostgresServer server)
{
    private static readonly TimeSpan s_divergedAfter = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_jobTimeout = TimeSpan.FromHours(12);
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(5);

    // How long a former primary delays its restart, to give a standby time to be promoted instead.
    private static readonly TimeSpan s_successorTimeout = TimeSpan.FromSeconds(5);

    // A standby that tries its new primary slightly too early sleeps for up to 5 s (wal_retrieve_retry_interval), which
    // would block the first commits. It is therefore woken at this interval until it streams.
    private static readonly TimeSpan s_wakeInterval = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan s_wakeFor = TimeSpan.FromSeconds(15);

    // How long a newly launched server may take to create its lock file, without which the agent may not find it.
    private static readonly TimeSpan s_appearTimeout = TimeSpan.FromSeconds(2);

    private long _begunAt;
    private long _streamedAt;
    private long _failedAt;
    private long _startedAt;
    private bool _rewindFailed;
    private bool _isDiverged;
    private int _rewinds;
    private string? _configuredPrimary = "";
    private int _detachCount;
    private Task<ReplicationAnswer>? _probe;
    private string _error = "";

    /// <summary>Resets the timers and the results of earlier rewind attempts. Called after a start or a
    /// demotion.</summary>
    public void Reset()
    {
        (_streamedAt, _failedAt, _rewindFailed, _isDiverged, _rewinds) =
            (server.Time.GetTimestamp(), 0, false, false, 0);
        server.HasSlots = true;
        (_begunAt, _startedAt) = (server.Time.GetTimestamp(), 0);
    }

    /// <summary>The reason why the server cannot replicate, or a warning such as a nearly full disk. Empty if there is
    /// no problem.</summary>
    public string Error => _error.Length > 0 ? _error : server.DataDirectory.DiskWarning();

    /// <summary>Returns the next step toward running as a standby (start, wait, rewind, clone or refuse), without
    /// performing it.</summary>
    public JoinStep NextJoinStep()
    {
        var record = server.Facts.Record;
        var control = server.DataDirectory.Control().Control;
        var primary = record is null ? null : server.Facts.PrimaryAt(record.Primary);
        var state = server.DataDirectory.State();
        ulong? fork = primary is { } up && up.Fork > 0 ? up.Fork : null;
        return JoinMachine.Next(new JoinView(
            server.Facts.Cluster.Self, record, state, control?.SystemId ?? 0,
            new WalPosition(control?.Timeline ?? 0, control?.Checkpoint ?? 0),
            IsPrimaryUp: primary is not null, fork, _rewindFailed, _isDiverged,
            server.Facts.HasSuccessors && server.Time.GetElapsedTime(_begunAt) < s_successorTimeout)
        {
            // With rejoin = none the administrator rewinds manually, so report that need without waiting for the
            // primary's checkpoint.
            IsPrimaryReady = primary is { IsReady: true } || server.Settings.Rejoin == "none",
        });
    }

    /// <summary>Runs one reconcile pass for a server that is not running: starts, rewinds or clones it.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> Step(CancellationToken cancel)
    {
        if ((_failedAt != 0 && server.Time.GetElapsedTime(_failedAt) < s_retryInterval)
            || (_startedAt != 0 && server.Time.GetElapsedTime(_startedAt) < s_appearTimeout))
        {
            return _error;
        }

        var address = server.Facts.Record is { } record ? server.Facts.Cluster.AddressOf(record.Primary) : "";
        var step = NextJoinStep();
        if (step is JoinStep.Rewind or JoinStep.Clone && server.Facts.Record is { } known
            && server.Facts.PrimaryAt(known.Primary) is not null)
        {
            // Check first that the primary accepts replication connections, so that the rewind or clone does not fail
            // halfway.
            var answer = await ReplicationProbe.Run(server.Settings, address, from: null, cancel);
            if (ErrorOf(known.Primary, answer) is { Length: > 0 } error)
            {
                (_error, _failedAt) = (error, server.Time.GetTimestamp());
                return _error;
            }
        }

        _error = step switch
        {
            JoinStep.Start => await Start(cancel),
            JoinStep.Rewind => await Rewind(address, cancel),
            JoinStep.Clone => await Clone(address, cancel),
            JoinStep.Wait => "waits for a primary",
            JoinStep.WaitForCheckpoint => "waits for the primary's first checkpoint",
            _ => $"its data has another system identifier than the cluster's; empty {server.Settings.Data} to have it cloned",
        };
        _failedAt = _error.Length > 0 && step is not (JoinStep.Wait or JoinStep.WaitForCheckpoint)
            ? server.Time.GetTimestamp() : 0;
        return _error;
    }

    /// <summary>Runs one reconcile pass for a running standby, keeping it pointed at the current primary.</summary>
    /// <returns>True if the server was stopped because it cannot replicate with its current data.</returns>
    public async Task<bool> Follow(PostgresStatus status, CancellationToken cancel)
    {
        var (facts, self) = (server.Facts, server.Facts.Cluster.Self);
        if (server.MustStayDetached)
        {
            _streamedAt = server.Time.GetTimestamp();
            return false;
        }

        if (server.HasSlots && await server.Session(cancel) is { } session)
        {
            // Drop the slots left from when this server was a primary or a promotion candidate. They would retain WAL
            // forever.
            const string own = $"from pg_replication_slots where {ServerConfiguration.OwnSlots}";
            await session.Execute(
                $"select pg_drop_replication_slot(slot_name) {own} and not active", TimeSpan.FromSeconds(5), cancel);
            server.HasSlots = await session.QueryBool($"select exists (select {own})", cancel);
        }

        Repoint();
        if (status.IsStreaming)
        {
            (_isDiverged, _rewindFailed, _rewinds, _error) = (false, false, 0, "");
        }

        if (status.IsStreaming || facts.Record is not { } record || record.Primary == self)
        {
            _streamedAt = server.Time.GetTimestamp();
            return false;
        }

        // Do not rewind or clone: if the primary is lost, this data may be the only remaining copy.
        if (facts.PrimaryAt(record.Primary) is not { IsReady: true } || !facts.Cluster.Members.Contains(record.Primary))
        {
            _streamedAt = server.Time.GetTimestamp();
            return false;
        }

        // Do not rewind or clone on a full disk. The standby has only run out of space for WAL, and a rewind or a clone
        // would need even more space.
        if (server.Time.GetElapsedTime(_streamedAt) < s_divergedAfter || server.DataDirectory.DiskWarning().Length > 0
            || await IsReplaying(cancel)
            || await ProbePrimary(record.Primary, status, cancel) is not { } refusal)
        {
            return false;
        }

        server.Log($"cannot follow the primary with its data ({refusal.Text}): it will be {(refusal.IsRemoved ? "" : "rewound, or ")}cloned");
        _error = $"does not stream from the primary: {refusal.Text}";
        _isDiverged = true;
        _rewindFailed = _rewinds > 0 || refusal.IsRemoved;
        if (server.Settings.Rejoin == "none")
        {
            return false;
        }

        await server.Terminate(TimeSpan.FromSeconds(30));
        return true;
    }

    // A standby first replays its local and archived WAL, which may be slow or deliberately delayed, and only then
    // connects to the primary. The startup process's wait event shows when it has run out of WAL.
    private async Task<bool> IsReplaying(CancellationToken cancel) =>
        await server.Session(cancel) is not { } session
        || !await session.QueryBool(
            "select exists (select from pg_stat_activity where backend_type = 'startup' "
            + "and wait_event in ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream'))", cancel);

    // Returns the primary's error if it cannot stream from this standby's position; null if it can or has not responded
    // yet. The probe runs in the background so that an unresponsive primary does not delay a promotion.
    private async Task<ReplicationAnswer.WalUnavailable?> ProbePrimary(
        string primary, PostgresStatus status, CancellationToken cancel)
    {
        _probe ??= ReplicationProbe.Run(
            server.Settings, server.Facts.Cluster.AddressOf(primary),
            new WalPosition(server.DataDirectory.LatestTimeline(), status.Lsn), cancel);
        if (!_probe.IsCompleted)
        {
            return null;
        }

        var probe = _probe;
        _probe = null;
        if (probe.IsCanceled)
        {
            return null;
        }

        var answer = await probe;
        if (answer is not ReplicationAnswer.WalUnavailable)
        {
            (_error, _streamedAt) = (ErrorOf(primary, answer), server.Time.GetTimestamp());
        }

        return answer as ReplicationAnswer.WalUnavailable;
    }

    private string ErrorOf(string primary, ReplicationAnswer answer) => answer switch
    {
        ReplicationAnswer.Refused refused =>
            $"{primary} lets no standby in as '{server.Settings.ReplicationUser}': {refused.Text}; {refused.Fix}",
        ReplicationAnswer.Unreachable silent => $"{primary} does not answer this standby: {silent.Text}",
        _ => "",
    };

    /// <summary>True if the standby must be pointed at the current primary, because another node was promoted, or
    /// because the standby was detached for a promotion and may now reconnect.</summary>
    public bool NeedsRepoint => !server.MustStayDetached
        && (_detachCount != server.Promise.Count || _configuredPrimary != server.Facts.Record?.Primary);

    /// <summary>Configures the standby to replicate from the current primary.</summary>
    public void Repoint()
    {
        if (_detachCount != server.Promise.Count)
        {
            (_detachCount, _configuredPrimary) = (server.Promise.Count, "");
        }

        var (facts, self) = (server.Facts, server.Facts.Cluster.Self);
        var primary = facts.Record?.Primary;
        server.SetPrimary(
            primary is null || primary == self ? null : facts.Cluster.AddressOf(primary),
            ("primary_slot_name", ServerConfiguration.SlotOf(self)),
            // Set in the file rather than on the command line, because pg_rewind starts the server itself and requires
            // this setting.
            ("wal_log_hints", "on"));
        if (_configuredPrimary != primary)
        {
            _configuredPrimary = primary;
            if (primary is not null && primary != self)
            {
                var record = facts.Record!;
                _ = Wake(
                    () => facts.Record?.Primary == record.Primary && !server.MustStayDetached, record.Reached.Timeline);
            }
        }
    }

    /// <summary>Starts replicating from the standby that is about to be promoted. Streaming then continues within
    /// milliseconds of the promotion, whereas a new connection would make the new primary's clients wait about 100
    /// ms.</summary>
    public void FollowCandidate(string candidate)
    {
        server.SetPrimary(
            server.Facts.Cluster.AddressOf(candidate),
            ("primary_slot_name", ServerConfiguration.SlotOf(server.Facts.Cluster.Self)));
        _ = Wake(() => server.MustStayDetached, after: 0);
    }

    // Repeatedly wakes the startup process until the server streams on a timeline later than the given one.
    private async Task Wake(Func<bool> isWanted, long after)
    {
        var began = server.Time.GetTimestamp();
        try
        {
            while (isWanted() && server.Time.GetElapsedTime(began) < s_wakeFor
                && await server.Session(CancellationToken.None) is { } session)
            {
                var timeline = await session.QueryNumber(
                    "select coalesce((select received_tli from pg_stat_wal_receiver where status = 'streaming'), 0)::bigint",
                    CancellationToken.None);
                if (timeline > after)
                {
                    return;
                }

                if (timeline == 0)
                {
                    server.Process.WakeStartup();
                }

                // Back off over time, because each failed connection attempt adds a line to the server log.
                var pause = s_wakeInterval + (server.Time.GetElapsedTime(began) / 20);
                await Task.Delay(pause, server.Time);
            }
        }
        catch (Exception e) when (PostgresServer.IsExpected(e))
        {
            server.Log(SafeText.Of($"went away while it looked for its new primary: {e.Message}"));
        }
    }

    private async Task<string> Start(CancellationToken cancel)
    {
        server.Process.RemoveStaleLocks(server.Settings.SocketDirectory, server.Settings.Port);
        server.DataDirectory.MarkStandby();
        _configuredPrimary = server.Facts.Record?.Primary;
        Repoint();
        var error = await server.Programs.Start(cancel);
        server.ClearStatus();
        _streamedAt = server.Time.GetTimestamp();
        _startedAt = error.Length == 0 ? _streamedAt : 0;
        return error;
    }

    private async Task<string> Rewind(string address, CancellationToken cancel)
    {
        if (server.Settings.Rejoin == "none")
        {
            return "it was primary, and its data may have rows that nobody else has; rewind or clone it by hand (rejoin = none)";
        }

        server.Process.RemoveStaleLocks(server.Settings.SocketDirectory, server.Settings.Port);
        server.Log($"rewinds its data to where {server.Facts.Record!.Primary} is");
        _rewinds++;
        var error = await server.Programs.Rewind(address, s_jobTimeout, cancel);
        _rewindFailed = error.Length > 0;
        if (_rewindFailed)
        {
            server.Log(error);
            return error;
        }

        _isDiverged = false;
        server.DataDirectory.MarkStandby();
        return await Start(cancel);
    }

    private async Task<string> Clone(string address, CancellationToken cancel)
    {
        if (server.Settings.Rejoin != "clone" && server.DataDirectory.HasData)
        {
            return $"its data cannot be rewound; empty {server.Settings.Data} to have it cloned (rejoin = {server.Settings.Rejoin})";
        }

        server.Log($"takes a fresh copy of {server.Facts.Record!.Primary}");
        var tablespaces = (await ReplicationProbe.Tablespaces(server.Settings, address, cancel))
            .Union(server.DataDirectory.Tablespaces, StringComparer.Ordinal).ToList();
        var taken = tablespaces.Select(path => (Path: path, User: server.Process.UserOf(path)))
            .FirstOrDefault(one => one.User is not null);
        var error = taken.User is { } other
            ? $"{taken.Path} is a tablespace of the primary, and here one of another server (process {other}): give that another folder"
            : await server.Programs.Clone(address, tablespaces, s_jobTimeout, cancel);
        if (error.Length > 0)
        {
            server.Log(error);
            return error;
        }

        (_isDiverged, _rewindFailed) = (false, false);
        return await Start(cancel);
    }
}
