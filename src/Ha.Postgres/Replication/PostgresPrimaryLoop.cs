using System.Globalization;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Postgres.Server;
using Ha.Postgres.Settings;

namespace Ha.Postgres.Replication;

/// <summary>The periodic work on a primary: maintains <c>synchronous_standby_names</c> and the replication slots, and
/// runs the checkpoint that pg_rewind needs after a promotion.</summary>
internal sealed class PostgresPrimaryLoop(PostgresServer server)
{
    // After this time, every server process is assumed to have reloaded synchronous_standby_names or to be idle.
    private static readonly TimeSpan s_reloadDelay = TimeSpan.FromMilliseconds(300);

    // After a promotion, the list of synchronous standbys is left unchanged for this long if enough of them are
    // streaming.
    private static readonly TimeSpan s_listChangeDelay = TimeSpan.FromSeconds(1);

    // How often slots are checked. A slot that the server has invalidated must be recreated before its standby returns.
    private static readonly TimeSpan s_slotInterval = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_flushStall = TimeSpan.FromSeconds(20);

    private readonly StallTimer _stall = new(server.Time);
    private SyncList? _applied;
    private ulong? _appliedFrom;
    private long _changedAt;
    private long? _promotedAt;
    private Task? _checkpoint;
    private ValueList<string> _slotsFor = [];
    private long _slotsAt;

    /// <summary>Resets the state after the server was promoted, or after the daemon found it already running.</summary>
    /// <param name="list">The synchronous standbys set at the promotion; null if the server was found running.</param>
    public void Reset(SyncList? list)
    {
        (_applied, _appliedFrom, _changedAt, _checkpoint, _slotsFor) =
            (list, null, server.Time.GetTimestamp(), null, []);
        _promotedAt = list is null ? null : _changedAt;
        _stall.Add(isWaiting: false);
    }

    /// <summary>Forgets since when commits have waited for the listed standbys, because the settings were changed
    /// outside the cluster.</summary>
    public void ForgetApplied() => (_appliedFrom, _changedAt) = (null, server.Time.GetTimestamp());

    /// <summary>The value of <c>synchronous_standby_names</c> that the agent last set.</summary>
    public string AppliedNames => _applied?.Text ?? "";

    /// <summary>The standbys that may be promoted next.</summary>
    public ValueList<string> Standbys => _applied?.Standbys ?? [];

    /// <summary>Runs a checkpoint, and waits for as long as it keeps writing.</summary>
    public async Task FlushBuffers()
    {
        var (writing, deadline) = (Checkpoint(endsSegment: false), new ProgressDeadline(server, s_flushStall));
        ulong Written() =>
            ProcessActivity.MebibytesWritten(ProcessActivity.ChildrenOf(server.Process.Id, "checkpointer"));
        while (!writing.IsCompleted && !deadline.HasPassed(Written))
        {
            await writing.EndsWithin(s_reloadDelay, server.Time);
        }
    }

    /// <summary>True if the server has had time to load <see cref="AppliedNames"/>, but uses another value.</summary>
    public bool HasLostList(PostgresStatus status) => _applied is not null && status.SyncNames != _applied.Text
        && server.Time.GetElapsedTime(_changedAt) > s_listChangeDelay;

    /// <summary>Runs one reconcile pass on the primary.</summary>
    /// <returns>Warnings for the administrator, or empty if there are none.</returns>
    public async Task<string> Reconcile(PostgresStatus status, int timeline, CancellationToken cancel)
    {
        await CheckSlots(cancel);
        await PublishReadiness(timeline, cancel);
        return await UpdateSyncList(status, cancel);
    }

    // Periodically ensures a replication slot for every other node, so that a returning standby finds the WAL it needs.
    private async Task CheckSlots(CancellationToken cancel)
    {
        var nodes = server.Followers;
        if ((nodes == _slotsFor && server.Time.GetElapsedTime(_slotsAt) < s_slotInterval)
            || await server.Session(cancel) is not { } session)
        {
            return;
        }

        await session.Execute(SlotsSql(nodes), TimeSpan.FromSeconds(5), cancel);
        (_slotsFor, _slotsAt) = (nodes, server.Time.GetTimestamp());
    }

    /// <summary>Returns SQL that ensures a replication slot for each given node. It first drops inactive slots that
    /// belong to no node, or that are invalidated ("lost") and so will never retain WAL again. The SQL also works on a
    /// standby, where a new slot retains no WAL until it is used.</summary>
    /// <param name="absent">The nodes whose slots retain WAL at once, because they need it when they return. Other
    /// nodes may never run a server.</param>
    public static string SlotsSql(ValueList<string> nodes, params IEnumerable<string> absent)
    {
        static string ListOf(IEnumerable<string> owners) =>
            string.Join(',', owners.Select(node => $"'{ServerConfiguration.SlotOf(node)}'"));
        var names = ListOf(nodes);
        var text = $"select pg_drop_replication_slot(slot_name) from pg_replication_slots where {ServerConfiguration.OwnSlots} "
            + $"and not active and (slot_name not in ({(names.Length > 0 ? names : "''")}) or wal_status = 'lost');";
        return text + (names.Length == 0 ? "" : " select pg_create_physical_replication_slot(name, "
            + $"name = any(array[{ListOf(absent)}]::text[])) from unnest(array["
            + $"{names}]) as name where not exists (select from pg_replication_slots where slot_name = name)");
    }

    // Runs a checkpoint and publishes when it is done. pg_rewind reads the timeline from the control file, which shows
    // a new timeline only after a checkpoint.
    private async Task PublishReadiness(int timeline, CancellationToken cancel)
    {
        var fork = server.DataDirectory.ForkOf(timeline);
        if (_checkpoint is null)
        {
            server.LastRole.RecordPrimary(isDurable: true);
            _checkpoint = Checkpoint(endsSegment: _promotedAt is not null);

            // A standby outside the cluster would inherit this node's name and slot with its base backup.
            server.SetPrimary(null, ("primary_slot_name", null));
            if (ServerConfiguration.ValueOf(server.DataDirectory.Settings, "wal_log_hints") != "on")
            {
                // An adopted primary needs this for its own rewind. The server then reports the pending restart.
                server.Configure(("wal_log_hints", "on"));
            }
        }

        await server.Facts.PublishPrimary(fork, _checkpoint.IsCompletedSuccessfully, cancel);
        if (_checkpoint.IsFaulted)
        {
            _checkpoint = null;
        }
    }

    private async Task Checkpoint(bool endsSegment)
    {
        using var session = await PostgresSession.Open(server.Settings, server.Account, "ha:postgresql checkpoint");
        if (endsSegment)
        {
            // With archiving, the next promotion renames its last segment to .partial. If this timeline also began in
            // that segment, a consumer that is still on the previous one could never continue.
            const string sql = "select pg_switch_wal()::text where current_setting('archive_mode') <> 'off'";
            await session.Execute(sql, s_flushStall, CancellationToken.None);
        }

        await session.Execute("checkpoint", TimeSpan.FromMinutes(10), CancellationToken.None);
    }

    private bool IsWithin(TimeSpan time) => _promotedAt is { } at && server.Time.GetElapsedTime(at) < time;

    private async Task<string> UpdateSyncList(PostgresStatus status, CancellationToken cancel)
    {
        var (facts, cluster) = (server.Facts, server.Facts.Cluster);
        if (facts.Record is not { } record || record.Primary != cluster.Self)
        {
            return "";
        }

        _applied ??= SyncList.Parse(status.SyncNames);
        if (_appliedFrom is null && status.SyncNames == _applied.Text
            && server.Time.GetElapsedTime(_changedAt) > s_reloadDelay)
        {
            _appliedFrom = status.Lsn;
        }

        // A standby keeps streaming while its node's daemon restarts.
        var present = cluster.Members.Union(cluster.Nodes.Where(cluster.IsHostUp)).ToList();
        var eligible = server.EligibleNodes;
        var view = new SyncView(
            cluster.Self, server.Settings.Rule, record, _applied, _appliedFrom, status.Lsn,
            status.Standbys
                .Select(standby => new StandbyView(
                    standby.Name,
                    standby.State == "streaming" && present.Contains(standby.Name) && eligible.Contains(standby.Name)
                        && !facts.SlowsCommits(standby.Name, server.Settings.Rule.ContinuesWithoutStandbys),
                    standby.Flushed, server.PriorityOf(standby.Name)))
                .ToValueList(),
            IsWithin(s_listChangeDelay))
        {
            Excluded = status.Standbys.Where(one => one.State == "streaming" && !eligible.Contains(one.Name))
                .Select(one => one.Name).ToValueList(),
            Stall = _stall.Add(
                status.WaitsForStandby,
                status.Standbys.Where(one => _applied.Standbys.Contains(one.Name))
                    .Aggregate(0UL, (sum, one) => sum + one.Flushed)),
        };
        switch (SyncListMachine.Next(view))
        {
            case SyncStep.Commit commit:
                var error = await facts.CommitRecord(record, commit.Record, cancel);
                return error.Length > 0 ? $"the new list of synchronous standbys could not be recorded in the CIB. The cluster will retry. Cause: {error}" : "";
            case SyncStep.Apply obey:
                server.Log(obey.List.Text.Length > 0 ? $"commits now wait for {obey.List.Text} (the new value of synchronous_standby_names)"
                    : "commits no longer wait for a standby: replication is now asynchronous (synchronous_standby_names is empty)");
                server.Configure(("synchronous_standby_names", obey.List.Text));
                (_applied, _appliedFrom, _changedAt) = (obey.List, null, server.Time.GetTimestamp());
                return "";
            case SyncStep.Idle rest:
                await CommitPosition(record, status, cancel);
                return rest.Note;
            default:
                return "";
        }
    }

    // With asynchronous replication, max_loss is checked against the WAL position in the sync record, so that position
    // is updated regularly.
    private async Task CommitPosition(SyncRecord record, PostgresStatus status, CancellationToken cancel)
    {
        if (record.Needed == 0 && server.Settings.MaxLoss is { } bound
            && status.Lsn > record.Reached.Lsn + (bound / 2))
        {
            await server.Facts.CommitRecord(
                record,
                record with
                {
                    Serial = record.Serial + 1,
                    Reached = new WalPosition(server.DataDirectory.LatestTimeline(), status.Lsn),
                },
                cancel);
        }
    }
}
