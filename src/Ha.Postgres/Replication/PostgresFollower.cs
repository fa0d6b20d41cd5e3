using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Postgres.Data;
using Ha.Postgres.Server;
using Ha.Postgres.Settings;
using Ha.Resources.Agents;

namespace Ha.Postgres.Replication;

/// <summary>Makes the local server a standby of the current primary, by rewinding or cloning if necessary, and keeps it
/// replicating.</summary>
internal sealed class PostgresFollower(PostgresServer server)
{
    private const string NeedsFullCopy =
        "This node needs a full copy of the primary's data. The cluster makes one if the resource parameter 'rejoin' is 'clone'; otherwise run 'ha db reclone'";

    private static readonly TimeSpan s_divergedAfter = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_jobTimeout = TimeSpan.FromDays(20);
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_loginInterval = TimeSpan.FromSeconds(30);

    // A standby that tries its new primary slightly too early sleeps for up to 5 s (wal_retrieve_retry_interval), which
    // would block the first commits. It is therefore woken at this interval until it streams.
    private static readonly TimeSpan s_wakeInterval = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan s_wakeFor = TimeSpan.FromSeconds(15);

    // How long a newly launched server may take to create its lock file, without which the agent may not find it.
    private static readonly TimeSpan s_appearTimeout = TimeSpan.FromSeconds(2);

    private readonly PeriodicCheck<string> _login = new(server.Time, s_loginInterval, "", PostgresServer.IsExpected);
    private readonly ReplayErrors _replayErrors = new();
    private readonly CopySources _copy = new(server, s_jobTimeout);
    private (string? Path, long Length) _logEnd;
    private long _streamedAt;
    private (string Promotion, Divergence Cause)? _diverged;
    private Divergence? _damaged;
    private bool _wasRestored;
    private bool _wasLaunched;
    private bool _isStarting;
    private ulong _applied;
    private bool _dropsRestoreCommand;
    private string? _configuredPrimary = "";
    private int _detachCount;
    private Task<ReplicationAnswer>? _probe;

    /// <summary>The reason why the server does not stream from the primary; empty if none is known.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Set if the data cannot stream from the current primary, or if a failed rewind may have damaged
    /// it.</summary>
    public Divergence? Divergence =>
        _damaged ?? server.Checkpoint.Divergence
            ?? (_diverged is { } found && found.Promotion == server.Facts.Record?.PromotionId ? found.Cause : null);

    /// <summary>Set if a backup from <c>clone_command</c> was started and has never streamed. If the server is not
    /// running, the backup is unusable, for example because it is from an abandoned timeline.</summary>
    public Divergence? FailedRestore => _wasRestored && _wasLaunched
        ? new Divergence($"the server does not start from the backup restored by the command in the resource's 'clone_command' parameter ({server.DataDirectory.ReadLastError()})") : null;

    /// <summary>Resets the timers and findings. Called after a start or a demotion.</summary>
    public void Reset()
    {
        (_streamedAt, _diverged, _wasLaunched, Error) = (server.Time.GetTimestamp(), null, false, "");
        server.HasSlots = true;
        _isStarting = false;
        if (!server.Process.IsAlive())
        {
            server.Checkpoint.InvalidateCache();
        }

        _login.Reset();
    }

    /// <summary>Detects a server whose replay cannot get past an error, although there is a primary.</summary>
    public void WatchReplay(ServerPhase phase)
    {
        _isStarting &= phase != ServerPhase.Up;
        var (received, applied) = server.LastStatus?.Progress ?? default;
        var mayBeStuck = phase switch
        {
            ServerPhase.Down => _isStarting,
            ServerPhase.Silent => server.LastStatus is null,
            _ => received > applied && applied == _applied,
        };
        _applied = applied;
        if (!mayBeStuck || server.Facts is not { Record: { } record, IsPrimaryUp: true }
            || record.Primary == server.Facts.Cluster.Self || server.DiskWarning().Length > 0)
        {
            _logEnd = default;
            _replayErrors.Reset();
            return;
        }

        (var lines, _logEnd) = server.DataDirectory.ReadLogAfter(_logEnd);
        var error = phase != ServerPhase.Down ? _replayErrors.Add(lines, server.Time.GetElapsedTime(0))
            : server.DataDirectory.ReadLastError() is var last && ReplayErrors.IsFatal(last) ? last : "";
        if (error.Length > 0)
        {
            _diverged = (record.PromotionId, new Divergence($"the standby cannot replay its WAL ({error})"));
        }
    }

    /// <summary>Returns the reason why the primary would refuse a new replication connection, or empty. An existing
    /// connection survives a change of the password, which would otherwise go unnoticed.</summary>
    public string LoginError() => server.Facts.Record is not { } record ? "" : _login.Poll(async () =>
        await ReplicationProbe.Run(
            server.Remote, server.Facts.Cluster.AddressOf(record.Primary), from: null, CancellationToken.None)
            is ReplicationAnswer.Refused refused ? ErrorOf(record.Primary, refused) : "");

    /// <summary>Keeps a running standby pointed at the current primary, and detects if it cannot stream.</summary>
    public async Task Follow(PostgresStatus status, CancellationToken cancel)
    {
        var facts = server.Facts;
        if (server.MustStayDetached)
        {
            _streamedAt = server.Time.GetTimestamp();
            return;
        }

        if (server.Checkpoint.IsPending && facts is { IsPrimaryUp: true, Record.Primary: var source })
        {
            await server.Checkpoint.Compare(source, cancel);
            _configuredPrimary = server.Checkpoint.IsPending ? _configuredPrimary : "";
        }

        Repoint();
        var absent = server.Absent;
        var followers = server.Followers.Union(absent).ToValueList();
        if ((server.HasSlots || !followers.IsEmpty) && await server.Session(cancel) is { } session)
        {
            // The slots left from when this server was a primary or a promotion candidate would retain WAL forever.
            await session.Execute(PostgresPrimaryLoop.SlotsSql(followers, absent), TimeSpan.FromSeconds(5), cancel);
            server.HasSlots = await session.QueryBool(
                $"select exists (select from pg_replication_slots where {ServerConfiguration.OwnSlots})", cancel);
        }

        if (status.IsStreaming)
        {
            (_diverged, _damaged, _wasRestored, Error) = (null, null, false, "");
            server.LastRole.RecordStandby();
            if (_dropsRestoreCommand)
            {
                // A promotion would wait for the WAL archive, which may have failed together with the primary.
                server.Configure(("restore_command", null));
                _dropsRestoreCommand = false;
            }
        }
        else if (facts.IsPrimaryUp)
        {
            await server.ResumeReplay(cancel);
            await server.TerminateBlockingSessions(cancel);
        }

        if (status.IsStreaming || facts.Record is not { } record
            || facts.PrimaryAt(record.Primary) is not { IsReady: true } || !facts.Cluster.Members.Contains(
                record.Primary))
        {
            _streamedAt = server.Time.GetTimestamp();
            return;
        }

        // A standby with a full disk has only run out of space for WAL.
        if (server.Time.GetElapsedTime(_streamedAt) >= s_divergedAfter && server.DiskWarning().Length == 0
            && !await server.IsReplaying(cancel) && await ProbePrimary(server.Source!, status, cancel) is { } refusal
            && !(refusal.IsRemoved && server.Restore.RequireArchive()))
        {
            _diverged = (record.PromotionId, new Divergence($"the standby cannot stream from the primary ({refusal.Text})")
            {
                CanRewind = !refusal.IsRemoved,
            });
        }
    }

    // Returns the primary's error if it cannot stream from this standby's position; null if it can or has not responded
    // yet. The probe runs in the background so that an unresponsive primary does not delay a promotion.
    private async Task<ReplicationAnswer.WalUnavailable?> ProbePrimary(
        string primary, PostgresStatus status, CancellationToken cancel)
    {
        _probe ??= ReplicationProbe.Run(
            server.Remote, server.Facts.Cluster.AddressOf(primary),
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
            (Error, _streamedAt) = (ErrorOf(primary, answer), server.Time.GetTimestamp());
        }

        return answer as ReplicationAnswer.WalUnavailable;
    }

    private string ErrorOf(string primary, ReplicationAnswer answer) => answer switch
    {
        ReplicationAnswer.Refused refused =>
            $"{primary} rejects the replication user '{server.Settings.ReplicationUser}' ({refused.Text}); {refused.Fix}",
        ReplicationAnswer.Unreachable silent => $"cannot connect to {primary} for replication: {silent.Text}",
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
            primary is null || primary == self ? null : facts.Cluster.AddressOf(server.Source ?? primary),
            ("primary_slot_name", server.OwnSlot),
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
            server.Log(SafeText.Of($"ha lost its connection to the local standby while waiting for it to stream from the new primary: {e.Message}"));
        }
    }

    /// <summary>Starts the server as a standby. Returns an error message, or empty on success.</summary>
    public async Task<string> Launch(CancellationToken cancel)
    {
        server.Process.RemoveStaleLocks(server.Settings.SocketDirectory, server.Settings.Port);
        if (server.DataDirectory.CheckTablespaces() is { Length: > 0 } missing)
        {
            return missing;
        }

        if (server.DataDirectory.CheckWal() is { Length: > 0 } noWal)
        {
            return noWal;
        }

        if (server.DataDirectory.ClearRecoveryTarget() is { Length: > 0 } unfinished)
        {
            return unfinished;
        }

        (_wasLaunched, _isStarting) = (true, true);
        server.DataDirectory.MarkLaunch();
        server.Checkpoint.Save();
        if (server.Facts is { IsPrimaryUp: true, Record.Primary: var source } && !server.HasOwnLog)
        {
            await server.Checkpoint.Compare(source, cancel);
            if (server.Checkpoint.Divergence is { } divergence)
            {
                return divergence.Reason;
            }
        }

        if (server.HasOwnLog)
        {
            server.LastRole.RecordOutside();
        }

        server.DataDirectory.MarkStandby();
        server.DataDirectory.MarkRecoveredForRewind(isSet: false);
        server.DataDirectory.ReleaseTimelines();
        _configuredPrimary = server.Facts.Record?.Primary;
        Repoint();
        server.ClearStatus();

        var own = server.Facts.UncheckedAfter is null ? 0 : server.DataDirectory.LatestTimeline();
        if (own > 0)
        {
            server.DataDirectory.ForgetTimelinesAfter(own);
        }

        // Chosen data and data with WAL of its own stay on their timeline, and read the WAL archive only if they are a
        // backup that needs recovery.
        var isIsolated = server.IsChosen || server.HasOwnLog;
        var readsArchive = (server.Restore.Launch() && !isIsolated) || server.DataDirectory.IsBackup;
        var error = await server.Programs.Start(isIsolated && own > 0 ? own : null, cancel, readsArchive);
        _streamedAt = server.Time.GetTimestamp();
        if (error.Length > 0 || !await server.WaitForProcess(s_appearTimeout))
        {
            return error.Length > 0 ? error : $"the server exited during startup: {server.DataDirectory.ReadLastError()}";
        }

        PostgresPrograms.ProtectFromOomKiller(server.Process.Id);
        return "";
    }

    /// <summary>Stops the server and runs pg_rewind.</summary>
    public async Task<RepairResult> Rewind(CancellationToken cancel)
    {
        var primary = server.Facts.Record!.Primary;
        if (server.DataDirectory.Directories.FirstOrDefault(directory => server.Account.Impersonate(
            () => Directory.Exists(Path.Combine(directory, KeptData.Name)))) is { } crowded)
        {
            return new RepairResult("this node's data has diverged from the primary's, but pg_rewind was skipped, "
                + $"because it would delete the old data that an earlier re-clone saved in {crowded}/{KeptData.Name}. {NeedsFullCopy}");
        }

        if (await StopForRepair(primary, cancel) is { Length: > 0 } refusal)
        {
            return RepairResult.NotStarted(refusal);
        }

        server.Process.RemoveStaleLocks(server.Settings.SocketDirectory, server.Settings.Port);
        await server.Archive.Unlink();
        server.Log($"rewinding this node's data with pg_rewind, so that it can follow the timeline of {primary}");
        _damaged = new Divergence("pg_rewind did not complete");
        var hadCrashed = server.DataDirectory.State() == DataState.PrimaryCrashed;
        if (hadCrashed)
        {
            server.DataDirectory.MarkRecoveredForRewind(isSet: true);
        }

        var own = server.DataDirectory.Settings;
        var error = await server.Programs.Rewind(server.Facts.Cluster.AddressOf(primary), s_jobTimeout, cancel);
        if (error.Length == 0 && hadCrashed && !server.DataDirectory.IsBackup)
        {
            // pg_rewind changes nothing, and writes no backup label, if the WAL ends before the new timeline begins.
            // But crash recovery has just ended that WAL with a checkpoint where the primary has other records.
            error = $"this node's data has gone back to a state from before the promotion of {primary} (its disk may have been restored from a snapshot), and pg_rewind cannot repair that";
            _damaged = new Divergence(error);
            error += $". {NeedsFullCopy}";
        }

        if (error.Length == 0)
        {
            (_diverged, _damaged, _isStarting) = (null, null, false);
            server.Checkpoint.Clear();
            server.DataDirectory.Set(ServerConfiguration.KeptParameters(own));
            server.DataDirectory.MarkStandby();
        }

        return new RepairResult(error);
    }

    /// <summary>Stops the server and replaces its data, from a backup if the resource has a <c>clone_command</c> and
    /// otherwise from the primary.</summary>
    public async Task<RepairResult> Clone(string keptName, CancellationToken cancel)
    {
        var (record, settings) = (server.Facts.Record!, server.Remote);
        var address = server.Facts.Cluster.AddressOf(record.Primary);
        var tablespaces = (await ReplicationProbe.Tablespaces(settings, address, cancel))
            .Union(server.DataDirectory.Tablespaces, StringComparer.Ordinal).ToList();
        var taken = tablespaces.Select(path => (Path: path, User: server.Process.UserOf(path)))
            .FirstOrDefault(one => one.User is not null);
        var refusal = taken.User is { } other
            ? $"the primary's data cannot be copied to this node: the copy needs the directory {taken.Path} for a tablespace, "
                + $"but another PostgreSQL instance on this host (process {other}) uses that directory. Move the other instance's tablespace"
            : await StopForRepair(record.Primary, cancel);
        if (refusal.Length > 0)
        {
            return RepairResult.NotStarted(refusal);
        }

        var own = server.DataDirectory.Settings;

        // A backup is tried only once in a row, because it may be too old to catch up from.
        _wasRestored = settings.CloneCommand is { } command && !_wasRestored && tablespaces.Count == 0
            && await _copy.Restore(command, record.Primary, keptName, cancel);
        if (!_wasRestored && await _copy.Take(record.Primary, tablespaces, keptName, cancel) is [_, ..] error)
        {
            return new RepairResult(error);
        }

        (_diverged, _damaged, _wasLaunched, _isStarting) = (null, null, false, false);
        _dropsRestoreCommand = _wasRestored && !settings.Shared.Values.ContainsKey("restore_command")
            && ServerConfiguration.ValueOf(own, "restore_command").Length == 0;
        server.Checkpoint.Clear();
        server.DataDirectory.Set(ServerConfiguration.KeptParameters(own));
        server.DataDirectory.MarkStandby();
        return RepairResult.Done;
    }

    // Checks first that the primary accepts replication connections, so that the repair does not fail halfway.
    private async Task<string> StopForRepair(string primary, CancellationToken cancel)
    {
        var answer = await ReplicationProbe.Run(
            server.Remote, server.Facts.Cluster.AddressOf(primary), from: null, cancel);
        return ErrorOf(primary, answer) is { Length: > 0 } error ? error
            : await server.Terminate(s_stopTimeout) == StopOutcome.Stuck ? "a PostgreSQL process is still running after SIGKILL"
            : await server.Archive.Save(cancel);
    }
}
