using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Mariadb.Data;
using Ha.Mariadb.Settings;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Distributions;
using MySqlConnector;

namespace Ha.Mariadb.Server;

/// <summary>Read-only checks of a host before its MariaDB or MySQL server is started: the installed programs, systemd
/// units that would also start the server, network reachability, and whether the other nodes' servers accept the
/// replication user.</summary>
public static class MariadbInspection
{
    /// <summary>Diagnostic code: no usable server binary is installed.</summary>
    public const string NoServer = "HA2140";

    /// <summary>Diagnostic code: a server rejects the replication user.</summary>
    public const string NoReplica = "HA2141";

    /// <summary>Diagnostic code: the data directory or its owning account cannot be used.</summary>
    public const string BadDataDirectory = "HA2144";

    /// <summary>Diagnostic code: other hosts cannot connect to the server.</summary>
    public const string Unreachable = "HA2161";

    /// <summary>Diagnostic code: there are non-InnoDB tables, which can lose rows in a crash.</summary>
    public const string UnsafeTables = "HA2162";

    /// <summary>Diagnostic code: data cannot be copied to or from this host.</summary>
    public const string NoCopy = "HA2164";

    /// <summary>Diagnostic code: the server's configuration names a different data directory than the
    /// resource.</summary>
    public const string OtherDirectory = "HA2166";

    /// <summary>Diagnostic code: a filter keeps some changes from the replicas.</summary>
    public const string Filtered = "HA2167";

    /// <summary>Diagnostic code: a remote account can write to a read-only server.</summary>
    public const string PrivilegedAccount = "HA2168";

    /// <summary>Diagnostic code: the server rejects the agent's local login.</summary>
    public const string NoLogin = "HA2169";

    /// <summary>Diagnostic code: local clients use another Unix socket than the resource.</summary>
    public const string OtherSocket = "HA2253";

    /// <summary>A query for the MariaDB accounts that can connect from other hosts and ignore
    /// <c>read_only</c>.</summary>
    internal const string PrivilegedAccountsSql =
        "select distinct grantee from information_schema.user_privileges where privilege_type = 'READ_ONLY ADMIN' "
        + "and grantee not regexp '@''(localhost|127[.]0[.]0[.]1|::1)''$' order by 1 limit 3";

    private static readonly string[] s_replicaFilters =
    [
        "replicate-do-db", "replicate-ignore-db", "replicate-do-table", "replicate-ignore-table", "replicate-wild-do-table",
        "replicate-wild-ignore-table", "replicate-rewrite-db", "slave-skip-errors", "replica-skip-errors",
    ];

    /// <inheritdoc cref="HostInspector"/>
    public static async Task<ValueList<HostFinding>> Inspect(
        ValueMap<string> parameters, IReadOnlyList<(string Node, string Address)> nodes, CancellationToken cancel)
    {
        if (MariadbSettings.Read(parameters).Settings is not { } settings)
        {
            return [];
        }

        var (account, error) = ServerAccount.Find(settings.User);
        if (account is null)
        {
            return [new HostFinding(BadDataDirectory, error, $"if no server is installed on this host, {PackagedServer.Install(Distribution.Host)}. "
                + "Otherwise set the resource's 'user' parameter to an existing unprivileged account")];
        }

        var files = new MariadbDataDirectory(settings, account, "");
        var programs = new MariadbPrograms(settings, account, files, "");
        if (await programs.CheckInstalled(cancel) is { Length: > 0 } missing)
        {
            return [new HostFinding(NoServer, missing, "")];
        }

        var findings = new List<HostFinding>();
        var (configured, unreadable) = await programs.ReadOptions(cancel);
        if (unreadable.Length > 0)
        {
            findings.Add(new HostFinding(
                HostFinding.BadConfigFile, unreadable, "correct that file, or set the resource's 'config' parameter to the right one"));
        }

        if (programs.Dialect.CheckCopySupport(settings, configured) is { Length: > 0 } noCopy)
        {
            findings.Add(new HostFinding(NoCopy, $"the database cannot be copied from or to this host to build a replica: {noCopy}", ""));
        }

        var layout = PackagedServer.LayoutOf(Distribution.Host, new HostReader());
        findings.AddRange(Address(configured, settings.ConfigFile ?? layout.Config));
        findings.AddRange(Socket(parameters, configured, layout));
        findings.AddRange(HostFinding.OfPort(MariadbPrograms.ValueOf(configured, "port"), settings.Port));
        findings.AddRange(Options(settings, configured));
        findings.AddRange(AdoptionFindings.OfDomain(configured));
        findings.AddRange(AdoptionFindings.OfTls(settings, account, configured));
        findings.AddRange(await Events(settings, account, files, programs.Dialect, configured, cancel));
        if (Directory.Exists(settings.Data) && account.Owns(settings.Data) == false)
        {
            findings.Add(new HostFinding(
                BadDataDirectory, $"{settings.Data} is not owned by {account.Name}, so the server cannot start", $"run 'chown -R {account.Name}: {settings.Data}'"));
        }

        findings.AddRange(await Tables(settings, account, cancel));
        var refusals = await Task.WhenAll(nodes.Select(node => CheckLogin(settings, node, cancel)));
        return findings.Concat(refusals.OfType<HostFinding>()).ToValueList();
    }

    /// <summary>Describes what the cluster will do with data that it has not managed yet; empty for managed
    /// data.</summary>
    public static string DescribeData(ValueMap<string> parameters)
    {
        if (MariadbSettings.Read(parameters).Settings is not { } settings
            || ServerAccount.Find(settings.User).Account is not { } account)
        {
            return "";
        }

        var files = new MariadbDataDirectory(settings, account, "");
        return files.Kind switch
        {
            DataKind.Marked => "",
            DataKind.Unmarked when files.Source is { UsesGtids: false } plain =>
                $"the replica in {settings.Data} does not use GTIDs to replicate from {SafeText.Of(plain.Host)}. The cluster therefore treats this replica and that server as unrelated databases, "
                + "and no server is promoted until you choose the primary with 'ha db adopt'. To avoid that, first run this SQL on the replica: stop slave; change master to master_use_gtid = slave_pos; start slave",
            DataKind.Unmarked => files.ConfiguredSource is { } source
                ? DataPlans.Replica(settings.Data, SafeText.Of(source))
                : DataPlans.Filled(settings.Data, $"the databases {SafeText.Of(string.Join(", ", files.Databases.Take(5)))}"),
            _ => DataPlans.Empty(settings.Data),
        };
    }

    /// <summary>Returns a warning if the server's configuration has its data in another directory than the resource,
    /// otherwise empty.</summary>
    internal static string OtherDataDirectory(MariadbSettings settings, IReadOnlyList<string> configured) =>
        MariadbPrograms.ValueOf(configured, "datadir") is ['/', ..] other && Directory.Exists(Path.Combine(other, "mysql"))
        && FileStatus.Of(other) is { } found && FileStatus.Of(settings.Data)?.IsSameAs(found) != true
            ? $"the server's configuration sets datadir to {SafeText.Of(other)}, but the resource uses {settings.Data}. Set the resource's 'datadir' parameter to the directory that holds the data"
            : "";

    internal static string[] BinlogFilterOptions => ["binlog-do-db", "binlog-ignore-db"];

    /// <summary>Returns a warning if some changes are not written to the binlog, otherwise empty.</summary>
    internal static string BinlogFilter(IReadOnlyList<string> configured) =>
        Array.Find(BinlogFilterOptions, name => MariadbPrograms.ValueOf(configured, name) is not null) is { } filter
            ? $"{filter.Replace('-', '_')} excludes some changes from replication, so a failover or switchover loses them. Remove that option, and re-clone the replicas before the primary changes" : "";

    /// <summary>Returns the warning for the result of <see cref="PrivilegedAccountsSql"/>.</summary>
    internal static string PrivilegedAccountsText(IReadOnlyList<string> accounts) => SafeText.Of(
        $"the database account{(accounts.Count == 1 ? "" : "s")} {string.Join(", ", accounts)} can write to a read-only replica, and such writes are lost. "
        + $"Run this SQL statement: revoke read_only admin on *.* from {accounts[0]}");

    /// <summary>Returns findings for server options that make the cluster serve other data or lose changes.</summary>
    internal static IEnumerable<HostFinding> Options(MariadbSettings settings, IReadOnlyList<string> configured) =>
        new HostFinding[]
    {
        new(OtherDirectory, OtherDataDirectory(settings, configured), ""),
        new(Filtered, BinlogFilter(configured), ""),
        new(
            Filtered,
            Array.Find(s_replicaFilters, name => MariadbPrograms.ValueOf(configured, name) is not (null or "OFF" or "off")) is { } filter
                ? $"{filter.Replace('-', '_')} makes this replica skip changes, so a failover to it loses them. Remove that option" : "",
            ""),
    }.Where(finding => finding.Text.Length > 0);

    /// <summary>Returns findings for server options that prevent remote connections (<c>skip-networking</c>, or a
    /// loopback <c>bind-address</c>).</summary>
    /// <param name="file">The configuration file that the fix names.</param>
    internal static IEnumerable<HostFinding> Address(IReadOnlyList<string> configured, string file)
    {
        var address = MariadbPrograms.ValueOf(configured, "bind-address") ?? "*";
        if (MariadbPrograms.ValueOf(configured, "skip-networking") is "" or "1" or "ON")
        {
            yield return new HostFinding(Unreachable, "the server has skip-networking, so no replica can connect", "remove skip-networking from the server's configuration");
        }
        else if (address.StartsWith("127.", StringComparison.Ordinal) || address is "localhost" or "::1")
        {
            yield return new HostFinding(
                Unreachable, $"the server listens only on {address}, so replicas and clients of the virtual IP cannot connect",
                $"set bind-address = * in {file}, and restrict access with a firewall");
        }
    }

    /// <summary>Returns a finding if the resource leaves its socket at the default, which is Debian's, although this
    /// host's clients use another.</summary>
    internal static IEnumerable<HostFinding> Socket(
        ValueMap<string> parameters, IReadOnlyList<string> configured, MariadbLayout layout) =>
        parameters.GetValueOrDefault("socket") is null or ""
        && PackagedServer.SocketOf(layout, configured) is var socket and not MariadbSettings.DefaultSocket
            ? [new HostFinding(
                OtherSocket,
                SafeText.Of($"local clients connect to {socket}, but the cluster will start the server with the socket {MariadbSettings.DefaultSocket}"),
                SafeText.Of($"set the resource's 'socket' parameter to {socket}"))]
            : [];

    private static async Task<IEnumerable<HostFinding>> Events(
        MariadbSettings settings, ServerAccount account, MariadbDataDirectory files, ServerDialect dialect,
        IReadOnlyList<string> configured, CancellationToken cancel)
    {
        try
        {
            if (files.Kind != DataKind.Unmarked)
            {
                return [];
            }

            using var session = File.Exists(settings.Socket) ? await MariadbSession.Open(settings, account) : null;
            var running = session is null ? [] : await session.QueryColumn(
                "select concat(event_schema, '.', event_name) from information_schema.events "
                + "where status = 'ENABLED' and @@global.event_scheduler = 'ON' order by 1 limit 5",
                cancel);
            return AdoptionFindings.OfEvents(dialect, configured, running);
        }
        catch (Exception e) when (e is UnauthorizedAccessException || MariadbServer.IsExpected(e))
        {
            // Other checks report an unreadable directory and a refused login.
            return AdoptionFindings.OfEvents(dialect, configured, []);
        }
    }

    private static async Task<IEnumerable<HostFinding>> Tables(
        MariadbSettings settings, ServerAccount account, CancellationToken cancel)
    {
        try
        {
            using var session = File.Exists(settings.Socket)
                ? await MariadbSession.Open(settings, account) : null;
            var tables = session is null ? [] : await session.QueryColumn(
                "select concat(table_schema, '.', table_name) from information_schema.tables where table_type = 'BASE TABLE' and "
                + "engine <> 'InnoDB' and table_schema not in ('mysql', 'sys', 'performance_schema', 'information_schema') order by 1 limit 5",
                cancel);
            var accounts = session is null || session.Dialect.ReadOnlyBlocksAll ? []
                : await session.QueryColumn(PrivilegedAccountsSql, cancel);
            HostFinding[] privileged = accounts.Count == 0 ? [] : [new(PrivilegedAccount, PrivilegedAccountsText(accounts), "")];
            return tables.Count == 0 ? privileged :
            [
                .. privileged,
                new HostFinding(
                    UnsafeTables, $"{SafeText.Of(string.Join(", ", tables))} {(tables.Count == 1 ? "is not an InnoDB table" : "are not InnoDB tables")}, "
                        + "so a crash can lose rows or leave the replicas inconsistent with the primary",
                    "convert each table with 'alter table ... engine = InnoDB'"),
            ];
        }
        catch (MySqlException e) when (e.Number is 1045 or 1698)
        {
            return
            [
                new HostFinding(
                    NoLogin, $"the database server rejects the resource agent's login ({SafeText.Of(e.Message)})",
                    $"if the database user {settings.User}@localhost exists, make it use socket authentication. If that user does not exist, no action is needed: the cluster creates the user when it starts the server"),
            ];
        }
        catch (Exception e) when (MariadbServer.IsExpected(e))
        {
            return [];
        }
    }

    private static async Task<HostFinding?> CheckLogin(
        MariadbSettings settings, (string Node, string Address) node, CancellationToken cancel) =>
        await LoginError(settings, node.Address, cancel) is not { Length: > 0 } error ? null : new HostFinding(
            NoReplica, $"{node.Node} rejects the replication user '{settings.ReplicationUser}': {error}",
            $"set replication_password to the password of {settings.ReplicationUser} (see 'ha secret set'), or run this SQL on {node.Node}: create user if not exists "
            + $"{settings.ReplicationUser}; alter user {settings.ReplicationUser} identified by '...'; grant replication slave on *.* to "
            + $"{settings.ReplicationUser}");

    /// <summary>Returns the error with which a server rejects the replication user. Returns empty if it accepts the
    /// user or cannot be reached.</summary>
    internal static async Task<string> LoginError(MariadbSettings settings, string address, CancellationToken cancel) =>
        await TestLogin(settings, address, cancel) is { IsRefused: true } refusal ? refusal.Text : "";

    /// <summary>Logs in as the replication user. A bare TCP connection would count toward the server's
    /// <c>max_connect_errors</c>.</summary>
    internal static async Task<LoginFailure?> TestLogin(
        MariadbSettings settings, string address, CancellationToken cancel)
    {
        using var connection = new MySqlConnection(new MySqlConnectionStringBuilder
        {
            Server = address,
            Port = (uint)settings.Port,
            UserID = settings.ReplicationUser,
            Password = settings.ReplicationPassword,
            Pooling = false,
            ConnectionTimeout = 2,
            CancellationTimeout = -1,
            SslMode = MySqlSslMode.Preferred,
        }.ConnectionString);
        try
        {
            await connection.OpenAsync(cancel);
            return null;
        }
        catch (MySqlException e) when (e.ErrorCode == MySqlErrorCode.UnableToConnectToHost)
        {
            return new(SafeText.Of(e.Message), IsRefused: false);
        }
        catch (Exception e) when (MariadbServer.IsExpected(e))
        {
            // A server that is merely full has its own warning.
            return e is MySqlException refusal && MariadbConnectionCheck.IsRefusedLogin(refusal)
                ? new(SafeText.Of(e.Message), IsRefused: true) : null;
        }
    }
}
