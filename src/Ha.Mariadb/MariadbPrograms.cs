using System.Globalization;
using System.Text;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>The server's own programs, run as its account.</summary>
internal sealed class MariadbPrograms(
    MariadbSettings settings, ServerAccount account, MariadbFolder folder, string node)
{
    /// <summary>Names that a server's process may have.</summary>
    public static readonly string[] ProcessNames = ["mariadbd", "mysqld"];

    /// <summary>Where a server keeps its number that the agent started, in its data folder.</summary>
    public const string NumberFile = "/ha.pid";

    private const UnixFileMode ForAll = (UnixFileMode)0b111_101_101;

    // As the package's unit has it.
    private const int OpenFiles = 32768;

    private static readonly string[] s_places =
        ["/usr/sbin/mariadbd", "/usr/libexec/mariadbd", "/usr/sbin/mysqld", "/usr/libexec/mysqld"];

    private static readonly TimeSpan s_askTimeout = TimeSpan.FromSeconds(10);
    private static readonly Dictionary<string, string> s_noEnvironment = new(StringComparer.Ordinal);

    private string? _refusal;

    /// <summary>Which kind the server's program is, once <see cref="Missing"/> has asked it.</summary>
    public ServerDialect Dialect { get; private set; } = ServerDialect.Mariadb;

    /// <summary>The server's program; null where there is none.</summary>
    public string? Server => settings.Binary is { } named ? (File.Exists(named) ? named : null)
        : Array.Find(s_places, File.Exists);

    /// <summary>Why the server's program cannot be used; empty where it can.</summary>
    public async Task<string> Missing(CancellationToken cancel)
    {
        if (Server is not { } server)
        {
            return settings.Binary is { } named ? $"{named} does not exist; set binary"
                : "there is no MariaDB or MySQL server on this host: install mariadb-server or mysql-server, or set binary";
        }

        if (_refusal is null)
        {
            var end = await account.Run(server, ["--version"], s_noEnvironment, s_askTimeout, cancel).ConfigureAwait(false);
            if (!end.Output.Contains(" Ver ", StringComparison.Ordinal) || MariadbVersions.Of(end.Output) is not { } version)
            {
                return $"{server} is neither MariaDB nor MySQL: it says '{SafeText.Of(end.Output.Trim())}'";
            }

            Dialect = end.Output.Contains("-MariaDB", StringComparison.Ordinal) ? ServerDialect.Mariadb : ServerDialect.Mysql;
            _refusal = Dialect.Refusal(version, settings);
        }

        return _refusal;
    }

    /// <summary>Starts the server: read-only, following nobody, and as nobody's child, so that it outlives
    /// us.</summary>
    /// <param name="isWhole">What a crash left in its log without having been acknowledged stays: right for one that may
    /// go on as primary, and wrong for one that will follow another.</param>
    /// <param name="era">The promotion that it will follow.</param>
    /// <param name="cancel">Ends it before the server is begun.</param>
    /// <returns>Empty, or why it could not be started.</returns>
    public async Task<string> Start(bool isWhole, int era, CancellationToken cancel)
    {
        account.MakeFolder(Path.GetDirectoryName(settings.Socket)!, ForAll);
        folder.TurnLog();
        var configured = await Configured(cancel).ConfigureAwait(false);
        cancel.ThrowIfCancellationRequested();
        if (Dialect.FirstStatements(settings) is { } statements)
        {
            folder.WriteFirst(statements, ValueOf(configured, "init-file"));
        }

        // From here on nobody ends it in the middle: its server would go on, and not be seen yet.
        var script = string.Create(
            CultureInfo.InvariantCulture,
            $"ulimit -n {OpenFiles} 2> /dev/null; exec /usr/bin/setsid -f \"$@\" >> \"$0\" 2>&1 < /dev/null");
        var end = await account.Run(
            "/bin/sh", ["-c", script, folder.StartLog, Server!, .. Arguments(Dialect, settings, ReplicaIdOf(node, era), isWhole, configured)],
            s_noEnvironment, s_askTimeout, CancellationToken.None).ConfigureAwait(false);
        return end is { ExitCode: 0 } ? "" : SafeText.Of($"{Server} could not be started: {end.Errors.Trim()}");
    }

    /// <summary>Options of a server's configuration files, as its program reads them.</summary>
    public async Task<IReadOnlyList<string>> Configured(CancellationToken cancel)
    {
        var end = await account.Run(
            Server!, [.. ConfigFile(settings), "--print-defaults"], s_noEnvironment, s_askTimeout, cancel)
            .ConfigureAwait(false);
        return end.Output.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
            .Where(word => word.StartsWith("--", StringComparison.Ordinal)).ToList();
    }

    /// <summary>Value of an option among others, of which the last one counts; null for none. Server options are
    /// written with either line.</summary>
    public static string? ValueOf(IReadOnlyList<string> options, string name) => options
        .Select(option => option[2..].Split('=', 2))
        .Where(pair => pair[0].Replace('_', '-') == name)
        .Select(pair => pair.Length > 1 ? pair[1] : "")
        .LastOrDefault();

    /// <summary>The server's command line: what the promise to lose nothing rests on is said here, whatever its
    /// configuration says. Pure.</summary>
    /// <param name="dialect">Its kind.</param>
    /// <param name="settings">Where the server is.</param>
    /// <param name="id">Its number.</param>
    /// <param name="isWhole">See <see cref="Start"/>.</param>
    /// <param name="configured">Options of its configuration.</param>
    public static IReadOnlyList<string> Arguments(
        ServerDialect dialect, MariadbSettings settings, uint id, bool isWhole, IReadOnlyList<string> configured) =>
    [
        .. ConfigFile(settings), $"--datadir={settings.Data}", $"--socket={settings.Socket}",
        string.Create(CultureInfo.InvariantCulture, $"--port={settings.Port}"), $"--pid-file={settings.Data}{NumberFile}",
        string.Create(CultureInfo.InvariantCulture, $"--server-id={id}"),
        "--read-only=1", "--relay-log=ha-relay", "--sync-binlog=1", "--innodb-flush-log-at-trx-commit=1",
        .. dialect.Options(settings, isWhole, configured),
    ];

    /// <summary>A primary's number, of which no two may be the same: from the name of its node.</summary>
    public static uint PrimaryIdOf(string node) =>
        Encoding.UTF8.GetBytes(node).Aggregate(2166136261, (hash, letter) => (hash ^ letter) * 16777619) | 1;

    /// <summary>A replica's number. A server skips what was written under its own number; after a crash an old primary
    /// must get back what it wrote itself. So it has another one whenever it follows.</summary>
    public static uint ReplicaIdOf(string node, int era) =>
        PrimaryIdOf(string.Create(CultureInfo.InvariantCulture, $"{node} {era}"));

    /// <summary>The option that names the configuration, if any: the server wants it first.</summary>
    public static string[] ConfigFile(MariadbSettings settings) =>
        settings.ConfigFile is { } file ? [$"--defaults-file={file}"] : [];
}
