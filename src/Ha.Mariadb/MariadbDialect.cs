using static Ha.Mariadb.MariadbPrograms;
using static Ha.Mariadb.MariadbSession;

namespace Ha.Mariadb;

/// <summary>The SQL statements and server options for MariaDB 10.5 and later.</summary>
internal sealed class MariadbDialect : ServerDialect
{
    public override string Replica => "slave";

    public override string Acknowledging => "rpl_semi_sync_slave_enabled";

    public override string Waiting => "rpl_semi_sync_master_enabled";

    public override string Seal => "set global read_only = 1";

    public override bool SealsAll => false;

    public override string LookText =>
        "select @@global.read_only closed, @@global.gtid_binlog_pos logged, @@global.gtid_slave_pos applied, "
        + $"@@global.{Acknowledging} acknowledging, @@global.{Waiting} waiting, @@global.pid_file pid; show slave status";

    public override string CompletedText =>
        "select concat_ws(' ', (select count(*) from information_schema.processlist "
        + "where state like 'Waiting for semi-sync ACK%'), @@global.gtid_binlog_pos)";

    public override string? LingeringText => null;

    public override string StuckText =>
        "select concat('kill query id ', query_id) from information_schema.processlist where state like 'Waiting for semi-sync ACK%' and time >= 3";

    public override string WaitFunction => "master_gtid_wait";

    public override MariadbLook LookOf(IReadOnlyDictionary<string, string> said) => new(
        this, IsOn(said["closed"]), IsOn(said["closed"]), said["logged"], said["applied"], IsOn(said["acknowledging"]),
        IsOn(said["waiting"]),
        !said.TryGetValue("Master_Host", out var host) ? null : new SourceLook(
            host, said["Slave_IO_Running"], said["Slave_SQL_Running"], said["Gtid_IO_Pos"], ErrorOf(said, "IO"), ErrorOf(said, "SQL")),
        said["pid"].EndsWith(NumberFile, StringComparison.Ordinal), Sets: null);

    public override string Follow(MariadbSettings settings, string address, MariadbLook look) =>
        (GtidText.NumberOf(look.Logged) > GtidText.NumberOf(look.Applied)
            ? "set global gtid_slave_pos = @@global.gtid_binlog_pos; " : "")
        + $"change master to master_host = {Quoted(address)}, master_port = {settings.Port}, "
        + $"master_user = {Quoted(settings.ReplicationUser)}, master_password = {Quoted(settings.ReplicationPassword ?? "")}, "
        + "master_use_gtid = slave_pos, master_connect_retry = 1, master_heartbeat_period = 2";

    public override string MakeUser(MariadbSettings settings, uint primaryId) =>
        $"set session server_id = {primaryId}; {UserText(settings, "replication slave")}";

    public override string BeginCopy(string position) =>
        $"reset master; set global gtid_binlog_state = {Quoted(position)}; set global gtid_slave_pos = {Quoted(position)}";

    public override string? FirstStatements(MariadbSettings settings) => null;

    public override IEnumerable<string> Options(
        MariadbSettings settings, bool isWhole, IReadOnlyList<string> configured) =>
    [
        "--skip-slave-start=1", "--log-slave-updates=1", "--gtid-domain-id=0", "--gtid-strict-mode=1",
        $"--slave-parallel-threads={ThreadsOf(ValueOf(configured, "slave-parallel-threads"))}", "--slave-net-timeout=10",
        "--rpl-semi-sync-slave-kill-conn-timeout=1",
        // Semi-sync starts disabled: the agent enables it when a replica may acknowledge or a server is promoted. The
        // primary then waits for one replica and never falls back to asynchronous replication.
        "--rpl-semi-sync-slave-enabled=0", "--rpl-semi-sync-master-enabled=0",
        "--rpl-semi-sync-master-timeout=4294967295", "--rpl-semi-sync-master-wait-no-slave=1",
        "--rpl-semi-sync-master-wait-point=AFTER_SYNC",
        $"--init-rpl-role={(isWhole ? "MASTER" : "SLAVE")}",
        .. ValueOf(configured, "log-bin") is null ? ["--log-bin=ha-bin"] : Array.Empty<string>(),
    ];

    public override string Refusal(Version version, MariadbSettings settings) => MariadbVersions.Refusal(version);

    public override string CopyRefusal(IReadOnlyList<string> configured) => MariadbCopy.Missing();

    public override IServerCopy CopyFor(MariadbScene scene) => new MariadbCopy(scene);
}
