using System.Globalization;
using Ha.Resources.Agents;

namespace Ha.Mariadb;

/// <summary>The differences between MariaDB and MySQL: server options, SQL statements, result formats, and how data is
/// copied.</summary>
internal abstract class ServerDialect
{
    /// <summary>The MariaDB dialect.</summary>
    public static readonly ServerDialect Mariadb = new MariadbDialect();

    /// <summary>The MySQL dialect.</summary>
    public static readonly ServerDialect Mysql = new MysqlDialect();

    /// <summary>The keyword that follows START, STOP and RESET in replication statements: "slave" or
    /// "replica".</summary>
    public abstract string Replica { get; }

    /// <summary>The variable that enables semi-sync acknowledgments on a replica. It takes effect at the replica's next
    /// connection.</summary>
    public abstract string SemiSyncReplica { get; }

    /// <summary>The variable that makes commits on a primary wait for a replica's acknowledgment.</summary>
    public abstract string SemiSyncPrimary { get; }

    /// <summary>The statement that sets the strictest read-only mode that the server supports.</summary>
    public abstract string ReadOnlySql { get; }

    /// <summary>True if <see cref="ReadOnlySql"/> also blocks privileged accounts, so that no commit can be waiting
    /// once it has completed.</summary>
    public abstract bool ReadOnlyBlocksAll { get; }

    /// <summary>The queries whose results <see cref="ParseStatus"/> parses. They avoid SHOW STATUS, which blocks while
    /// a commit waits for a replica.</summary>
    public abstract string StatusSql { get; }

    /// <summary>A query that returns the number of commits still waiting for a replica, a space, and the GTID position
    /// that includes them.</summary>
    public abstract string CommitCountSql { get; }

    /// <summary>A query for the applier threads that delay STOP REPLICA by a minute after a partly received
    /// transaction. Null if the server does not have this problem.</summary>
    public abstract string? IdleWorkersSql { get; }

    /// <summary>A query that finds commits that have waited a long time for a semi-sync acknowledgment. Each result row
    /// is a statement that releases one of them, without affecting later commits. Null for a server whose replicas
    /// acknowledge on connecting what they already have.</summary>
    public abstract string? StuckCommitSql { get; }

    /// <summary>The SQL function that waits until a GTID position is applied, and returns 0 on success.</summary>
    public abstract string WaitFunction { get; }

    /// <summary>Parses the results of <see cref="StatusSql"/>, which are keyed by column name.</summary>
    /// <exception cref="InvalidOperationException">A value is malformed.</exception>
    public abstract MariadbStatus ParseStatus(IReadOnlyDictionary<string, string> columns);

    /// <summary>Returns the statements that configure replication from the given address, starting at the server's
    /// current position.</summary>
    public abstract string ChangeSourceSql(MariadbSettings settings, string address, MariadbStatus status);

    /// <summary>Returns the statements that create the replication user on a read-only server.</summary>
    public abstract string CreateUserSql(MariadbSettings settings, uint primaryId);

    /// <summary>Returns the statements that make the binlog of a fresh copy start at the given position.</summary>
    public abstract string InitCopySql(string position);

    /// <summary>Returns the statements that the server must run at startup before the agent can connect, or null if
    /// there are none.</summary>
    public abstract string? InitFileSql(MariadbSettings settings);

    /// <summary>Returns the dialect-specific part of <see cref="MariadbPrograms.Arguments"/>.</summary>
    public abstract IEnumerable<string> Options(
        MariadbSettings settings, bool keepsBinlog, IReadOnlyList<string> configured);

    /// <summary>Returns the reason why this server version cannot be used with these settings, or empty if it
    /// can.</summary>
    public abstract string CheckVersion(Version version, MariadbSettings settings);

    /// <summary>Returns the reason why data cannot be copied on this host with these server options, or empty if it
    /// can.</summary>
    public abstract string CheckCopySupport(IReadOnlyList<string> configured);

    /// <summary>Returns the data copy method for this kind of server.</summary>
    public abstract IServerCopy CopyFor(MariadbServer server);

    /// <summary>Parses the value of a boolean server variable.</summary>
    protected static bool IsOn(string value) => value is not ("0" or "OFF" or "False");

    /// <summary>Returns the last error of a replication thread, "IO" or "SQL".</summary>
    protected static (int Number, string Text) ErrorOf(IReadOnlyDictionary<string, string> columns, string thread) => (
        int.Parse(columns[$"Last_{thread}_Errno"], CultureInfo.InvariantCulture),
        SafeText.Of(columns[$"Last_{thread}_Error"]));

    /// <summary>Returns the number of parallel applier threads: the configured value, but at least four. With fewer, a
    /// replica lags by seconds.</summary>
    protected static uint ThreadsOf(string? configured) =>
        uint.TryParse(configured, CultureInfo.InvariantCulture, out var own) && own > 4 ? own : 4;

    /// <summary>Returns the statements that create the replication user with the given privileges.</summary>
    protected static string CreateUserWithGrantsSql(MariadbSettings settings, string rights)
    {
        var user = $"{MariadbSession.Quoted(settings.ReplicationUser)}@'%'";
        return $"create user if not exists {user} identified by {MariadbSession.Quoted(settings.ReplicationPassword ?? "")}; "
            + $"grant {rights} on *.* to {user}";
    }
}
