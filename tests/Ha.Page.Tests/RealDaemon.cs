using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Ha.Cli;
using Ha.Engine.Transport;

namespace Ha.Page.Tests;

/// <summary>A cluster of one node that <c>ha run</c> manages, with its web UI on loopback. The agent ocf:lab:app writes
/// its parameters to a file while it runs.</summary>
internal sealed class RealDaemon : IAsyncDisposable
{
    private const string Agent = """
        #!/bin/sh
        state=$OCF_ROOT/../app
        case $1 in
          meta-data) echo '<resource-agent name="app"><parameters><parameter name="ip"/><parameter name="login"/></parameters>
            <actions><action name="start" timeout="60s"/><action name="stop" timeout="60s"/></actions></resource-agent>' ;;
          start) [ ! -e "$state.broken" ] && echo "$OCF_RESKEY_ip ${OCF_RESKEY_login#*=}" | tee -a "$state.starts" > "$state" ;;
          stop) rm -f "$state" ;;
          monitor) [ -e "$state" ] || exit 7 ;;
        esac
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("ha-page-").FullName;
    private readonly int _port = TestPorts.Next();
    private readonly ConcurrentQueue<string> _log = [];
    private Process? _process;

    public string Address => $"https://127.0.0.1:{_port}";

    /// <summary>The address and the password of each start of the service.</summary>
    public string[] Starts => File.Exists(PathOf("app.starts")) ? File.ReadAllLines(PathOf("app.starts")) : [];

    public static async Task<RealDaemon> Start(string configuration)
    {
        var daemon = new RealDaemon();
        try
        {
            daemon.Install();
            await daemon.Restart();

            // A file that is applied before the member list exists gets no nodes, and the editor would regenerate it.
            await daemon.Until(async () =>
                (await daemon.Run("records", "list")).Text.Contains("cluster-members", StringComparison.Ordinal));
            daemon.Write("cluster.conf", configuration);
            await daemon.Reach("apply", daemon.PathOf("cluster.conf"), "--no-agents", "--yes");
            await daemon.Reach("conditions", "ack", "fencing-disabled", "--reason", "one node");
            await daemon.Becomes("HEALTHY");
            return daemon;
        }
        catch
        {
            await daemon.DisposeAsync();
            throw;
        }
    }

    /// <summary>Replaces the daemon's process, which ends every session. The service keeps running.</summary>
    public async Task Restart()
    {
        await Kill();
        _log.Clear();
        _process = Process.Start(new ProcessStartInfo(
            Path.Combine(AppContext.BaseDirectory, "ha"), ["run", "--config", PathOf("node.conf")])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,

            // The program expects SQLite's library beside it, but a test project has one directory for each platform.
            Environment =
            {
                ["LD_LIBRARY_PATH"] =
                    Path.Combine(AppContext.BaseDirectory, "runtimes", RuntimeInformation.RuntimeIdentifier, "native"),
            },
        })!;
        _process.OutputDataReceived += (_, line) => _log.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => _log.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        await Until(() => Task.FromResult(Log().Contains("The web UI is listening", StringComparison.Ordinal)));
    }

    /// <summary>Stops the service, and makes its starts fail.</summary>
    public void BreakService()
    {
        Write("app.broken", "");
        File.Delete(PathOf("app"));
    }

    public Task Becomes(string state) => Until(async () =>
        (await Run("status")).Text.Contains(state, StringComparison.Ordinal) && Starts.Length > 0);

    public async Task<string> Token(string name, string role) =>
        (await Reach("token", "add", name, "--role", role, "--state", PathOf("state"))).Split('\n')[0];

    public Task Revoke(string name) => Reach("token", "remove", name, "--state", PathOf("state"));

    public async ValueTask DisposeAsync()
    {
        await Kill();
        Directory.Delete(_folder, recursive: true);
    }

    private void Install()
    {
        Directory.CreateDirectory(PathOf("ocf/resource.d/lab"));
        Directory.CreateDirectory(PathOf("state"));
        Write("ocf/resource.d/lab/app", Agent);
        Write("cluster.key", ClusterKey.Write(ClusterKey.Generate()));
        Write("nodes.conf", $"port = {TestPorts.Next()}\nnodes.page {{ id = 1, addresses = [\"127.0.0.1\"] }}\n");
        Write("node.conf", $"""
            name = page, engine = embedded, watchdog = none, history-events = 0
            nodes-file = "{PathOf("nodes.conf")}", key-file = "{PathOf("cluster.key")}"
            state-folder = "{PathOf("state")}", socket = "{PathOf("run/api.sock")}"
            ocf-root = "{PathOf("ocf")}", tool-folder = "{PathOf("run/tools")}"
            agent-environment = "{PathOf("agents.env")}"
            page.listen = "127.0.0.1:{_port}"
            """);
    }

    // Repeats a command until the node has formed its cluster and accepts it.
    private async Task<string> Reach(params string[] words)
    {
        var last = (Code: 0, Text: "");
        await Until(async () => (last = await Run(words)).Code == 0, () => last.Text);
        return last.Text;
    }

    private async Task<(int Code, string Text)> Run(params string[] words)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        var code = await CommandTree.Run([.. words, "--socket", PathOf("run/api.sock")], output, error);
        return (code, $"{output}{error}");
    }

    private Task Until(Func<Task<bool>> condition, Func<string>? details = null) => Eventually.TrueAsync(
        () => _process!.HasExited ? throw new InvalidOperationException($"The daemon has exited:\n{Log()}") : condition(),
        "the daemon", () => $"{details?.Invoke()}\n{Log()}");

    private async Task Kill()
    {
        using var process = Interlocked.Exchange(ref _process, null);
        process?.Kill(entireProcessTree: true);
        await (process?.WaitForExitAsync() ?? Task.CompletedTask);
    }

    private string Log() => string.Join('\n', _log);

    private string PathOf(string name) => Path.Combine(_folder, name);

    private void Write(string name, string text)
    {
        File.WriteAllText(PathOf(name), text);
        File.SetUnixFileMode(PathOf(name), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }
}
