using System.Globalization;
using System.Text;
using Ha.Databases.Server;
using Ha.Mariadb.Data;
using Ha.Mariadb.Settings;
using Ha.Resources.Agents;
using Ha.Resources.Linux.Distributions;

namespace Ha.Mariadb.Server;

/// <summary>Runs the MariaDB or MySQL server binary under the server's account, and builds its command line.</summary>
internal sealed class MariadbPrograms(
    MariadbSettings settings, ServerAccount account, MariadbDataDirectory dataDirectory, string node)
{
    /// <summary>The possible process names of a server.</summary>
    public static readonly string[] ProcessNames = ["mariadbd", "mysqld"];

    /// <summary>The PID file, relative to the data directory. Its name identifies a server that the agent
    /// started.</summary>
    public const string PidFile = "/ha.pid";

    /// <summary>The name of the relay log files without their suffix.</summary>
    public const string RelayLog = "ha-relay";

    private const UnixFileMode ForAll = (UnixFileMode)0b111_101_101;

    // The same open-file limit as in the package's systemd unit.
    private const int OpenFiles = 32768;

    private static readonly string[] s_defaultPaths =
        [.. DistributionTable.Mariadb.Select(layout => layout.Program).Distinct()];

    private static readonly TimeSpan s_runTimeout = TimeSpan.FromSeconds(10);
    private static readonly Dictionary<string, string> s_noEnvironment = new(StringComparer.Ordinal);

    private string? _refusal;

    /// <summary>Whether the server binary is MariaDB or MySQL. Valid only after <see cref="CheckInstalled"/> has
    /// run.</summary>
    public ServerDialect Dialect { get; private set; } = ServerDialect.Mariadb;

    /// <summary>The configured options at the time when this object last started the server; null if it has
    /// not.</summary>
    public IReadOnlyList<string>? StartedWith { get; private set; }

    /// <summary>The file to which <c>log-error</c> sent the messages of that server; null if it names none.</summary>
    public string? ErrorLog => ValueOf(StartedWith ?? [], "log-error") is [_, ..] name
        ? Path.GetFullPath(Path.HasExtension(name) ? name : $"{name}.err", settings.Data) : null;

    /// <summary>The path of the server binary, or null if it does not exist.</summary>
    public string? ServerPath => settings.Binary is { } named ? (File.Exists(named) ? named : null)
        : Array.Find(s_defaultPaths, File.Exists);

    /// <summary>Checks that the server binary exists and has a supported version. Returns an error message, or empty if
    /// it is usable.</summary>
    public async Task<string> CheckInstalled(CancellationToken cancel)
    {
        if (ServerPath is not { } server)
        {
            return settings.Binary is { } named ? $"{named} does not exist; set the resource's 'binary' parameter to the path of mariadbd or mysqld"
                : $"no MariaDB or MySQL server is installed on this host; {PackagedServer.Install(Distribution.Host)}, or set the resource's 'binary' parameter to the path of mariadbd or mysqld";
        }

        if (_refusal is null)
        {
            var end = await account.Run(server, ["--version"], s_noEnvironment, s_runTimeout, cancel);
            if (!end.Output.Contains(" Ver ", StringComparison.Ordinal) || MariadbVersions.Parse(end.Output) is not { } version)
            {
                return $"{server} is neither MariaDB nor MySQL. With --version, it prints {(end.Output.Trim() is { Length: > 0 } printed ? $"'{SafeText.Of(printed)}'" : "nothing")}";
            }

            Dialect = end.Output.Contains("-MariaDB", StringComparison.Ordinal) ? ServerDialect.Mariadb : ServerDialect.Mysql;
            _refusal = Dialect.CheckVersion(version, settings);
        }

        return _refusal;
    }

    /// <summary>Starts the server read-only and with replication stopped. The process is detached, so that it survives
    /// a restart of the daemon.</summary>
    /// <param name="keepsBinlog">True to keep unacknowledged transactions in the binlog during crash recovery. Pass
    /// true for a server that may continue as primary, and false for one that will be a replica.</param>
    /// <param name="era">The current primary's promotion number, from which the replica's <c>server_id</c> is
    /// derived.</param>
    /// <param name="cancel">Takes effect only before the server is launched.</param>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> Start(bool keepsBinlog, int era, CancellationToken cancel)
    {
        account.CreateDirectory(Path.GetDirectoryName(settings.Socket)!, ForAll);
        dataDirectory.RotateLog();
        var configured = await ConfiguredOptions(cancel);
        cancel.ThrowIfCancellationRequested();
        StartedWith = configured;
        var arguments = Arguments(Dialect, settings, ReplicaIdOf(node, era), keepsBinlog, configured);
        if (Dialect.InitFileSql(settings, isManaged: dataDirectory.Marker is not null) is { } statements)
        {
            dataDirectory.WriteInitFile(statements, ValueOf(configured, "init-file"));
            arguments = [.. arguments, $"--init-file={settings.Data}/{MariadbDataDirectory.InitFile}"];
        }

        // The launch is not cancelable: the server would keep starting while the agent cannot yet find its process.
        var script = string.Create(
            CultureInfo.InvariantCulture,
            $"ulimit -n {OpenFiles} 2> /dev/null; exec /usr/bin/setsid -f \"$@\" >> \"$0\" 2>&1 < /dev/null");
        var end = await account.Run(
            "/bin/sh", ["-c", script, dataDirectory.StartLog, ServerPath!, .. arguments],
            s_noEnvironment, s_runTimeout, CancellationToken.None);
        return end is { ExitCode: 0 } ? "" : SafeText.Of($"{ServerPath} could not be started: {end.Errors.Trim()}");
    }

    /// <summary>Returns the options in the server's configuration files, as reported by
    /// <c>--print-defaults</c>.</summary>
    public async Task<IReadOnlyList<string>> ConfiguredOptions(CancellationToken cancel) =>
        (await ReadOptions(cancel)).Options;

    /// <summary>Returns the configured options, and an error message if they may be incomplete.</summary>
    public async Task<(IReadOnlyList<string> Options, string Error)> ReadOptions(CancellationToken cancel)
    {
        var end = await account.Run(
            ServerPath!, [.. ConfigFile(settings), "--print-defaults"], s_noEnvironment, s_runTimeout, cancel);
        var options = end.Output.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
            .Where(word => word.StartsWith("--", StringComparison.Ordinal)).ToList();
        return (options, end is { ExitCode: 0, TimedOut: false } ? "" : SafeText.Of(
            $"the server's configuration cannot be read: {(end.TimedOut ? $"the command '{ServerPath} --print-defaults' timed out" : end.Errors.Trim().Split('\n')[0])}"));
    }

    /// <summary>Returns the last value of the named option, or null if it is not set. Underscores and hyphens in option
    /// names are equivalent.</summary>
    public static string? ValueOf(IReadOnlyList<string> options, string name) => options
        .Select(option => option[2..].Split('=', 2))
        .Where(pair => pair[0].Replace('_', '-') is var key && (key == name || key == $"loose-{name}"))
        .Select(pair => pair.Length > 1 ? pair[1] : "")
        .LastOrDefault();

    /// <summary>Builds the server's command line. The options that prevent data loss are set here so that they override
    /// the configuration files.</summary>
    /// <param name="id">The <c>server_id</c>.</param>
    /// <param name="keepsBinlog">See <see cref="Start"/>.</param>
    /// <param name="configured">The options in the server's configuration files.</param>
    public static IReadOnlyList<string> Arguments(
        ServerDialect dialect, MariadbSettings settings, uint id, bool keepsBinlog, IReadOnlyList<string> configured) =>
    [
        .. ConfigFile(settings), $"--datadir={settings.Data}", $"--socket={settings.Socket}",
        string.Create(CultureInfo.InvariantCulture, $"--port={settings.Port}"), $"--pid-file={settings.Data}{PidFile}",
        string.Create(CultureInfo.InvariantCulture, $"--server-id={id}"),
        "--read-only=1", $"--relay-log={RelayLog}", "--sync-binlog=1", "--innodb-flush-log-at-trx-commit=1",
        .. dialect.Options(settings, keepsBinlog, configured),
    ];

    /// <summary>Returns the <c>server_id</c> that a node uses as primary. It must be unique, and is a hash of the node
    /// name.</summary>
    public static uint PrimaryIdOf(string node) =>
        Encoding.UTF8.GetBytes(node).Aggregate(2166136261, (hash, letter) => (hash ^ letter) * 16777619) | 1;

    /// <summary>Returns the <c>server_id</c> that a node uses as a replica. It differs from the node's ID as primary
    /// because a replica skips events with its own ID, and a crashed former primary must be able to fetch its own
    /// transactions back.</summary>
    public static uint ReplicaIdOf(string node, int era) =>
        PrimaryIdOf(string.Create(CultureInfo.InvariantCulture, $"{node} {era}"));

    /// <summary>Returns the <c>--defaults-file</c> option if a configuration file is set. The server requires it to be
    /// the first argument.</summary>
    public static string[] ConfigFile(MariadbSettings settings) =>
        settings.ConfigFile is { } file ? [$"--defaults-file={file}"] : [];
}
