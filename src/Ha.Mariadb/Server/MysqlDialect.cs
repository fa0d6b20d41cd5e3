using Ha.Mariadb.Data;
using Ha.Mariadb.Replication;
using Ha.Mariadb.Settings;
using Ha.Resources.Agents;
using static Ha.Mariadb.Server.MariadbPrograms;
using static Ha.Mariadb.Server.MariadbSession;

namespace Ha.Mariadb.Server;

/// <summary>The SQL statements and server options for MySQL 8.0.26 and later.</summary>
internal sealed class MysqlDialect : ServerDialect
{
    /// <summary>The option that loads the plugins the agent needs. The temporary server that receives a clone needs
    /// them too.</summary>
    public const string Plugins = "--plugin-load-add=auth_socket.so;mysql_clone.so;semisync_source.so;semisync_replica.so";

    // The longest password that CHANGE REPLICATION SOURCE accepts.
    private const int MaxPasswordBytes = 32;

    // 8.0.26 is the first version that uses "source" and "replica" in all names.
    private static readonly Version s_oldest = new(8, 0, 26);
    private static readonly Version s_tooNew = new(10, 0);

    public override IReadOnlyList<(string Name, string Value)> RequiredSettings { get; } =
    [
        ("rpl_semi_sync_source_timeout", "4294967295"), ("rpl_semi_sync_source_wait_no_replica", "1"),
        ("rpl_semi_sync_source_wait_point", "AFTER_SYNC"), ("sync_binlog", "1"), ("innodb_flush_log_at_trx_commit", "1"),
    ];

    public override string Replica => "replica";

    public override string DefaultBinlog => "binlog";

    public override (string Option, string RemoveSql) Delay =>
        ("SOURCE_DELAY", "stop replica sql_thread; change replication source to source_delay = 0; start replica sql_thread");

    public override string SemiSyncReplica => "rpl_semi_sync_replica_enabled";

    public override string SemiSyncPrimary => "rpl_semi_sync_source_enabled";

    public override string ReadOnlySql => "set global super_read_only = 1";

    public override bool ReadOnlyBlocksAll => true;

    // The order of the queries matters. A transaction moves from the retrieved set to gtid_owned and then to
    // gtid_executed. With this order, a transaction that moves between two queries is neither missed nor mistaken for
    // an errant one.
    public override string StatusSql =>
        "select @@global.gtid_owned owned; select @@global.read_only closed, @@global.super_read_only sealed, "
        + $"@@global.gtid_executed executed, @@global.{SemiSyncReplica} acknowledging, @@global.{SemiSyncPrimary} waiting, "
        + $"@@global.pid_file pid, @@global.server_uuid uuid, {SettingColumns}; show replica status";

    public override string CommitCountSql => "select concat('0 ', @@global.gtid_executed)";

    public override string IdleWorkersSql =>
        "select id from information_schema.processlist where user = 'system user' and state = 'Waiting for an event from Coordinator'";

    public override string? StuckCommitSql => null;

    public override string LongWaitsSql =>
        "select id from information_schema.processlist where state like 'Waiting for semi-sync ACK%' and time >= 1";

    public override string IsRelayLogSyncedSql =>
        "select concat(@@global.sync_relay_log = 1 and not @@global.relay_log_recovery)";

    public override string WaitFunction => "wait_for_executed_gtid_set";

    protected override string ReplicationRights => "replication slave, backup_admin";

    protected override string SocketPlugin => "auth_socket";

    public override MariadbStatus ParseStatus(IReadOnlyDictionary<string, string> columns)
    {
        GtidSet Set(string name) => GtidSet.Parse(columns.GetValueOrDefault(name, ""))
            ?? throw new InvalidOperationException($"the MySQL server reported '{SafeText.Of(columns[name])}', which is not a GTID set");
        var (executed, received, isWaiting) = (Set("executed"), Set("Retrieved_Gtid_Set"), IsOn(columns["waiting"]));

        // A commit that waits for a replica is already in the binlog, and may be acknowledged, before it appears in
        // gtid_executed.
        var logged = isWaiting ? executed.With(Set("owned")) : executed;
        var status = new MariadbStatus(
            this, IsOn(columns["closed"]), IsOn(columns["sealed"]), logged.Text, executed.Text, IsOn(columns["acknowledging"]), isWaiting,
            !columns.TryGetValue("Source_Host", out var host) ? null : new ReplicaThreadStatus(
                host, columns["Replica_IO_Running"], columns["Replica_SQL_Running"], received.Text, ErrorOf(columns, "IO"), ErrorOf(columns, "SQL"))
            {
                Filters = FiltersOf(columns),
                Delay = DelayOf(columns),
            },
            columns["pid"].EndsWith(PidFile, StringComparison.Ordinal), new GtidStatus(Guid.Parse(columns["uuid"]), logged, received));
        return WithSettings(status, columns);
    }

    public override string ChangeSourceSql(MariadbSettings settings, string address, MariadbStatus status) =>
        $"reset replica; change replication source to source_host = {Quoted(address)}, source_port = {settings.Port}, "
        + $"source_user = {Quoted(settings.ReplicationUser)}, source_password = {Quoted(settings.ReplicationPassword ?? "")}, "
        + $"source_ssl_ca = {Quoted(settings.TlsAuthority ?? "")}, source_ssl_verify_server_cert = {(settings.TlsAuthority is null ? 0 : 1)}, "
        + "source_auto_position = 1, source_ssl = 1, source_connect_retry = 1, source_retry_count = 86400, source_heartbeat_period = 2";

    public override string CreateUserSql(MariadbSettings settings, uint primaryId) =>
        $"set global super_read_only = 0; {CreateUserWithGrantsSql(settings)}; {ReadOnlySql}";

    // A MySQL clone already includes its GTID set, so no position needs to be set.
    public override string InitCopySql(string position) => ReadOnlySql;

    // Creates the agent's socket-authenticated user, which MariaDB's packages create automatically. This grants nothing
    // new, because that account already owns the data files.
    public override string InitFileSql(MariadbSettings settings, bool isManaged) =>
        "set session sql_log_bin = 0;\nset global super_read_only = 0;\n"
        + $"create user if not exists {Quoted(settings.User)}@localhost identified with auth_socket;\n"
        + $"grant all on *.* to {Quoted(settings.User)}@localhost with grant option;\n{ReadOnlySql};\n";

    // MySQL always keeps its whole binlog after a crash, so the second parameter is unused. LineageChecks detects the
    // resulting divergence.
    public override IEnumerable<string> Options(
        MariadbSettings settings, bool keepsBinlog, IReadOnlyList<string> configured) =>
    [
        Plugins, "--super-read-only=1", .. SchedulerOff(configured),
        // Values saved with SET PERSIST would otherwise override this command line.
        "--persisted-globals-load=OFF",
        "--skip-replica-start=1", "--log-replica-updates=1", "--gtid-mode=ON", "--enforce-gtid-consistency=ON",
        "--binlog-error-action=ABORT_SERVER", "--binlog-order-commits=1",
        // Recovery discards the relay log at a start, which is only right if a power failure can have damaged it.
        $"--relay-log-recovery={(ValueOf(configured, "sync-relay-log") == "1" ? 0 : 1)}",
        $"--replica-parallel-workers={ThreadsOf(ValueOf(configured, "replica-parallel-workers"))}",
        // MySQL 9.5 has removed this option.
        "--loose-replica-parallel-type=LOGICAL_CLOCK", "--replica-preserve-commit-order=1", "--replica-net-timeout=10",
        "--rpl-semi-sync-replica-enabled=0", "--rpl-semi-sync-source-enabled=0",
        "--rpl-semi-sync-source-timeout=4294967295", "--rpl-semi-sync-source-wait-no-replica=1",
        "--rpl-semi-sync-source-wait-for-replica-count=1", "--rpl-semi-sync-source-wait-point=AFTER_SYNC",
        // Repeat log-bin on the command line, because a later skip-log-bin in the configuration could disable it.
        ValueOf(configured, "log-bin") is "" ? "--log-bin" : $"--log-bin={ValueOf(configured, "log-bin") ?? DefaultBinlog}",
    ];

    public override string CheckVersion(Version version, MariadbSettings settings) =>
        version < s_oldest || version >= s_tooNew ? $"MySQL {version} cannot be used; ha:mariadb needs {s_oldest} to 9.x"
        : System.Text.Encoding.UTF8.GetByteCount(settings.ReplicationPassword ?? "") > MaxPasswordBytes
            ? $"MySQL limits replication passwords to {MaxPasswordBytes} bytes; set a shorter replication_password" : "";

    public override bool RunsEvents(IReadOnlyList<string> configured) => SchedulerOption(configured) ?? true;

    public override IServerCopy CopyFor(MariadbServer server) => new MysqlCopy(server);
}
