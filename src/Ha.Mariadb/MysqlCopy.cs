using System.Globalization;
using Ha.Resources.Agents;
using Ha.Resources.Database;
using MySqlConnector;
using static Ha.Mariadb.MariadbSession;

namespace Ha.Mariadb;

/// <summary>Copies a MySQL primary's data with the clone plugin. Only a running server can receive a clone, so a
/// temporary empty server (the seed) is started next to the data, without a network port. The existing data is
/// untouched until the copy is complete.</summary>
internal sealed class MysqlCopy(MariadbScene scene) : IServerCopy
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
    private static readonly TimeSpan s_lookInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_busyInterval = TimeSpan.FromSeconds(1);

    // The process list ID of the clone for which the primary was made read-only; null if there is none.
    private string? _heldFor;

    /// <inheritdoc/>
    public bool IsHoldingWrites => _heldFor is not null;

    /// <summary>Answers clone requests and resolves a deadlock: a clone cannot finish while a commit waits for a
    /// replica, and there may be no replica until the clone finishes. In that case the primary is made read-only until
    /// the clone ends. The deadlock cannot occur while a replica is connected.</summary>
    public async Task Give(CancellationToken cancel)
    {
        await Answer(cancel);
        if (await scene.Texts($"{Threads} command = 'clone' order by id", cancel) is not { } copies)
        {
            return;
        }

        if (_heldFor is { } held && !copies.Contains(held))
        {
            var error = await scene.Do(sql => $"set global {sql.Waiting} = 1; set global read_only = 0", cancel);
            _heldFor = error.Length == 0 ? null : held;
        }
        else if (copies is [var copy, ..] && await scene.Texts(
            $"{Threads} state like 'Waiting for semi-sync ACK%' and time >= 2 and not exists ({Threads} command like 'Binlog Dump%')",
            cancel) is { Count: > 0 })
        {
            scene.Log("sends away clients whose commits no replica can have yet: the first copy could not be made otherwise");
            _heldFor = copy;
            await FreeWaiting(cancel);
        }
    }

    /// <inheritdoc/>
    public async Task<(string Position, string Error)> Fetch(SyncRecord record, string fresh, CancellationToken cancel)
    {
        var folder = scene.Folder.SeedFolder;
        var seed = scene.Settings with { Data = folder, Socket = $"{folder}/socket" };
        string[] words =
        [
            scene.Programs.Server!, .. MariadbPrograms.ConfigFile(seed), $"--datadir={folder}", $"--socket={seed.Socket}",
            $"--pid-file={folder}/pid", "--skip-networking", "--loose-mysqlx=0", "--skip-log-bin", "--relay-log=relay",
            "--skip-log-error", "--read-only=0", "--super-read-only=0", "--innodb-buffer-pool-size=64M",
            "--loose-innodb-redo-log-capacity=8M", "--innodb-flush-log-at-trx-commit=0", "--innodb-doublewrite=0",
            "--auto-generate-certs=0", "--sha256-password-auto-generate-rsa-keys=0", "--caching-sha2-password-auto-generate-rsa-keys=0",
        ];
        try
        {
            if (await Ask(record.Primary, cancel) is { Length: > 0 } refusal)
            {
                return ("", refusal);
            }

            // The staging directory must not exist, because the clone plugin creates it.
            await RemoveSeed();
            scene.Account.Files(() => FolderPlace.Delete(fresh));
            scene.Account.MakeFolder(folder, (UnixFileMode)0b111_000_000);
            using var making = PipedProgram.Start(scene.Account, [.. words, "--initialize-insecure", "--init-file=/dev/null"]);
            if (await making.End(cancel).WaitAsync(s_seedTimeout, cancel) is { Length: > 0 } why)
            {
                return ("", $"no server can be made that takes the copy: {why}");
            }

            using var server = PipedProgram.Start(scene.Account, [.. words, MysqlDialect.Plugins, "--init-file=/dev/null"]);
            using var session = await Meet(seed with { User = "root" }, server.End(cancel), cancel);
            return ("", await Clone(session, record, fresh, cancel));
        }
        finally
        {
            await RemoveSeed();
            await scene.Facts.Say(Wanted, null, CancellationToken.None);
        }
    }

    /// <summary>Removes the seed and any partial copy, whose files InnoDB would mistake for its own. For a fresh copy
    /// it also deletes the old binlog, which may be outside the data directory and would add the previous data's
    /// transactions to the copy.</summary>
    public async Task ClearUp(CancellationToken cancel)
    {
        await RemoveSeed();
        scene.Account.Files(() => FolderPlace.Delete(Path.Combine(scene.Settings.Data, MariadbFolder.Fresh)));
        if (scene.Folder.Mark?.Run != DataMark.Copy)
        {
            return;
        }

        var configured = await scene.Programs.Configured(cancel);
        var named = MariadbPrograms.ValueOf(configured, "log-bin-index") is { Length: > 0 } own
            ? Path.HasExtension(own) ? own : own + ".index"
            : Path.ChangeExtension(MariadbPrograms.ValueOf(configured, "log-bin") ?? "", ".index");
        var index = Path.Combine(scene.Settings.Data, named);
        scene.Account.Files(() =>
        {
            foreach (var name in File.Exists(index) ? File.ReadAllLines(index).Append(index) : [])
            {
                File.Delete(Path.Combine(scene.Settings.Data, name));
            }
        });
    }

    private async Task<string> Ask(string primary, CancellationToken cancel)
    {
        var began = scene.Time.GetTimestamp();
        var wish = began.ToString(CultureInfo.InvariantCulture);
        while (scene.Time.GetElapsedTime(began) < s_answerTimeout && scene.Facts.PrimaryAt(primary) is not null)
        {
            await scene.Facts.Say(Wanted, wish, cancel);
            if (scene.Facts.Said(primary, Answered)?.Split(':', 2) is [var wishes, var tables]
                && wishes.Split(',').Contains(wish))
            {
                return tables.Length == 0 ? ""
                    : $"a copy of {primary} would lack the rows of {tables}: there, set sql_log_bin = 0; alter table ... engine = InnoDB";
            }

            await Task.Delay(s_lookInterval, scene.Time, cancel);
        }

        return $"{primary} does not say whether it can be copied";
    }

    private async Task Answer(CancellationToken cancel)
    {
        var facts = scene.Facts;
        var wishes = string.Join(',', facts.Cluster.Members.Select(node => facts.Said(node, Wanted)).OfType<string>());
        if (wishes.Length == 0)
        {
            await facts.Say(Answered, null, cancel);
        }
        else if (facts.Said(facts.Cluster.Self, Answered)?.Split(':')[0] != wishes
            && await scene.Texts(LostTables, cancel) is { } tables)
        {
            await facts.Say(Answered, $"{wishes}:{SafeText.Of(string.Join(", ", tables))}", cancel);
        }
    }

    // Killing a connection does not end its commit's wait for a replica; only disabling semi-sync does. No client sees
    // such a commit succeed: new writes are blocked while super_read_only waits for its lock, and clients with earlier
    // writes have been disconnected.
    private async Task FreeWaiting(CancellationToken cancel)
    {
        using var side = await Open(scene.Settings, scene.Account);
        var sealing = side.Do(side.Dialect.Seal, s_sealTimeout, cancel);
        var isQueued = $"{Threads} id = {side.Id} and state in ('Waiting for global read lock', 'Waiting for commit lock')";
        while (!sealing.IsCompleted && await scene.Texts(isQueued, cancel) is not [_])
        {
            await Task.WhenAny(sealing, Task.Delay(s_lookInterval, scene.Time, cancel));
        }

        if (await scene.SendClientsAway(cancel, spared: $"id = {side.Id}") && !sealing.IsCompleted
            && await scene.Do(
                sql => $"set global {sql.Waiting} = 0; {sql.Seal}; set global {sql.Waiting} = 1", s_endTimeout, cancel) is { Length: > 0 } error)
        {
            scene.Log($"the server may acknowledge without a copy, and is killed: {error}");
            await scene.End(isClean: false, s_endTimeout);
        }

        await sealing;
    }

    private async Task<MariadbSession> Meet(MariadbSettings seed, Task<string> ended, CancellationToken cancel)
    {
        for (var began = scene.Time.GetTimestamp(); !ended.IsCompleted;)
        {
            try
            {
                return await Open(seed, scene.Account);
            }
            catch (MySqlException) when (scene.Time.GetElapsedTime(began) < s_seedTimeout)
            {
                await Task.Delay(s_lookInterval, scene.Time, cancel);
            }
        }

        throw new IOException($"the server that was to take it ended: {await ended}");
    }

    private async Task<string> Clone(MariadbSession seed, SyncRecord record, string fresh, CancellationToken cancel)
    {
        var (settings, facts) = (scene.Settings, scene.Facts);
        var host = facts.Cluster.AddressOf(record.Primary);
        var text = $"set global clone_valid_donor_list = {Quoted($"{host}:{settings.Port}")}; "
            + $"clone instance from {Quoted(settings.ReplicationUser)}@{Quoted(host)}:{settings.Port} "
            + $"identified by {Quoted(settings.ReplicationPassword ?? "")} data directory = {Quoted(fresh)} require ssl";
        var cloning = seed.Do(text, s_copyTimeout, cancel);

        // Watch the primary during the clone, because the plugin would wait for minutes if the primary disappeared.
        while (facts.Record?.Reached.Timeline == record.Reached.Timeline && facts.PrimaryAt(record.Primary) is not null)
        {
            await Task.Delay(s_lookInterval, scene.Time, cancel);
            if (cloning.Exception?.InnerException is MySqlException refused
                && (refused.Number == TooManyCopies || refused.Message.Contains($" {TooManyCopies} ", StringComparison.Ordinal)))
            {
                await Task.Delay(s_busyInterval, scene.Time, cancel);
                scene.Account.Files(() => FolderPlace.Delete(fresh));
                cloning = seed.Do(text, s_copyTimeout, cancel);
            }
            else if (cloning.IsCompleted)
            {
                await cloning;
                return "";
            }
        }

        return $"{record.Primary} ceased to be primary while it was copied";
    }

    // Also kills a seed server that a previous daemon process started.
    private async Task RemoveSeed()
    {
        using var process = new ServerProcess(scene.Folder.SeedFolder, scene.Account, MariadbPrograms.ProcessNames);
        await process.KillAll(scene.Time, s_endTimeout);
        scene.Account.Files(() => FolderPlace.Delete(scene.Folder.SeedFolder));
    }
}
