using Ha.Databases.Data;
using Ha.Mariadb.Data;
using Ha.Mariadb.Replication;
using Ha.Mariadb.Settings;
using static Ha.Mariadb.Server.MariadbPrograms;
using static Ha.Mariadb.Server.MariadbSession;

namespace Ha.Mariadb.Server;

/// <summary>The SQL statements and server options for MariaDB 10.5 and later.</summary>
internal sealed class MariadbDialect : ServerDialect
{
    // The longest password that CHANGE MASTER accepts.
    private const int MaxPasswordBytes = 96;

    public override IReadOnlyList<(string Name, string Value)> RequiredSettings { get; } =
    [
        ("rpl_semi_sync_master_timeout", "4294967295"), ("rpl_semi_sync_master_wait_no_slave", "1"),
        ("rpl_semi_sync_master_wait_point", "AFTER_SYNC"), ("sync_binlog", "1"), ("innodb_flush_log_at_trx_commit", "1"),
        ("gtid_strict_mode", "1"), ("gtid_domain_id", "0"),
    ];

    public override string Replica => "slave";

    public override string DefaultBinlog => "ha-bin";

    public override (string Option, string RemoveSql) Delay =>
        ("MASTER_DELAY", "stop slave; change master to master_delay = 0; start slave");

    public override string SemiSyncReplica => "rpl_semi_sync_slave_enabled";

    public override string SemiSyncPrimary => "rpl_semi_sync_master_enabled";

    public override string ReadOnlySql => "set global read_only = 1";

    public override bool ReadOnlyBlocksAll => false;

    public override string StatusSql =>
        "select @@global.read_only closed, @@global.gtid_binlog_pos logged, @@global.gtid_slave_pos applied, "
        + $"@@global.{SemiSyncReplica} acknowledging, @@global.{SemiSyncPrimary} waiting, @@global.pid_file pid, "
        + $"{SettingColumns}; show slave status";

    public override string CommitCountSql =>
        "select concat_ws(' ', (select count(*) from information_schema.processlist "
        + "where state like 'Waiting for semi-sync ACK%'), @@global.gtid_binlog_pos)";

    public override string? IdleWorkersSql => null;

    public override string StuckCommitSql =>
        "select concat('kill query id ', query_id) from information_schema.processlist where state like 'Waiting for semi-sync ACK%' and time >= 3";

    public override string LongWaitsSql =>
        "select query_id from information_schema.processlist where state like 'Waiting for semi-sync ACK%' and time_ms >= 400";

    // With relay_log_recovery, a start discards the relay log. The agent cannot read an encrypted one.
    public override string IsRelayLogSyncedSql =>
        "select concat(@@global.sync_relay_log = 1 and not @@global.relay_log_recovery and not @@global.encrypt_binlog)";

    public override string WaitFunction => "master_gtid_wait";

    protected override string ReplicationRights => "replication slave";

    protected override string SocketPlugin => "unix_socket";

    public override MariadbStatus ParseStatus(IReadOnlyDictionary<string, string> columns) => WithSettings(
        new MariadbStatus(
            this, IsOn(columns["closed"]), IsOn(columns["closed"]), columns["logged"], columns["applied"], IsOn(columns["acknowledging"]),
            IsOn(columns["waiting"]),
            !columns.TryGetValue("Master_Host", out var host) ? null : new ReplicaThreadStatus(
                host, columns["Slave_IO_Running"], columns["Slave_SQL_Running"], columns["Gtid_IO_Pos"], ErrorOf(columns, "IO"), ErrorOf(columns, "SQL"))
            {
                Filters = FiltersOf(columns),
                Delay = DelayOf(columns),
                HasReadAll = columns.GetValueOrDefault("Slave_SQL_Running_State", "").Contains("read all relay log", StringComparison.Ordinal),
            },
            columns["pid"].EndsWith(PidFile, StringComparison.Ordinal), Sets: null),
        columns);

    // With master_ssl and no certificate authority, the replica uses TLS if the primary offers it.
    // CHANGE MASTER discards the relay log anyway, but fails without the reset if a power failure has damaged it.
    public override string ChangeSourceSql(MariadbSettings settings, string address, MariadbStatus status) =>
        (GtidText.MergeAll(status.Applied, status.Logged) is var position && position != GtidText.MergeAll(status.Applied, "")
            ? $"set global gtid_slave_pos = {Quoted(position)}; " : "")
        + $"reset slave; change master to master_host = {Quoted(address)}, master_port = {settings.Port}, "
        + $"master_user = {Quoted(settings.ReplicationUser)}, master_password = {Quoted(settings.ReplicationPassword ?? "")}, "
        + $"master_ssl = 1, master_ssl_ca = {Quoted(settings.TlsAuthority ?? "")}, "
        + $"master_ssl_verify_server_cert = {(settings.TlsAuthority is null ? 0 : 1)}, "
        + "master_use_gtid = slave_pos, master_connect_retry = 1, master_heartbeat_period = 2";

    public override bool RunsEvents(IReadOnlyList<string> configured) => SchedulerOption(configured) ?? false;

    public override string CreateUserSql(MariadbSettings settings, uint primaryId) =>
        $"set session server_id = {primaryId}; {CreateUserWithGrantsSql(settings)}";

    public override string InitCopySql(string position) =>
        $"reset master; set global gtid_binlog_state = {Quoted(position)}; set global gtid_slave_pos = {Quoted(position)}";

    // Creates the agent's user, which is missing in data from old packages. This grants nothing new, because that
    // account already owns the data files.
    public override string? InitFileSql(MariadbSettings settings, bool isManaged) => isManaged ? null
        : "set session sql_log_bin = 0;\n"
            + $"create user if not exists {Quoted(settings.User)}@localhost identified via unix_socket;\n"
            + $"grant all on *.* to {Quoted(settings.User)}@localhost with grant option;\nset session sql_log_bin = 1;\n";

    public override IEnumerable<string> Options(
        MariadbSettings settings, bool keepsBinlog, IReadOnlyList<string> configured) =>
    [
        "--skip-slave-start=1", "--log-slave-updates=1", "--gtid-domain-id=0", "--gtid-strict-mode=1",
        $"--slave-parallel-threads={ThreadsOf(ValueOf(configured, "slave-parallel-threads"))}", "--slave-net-timeout=10",
        "--rpl-semi-sync-slave-kill-conn-timeout=1", $"--ignore-db-dirs={KeptData.Name}", .. SchedulerOff(configured),
        // Semi-sync starts disabled: the agent enables it when a replica may acknowledge or a server is promoted. The
        // primary then waits for one replica and never falls back to asynchronous replication.
        "--rpl-semi-sync-slave-enabled=0", "--rpl-semi-sync-master-enabled=0",
        "--rpl-semi-sync-master-timeout=4294967295", "--rpl-semi-sync-master-wait-no-slave=1",
        "--rpl-semi-sync-master-wait-point=AFTER_SYNC",
        // Since 11.4, binary logs expire by default only while a replica is connected, and a replica has none.
        "--loose-slave-connections-needed-for-purge=0",
        $"--init-rpl-role={(keepsBinlog ? "MASTER" : "SLAVE")}",
        // With the default, MIXED, a replica that restarts loses its temporary tables, and then fails.
        .. ValueOf(configured, "binlog-format") is null ? (string[])["--binlog-format=ROW"] : [],
        .. ValueOf(configured, "log-bin") is null ? OwnBinlog(configured) : [],
    ];

    // MariaDB never removes a binlog by default. Debian's configuration keeps ten days too.
    private string[] OwnBinlog(IReadOnlyList<string> configured) =>
        (ValueOf(configured, "expire-logs-days") ?? ValueOf(configured, "binlog-expire-logs-seconds")) is null
            ? [$"--log-bin={DefaultBinlog}", "--expire-logs-days=10"] : [$"--log-bin={DefaultBinlog}"];

    public override string CheckVersion(Version version, MariadbSettings settings) =>
        System.Text.Encoding.UTF8.GetByteCount(settings.ReplicationPassword ?? "") > MaxPasswordBytes
            ? $"MariaDB limits replication passwords to {MaxPasswordBytes} bytes; set a shorter replication_password"
            : MariadbVersions.CheckVersion(version);

    public override string CheckCopySupport(MariadbSettings settings, IReadOnlyList<string> configured) =>
        MariadbCopy.CheckInstalled() is { Length: > 0 } missing ? missing : base.CheckCopySupport(settings, configured);

    public override IServerCopy CopyFor(MariadbServer server) => new MariadbCopy(server);
}
