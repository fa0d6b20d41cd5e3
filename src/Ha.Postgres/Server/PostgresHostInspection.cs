using System.Globalization;
using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Postgres.Data;
using Ha.Postgres.Replication;
using Ha.Postgres.Settings;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Postgres.Server;

/// <summary>Read-only checks of a host before its PostgreSQL server is started: the data, the binaries, lock files, and
/// whether the other nodes' servers accept replication connections.</summary>
public static class PostgresHostInspection
{
    /// <summary>Diagnostic code: the data's version is unsupported, or no matching binaries are installed.</summary>
    public const string OtherVersion = "HA2140";

    /// <summary>Diagnostic code: a server rejects replication connections.</summary>
    public const string NoStandby = "HA2141";

    /// <summary>Diagnostic code: the data has a different system identifier than another node's.</summary>
    public const string OtherDatabase = "HA2142";

    /// <summary>Diagnostic code: a lock file exists that no server of this data directory holds.</summary>
    public const string StaleLock = "HA2143";

    /// <summary>Diagnostic code: the data directory has the wrong owner or permissions, or cannot be read.</summary>
    public const string BadDataDirectory = "HA2144";

    /// <summary>Diagnostic code: an enabled systemd unit would also start the server.</summary>
    public const string OtherStarter = "HA2160";

    private const string EnabledUnits = "/etc/systemd/system/multi-user.target.wants";

    private static readonly TimeSpan s_versionTimeout = TimeSpan.FromSeconds(5);

    private static readonly Dictionary<string, string> s_environment = new(StringComparer.Ordinal);

    /// <summary>Runs all checks and returns the problems found.</summary>
    /// <param name="parameters">The resource's parameters, with secrets resolved.</param>
    /// <param name="nodes">The names and addresses of the nodes.</param>
    public static async Task<ValueList<HostFinding>> Inspect(
        ValueMap<string> parameters, IReadOnlyList<(string Node, string Address)> nodes, CancellationToken cancel)
    {
        var (settings, _) = PostgresSettings.Read(parameters);
        if (settings is null)
        {
            return [];
        }

        var (account, error) = ServerAccount.Find(settings.User);
        if (account is null)
        {
            return [new HostFinding(BadDataDirectory, error, "set the resource's 'user' parameter to the account that runs PostgreSQL, usually postgres. "
                + $"Installing PostgreSQL ({PackagedServers.OfHost.PackagesOf(null)}) creates that account")];
        }

        if (!StatWithTimeout.Try(settings.Data, () => Directory.Exists(settings.Data), out _))
        {
            return [new HostFinding(BadDataDirectory, $"{settings.Data} {StatWithTimeout.NoAnswer}", "")];
        }

        var dataDirectory = new PostgresDataDirectory(settings, account);
        var findings = new List<HostFinding>();
        try
        {
            findings.AddRange(CheckPermissions(settings, account));
            findings.AddRange(await Version(dataDirectory, settings, account, cancel));
            findings.AddRange(Locks(settings, account));
            findings.AddRange(account.Impersonate(() => ConfigFile(settings, PackagedServers.OfHost)));
            findings.AddRange(Patroni(EnabledUnits));
            findings.AddRange(OwnUnits(EnabledUnits, settings, PackagedServers.OfHost));
            settings = dataDirectory.RemoteSettings;
            var file = settings.ConfigFile ?? Path.Combine(settings.Data, "postgresql.conf");
            findings.AddRange(HostFinding.OfPort(account.Impersonate(() => ConfiguredPort(file)), settings.Port));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            findings.Add(new HostFinding(BadDataDirectory, $"{settings.Data} cannot be read: {SafeText.Of(e.Message)}", ""));
            return findings.ToValueList();
        }

        var own = dataDirectory.HasData ? dataDirectory.Control().Control?.SystemId : null;
        var answers = await Task.WhenAll(nodes.Select(async node => (
            node.Node,
            Answer: await ReplicationProbe.Run(settings, node.Address, from: null, cancel))));
        findings.AddRange(answers.SelectMany(one => FindingsOf(settings, one.Node, own, one.Answer)));
        return findings.ToValueList();
    }

    /// <summary>Describes what the cluster will do with data that it has not managed yet; empty for managed
    /// data.</summary>
    public static string DescribeData(ValueMap<string> parameters)
    {
        if (PostgresSettings.Read(parameters).Settings is not { } settings
            || ServerAccount.Find(settings.User).Account is not { } account)
        {
            return "";
        }

        var files = new PostgresDataDirectory(settings, account);
        return !files.HasData ? DataPlans.Empty(settings.Data)
            : files.Settings.Contains($"'{ServerConfiguration.SlotPrefix}", StringComparison.Ordinal)
                || files.Settings.Contains("synchronous_standby_names = 'ANY ", StringComparison.Ordinal)
                || files.ReadText(LastRoleFile.Name).StartsWith("primary on ", StringComparison.Ordinal)
                || files.Control().Control is not { } control ? ""
            : DataPlans.Filled(
                settings.Data,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"the data of a {(files.State() == DataState.Standby ? "standby" : "primary")} (system identifier {control.SystemId})"));
    }

    /// <summary>Converts the result of a replication probe into findings.</summary>
    /// <param name="node">The node whose server was probed.</param>
    /// <param name="own">The system identifier of the local data; null if there is none.</param>
    public static IEnumerable<HostFinding> FindingsOf(
        PostgresSettings settings, string node, ulong? own, ReplicationAnswer answer) => answer switch
    {
        ReplicationAnswer.Refused refused =>
            [new HostFinding(NoStandby, $"{node} rejects the replication user '{settings.ReplicationUser}': {refused.Text}", refused.Fix)],
        ReplicationAnswer.Accepted welcome when own is { } id && id != welcome.SystemId =>
            [new HostFinding(
                OtherDatabase,
                string.Create(CultureInfo.InvariantCulture,
                    $"the data in {settings.Data} belongs to a different database than the data on {node} (system identifiers {id} and {welcome.SystemId})"),
                "run 'ha db reclone RESOURCE NODE' for the node whose database you do not want. That moves its data to a backup directory and copies the primary's data. "
                + "Until then, the cluster does not replace either node's data")],
        _ => [],
    };

    /// <summary>Returns the port that a postgresql.conf itself sets; null if it sets none or does not exist.</summary>
    public static string? ConfiguredPort(string file) => PackagedServers.Setting(file, "port");

    /// <summary>Extracts the major version from <c>--version</c> output, such as "postgres (PostgreSQL) 15.18
    /// (Debian)". Returns empty if there is none.</summary>
    public static string MajorOf(string output)
    {
        const string product = "(PostgreSQL) ";
        var at = output.IndexOf(product, StringComparison.Ordinal);
        return at < 0 ? "" : string.Concat(output[(at + product.Length)..].TakeWhile(char.IsAsciiDigit));
    }

    /// <summary>Returns a finding for each Patroni unit in a directory of enabled units.</summary>
    public static IEnumerable<HostFinding> Patroni(string directory) => !Directory.Exists(directory) ? []
        : Directory.GetFileSystemEntries(directory, "patroni*.service").Select(path => SafeText.Of(Path.GetFileName(path)))
            .Order(StringComparer.Ordinal).Select(unit => new HostFinding(
                OtherStarter, $"systemd starts {unit} at boot, and Patroni could then start or promote this server outside the cluster's control",
                $"if Patroni manages this database, pause Patroni, and run 'systemctl disable --now {unit}' and 'systemctl mask {unit}'"));

    /// <summary>Returns a finding for each enabled unit that may start this server, and that has no guard. An
    /// administrator's own units for PGDG's packages are usually named like the packaged one.</summary>
    internal static IEnumerable<HostFinding> OwnUnits(
        string directory, PostgresSettings settings, PackagedServers packaged) =>
        !Directory.Exists(directory) || settings.ConfigFile is not null ? []
            : Directory.GetFileSystemEntries(directory, "postgresql-*.service")
                .Select(path => SafeText.Of(Path.GetFileName(path))).Except(packaged.UnitsOf(settings.Data, null))
                .Select(unit => new HostFinding(
                    OtherStarter, $"systemd starts {unit} at boot. If that is this server, a former primary could accept writes outside the cluster's control",
                    $"run 'systemctl disable {unit}'"));

    /// <summary>Returns a finding if the server would not find its configuration, or would open other data.</summary>
    internal static HostFinding[] ConfigFile(PostgresSettings settings, PackagedServers packaged)
    {
        var file = settings.ConfigFile ?? Path.Combine(settings.Data, PackagedServers.ConfigName);
        if (File.Exists(file))
        {
            return PackagedServers.Setting(file, "data_directory") is ['/', ..] other
                && !PostgresPrograms.IsSameDirectory(other, settings.Data)
                ? [new HostFinding(
                    HostFinding.BadConfigFile,
                    SafeText.Of($"data_directory is {other} in {file}, but the resource's pgdata is {settings.Data}, so the server cannot start"),
                    "set both to the same directory")]
                : [];
        }

        // An empty data directory gets the file with the copy of the primary's data.
        return settings.ConfigFile is null && !File.Exists(Path.Combine(settings.Data, "PG_VERSION")) ? []
            : [new HostFinding(
                HostFinding.BadConfigFile, $"{file} does not exist, or {settings.User} cannot access it, so the server cannot start",
                $"set the resource's 'config' parameter to {packaged.ConfigFor(settings.Data) ?? "the path of postgresql.conf"}")];
    }

    private static async Task<ValueList<HostFinding>> Version(
        PostgresDataDirectory dataDirectory, PostgresSettings settings, ServerAccount account, CancellationToken cancel)
    {
        if (dataDirectory.Version is { } known && PostgresVersions.CheckVersion(known) is { Length: > 0 } refusal)
        {
            return [new HostFinding(OtherVersion, $"the data in {settings.Data} cannot be used: {refusal}", "")];
        }

        var program = Path.Combine(dataDirectory.BinDirectory, "postgres");
        if (!File.Exists(program))
        {
            var packages = PackagedServers.OfHost.PackagesOf(dataDirectory.Version);
            return
            [
                new HostFinding(
                    OtherVersion,
                    dataDirectory.HasData ? $"the data in {settings.Data} is from PostgreSQL {dataDirectory.Version}, but {program} does not exist"
                        : $"PostgreSQL is not installed in {dataDirectory.BinDirectory}",
                    dataDirectory.HasData ? $"install PostgreSQL {dataDirectory.Version} ({packages}), set the resource's 'bindir' parameter to the directory of its binaries, or upgrade the data with pg_upgrade"
                        : $"install PostgreSQL ({packages}), or set the resource's 'bindir' parameter to the directory of its binaries"),
            ];
        }

        if (dataDirectory.Version is not { } version)
        {
            return [];
        }

        // The server's account may control this binary, so run it as that account rather than as root.
        var end = await account.Run(program, ["--version"], s_environment, s_versionTimeout, cancel);
        var major = MajorOf(end.Output);
        return major.Length > 0 && major != version.ToString(CultureInfo.InvariantCulture)
            ? [new HostFinding(
                OtherVersion, $"the data in {settings.Data} is from PostgreSQL {version}, but {program} is version {major}",
                $"set bindir to the directory of the PostgreSQL {version} binaries, or upgrade the data with pg_upgrade")]
            : dataDirectory.Control() is (null, var unreadable)
            ? [new HostFinding(OtherVersion, unreadable, "")] : [];
    }

    private static IEnumerable<HostFinding> CheckPermissions(PostgresSettings settings, ServerAccount account)
    {
        if (!Directory.Exists(settings.Data))
        {
            yield break;
        }

        const UnixFileMode others = UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite
            | UnixFileMode.OtherExecute;
        if ((File.GetUnixFileMode(settings.Data) & others) != 0)
        {
            yield return new HostFinding(
                BadDataDirectory, $"the permissions of {settings.Data} are too open, so PostgreSQL will not start", $"run 'chmod 700 {settings.Data}'");
        }

        if (account.Owns(settings.Data) == false)
        {
            yield return new HostFinding(
                BadDataDirectory, $"{settings.Data} is not owned by {account.Name}, so PostgreSQL will not start",
                $"run 'chown -R {account.Name}: {settings.Data}'");
        }
    }

    private static IEnumerable<HostFinding> Locks(PostgresSettings settings, ServerAccount account)
    {
        using var process = new ServerProcess(settings.Data, account);
        if (process.StaleLock() is { } id && process.All().Count == 0)
        {
            var name = ServerProcess.NameOf(id);
            yield return new HostFinding(
                StaleLock,
                string.Create(CultureInfo.InvariantCulture,
                    $"{settings.Data}/postmaster.pid is stale: process {id} is ")
                    + (name.Length == 0 ? "not running" : $"{SafeText.Of(name)}, not the server of this data directory"),
                $"the cluster removes the stale postmaster.pid before it starts the server. To start the server manually, first run 'rm {settings.Data}/postmaster.pid'");
        }

        var socket = Path.Combine(
            settings.SocketDirectory, string.Create(CultureInfo.InvariantCulture, $".s.PGSQL.{settings.Port}.lock"));
        if (!process.Find() && process.Holder(socket) is { } holder && ServerProcess.IsServer(holder))
        {
            yield return new HostFinding(
                StaleLock,
                string.Create(CultureInfo.InvariantCulture,
                    $"another server (process {holder}) is using port {settings.Port} on this host, so this resource's server cannot start"),
                $"stop and disable the other PostgreSQL server with 'systemctl disable --now {PackagedServers.OfHost.LayoutOf(settings.Data).Unit}', or set the resource's 'port' parameter to a free port");
        }
    }
}
