using System.Globalization;
using System.Text.RegularExpressions;
using Ha.Mariadb.Data;
using Ha.Mariadb.Settings;
using Ha.Resources.Agents;

namespace Ha.Mariadb.Server;

/// <summary>The differences between MariaDB and MySQL: server options, SQL statements, result formats, and how data is
/// copied.</summary>
internal abstract partial class ServerDialect
{
    // Options that move storage engine files out of the data directory. They are unsupported because a copy puts all
    // files in one directory.
    private static readonly string[] s_directoryOptions = [.. ServerLayout.EngineOptions, "innodb-directories"];

    private static readonly string[] s_filterColumns =
    [
        "Replicate_Do_DB", "Replicate_Ignore_DB", "Replicate_Do_Table", "Replicate_Ignore_Table", "Replicate_Wild_Do_Table",
        "Replicate_Wild_Ignore_Table",
    ];

    /// <summary>The MariaDB dialect.</summary>
    public static readonly ServerDialect Mariadb = new MariadbDialect();

    /// <summary>The MySQL dialect.</summary>
    public static readonly ServerDialect Mysql = new MysqlDialect();

    /// <summary>The keyword that follows START, STOP and RESET in replication statements: "slave" or
    /// "replica".</summary>
    public abstract string Replica { get; }

    /// <summary>The name of the binlog if the configuration does not set <c>log_bin</c>.</summary>
    public abstract string DefaultBinlog { get; }

    /// <summary>The option that delays a replica, and the statements that remove the delay.</summary>
    public abstract (string Option, string RemoveSql) Delay { get; }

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
    /// is a statement that releases one of them, without affecting later commits. Null for a server on which a later
    /// write always reaches the binlog, so that its acknowledgment releases them.</summary>
    public abstract string? StuckCommitSql { get; }

    /// <summary>A query that identifies each commit whose statement has been running for a while, and now waits for a
    /// semi-sync acknowledgment.</summary>
    public abstract string LongWaitsSql { get; }

    /// <summary>A query that returns 1 if a replica's relay log is synced before each acknowledgment, and can be
    /// applied after a restart.</summary>
    public abstract string IsRelayLogSyncedSql { get; }

    /// <summary>The SQL function that waits until a GTID position is applied, and returns 0 on success.</summary>
    public abstract string WaitFunction { get; }

    /// <summary>The global variables, and their values, without which an acknowledged transaction can be
    /// lost.</summary>
    public abstract IReadOnlyList<(string Name, string Value)> RequiredSettings { get; }

    /// <summary>The privileges of the replication user.</summary>
    protected abstract string ReplicationRights { get; }

    /// <summary>The plugin that authenticates a user by the peer credentials of a Unix socket.</summary>
    protected abstract string SocketPlugin { get; }

    /// <summary>The columns of <see cref="StatusSql"/> that both dialects have.</summary>
    protected string SettingColumns => "concat(@@global.event_scheduler) scheduler, concat_ws(' ', "
        + string.Join(", ", RequiredSettings.Select(setting => $"@@global.{setting.Name}")) + ") required";

    /// <summary>True if the server would run the event scheduler with these options.</summary>
    public abstract bool RunsEvents(IReadOnlyList<string> configured);

    /// <summary>Parses the results of <see cref="StatusSql"/>, which are keyed by column name.</summary>
    /// <exception cref="InvalidOperationException">A value is malformed.</exception>
    public abstract MariadbStatus ParseStatus(IReadOnlyDictionary<string, string> columns);

    /// <summary>Returns the statements that configure replication from the given address, starting at the server's
    /// current position.</summary>
    public abstract string ChangeSourceSql(MariadbSettings settings, string address, MariadbStatus status);

    /// <summary>Returns the statements that create the replication user on a read-only server.</summary>
    public abstract string CreateUserSql(MariadbSettings settings, uint primaryId);

    /// <summary>Returns the statements that create the replication user although the server may still know it from
    /// before its table of accounts was replaced. A GRANT alone could then create it without a password.</summary>
    public string ReplaceUserSql(MariadbSettings settings) =>
        $"drop user if exists {MariadbSession.Quoted(settings.ReplicationUser)}@'%'; {CreateUserWithGrantsSql(settings)}";

    /// <summary>Like <see cref="ReplaceUserSql"/>, for the user that the agent logs in as.</summary>
    public string ReplaceLocalUserSql(MariadbSettings settings)
    {
        var user = $"{MariadbSession.Quoted(settings.User)}@localhost";
        return $"drop user if exists {user}; create user {user} identified with {SocketPlugin}; grant all on *.* to {user} with grant option";
    }

    /// <summary>Returns the statements that make the binlog of a fresh copy start at the given position.</summary>
    public abstract string InitCopySql(string position);

    /// <summary>Returns the statements that the server must run at startup before the agent can connect, or null if
    /// there are none.</summary>
    /// <param name="isManaged">True if the cluster has started a server on this data or on its source before.</param>
    public abstract string? InitFileSql(MariadbSettings settings, bool isManaged);

    /// <summary>Returns the dialect-specific part of <see cref="MariadbPrograms.Arguments"/>.</summary>
    public abstract IEnumerable<string> Options(
        MariadbSettings settings, bool keepsBinlog, IReadOnlyList<string> configured);

    /// <summary>Returns the reason why this server version cannot be used with these settings, or empty if it
    /// can.</summary>
    public abstract string CheckVersion(Version version, MariadbSettings settings);

    /// <summary>Returns the reason why data cannot be copied on this host with these server options, or empty if it
    /// can.</summary>
    public virtual string CheckCopySupport(MariadbSettings settings, IReadOnlyList<string> configured) =>
        Array.Find(s_directoryOptions, name => MariadbPrograms.ValueOf(configured, name) is { } directory
            && Path.GetFullPath(Path.Combine(settings.Data, directory)).TrimEnd('/') != settings.Data) is { } option
            ? $"the server's configuration sets {option} to a separate directory. Move the files from there into {settings.Data}, and remove the option"
            : MariadbPrograms.ValueOf(configured, "innodb-data-file-path")?.Split(';').Any(Path.IsPathRooted) == true
                ? $"the server's configuration has a directory in innodb-data-file-path. Move the InnoDB data files into {settings.Data}, and remove the directory from the option"
                : "";

    /// <summary>Returns the data copy method for this kind of server.</summary>
    public abstract IServerCopy CopyFor(MariadbServer server);

    /// <summary>Parses the value of a boolean server variable.</summary>
    protected static bool IsOn(string value) => value is not ("0" or "OFF" or "False");

    /// <summary>Returns the last error of a replication thread, "IO" or "SQL".</summary>
    protected static (int Number, string Text) ErrorOf(IReadOnlyDictionary<string, string> columns, string thread) => (
        int.Parse(columns[$"Last_{thread}_Errno"], CultureInfo.InvariantCulture),
        WithoutData(columns[$"Last_{thread}_Error"]));

    /// <summary>Returns a replication error without the statement and the row values that it quotes, which may be
    /// personal data or passwords.</summary>
    public static string WithoutData(string error) => SafeText.Of(QuotedData().Replace(error, ""));

    /// <summary>Returns the names of the replication filters that are set.</summary>
    protected static string FiltersOf(IReadOnlyDictionary<string, string> columns) => string.Join(
        ", ", s_filterColumns.Where(name => columns.GetValueOrDefault(name, "").Length > 0).Select(name => name.ToLowerInvariant()));

    /// <summary>Returns the configured replication delay.</summary>
    protected static TimeSpan DelayOf(IReadOnlyDictionary<string, string> columns) => TimeSpan.FromSeconds(
        uint.TryParse(columns.GetValueOrDefault("SQL_Delay"), CultureInfo.InvariantCulture, out var delay) ? delay : 0);

    /// <summary>Adds the values of <see cref="SettingColumns"/> to a status.</summary>
    protected static MariadbStatus WithSettings(MariadbStatus status, IReadOnlyDictionary<string, string> columns) =>
        status with
    {
        Settings = columns.GetValueOrDefault("required", "").Split(' ', StringSplitOptions.RemoveEmptyEntries),
        IsSchedulerOn = columns.GetValueOrDefault("scheduler") == "ON",
    };

    /// <summary>Returns the option that starts the server without the event scheduler, which only the primary
    /// runs.</summary>
    protected static string[] SchedulerOff(IReadOnlyList<string> configured) =>
        MariadbPrograms.ValueOf(configured, "event-scheduler")?.ToUpperInvariant() == "DISABLED" ? [] : ["--event-scheduler=OFF"];

    /// <summary>Returns whether the configuration enables the event scheduler, or null if it does not say.</summary>
    protected static bool? SchedulerOption(IReadOnlyList<string> configured) =>
        MariadbPrograms.ValueOf(configured, "event-scheduler")?.ToUpperInvariant() is { } value ? value is "" or "1" or "ON" : null;

    /// <summary>Returns the number of parallel applier threads: the configured value, but at least four. With fewer, a
    /// replica lags by seconds.</summary>
    protected static uint ThreadsOf(string? configured) =>
        uint.TryParse(configured, CultureInfo.InvariantCulture, out var own) && own > 4 ? own : 4;

    /// <summary>Returns the statements that create the replication user.</summary>
    protected string CreateUserWithGrantsSql(MariadbSettings settings)
    {
        var user = $"{MariadbSession.Quoted(settings.ReplicationUser)}@'%'";
        return $"create user if not exists {user} identified by {MariadbSession.Quoted(settings.ReplicationPassword ?? "")}; "
            + $"grant {ReplicationRights} on *.* to {user}";
    }

    [GeneratedRegex(@"\.? Query: '.*|(?<=entry|value:?) '.*?('(?= for )|$)|(?<=near) '.*?('(?= at line)|$)", RegexOptions.Singleline)]
    private static partial Regex QuotedData();
}
