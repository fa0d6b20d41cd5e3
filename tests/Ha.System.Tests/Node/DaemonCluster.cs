using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Ha.Tests.Node;

/// <summary>Real daemons on loopback addresses, each with its own directories, and one resource that needs a
/// secret.</summary>
internal sealed class DaemonCluster : IDisposable
{
    private const string Agent = """
        #!/bin/sh
        run=$(dirname "$HA_SOCKET"); node=$(basename "$run")
        case $1 in
          start) touch "$run/on"; echo "start $node $OCF_RESKEY_password" >> "$run/../operations" ;;
          stop) rm -f "$run/on"; echo "stop $node" >> "$run/../operations" ;;
          monitor) [ -e "$run/on" ] || exit 7 ;;
        esac
        """;

    private static readonly string s_program = Path.Combine(AppContext.BaseDirectory, "ha");
    private readonly Dictionary<string, Process> _daemons = [];

    public DaemonCluster()
    {
        var agent = Path.Combine(Directory.CreateDirectory($"{Root}/ocf/resource.d/test").FullName, "app");
        File.WriteAllText(agent, Agent);
        File.SetUnixFileMode(agent, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        foreach (var node in (string[])["n1", "n2", "n3"])
        {
            Directory.CreateDirectory($"{Root}/{node}/etc");
            File.WriteAllText(Config(node), $"""
                state-folder = "{Root}/{node}/state", socket = "{Root}/{node}/api.sock", history-events = 0
                nodes-file = "{Root}/{node}/etc/nodes.conf", key-file = "{Root}/{node}/etc/cluster.key"
                tool-folder = "{Root}/{node}/tools", ocf-root = "{Root}/ocf"
                """);
        }
    }

    public string Root { get; } = Directory.CreateTempSubdirectory("ha-d").FullName;

    public string Port { get; } = $"{TestPorts.Next()}";

    public string[] Operations => File.Exists($"{Root}/operations") ? File.ReadAllLines($"{Root}/operations") : [];

    public string Config(string node) => $"{Root}/{node}/etc/node.conf";

    public string? Secret(string node, string name) =>
        $"{Root}/{node}/state/secrets/{name}" is var path && File.Exists(path) ? File.ReadAllText(path) : null;

    /// <summary>Creates a cluster of n1, n2 and n3, with the resource running on n1.</summary>
    public async Task Create()
    {
        var made = await Ok("n1", $"cluster make n1=127.0.0.1 n2=127.0.0.2 n3=127.0.0.3 --port {Port}");

        // The daemons share a busy machine.
        await File.AppendAllTextAsync($"{Root}/n1/etc/nodes.conf", "lost-after = 10s\n");
        await JoinAll(made);
        await SetSecret("n1", "first", "db");
        await File.WriteAllTextAsync($"{Root}/cluster.conf", """
            cluster { name = t, properties.fencing-enabled = false }
            resources.app { agent = "ocf:test:app", params.password = "secret://db" }
            constraints.location.first { rsc = app, node = n1, score = 50 }
            """);
        await Ok("n1", $"apply {Root}/cluster.conf --no-agents --wait 2m");
    }

    /// <summary>Starts n1, and joins and starts the nodes that a command on n1 has invited.</summary>
    public async Task JoinAll(JsonNode reply)
    {
        Start("n1");
        await Eventually.TrueAsync(async () => (await Run("n1", "status")).Code == 0);
        foreach (var invited in reply["invited"]!.AsArray())
        {
            var node = (string)invited!["node"]!;
            await Eventually.TrueAsync(async () => (await Run(node, $"cluster join {invited["token"]}")).Code == 0);
            Start(node);
        }

        await WaitForVoters("n1", 3);
    }

    public void Start(string node)
    {
        Assert.True(!_daemons.TryGetValue(node, out var earlier) || earlier.WaitForExit(Eventually.Limit));
        earlier?.Dispose();
        var start = new ProcessStartInfo(
            "/bin/sh", ["-c", "exec \"$0\" run --config \"$1\" >> \"$2\" 2>&1", s_program, Config(node), $"{Root}/{node}/journal"]);

        // The test project keeps SQLite's library in another directory than the daemon's own build does.
        start.Environment["LD_LIBRARY_PATH"] = Path.Combine(AppContext.BaseDirectory, "runtimes", "linux-x64", "native");
        _daemons[node] = Process.Start(start)!;
    }

    public void Kill(string node)
    {
        _daemons[node].Kill();
        _daemons[node].WaitForExit();
    }

    /// <summary>Waits until that many nodes are online, and no node is waiting for its vote.</summary>
    public Task WaitForVoters(string node, int online) => Eventually.TrueAsync(
        async () => (await Run(node, "status")).Reply is { } status && status["nodes"] is JsonArray nodes
            && (long)status["epoch"]! > 0
            && nodes.Count(one => (string?)one!["state"] is "online" or "maintenance") == online
            && !(await File.ReadAllTextAsync($"{Root}/{node}/etc/nodes.conf")).Contains("votes", StringComparison.Ordinal),
        $"{online} voters", () => File.ReadAllText($"{Root}/{node}/journal"));

    public async Task<(int Code, JsonNode? Reply)> Run(string node, string line)
    {
        var words = line.Split(' ');
        string[] config = words is ["cluster" or "node" or "backup", not ("drain" or "undrain" or "sync-clock"), ..]
            ? ["--config", Config(node)] : [];
        var (code, output, _) = await CommandLine.Run(
            null, [.. words, .. config, "--json", "--socket", $"{Root}/{node}/api.sock"]);
        return (code, JsonNode.Parse(output));
    }

    public async Task<JsonNode> Ok(string node, string line)
    {
        var (code, reply) = await Run(node, line);
        Assert.True(code == 0, $"ha {line}: {reply}");
        return reply!;
    }

    /// <summary>Runs <c>ha secret set</c> in its own process, because it reads standard input.</summary>
    public async Task<JsonNode> SetSecret(string node, string value, params string[] words)
    {
        using var process = Process.Start(
            new ProcessStartInfo(s_program, ["secret", "set", .. words, "--json", "--socket", $"{Root}/{node}/api.sock"])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
        await process.StandardInput.WriteAsync(value);
        process.StandardInput.Close();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, output);
        return JsonNode.Parse(output)!;
    }

    public void Dispose()
    {
        foreach (var daemon in _daemons.Values)
        {
            daemon.Kill();
            daemon.WaitForExit();
            daemon.Dispose();
        }

        Directory.Delete(Root, recursive: true);
    }
}
