using System.Buffers.Binary;
using System.Globalization;
using Ha.Databases;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Replication;

/// <summary>Applies the transactions that a MariaDB replica had received but not applied when it exited. The server
/// deletes its relay log when it next connects with GTIDs, and without a primary it cannot fetch them again.</summary>
/// <remarks>The replica counts as complete afterward only with a <see cref="SyncedRelayLog"/>.</remarks>
internal sealed class RelayLogRecovery(MariadbServer server)
{
    // Source: MariaDB's documentation, "Binlog Event Header" and "GTID_EVENT".
    private const int MagicBytes = 4;
    private const int HeaderBytes = 19;
    private const byte GtidEvent = 162;
    private const byte EncryptionEvent = 164;
    private const int MinThreads = 4;

    // ER_SLAVE_RELAY_LOG_READ_FAILURE, which the half-written last event of a power failure causes.
    private const int ReadFailure = 1594;

    private readonly SyncedRelayLog _synced = new(server);
    private int _process;
    private Task<Found>? _search;
    private string _completedRun = "";

    // The number of the last transaction of domain 0 that begins in the earlier run's relay log; null if unknown.
    private ulong? _highest;

    /// <param name="Next">Where the next transaction to apply is; null if there is none.</param>
    /// <param name="Highest">See <see cref="_highest"/>.</param>
    private sealed record Found((string File, long Offset)? Next, ulong? Highest);

    // The number of applier threads to restore; null unless the relay log is being applied.
    private int? _threads;

    /// <summary>True until the relay log is applied. The server's position is not final meanwhile.</summary>
    public bool IsActive => _process == server.Process.Id && (_search is not null || _threads is not null);

    /// <summary>True if this has applied every acknowledged transaction, and nothing has arrived since.</summary>
    public bool HasAppliedAll(MariadbStatus status) =>
        status is { Sets: null, Source.Received: "" } && _completedRun == server.RunId;

    /// <summary>Returns the offset of the first transaction in a relay log file that directly follows the applied
    /// position, or null if there is none or the file is encrypted.</summary>
    public static long? OffsetOfNext(Stream log, string applied)
    {
        var reached = GtidText.Parts(applied);
        return Transactions(log).Where(one => one.Number == reached.Find(part => part.Domain == one.Domain).Number + 1)
            .Select(one => (long?)one.Offset).FirstOrDefault();
    }

    /// <summary>Does the next step, at most one recovery for each run of the server.</summary>
    /// <returns>False if there is nothing to do, so that the status is final.</returns>
    public async Task<bool> Continue(MariadbStatus status, CancellationToken cancel)
    {
        if (_process != server.Process.Id)
        {
            (_process, _search, _threads, _highest) = (server.Process.Id, null, null, null);
            if (IsWanted && !server.IsComplete
                && status is { Sets: null, IsOurs: true, Source: { Receiving: "No", Received: "", Delay.Ticks: 0 } })
            {
                // An earlier daemon process may have begun the recovery.
                var applied = GtidText.MergeAll(status.Applied, status.Logged);
                _threads = status.Source.Applying == "Yes" ? await CountThreads(cancel) : null;
                _search = _threads is null ? server.Account.ImpersonateAsync(() => Search(applied)) : null;
            }
        }

        if (!IsActive)
        {
            await (status.Sets is null ? Task.CompletedTask : ContinueMysql(status, cancel));
            _synced.Track(status);
            return false;
        }

        if (_search is { IsCompleted: true } search)
        {
            _search = null;
            (var next, _highest) = await search;
            await (next is var (file, offset) && IsWanted ? Begin(file, offset, cancel)
                : MarkIfComplete(status.AppliedNumber, hasReadAll: false));
        }
        else if (_threads is { } threads && (!IsWanted || status.Source is not { Applying: "Yes", HasReadAll: false }))
        {
            await End(threads, status, cancel);
        }

        return true;
    }

    // After a promotion, the relay log may have transactions that the new primary lacks. Adopted data stays as it is.
    private bool IsWanted =>
        server.Facts is { Record: { } record, IsPrimaryUp: false, AcceptedLoss: null or { Node: null } }
        && record.Primary != server.Facts.Cluster.Self && server.DataDirectory.Marker is { } marker
        && (marker.Identity, marker.Era) == (record.SystemId, record.Reached.Timeline);

    // MySQL keeps its relay log, and at a start it reports the whole transactions in it as received.
    private async Task ContinueMysql(MariadbStatus status, CancellationToken cancel)
    {
        if (!IsWanted || server.IsComplete || status is not { IsOurs: true, Source: { Receiving: "No" } source }
            || source.ApplyError.Number != 0 || !await _synced.HasSurvived())
        {
            return;
        }

        if (source.Applying == "No")
        {
            await server.Control(sql => server.StartSql(sql, "sql_thread"), cancel);
            return;
        }

        _highest = status.Number;
        await MarkIfComplete(status.AppliedNumber, hasReadAll: false);
    }

    private static IEnumerable<(long Offset, uint Domain, ulong Number)> Transactions(Stream log)
    {
        var (bytes, end) = (new byte[HeaderBytes + sizeof(ulong) + sizeof(uint)], log.Length);
        for (long at = MagicBytes, length; at + bytes.Length <= end; at += length)
        {
            log.Position = at;
            log.ReadExactly(bytes);
            length = BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(9));
            if (length < HeaderBytes || bytes[4] == EncryptionEvent)
            {
                break;
            }

            if (bytes[4] == GtidEvent)
            {
                yield return (
                    at, BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(HeaderBytes + sizeof(ulong))),
                    BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(HeaderBytes)));
            }
        }
    }

    private Found Search(string applied)
    {
        var paths = Directory.GetFiles(server.Settings.Data, $"{MariadbPrograms.RelayLog}.*")
            .Where(path => char.IsAsciiDigit(path[^1])).Order(StringComparer.Ordinal).ToList();

        // Each start adds a file, so a single one means that the earlier run's files are gone.
        var found = new Found(null, paths.Count > 1 ? 0 : null);
        foreach (var path in paths)
        {
            using var log = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            var last = Transactions(log).Where(one => one.Domain == 0).Select(one => one.Number).DefaultIfEmpty().Max();
            found = new Found(
                found.Next ?? (OffsetOfNext(log, applied) is { } offset ? (Path.GetFileName(path), offset) : null),
                last > found.Highest ? last : found.Highest);
        }

        return found;
    }

    // The last transaction may have been received only in part. It was then never acknowledged.
    private async Task MarkIfComplete(ulong applied, bool hasReadAll)
    {
        if (IsWanted && applied + (hasReadAll ? 1UL : 0UL) >= _highest && await _synced.HasSurvived())
        {
            server.DataDirectory.Write(server.DataDirectory.Marker! with { Run = server.RunId });
            _completedRun = server.RunId;
            server.Log("the replica has every transaction that it acknowledged before it restarted, because sync_relay_log is 1");
        }
    }

    private async Task<int> CountThreads(CancellationToken cancel) =>
        await server.QueryColumn("select @@global.slave_parallel_threads", cancel) is [var text]
        && int.TryParse(text, CultureInfo.InvariantCulture, out var count) ? Math.Max(count, MinThreads) : MinThreads;

    // The server crashes if parallel threads apply a relay log from a given offset.
    private async Task Begin(string file, long offset, CancellationToken cancel)
    {
        _threads = await CountThreads(cancel);
        var error = await server.Control(
            sql => string.Create(
                CultureInfo.InvariantCulture,
                $"set global slave_parallel_threads = 0; change master to master_use_gtid = no, relay_log_file = {MariadbSession.Quoted(file)}, relay_log_pos = {offset}; ")
                + server.StartSql(sql, "sql_thread"),
            cancel);
        _highest = error.Length == 0 ? _highest : null;
        server.Log(error.Length == 0 ? "applying the relay log that the replica received before it restarted" : $"cannot apply the relay log that the replica received before it restarted: {error}");
    }

    // Stopping rolls back a transaction that was only partly received, and so was never acknowledged.
    private async Task End(int threads, MariadbStatus status, CancellationToken cancel)
    {
        var error = await server.Control(
            _ => string.Create(CultureInfo.InvariantCulture, $"stop slave; set global slave_parallel_threads = {threads}"), cancel);
        if (error.Length == 0)
        {
            _threads = null;
            server.Log($"applied the relay log up to GTID {status.Applied}"
                + (status.Source?.ApplyError is { Number: not 0 } failure ? $". The rest of the relay log cannot be applied ({failure.Text})" : ""));

            // The status may predate the last commit.
            var applied = (await server.QueryStatus(cancel))?.AppliedNumber ?? 0;
            var hasReadAll = status.Source is { HasReadAll: true } or { ApplyError.Number: ReadFailure };
            await MarkIfComplete(applied, hasReadAll);
        }
    }
}
