using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Database;
using MySqlConnector;

namespace Ha.Mariadb;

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

    /// <summary>Diagnostic code: an enabled systemd unit would also start the server.</summary>
    public const string OtherStarter = "HA2160";

    /// <summary>Diagnostic code: other hosts cannot connect to the server.</summary>
    public const string Unreachable = "HA2161";

    /// <summary>Diagnostic code: there are non-InnoDB tables, which can lose rows in a crash.</summary>
    public const string UnsafeTables = "HA2162";

    /// <summary>Diagnostic code: data cannot be copied to or from this host.</summary>
    public const string NoCopy = "HA2164";

    private const string UnitDirectory = "/etc/systemd/system";

    private static readonly string[] s_units = ["mariadb.socket", "mariadb.service", "mysql.service", "mysqld.service"];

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
            return [new HostFinding(BadDataDirectory, error, "install mariadb-server or mysql-server on this host, or set user")];
        }

        var programs = new MariadbPrograms(settings, account, new MariadbDataDirectory(settings, account, ""), "");
        if (await programs.CheckInstalled(cancel) is { Length: > 0 } missing)
        {
            return [new HostFinding(NoServer, missing, "")];
        }

        var findings = new List<HostFinding>();
        var configured = await programs.ConfiguredOptions(cancel);
        if (programs.Dialect.CheckCopySupport(configured) is { Length: > 0 } noCopy)
        {
            findings.Add(new HostFinding(NoCopy, $"no data can be copied from or to this host: {noCopy}", ""));
        }

        findings.AddRange(Units());
        findings.AddRange(Address(configured));
        if (Directory.Exists(settings.Data) && account.Owns(settings.Data) == false)
        {
            findings.Add(new HostFinding(
                BadDataDirectory, $"{settings.Data} is not {account.Name}'s: the server does not start", $"chown -R {account.Name}: {settings.Data}"));
        }

        findings.AddRange(await Tables(settings, account, cancel));
        var refusals = await Task.WhenAll(nodes.Select(node => CheckLogin(settings, node, cancel)));
        return findings.Concat(refusals.OfType<HostFinding>()).ToValueList();
    }

    /// <summary>Returns findings for server options that prevent remote connections (<c>skip-networking</c>, or a
    /// loopback <c>bind-address</c>).</summary>
    internal static IEnumerable<HostFinding> Address(IReadOnlyList<string> configured)
    {
        var address = MariadbPrograms.ValueOf(configured, "bind-address") ?? "*";
        if (MariadbPrograms.ValueOf(configured, "skip-networking") is "" or "1" or "ON")
        {
            yield return new HostFinding(Unreachable, "the server has skip-networking: nobody can follow it", "take that out of its configuration");
        }
        else if (address.StartsWith("127.", StringComparison.Ordinal) || address is "localhost" or "::1")
        {
            yield return new HostFinding(
                Unreachable, $"the server listens at {address} alone: neither replicas nor clients of the cluster's address reach it",
                "set bind-address = * (Debian: /etc/mysql/mariadb.conf.d/50-server.cnf, or mysql.conf.d/mysqld.cnf), and let a firewall say who may come");
        }
    }

    private static IEnumerable<HostFinding> Units()
    {
        var enabled = !Directory.Exists(UnitDirectory) ? [] : Directory.GetDirectories(UnitDirectory, "*.wants")
            .SelectMany(folder =>
                s_units.Where(unit => new FileInfo(Path.Combine(folder, unit)).LinkTarget is not null))
            .Distinct(StringComparer.Ordinal).ToList();
        if (enabled.Count > 0)
        {
            yield return new HostFinding(
                OtherStarter, $"systemd starts {string.Join(" and ", enabled)}, whatever the cluster wants: a second server that accepts writes",
                $"systemctl disable --now {string.Join(' ', enabled)}");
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
            return tables.Count == 0 ? [] :
            [
                new HostFinding(
                    UnsafeTables, $"{SafeText.Of(string.Join(", ", tables))} are no InnoDB tables: a crash can lose their rows, or leave them different",
                    "alter table ... engine = InnoDB"),
            ];
        }
        catch (Exception e) when (MariadbServer.IsExpected(e))
        {
            return [];
        }
    }

    private static async Task<HostFinding?> CheckLogin(
        MariadbSettings settings, (string Node, string Address) node, CancellationToken cancel)
    {
        using var connection = new MySqlConnection(new MySqlConnectionStringBuilder
        {
            Server = node.Address,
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
        catch (MySqlException e) when (e.ErrorCode is MySqlErrorCode.AccessDenied or MySqlErrorCode.HostNotPrivileged)
        {
            return new HostFinding(
                NoReplica, $"{node.Node} lets no replica in as '{settings.ReplicationUser}': {SafeText.Of(e.Message)}",
                "give replication_password the password that this user has there (ha secret set), or there: "
                + $"create user if not exists {settings.ReplicationUser}; alter user {settings.ReplicationUser} identified by '...'; "
                + $"grant replication slave on *.* to {settings.ReplicationUser}");
        }
        catch (Exception e) when (MariadbServer.IsExpected(e))
        {
            // The server on that node is not running or is still starting, which is not a finding.
            return null;
        }
    }
}
