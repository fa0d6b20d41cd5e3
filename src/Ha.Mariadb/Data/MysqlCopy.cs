using System.Globalization;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Mariadb.Server;
using Ha.Mariadb.Settings;
using Ha.Resources.Agents;
using MySqlConnector;
using static Ha.Mariadb.Server.MariadbSession;

namespace Ha.Mariadb.Data;

/// <summary>Copies a MySQL primary's data with the clone plugin. Only a running server can receive a clone, so a
/// temporary empty server (called the seed server) is started in a subdirectory, without a network port. The existing
/// data is untouched until the copy is complete.</summary>
internal sealed class MysqlCopy(MariadbServer server) : IServerCopy
{
    private const string Threads = "select id from information_schema.processlist where";

    // Node attributes. A node requests a copy by publishing a request number. The primary replies with the request
    // numbers and any tables that prevent cloning.
    private const string Wanted = "clone-wanted";
    private const string Answered = "clone-answered";

    // Finds tables of storage engines that the clone plugin silently copies without their rows.
    private const string LostTables =
        "select concat(table_schema, '.', table_name) from information_schema.tables where engine in ('MyISAM', 'CSV', 'ARCHIVE') "
        + "and table_schema <> 'mysql' order by 1 limit 3";

    // MySQL's error number for too many concurrent clones: a primary serves only one at a time.
    private const int TooManyCopies = 3634;

    private static readonly TimeSpan s_seedTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_copyTimeout = TimeSpan.FromHours(48);
    private static readonly TimeSpan s_answerTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_endTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_sealTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_busyInterval = TimeSpan.FromSeconds(1);

    // The process list ID of the clone for which the primary was made read-only; null if there is none.
    private string? _heldFor;

    /// <inheritdoc/>
    public bool IsHoldingWrites => _heldFor is not null;

    /// <summary>Answers clone requests and resolves a deadlock: a clone cannot finish while a commit waits for a
    /// replica, and there may be no replica until the clone finishes. In that case the primary is made read-only until
    /// the clone ends. The deadlock cannot occur while a replica is connected.</summary>
    public async Task Serve(CancellationToken cancel)
    {
        await AnswerRequests(cancel);
        if (await server.QueryColumn($"{Threads} command = 'clone' order by id", cancel) is not { } copies)
        {
            return;
        }

        if (_heldFor is { } held && !copies.Contains(held))
        {
            var error = await server.Execute(sql => $"set global {sql.SemiSyncPrimary} = 1; set global read_only = 0", cancel);
            _heldFor = error.Length == 0 ? null : held;
        }
        else if (copies is [var copy, ..] && await server.QueryColumn(
            $"{Threads} state like 'Waiting for semi-sync ACK%' and time >= 2 and not exists ({Threads} command like 'Binlog Dump%')",
            cancel) is { Count: > 0 })
        {
            server.Log("disconnecting the clients whose commits wait for a replica, because those commits prevent copying the data to a new replica. "
                + "The clients get no confirmation, but their commits may still take effect");
            _heldFor = copy;
            await ReleaseWaitingCommits(cancel);
        }
    }

    /// <inheritdoc/>
    public async Task<(string Position, RepairResult Result)> Fetch(
        SyncRecord record, string fresh, CancellationToken cancel)
    {
        var seedDirectory = server.DataDirectory.SeedDirectory;
        var seed = server.Settings with { Data = seedDirectory, Socket = $"{seedDirectory}/socket" };
        string[] command =
        [
            server.Programs.ServerPath!, .. MariadbPrograms.ConfigFile(seed), $"--datadir={seedDirectory}", $"--socket={seed.Socket}",
            $"--pid-file={seedDirectory}/pid", "--skip-networking", "--loose-mysqlx=0", "--skip-log-bin", "--relay-log=relay",
            "--skip-log-error", "--read-only=0", "--super-read-only=0", "--innodb-buffer-pool-size=64M",
            "--loose-innodb-redo-log-capacity=8M", "--innodb-flush-log-at-trx-commit=0", "--innodb-doublewrite=0",
            "--auto-generate-certs=0", "--sha256-password-auto-generate-rsa-keys=0", "--caching-sha2-password-auto-generate-rsa-keys=0",
        ];
        try
        {
            if (await RequestClone(record.Primary, cancel) is { Length: > 0 } refusal)
            {
                return ("", RepairResult.NotStarted(refusal));
            }

            // The staging directory must not exist, because the clone plugin creates it.
            await RemoveSeed();
            server.Account.Impersonate(() => DataDirectorySwap.Delete(fresh));
            server.Account.CreateDirectory(seedDirectory, (UnixFileMode)0b111_000_000);
            using var making = PipedProgram.Start(server.Account, [.. command, "--initialize-insecure", "--init-file=/dev/null"]);
            if (await making.WaitForExit(cancel).WaitAsync(s_seedTimeout, cancel) is { Length: > 0 } why)
            {
                return ("", new RepairResult($"cannot create the temporary MySQL server that clones the primary's data: {why}"));
            }

            using var seedServer = PipedProgram.Start(server.Account, [.. command, MysqlDialect.Plugins, "--init-file=/dev/null"]);
            using var session = await ConnectToSeed(seed with { User = "root" }, seedServer.WaitForExit(cancel), cancel);
            return ("", new RepairResult(await Clone(session, record, fresh, cancel)));
        }
        finally
        {
            await RemoveSeed();
            await server.Facts.Publish(Wanted, null, CancellationToken.None);
        }
    }

    /// <summary>Removes the temporary server that received a clone, and any partial copy, because InnoDB would mistake
    /// their files for its own.</summary>
    public async Task CleanUp(CancellationToken cancel)
    {
        await RemoveSeed();
        server.Account.Impersonate(
            () => DataDirectorySwap.Delete(Path.Combine(server.Settings.Data, MariadbDataDirectory.StagingName)));
    }

    private async Task<string> RequestClone(string primary, CancellationToken cancel)
    {
        var began = server.Time.GetTimestamp();
        var requestId = began.ToString(CultureInfo.InvariantCulture);
        while (server.Time.GetElapsedTime(began) < s_answerTimeout && server.Facts.PrimaryAt(primary) is not null)
        {
            await server.Facts.Publish(Wanted, requestId, cancel);
            if (server.Facts.Published(primary, Answered)?.Split(':', 2) is [var requestIds, var tables]
                && requestIds.Split(',').Contains(requestId))
            {
                return tables.Length == 0 ? ""
                    : $"a copy of {primary}'s data would lack the rows of {tables}, because MySQL clones only InnoDB tables. On {primary}, run for each table: 'set sql_log_bin = 0; alter table ... engine = InnoDB'";
            }

            await Task.Delay(s_pollInterval, server.Time, cancel);
        }

        return $"{primary} did not respond to the request for a copy of its data";
    }

    private async Task AnswerRequests(CancellationToken cancel)
    {
        var facts = server.Facts;
        var requestIds = string.Join(
            ',', facts.Cluster.Members.Select(node => facts.Published(node, Wanted)).OfType<string>());
        if (requestIds.Length == 0)
        {
            await facts.Publish(Answered, null, cancel);
        }
        else if (facts.Published(facts.Cluster.Self, Answered)?.Split(':')[0] != requestIds
            && await server.QueryColumn(LostTables, cancel) is { } tables)
        {
            await facts.Publish(Answered, $"{requestIds}:{SafeText.Of(string.Join(", ", tables))}", cancel);
        }
    }

    // Ends the commits that are waiting for a replica, by briefly disabling semi-sync; killing their connections would
    // not end the wait. No client sees such a commit succeed. The clients are disconnected first, and the pending
    // super_read_only statement blocks new writes.
    private async Task ReleaseWaitingCommits(CancellationToken cancel)
    {
        using var side = await Open(server.Settings, server.Account);
        var sealing = side.Execute(side.Dialect.ReadOnlySql, s_sealTimeout, cancel);
        var isQueued = $"{Threads} id = {side.Id} and state in ('Waiting for global read lock', 'Waiting for commit lock')";
        while (!sealing.IsCompleted && await server.QueryColumn(isQueued, cancel) is not [_])
        {
            await Task.WhenAny(sealing, Task.Delay(s_pollInterval, server.Time, cancel));
        }

        if (await server.DisconnectClients(cancel, spared: $"id = {side.Id}") && !sealing.IsCompleted
            && await server.Execute(
                sql => $"set global {sql.SemiSyncPrimary} = 0; {sql.ReadOnlySql}; set global {sql.SemiSyncPrimary} = 1", s_endTimeout, cancel) is { Length: > 0 } error)
        {
            server.Log("killing the database server, because semi-synchronous replication may have been left off, which would let commits succeed without reaching a replica. "
                + $"To prepare a copy for a new replica, the cluster tried to switch semi-sync off, make the server read-only and switch semi-sync on again. That SQL failed: {error}");
            await server.Terminate(isClean: false, s_endTimeout);
        }

        await sealing;
    }

    private async Task<MariadbSession> ConnectToSeed(MariadbSettings seed, Task<string> ended, CancellationToken cancel)
    {
        for (var began = server.Time.GetTimestamp(); !ended.IsCompleted;)
        {
            try
            {
                return await Open(seed, server.Account);
            }
            catch (Exception e) when (e is MySqlException or IOException && server.Time.GetElapsedTime(
                began) < s_seedTimeout)
            {
                await Task.Delay(s_pollInterval, server.Time, cancel);
            }
        }

        throw new IOException($"the temporary MySQL server that clones the primary's data exited: {await ended}");
    }

    private async Task<string> Clone(MariadbSession seed, SyncRecord record, string fresh, CancellationToken cancel)
    {
        var (settings, facts) = (server.Settings, server.Facts);
        var host = facts.Cluster.AddressOf(record.Primary);
        var text = $"set global clone_valid_donor_list = {Quoted($"{host}:{settings.Port}")}; "
            + $"clone instance from {Quoted(settings.ReplicationUser)}@{Quoted(host)}:{settings.Port} "
            + $"identified by {Quoted(settings.ReplicationPassword ?? "")} data directory = {Quoted(fresh)} require ssl";
        var cloning = seed.Execute(text, s_copyTimeout, cancel);

        // Watch the primary during the clone, because the plugin would wait for minutes if the primary disappeared.
        while (facts.Record?.Reached.Timeline == record.Reached.Timeline && facts.PrimaryAt(record.Primary) is not null)
        {
            await Task.Delay(s_pollInterval, server.Time, cancel);
            if (cloning.Exception?.InnerException is MySqlException refused
                && (refused.Number == TooManyCopies || refused.Message.Contains($" {TooManyCopies} ", StringComparison.Ordinal)))
            {
                await Task.Delay(s_busyInterval, server.Time, cancel);
                server.Account.Impersonate(() => DataDirectorySwap.Delete(fresh));
                cloning = seed.Execute(text, s_copyTimeout, cancel);
            }
            else if (cloning.IsCompleted)
            {
                await cloning;
                return "";
            }
        }

        return $"{record.Primary} stopped being the primary while its data was being copied to this node, so the copy was aborted";
    }

    // Kills the temporary server that receives a clone and deletes its data, even if a previous daemon process started
    // it.
    private async Task RemoveSeed()
    {
        using var process = new ServerProcess(
            server.DataDirectory.SeedDirectory, server.Account, MariadbPrograms.ProcessNames);
        await process.KillAll(server.Time, s_endTimeout);
        server.Account.Impersonate(() => DataDirectorySwap.Delete(server.DataDirectory.SeedDirectory));
    }
}
