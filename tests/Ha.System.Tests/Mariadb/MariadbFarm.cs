using System.Diagnostics;
using System.Globalization;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Mariadb;
using Ha.Mariadb.Server;
using Ha.Mariadb.Settings;
using Ha.Resources.Agents;
using Ha.Tests.Database;
using MySqlConnector;

namespace Ha.Tests.Mariadb;

/// <summary>Real servers on loopback addresses, each with an agent of its own: what the policy engine would order, a
/// test orders.</summary>
internal sealed class MariadbFarm : IDisposable
{
    private const string User = "mysql";

    private readonly Dictionary<string, MariadbAgent> _agents = new(StringComparer.Ordinal);
    private readonly List<string> _log = [];
    private readonly string _folder = Directory.CreateTempSubdirectory("ha-mariadb").FullName;
    private readonly int _port;
    private readonly int _copyPort = TestPorts.Next();
    private readonly string? _mysql;

    private MariadbFarm(string? mysql, int port, string[] nodes) =>
        (_mysql, _port, Cluster) = (mysql, port, new MemoryCluster(nodes));

    public MemoryCluster Cluster { get; }

    public SyncRecord? Record => SyncRecord.TryParse(Cluster.Option("mariadb-record-db"), out var record) ? record : null;

    public string Log
    {
        get
        {
            lock (_log)
            {
                return string.Join('\n', _log);
            }
        }
    }

    /// <summary>A farm: the first node has data as a package makes it, the others have none, and are copied.</summary>
    public static Task<MariadbFarm> Make(params string[] nodes) => MakeOf(null, nodes);

    /// <summary>The same with this program of MySQL; null for MariaDB.</summary>
    public static async Task<MariadbFarm> MakeOf(string? mysql, params string[] nodes)
    {
        var farm = new MariadbFarm(mysql, TestPorts.Next(), nodes);
        File.SetUnixFileMode(farm._folder, (UnixFileMode)0b111_101_101);
        await Say("/bin/chown", User, farm._folder);
        foreach (var node in nodes)
        {
            // A server that starts deletes the temporary tables in its tmpdir, which crashes a server that shares it.
            await farm.Shell($"mkdir tmp-{node}");
            await File.WriteAllTextAsync(
                farm.ConfigOf(node),
                $"[mysqld]\nbind-address={farm.Cluster.Of(node).AddressOf(node)}\nskip-name-resolve\ninnodb_buffer_pool_size=16M\n"
                + "loose_innodb_log_file_size=8M\ninnodb_flush_method=nosync\nperformance_schema=0\nloose-innodb_fast_shutdown=1\n"
                + $"tmpdir={farm._folder}/tmp-{node}\n"
                + (mysql is null ? "" : $"loose-mysqlx=0\nlog_bin={farm.DataOf(node)}-bin.log\n"));
            farm.Begin(node);
        }

        if (mysql is not null)
        {
            await Say(mysql, $"--defaults-file={farm.ConfigOf(nodes[0])}", $"--user={User}", $"--datadir={farm.DataOf(nodes[0])}", "--initialize-insecure");
            return farm;
        }

        await Say(
            "/usr/bin/mariadb-install-db", $"--defaults-file={farm.ConfigOf(nodes[0])}", $"--user={User}", $"--datadir={farm.DataOf(nodes[0])}",
            "--auth-root-authentication-method=socket", $"--auth-root-socket-user={User}", "--skip-test-db");
        return farm;
    }

    /// <summary>Additional resource parameters.</summary>
    public Dictionary<string, string> Parameters { get; } = new() { ["replication_password"] = "it's \\ secret" };

    /// <summary>Adds lines to the configuration of every node.</summary>
    public void Configure(params string[] lines) =>
        _agents.Keys.ToList().ForEach(node => File.AppendAllLines(ConfigOf(node), lines));

    /// <summary>Runs a shell command as the servers' account, in the directory that has the data directories.</summary>
    public Task Shell(string command) =>
        Say("/usr/bin/setpriv", $"--reuid={User}", $"--regid={User}", "--init-groups", "/bin/sh", "-ec", $"cd {_folder}; {command}");

    /// <summary>Starts a server as an administrator would without a cluster.</summary>
    public async Task StartByHand(string node, string options = "")
    {
        await Shell(
            $"setsid -f /usr/sbin/mariadbd --defaults-file={ConfigOf(node)} --datadir={DataOf(node)} --socket={_folder}/{node}.sock "
            + $"--port={_port} {options} > {node}.log 2>&1");
        await Until($"{node} to respond", async () => await Rule(node, "select 1") == "1");
    }

    /// <summary>Starts all nodes, promotes the first, and creates the table d.t for the user app.</summary>
    public async Task StartAll()
    {
        string[] nodes = [.. _agents.Keys];
        foreach (var node in nodes)
        {
            await Done(node, "start");
        }

        await Done(nodes[0], "promote");
        await Voters(nodes[1..]);
        await Rule(
            nodes[0], "create user if not exists app; grant all on d.* to app; create database if not exists d; "
            + "create table if not exists d.t (i int primary key)");
    }

    public int Port => _port;

    /// <summary>The number of copies that the nodes have begun.</summary>
    public int Copies => Log.Split("copying the data of").Length - 1;

    public string DataOf(string node) => Path.Combine(_folder, node);

    /// <summary>The program on a host ends, its server goes on; and a new one begins.</summary>
    public void Begin(string node)
    {
        if (_agents.Remove(node, out var before))
        {
            before.Dispose();
        }

        _agents[node] = new MariadbAgent(Cluster.Of(node), TimeProvider.System, text =>
        {
            lock (_log)
            {
                _log.Add($"{DateTime.UtcNow:mm:ss.fff} {node} {text}");
            }
        });
    }

    /// <summary>Orders something of a node's agent.</summary>
    public async Task<(int Code, string Reason, TimeSpan Took)> Order(string node, string action)
    {
        var result = await _agents[node].Run(
            new AgentRequest
            {
                Agent = MariadbSettings.Metadata.Agent,
                ResourceId = "db",
                Action = action,
                Timeout = TimeSpan.FromSeconds(30),
                Node = node,
                Parameters = ValueMap<string>.Of(
                [
                    new("datadir", DataOf(node)), new("config", ConfigOf(node)), new("socket", Path.Combine(_folder, node + ".sock")),
                    new("port", _port.ToString(CultureInfo.InvariantCulture)), .. Parameters,
                    new("binary", _mysql ?? ""), new("copy_port", _copyPort.ToString(CultureInfo.InvariantCulture)),
                ]),
            },
            default);
        return (result.ExitCode, result.ExitReason, result.Took);
    }

    /// <summary>Orders, and wants it done.</summary>
    public async Task<TimeSpan> Done(string node, string action)
    {
        var (code, reason, took) = await Order(node, action);
        Assert.True(code == 0, $"{action} on {node}: {code} {reason}\n{Log}");
        return took;
    }

    /// <summary>Sends a signal to a node's server.</summary>
    public void Signal(string node, string signal)
    {
        using var process = ProcessOf(node);
        Assert.True(process.Find(), $"no server on {node}");
        using var kill = Process.Start("/bin/kill", [$"-{signal}", process.Id.ToString(CultureInfo.InvariantCulture)]);
        kill.WaitForExit();
    }

    /// <summary>Asks a node's server, as an application would.</summary>
    public async Task<string> Ask(string node, string text, string user = "app", int seconds = 10)
    {
        await using var connection = new MySqlConnection(
            $"Server={Cluster.Of(node).AddressOf(node)};Port={_port};User ID={user};Pooling=false;Connection Timeout=5;Default Command Timeout={seconds};"
            + "Cancellation Timeout=-1;SSL Mode=None");
        await connection.OpenAsync();
        await using var command = new MySqlCommand(text, connection);
        return Convert.ToString(await command.ExecuteScalarAsync(), CultureInfo.InvariantCulture) ?? "";
    }

    /// <summary>Asks a node's server as its own account, which may do everything.</summary>
    public async Task<string> Rule(string node, string text)
    {
        using var session = await Session(node);
        return await session.QueryText(text, TimeSpan.FromSeconds(10), default);
    }

    /// <summary>Takes a lock until this ends; by default one that keeps a replica from applying.</summary>
    public async Task<IDisposable> Hold(string node, string by = "flush tables with read lock")
    {
        var session = await Session(node);
        await session.Execute(by, TimeSpan.FromSeconds(10), default);
        return session;
    }

    // A busy machine exceeds the agent's limit for a login, which is not what these sessions test.
    private Task<MariadbSession> Session(string node) => MariadbSession.Open(
        MariadbSettings.Read(ValueMap<string>.Of([new("socket", Path.Combine(_folder, node + ".sock"))])).Settings!,
        ServerAccount.Find(User).Account!, timeoutSeconds: 30);

    /// <summary>Waits for a state. A server that refuses a connection or a query has not reached it yet.</summary>
    public Task Until(string what, Func<Task<bool>> holds)
    {
        var last = "";
        return Eventually.TrueAsync(Holds, what, () => $"{last}\n{Record?.Text}\n{Log}");

        async Task<bool> Holds()
        {
            try
            {
                return await holds();
            }
            catch (Exception e) when (e is MySqlException or IOException)
            {
                last = e.Message;
                return false;
            }
        }
    }

    /// <summary>Waits until a node has these rows.</summary>
    public Task Rows(string node, string rows) => Eventually.EqualAsync(
        rows,
        async () =>
        {
            try
            {
                return await Ask(node, "select group_concat(i order by i) from d.t");
            }
            catch (Exception e) when (e is MySqlException or IOException)
            {
                // The account or the table may not have been replicated yet.
                return e.Message;
            }
        },
        () => $"on {node}\n{Log}");

    /// <summary>Waits until these nodes and no others count as having each row.</summary>
    public Task Voters(params string[] nodes) =>
        Until($"the voters {string.Join(", ", nodes)}", () => Task.FromResult(Record?.SyncStandbys.SequenceEqual(nodes) == true));

    /// <summary>The latest monitor result and the warnings of a node's agent.</summary>
    public async Task<string> Messages(string node) =>
        $"{(await Order(node, "monitor")).Reason} {Cluster.Attribute(node, "mariadb-note-db")}";

    /// <summary>Waits until a node's agent reports a text.</summary>
    public Task Reports(string node, string text) => Until(
        $"{node} to report '{text}'", async () => (await Messages(node)).Contains(text, StringComparison.Ordinal));

    /// <summary>Waits until the agents of these nodes report no problem.</summary>
    public Task Healthy(params string[] nodes) => Eventually.EqualAsync(
        "", async () => string.Concat(await Task.WhenAll(nodes.Select(Messages))).Trim(), () => Log);

    public void Dispose()
    {
        foreach (var (node, agent) in _agents)
        {
            agent.Dispose();
            using var process = ProcessOf(node);
            process.KillAll(TimeProvider.System, TimeSpan.FromSeconds(5)).GetAwaiter().GetResult();
        }

        SmallDisk.UnmountAll(_folder);
        if (Environment.GetEnvironmentVariable("HA_TEST_KEEP") is null)
        {
            // A copy that was in progress can write a few more files before its programs have exited.
            Eventually.TrueAsync(() => Task.FromResult(TryDeleteFolder()), $"the removal of {_folder}")
                .GetAwaiter().GetResult();
        }
        else
        {
            File.WriteAllText(Path.Combine(_folder, "agents.log"), Log);
        }
    }

    private bool TryDeleteFolder()
    {
        try
        {
            Directory.Delete(_folder, recursive: true);
            return true;
        }
        catch (IOException)
        {
            return !Directory.Exists(_folder);
        }
    }

    private string ConfigOf(string node) => Path.Combine(_folder, node + ".cnf");

    private ServerProcess ProcessOf(string node) =>
        new(DataOf(node), ServerAccount.Find(User).Account!, MariadbPrograms.ProcessNames);

    private static async Task Say(string program, params string[] words)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, words) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, output + await errors);
    }
}
