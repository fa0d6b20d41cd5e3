using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.Postgres.Replication;
using Ha.Postgres.Settings;
using Ha.Resources.Agents;
using Npgsql;

namespace Ha.Postgres.Server;

/// <summary>The result of <see cref="PostgresInspection.Run"/>.</summary>
/// <param name="Overrides">The roles and databases whose commits do not wait for a standby.</param>
/// <param name="Pending">The settings that need a restart.</param>
internal sealed record PostgresFindings(string Overrides = "", string Pending = "")
{
    public IReadOnlyList<string> Problems { get; init; } = [];

    /// <summary>What prevents a reload or a restart; empty for nothing.</summary>
    public string FileError { get; init; } = "";

    public string? Digests { get; init; }

    public TimeSpan ApplyDelay { get; init; }

    /// <summary>Why a standby replays nothing until it is restarted; empty if it is not so.</summary>
    public string WhyStuck { get; init; } = "";
}

/// <summary>The slower checks of a running server, which run in the background.</summary>
internal static class PostgresInspection
{
    // The server ignores every reload while a file has an unknown name or a syntax error. A value that only needs a
    // restart is listed as an error too.
    private const string FileErrorSql = "select concat(sourcefile, ':', sourceline, ': ', error) from pg_file_settings "
        + "where (error <> 'setting could not be applied' or (error is not null and lower(name) in (select lower(name) from pg_settings "
        + "where context <> 'postmaster' and name <> 'synchronized_standby_slots'))) and sourcefile is not null order by seqno limit 1";

    // The agent's own session may override the setting.
    private const string IsReadOnlySql = "select coalesce((select lower(setting) in ('on', 'true', 'yes', '1') from pg_file_settings "
        + "where name = 'default_transaction_read_only' order by seqno desc limit 1), false)";

    // A read-only default is plainly intended for a role that owns nothing, such as one for reports, and for a database
    // from which a role is exempt. Grants cannot be seen from another database. Standbys have the same catalog.
    private const string ReadOnlyDefaultsSql = """
        with s as (select setrole, setdatabase, c ~* '=(on|t|y|1)' as is_on
          from pg_db_role_setting, unnest(setconfig) c where c ~* '^default_transaction_read_only=')
        select string_agg(coalesce(
          nullif(concat_ws(' in ', 'the role ' || r.rolname, 'the database ' || d.datname), ''), 'all roles'),
          ', ' order by r.rolname, d.datname)
        from s left join pg_roles r on r.oid = setrole left join pg_database d on d.oid = setdatabase
        where is_on and not pg_is_in_recovery() and d.datistemplate is not true and case when setrole = 0
          then not exists (select from s o where not o.is_on and (o.setrole <> 0 or o.setdatabase <> 0)
            and (s.setdatabase = 0 or o.setdatabase in (0, s.setdatabase)))
          else not r.rolsuper and exists (select from pg_roles w where pg_has_role(setrole, w.oid, 'usage')
            and (w.rolname = 'pg_write_all_data' or exists (select from pg_shdepend
              where refclassid = 'pg_authid'::regclass and refobjid = w.oid and deptype = 'o'
                and (setdatabase in (0, dbid) or (classid = 'pg_database'::regclass and objid = setdatabase))))) end
        """;

    // PostgreSQL also sets pending_restart where the command line overrides the configuration file, as it does with
    // Debian's cluster_name. A restart would not change such a setting. StandbyLimits are still reported.
    private const string PendingSql = "select string_agg(name, ', ' order by name) from pg_settings where pending_restart "
        + "and (source <> 'command line' or name in ";

    private const string UnarchivedSql = """
        select left(min(name), -6) from pg_ls_archive_statusdir(), pg_stat_archiver
        where name like '%.ready' and not pg_is_in_recovery() and current_setting('archive_mode') <> 'off'
          and (last_failed_time > greatest(last_archived_time, modification)
            or greatest(last_archived_time, modification) < now() - interval '60 s')
        """;

    // The file counts where the value in effect is this session's own or needs a restart. Otherwise a rolling restart
    // would cause differences.
    private const string ValuesSql = """
        select string_agg(name || '=' || translate(value, E'\n', ' '), E'\n') from (
          select lower(s.name) as name, nullif(
              case when context = 'postmaster' or source in ('client', 'session', 'command line') then f.setting
            when source = 'configuration file' then reset_val end, boot_val) as value
          from pg_settings s left join
            (select distinct on (1) lower(name) as name, setting from pg_file_settings order by 1, seqno desc) f
            on f.name = lower(s.name)) v
        """;

    // Hosts often list each other for replication, which StandbyLogins tests instead.
    private const string RulesSql = "select string_agg(row(type, database, user_name, address, netmask, auth_method, options)::text, ' ') "
        + "from pg_hba_file_rules where database <> '{replication}' and user_name <> ";

    private const string IsFullSql = "select count(*) > current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int "
        + "- coalesce(current_setting('reserved_connections', true)::int, 0) from pg_stat_get_activity(null) where backend_type = 'client backend'";

    private const string Uncompared = "recovery_* restore_command listen_addresses hot_standby_feedback synchronous_commit log_* ssl_*_file";

    private const string IsPausedSql = "select case when pg_is_in_recovery() then pg_is_wal_replay_paused() else false end";

    private static readonly string s_limitsSql =
        $"select concat_ws(' ', {string.Join(", ", StandbyLimits.Names.Select(name => $"current_setting('{name}')"))})";

    private static readonly ConnectionResult s_full = new(ConnectionOutcome.Full, "it has reached max_connections");

    /// <summary>Examines the server's settings and its archiver.</summary>
    public static async Task<PostgresFindings> Run(PostgresServer server)
    {
        var session = await server.Session(CancellationToken.None) ?? throw new IOException(server.LastError);
        Task<string> Text(string sql) => session.QueryText(sql, CancellationToken.None);
        async Task<string> If(string sql, string problem) =>
            await session.QueryBool(sql, CancellationToken.None) ? problem : "";

        var user = server.Settings.ReplicationUser.Replace("'", "''", StringComparison.Ordinal);
        var values = (await Text(ValuesSql)).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split('=', 2))
            .Where(pair =>
                !SharedConfiguration.Reserved.Contains(pair[0]) && !SettingDigests.Matches(Uncompared, pair[0]))
            .Select(pair => (pair[0], pair[1]));
        return new(await Text(CommitChecks.OverridesSql), await Text($"{PendingSql}('{string.Join("', '", StandbyLimits.Names)}'))"))
        {
            Digests = SettingDigests.Of(values.Append(("pg_hba.conf", await Text($"{RulesSql}array['{user}']")))),
            ApplyDelay = TimeSpan.FromMilliseconds(await session.QueryNumber(
                "select (extract(epoch from current_setting('recovery_min_apply_delay')::interval) * 1000)::bigint", CancellationToken.None)),
            WhyStuck = await session.QueryBool(IsPausedSql, CancellationToken.None)
                && await server.Programs.ExceedsLimits((await Text(s_limitsSql)).Split(' '))
                ? "the primary has raised max_connections or a similar limit, which has paused the replay. The standby is restarted with the higher value" : "",
            FileError = await Text(FileErrorSql) is [_, ..] error
                ? $"the PostgreSQL configuration has an error ({SafeText.Of(error)}), so a promotion or a restart would fail. Correct the file"
                : await If("select exists (select from pg_hba_file_rules where error is not null)", "pg_hba.conf has an error, so a restart would fail. The view pg_hba_file_rules shows the line"),
            Problems =
            [
                await If(IsReadOnlySql, "default_transaction_read_only is on, so this server rejects writes when it is the primary. Turn it off"),
                await Text(ReadOnlyDefaultsSql) is [_, ..] readOnly
                    ? SafeText.Of($"default_transaction_read_only is on for {readOnly}, so the server rejects those writes. Reset it with ALTER DATABASE or ALTER ROLE") : "",
                await If("select not exists (select from pg_database where datname = 'postgres')", "the database postgres does not exist, which pg_rewind needs. Create it again, with the grants for replication_user"),
                await If("select current_setting('fsync') = 'off'", "fsync is off, so a power failure can lose acknowledged transactions and corrupt the data. Turn it on"),
                await Text(UnarchivedSql) is [_, ..] file
                    ? $"WAL archiving fails or hangs at {file}, so backups lack the later commits and the WAL disk fills. PostgreSQL's log has the error" : "",
            ],
        };
    }

    /// <summary>Finds out what a new client gets.</summary>
    public static async Task<ConnectionResult> Connect(PostgresServer server)
    {
        try
        {
            using var session = await PostgresSession.Open(server.Settings, server.Account, "ha:postgresql login check");
            server.IsUnreachable = false;
            return await session.QueryBool(IsFullSql, CancellationToken.None) ? s_full : default;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.TooManyConnections)
        {
            return s_full;
        }
        catch (NpgsqlException e) when (e.SqlState is ['2', '8', ..]
            || e.Message.StartsWith("No password", StringComparison.Ordinal))
        {
            // Class 28 is "invalid authorization specification". Npgsql has no code for a password that it lacks.
            return new(ConnectionOutcome.NoLogin, SafeText.Of(e.Message));
        }
        catch (Exception e) when (PostgresServer.IsExpected(e))
        {
            var address = server.Facts.Cluster.AddressOf(server.Facts.Cluster.Self);
            var answer = await ReplicationProbe.Run(server.Remote, address, null, CancellationToken.None);
            server.IsUnreachable = answer is ReplicationAnswer.Unreachable;
            return answer is ReplicationAnswer.Unreachable silent ? new(ConnectionOutcome.NoAnswer, silent.Text)
                : new(ConnectionOutcome.NoSocket, SafeText.Of(e.Message));
        }
    }
}
