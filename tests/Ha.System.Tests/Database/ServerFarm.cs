using System.Diagnostics;
using System.Globalization;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Postgres;
using Ha.Postgres.Server;
using Ha.Resources.Agents;
using Npgsql;

namespace Ha.Tests.Database;

/// <summary>Real servers on loopback addresses, each with an agent of its own: what the policy engine would order, a
/// test orders.</summary>
internal sealed class ServerFarm : IDisposable
{
    public const string Programs = "/usr/lib/postgresql/15/bin";
    private const string User = "postgres";
    private static readonly ServerAccount s_account = ServerAccount.Find(User).Account!;

    private readonly Dictionary<string, PostgresAgent> _agents = new(StringComparer.Ordinal);
    private readonly List<string> _log = [];
    private readonly Dictionary<string, string> _parameters;

    private ServerFarm(string folder, int port, string[] nodes, Dictionary<string, string> parameters)
    {
        (Folder, Port, Cluster, _parameters) = (folder, port, new MemoryCluster(nodes), parameters);
        foreach (var node in nodes)
        {
            Begin(node);
        }
    }

    /// <summary>The programs that the agents use.</summary>
    public string BinFolder { get; set; } = Programs;

    /// <summary>What each operation has.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(40);

    /// <summary>The clock of all agents.</summary>
    public SkippingClock Clock { get; } = new();

    public string Folder { get; }

    public int Port { get; }

    public MemoryCluster Cluster { get; }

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

    /// <summary>Folders of server programs by major version: Debian's, and those in HA_TEST_POSTGRES, a folder with
    /// N/bin or N/native/bin of other versions.</summary>
    public static SortedDictionary<int, string> Versions
    {
        get
        {
            var found = new SortedDictionary<int, string>();
            var more = Environment.GetEnvironmentVariable("HA_TEST_POSTGRES") ?? "/usr/lib/postgresql";
            for (var major = PostgresVersions.Oldest; major <= PostgresVersions.Newest; major++)
            {
                string[] folders = [$"/usr/lib/postgresql/{major}/bin", $"{more}/{major}/bin", $"{more}/{major}/native/bin"];
                if (Array.Find(folders, folder => File.Exists($"{folder}/initdb")) is { } programs)
                {
                    found[major] = programs;
                }
            }

            return found;
        }
    }

    /// <summary>A farm: the first node has data, the others will be cloned.</summary>
    public static async Task<ServerFarm> Make(string[] nodes, params (string Name, string Value)[] parameters)
    {
        var folder = Directory.CreateTempSubdirectory("ha-farm").FullName;
        File.SetUnixFileMode(folder, (UnixFileMode)0b111_101_101);
        await Say("/bin/chown", User, folder);
        var farm = new ServerFarm(
            folder, TestPorts.Next(), nodes, parameters.ToDictionary(pair => pair.Name, pair => pair.Value));
        var data = farm.DataOf(nodes[0]);
        await MakeData(data);
        await File.AppendAllTextAsync(Path.Combine(data, "pg_hba.conf"), "host all all 127.0.0.0/8 trust\nhost replication all 127.0.0.0/8 trust\n");
        foreach (var node in nodes)
        {
            await File.WriteAllTextAsync(
                $"{data[..^nodes[0].Length]}{node}.conf",
                $"shared_buffers = 16MB\nlisten_addresses = '{farm.Cluster.Of(node).AddressOf(node)}'\n");
        }

        return farm;
    }

    /// <summary>A farm of another version, of which only the server itself is here: each node has the same
    /// data.</summary>
    public static async Task<ServerFarm> MakeOf(int major, string[] nodes)
    {
        var farm = await Make(nodes);
        farm.BinFolder = Path.Combine(farm.Folder, "bin");
        Directory.CreateDirectory(farm.BinFolder);
        foreach (var name in (string[])["pg_rewind", "pg_basebackup", "initdb", "pg_ctl", "postgres"])
        {
            var own = Path.Combine(Versions[major], name);
            File.CreateSymbolicLink(Path.Combine(farm.BinFolder, name), File.Exists(own) ? own : $"{Programs}/{name}");
        }

        var data = farm.DataOf(nodes[0]);
        var access = await File.ReadAllTextAsync($"{data}/pg_hba.conf");
        Directory.Delete(data, recursive: true);
        await MakeData(data, Versions[major]);
        await File.WriteAllTextAsync($"{data}/pg_hba.conf", access);
        foreach (var node in nodes.Skip(1))
        {
            await As("/bin/cp", "-a", data, farm.DataOf(node));
        }

        return farm;
    }

    /// <summary>Waits until a standby has all that its primary has.</summary>
    public Task Follows(string node, string primary) => Until($"{node} to follow {primary}", async () =>
        await Ask(primary, $"select count(*) from pg_stat_replication where application_name = '{node}' and state = 'streaming'") is "1"
        && Record is { Needed: 1 } record && record.SyncStandbys.SequenceEqual([node]));

    /// <summary>Adds to a node's configuration.</summary>
    public void Set(string node, params string[] lines) => File.AppendAllLines(DataOf(node) + ".conf", lines);

    /// <summary>Sets a resource parameter for later actions.</summary>
    public void SetParameter(string name, string value) => _parameters[name] = value;

    /// <summary>What later actions append to the parameter pgdata.</summary>
    public string Typo { get; set; } = "";

    public string DataOf(string node) => Path.Combine(Folder, node);

    /// <summary>Orders something of a node's agent.</summary>
    public async Task<(int Code, string Reason, TimeSpan Took)> Order(string node, string action)
    {
        var result = await _agents[node].Run(
            new AgentRequest
            {
                Agent = new AgentName("ha", null, "postgresql"),
                ResourceId = "db",
                Action = action,
                Timeout = Timeout,
                Interval = TimeSpan.FromSeconds(action == "monitor" ? 1 : 0),
                Node = node,
                Parameters = ValueMap<string>.Of(_parameters.Where(pair => pair.Key != "replication_user").Concat(
                [
                    new("pgdata", DataOf(node) + Typo), new("config", DataOf(node) + ".conf"), new("bindir", BinFolder),
                    new("replication_user", _parameters.GetValueOrDefault("replication_user") ?? User),
                    new("port", Port.ToString(CultureInfo.InvariantCulture)),
                    new("socket_folder", Path.Combine(Folder, "run-" + node)),
                ])),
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

    /// <summary>The program on a host ends, its server goes on; and a new one begins.</summary>
    public void Begin(string node)
    {
        if (_agents.Remove(node, out var before))
        {
            before.Dispose();
        }

        _agents[node] = new PostgresAgent(Cluster.Of(node), Clock, text =>
        {
            lock (_log)
            {
                _log.Add($"{DateTime.UtcNow:mm:ss.fff} {node} {text}");
            }
        });
    }

    /// <summary>Sends a signal to a node's server: to its first process, or to all.</summary>
    public void Signal(string node, string signal, bool all = false)
    {
        using var process = new ServerProcess(DataOf(node), s_account);
        Assert.True(process.Find());
        var ids = all ? process.All() : [process.Id];
        using var kill = Process.Start("/bin/kill", [$"-{signal}", .. ids.Select(id => id.ToString(CultureInfo.InvariantCulture))]);
        kill.WaitForExit();
    }

    /// <summary>Asks a node's server.</summary>
    public async Task<string> Ask(string node, string text, string database = "postgres")
    {
        await using var connection = new NpgsqlConnection(
            $"Host={Cluster.Of(node).AddressOf(node)};Port={Port};Username={User};Database={database};Pooling=false;Timeout=5;Command Timeout=10");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(text, connection);
        return Convert.ToString(await command.ExecuteScalarAsync(), CultureInfo.InvariantCulture) ?? "";
    }

    /// <summary>Waits for a state. A server that refuses a connection or a query has not reached it yet.</summary>
    public Task Until(string what, Func<Task<bool>> holds)
    {
        var last = "";
        return Eventually.TrueAsync(Holds, what, () => $"{last}\n{Log}");

        async Task<bool> Holds()
        {
            try
            {
                return await holds();
            }
            catch (NpgsqlException e)
            {
                last = e.Message;
                return false;
            }
        }
    }

    public SyncRecord? Record => SyncRecord.TryParse(Cluster.Option("postgresql-record-db"), out var record) ? record : null;

    /// <summary>The latest monitor result and the warnings of a node's agent.</summary>
    public async Task<string> Messages(string node) =>
        $"{(await Order(node, "monitor")).Reason} {Cluster.Attribute(node, "postgresql-note-db")}";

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
            using var process = new ServerProcess(DataOf(node), s_account);
            process.KillAll(TimeProvider.System, TimeSpan.FromSeconds(5)).GetAwaiter().GetResult();
        }

        EndPrograms();
        SmallDisk.UnmountAll(Folder);
        if (Environment.GetEnvironmentVariable("HA_TEST_KEEP") is null)
        {
            Directory.Delete(Folder, recursive: true);
        }
    }

    // A copy of the data may still be under way, and would write into a folder that is being removed.
    private void EndPrograms()
    {
        foreach (var process in Process.GetProcesses())
        {
            using (process)
            {
                try
                {
                    if (File.ReadAllText($"/proc/{process.Id}/cmdline").Contains(Folder, StringComparison.Ordinal))
                    {
                        process.Kill();
                        process.WaitForExit();
                    }
                }
                catch (Exception e) when (e is IOException or InvalidOperationException or UnauthorizedAccessException)
                {
                    // It has ended by itself.
                }
            }
        }
    }

    /// <summary>Data of its own for a node, which is another database's.</summary>
    public static Task MakeData(string data, string programs = Programs) =>
        As($"{programs}/initdb", "-D", data, "-A", "trust", "--no-sync", "-E", "UTF8", "--locale=C");

    /// <summary>Runs a program as the servers' account.</summary>
    public static Task<string> As(string program, params string[] words) =>
        Say("/usr/bin/setpriv", [$"--reuid={User}", $"--regid={User}", "--init-groups", "--", program, .. words]);

    private static async Task<string> Say(string program, params string[] words)
    {
        var start = new ProcessStartInfo(program, words)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, output + await errors);
        return output;
    }
}
