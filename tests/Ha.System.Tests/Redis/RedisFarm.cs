using System.Diagnostics;
using System.Globalization;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Redis;
using Ha.Resources.Agents;
using Ha.Tests.Database;

namespace Ha.Tests.Redis;

/// <summary>Real servers on loopback addresses, each with an agent of its own: what the policy engine would order, a
/// test orders.</summary>
internal sealed class RedisFarm : IDisposable
{
    private const string Server = "/usr/bin/redis-server";
    private const string Account = "redis";
    private const string Password = "it's \\ secret";

    private static readonly string[] s_names = ["redis-server", "redis-check-rdb"];

    private readonly Dictionary<string, RedisAgent> _agents = new(StringComparer.Ordinal);
    private readonly List<string> _log = [];
    private readonly string _folder = Directory.CreateTempSubdirectory("ha-redis").FullName;
    private readonly int _port;

    private RedisFarm(int port, string[] nodes) => (_port, Cluster) = (port, new MemoryCluster(nodes));

    public MemoryCluster Cluster { get; }

    public SyncRecord? Record => SyncRecord.TryParse(Cluster.Option("redis-record-db"), out var record) ? record : null;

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

    /// <summary>Additional resource parameters.</summary>
    public Dictionary<string, string> Parameters { get; } = [];

    /// <summary>The configuration files of the nodes that do not use the farm's own.</summary>
    public Dictionary<string, string> Configs { get; } = [];

    /// <summary>A farm whose servers run, and whose first is primary: all others have what it has.</summary>
    public static async Task<RedisFarm> Make(params string[] nodes)
    {
        var farm = await Prepare(nodes);
        await farm.StartAll(nodes);
        return farm;
    }

    /// <summary>A farm whose servers have not been started.</summary>
    public static async Task<RedisFarm> Prepare(params string[] nodes)
    {
        var farm = new RedisFarm(TestPorts.Next(), nodes);
        File.SetUnixFileMode(farm._folder, (UnixFileMode)0b111_101_101);
        foreach (var node in nodes)
        {
            Directory.CreateDirectory(farm.DataOf(node));
            await Say("/bin/chown", Account, farm.DataOf(node));
            await File.WriteAllTextAsync(
                farm.DataOf(node) + ".conf",
                $"bind {farm.Cluster.Of(node).AddressOf(node)}\nrequirepass \"{Password.Replace("\\", "\\\\", StringComparison.Ordinal)}\"\n"
                + $"appendonly yes\nsave \"\"\nlogfile {farm.DataOf(node)}/log\n");
            farm.Begin(node);
        }

        return farm;
    }

    /// <summary>Starts the nodes, promotes the first, and waits for the others to replicate.</summary>
    public async Task StartAll(params string[] nodes)
    {
        foreach (var node in nodes)
        {
            await Done(node, "start");
        }

        await Done(nodes[0], "promote");
        await Voters([.. nodes[1..].Order()]);
        await Until("the replicas' scores", () => Task.FromResult(nodes[1..].All(IsHeir)));
    }

    /// <summary>Adds lines to a node's configuration.</summary>
    public void Configure(string node, params string[] lines) => File.AppendAllLines(DataOf(node) + ".conf", lines);

    /// <summary>Runs a shell command as the servers' account, in a node's data directory.</summary>
    public Task Shell(string node, string command) => Say(
        "/usr/bin/setpriv", $"--reuid={Account}", $"--regid={Account}", "--init-groups", "/bin/sh", "-ec", $"cd {DataOf(node)}; {command}");

    /// <summary>Starts a server as an administrator would without a cluster.</summary>
    public async Task StartByHand(string node, string options = "")
    {
        await Shell(node, $"{Server} {DataOf(node)}.conf --port {Port} --daemonize yes --dir {DataOf(node)} {options}");
        await Answers(node, "PONG", "ping");
    }

    /// <summary>A node says that it can be promoted.</summary>
    public bool IsHeir(string node) =>
        int.TryParse(Cluster.Attribute(node, "master-db"), CultureInfo.InvariantCulture, out var score) && score > 400;

    /// <summary>Port of all servers.</summary>
    public string Port => _port.ToString(CultureInfo.InvariantCulture);

    public string DataOf(string node) => Path.Combine(_folder, node);

    /// <summary>The program on a host ends, its server goes on; and a new one begins.</summary>
    public void Begin(string node)
    {
        if (_agents.Remove(node, out var before))
        {
            before.Dispose();
        }

        _agents[node] = new RedisAgent(Cluster.Of(node), TimeProvider.System, text =>
        {
            lock (_log)
            {
                _log.Add($"{DateTime.UtcNow:mm:ss.fff} {node} {text}");
            }
        });
    }

    /// <summary>Orders something of a node's agent.</summary>
    public async Task<(int Code, string Reason)> Order(string node, string action)
    {
        var result = await _agents[node].Run(
            new AgentRequest
            {
                Agent = RedisSettings.Metadata.Agent,
                ResourceId = "db",
                Action = action,
                Timeout = TimeSpan.FromSeconds(20),
                Node = node,
                Parameters = ValueMap<string>.Of(
                [
                    new("datadir", DataOf(node)), new("config", Configs.GetValueOrDefault(node, DataOf(node) + ".conf")), new("password", Password), new("program", Server),
                    new("port", _port.ToString(CultureInfo.InvariantCulture)), .. Parameters,
                ]),
            },
            default);
        return (result.ExitCode, result.ExitReason);
    }

    /// <summary>Orders, and wants it done.</summary>
    public async Task Done(string node, string action)
    {
        var (code, reason) = await Order(node, action);
        if (code != 0)
        {
            var serverLog = Path.Combine(DataOf(node), "log");
            var lines = File.Exists(serverLog) ? File.ReadLines(serverLog).TakeLast(20) : [];
            Assert.Fail($"{action} on {node}: {code} {reason}\n{Log}\n{string.Join('\n', lines)}");
        }
    }

    /// <summary>Sends a signal to a node's server.</summary>
    public void Signal(string node, string signal)
    {
        using var process = ProcessOf(node);
        Assert.True(process.Find(), $"no server on {node}");
        using var kill = Process.Start("/bin/kill", [$"-{signal}", process.Id.ToString(CultureInfo.InvariantCulture)]);
        kill.WaitForExit();
    }

    /// <summary>Kills a server, and has its agent see it.</summary>
    public async Task Kill(string node)
    {
        Signal(node, "KILL");
        await Until("the end to be seen", async () => (await Order(node, "monitor")).Code == 7);
    }

    /// <summary>Starts a server as somebody would who knows of no cluster: empty, and as a primary.</summary>
    public Task StartStranger(string node) => Say(
        Server, DataOf(node) + ".conf", "--port", _port.ToString(CultureInfo.InvariantCulture), "--daemonize", "yes", "--dir", _folder,
        "--appendonly", "no", "--pidfile", Path.Combine(_folder, "stranger"));

    /// <summary>Asks a node's server, as an application would; gives all answers in words.</summary>
    public async Task<string> Ask(string node, params string[] commands)
    {
        using var session = await RedisSession.Open(
            Cluster.Of(node).AddressOf(node), _port, Password, TimeSpan.FromSeconds(3), TimeProvider.System, default);
        var replies = await session.SendAll(
            TimeSpan.FromSeconds(5), default, [.. commands.Select(command => command.Split(' '))]);
        return string.Join(' ', replies.Zip(commands, (reply, command) => reply switch
        {
            RespReply.Text text => text.Value,

            // One more than was asked for may have had it by then.
            RespReply.Number number when command.Split(' ') is ["wait", var asked, _] =>
                Math.Min(number.Value, long.Parse(asked, CultureInfo.InvariantCulture))
                    .ToString(CultureInfo.InvariantCulture),
            RespReply.Number number => number.Value.ToString(CultureInfo.InvariantCulture),
            RespReply.Error refusal => refusal.Reason.Split(' ')[0],
            _ => "-",
        }));
    }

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
            catch (Exception e) when (RedisServer.IsExpected(e))
            {
                last = e.Message;
                return false;
            }
        }
    }

    /// <summary>Waits until a node's server answers so.</summary>
    public async Task Answers(string node, string expected, params string[] commands)
    {
        var seen = "";
        await Until($"{node} to answer {expected}", async () => (seen = await Ask(node, commands)) == expected);
    }

    /// <summary>Waits until these nodes and no others count as having what clients wait for.</summary>
    public Task Voters(params string[] nodes) =>
        Until($"the voters {string.Join(", ", nodes)}", () => Task.FromResult(Record?.SyncStandbys.SequenceEqual(nodes) == true));

    /// <summary>The latest monitor result and the warnings of a node's agent.</summary>
    public async Task<string> Messages(string node) =>
        $"{(await Order(node, "monitor")).Reason} {Cluster.Attribute(node, "redis-note-db")}";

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

        using var strangers = new ServerProcess(_folder, ServerAccount.Find(Account).Account!, s_names);
        strangers.KillAll(TimeProvider.System, TimeSpan.FromSeconds(5)).GetAwaiter().GetResult();
        SmallDisk.UnmountAll(_folder);
        if (Environment.GetEnvironmentVariable("HA_TEST_KEEP") is null)
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    private ServerProcess ProcessOf(string node) => new(DataOf(node), ServerAccount.Find(Account).Account!, s_names);

    private static async Task Say(string program, params string[] words)
    {
        using var process = Process.Start(program, words);
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
    }
}
