using System.Diagnostics;
using System.Net.Sockets;
using System.Text.Json;

namespace Ha.Lab.Tests;

/// <summary>A lab of real hosts, driven by the command that people use. Each has its own name, so that two do not meet.
/// </summary>
internal sealed class Lab : IDisposable
{
    private readonly string _prefix;
    private readonly int _hosts;

    private Lab(string prefix, int hosts) => (_prefix, _hosts) = (prefix, hosts);

    public static string Root => Repository.Root;

    /// <summary>Runs one of the lab's tools, which makes a lab of its own, judges it, and ends it.</summary>
    public static (int Code, string Output) Tool(string name, Engine engine, params string[] words)
    {
        string[] arguments = ["--engine", NameOf(engine), name, "--prefix", NewPrefix(), .. words];
        var token = $"HA_LAB_TOKEN={DefaultTokenMs(engine)}";
        var (code, output) = Run("/usr/bin/env", [token, Path.Combine(Root, "deploy/lab/lab"), .. arguments]);
        return (code, code == 0 ? output : $"{token} lab {string.Join(' ', arguments)} exited with {code}\n{output}");
    }

    /// <summary>A journey of the package on two Debian hosts of their own.</summary>
    public static (int Code, string Output) Packages(string release) =>
        Run("/usr/bin/env", [$"HA_DEBIAN_RELEASE={release}", Path.Combine(Root, "deploy/lab/lab"), "packages", "--name", NewPrefix()]);

    /// <summary>The tool that types the commands of the manual.</summary>
    public static (int Code, string Output) Manual(params string[] words) =>
        Run(Path.Combine(Root, "deploy/lab/manual"), words);

    /// <summary>The comparison with Pacemaker, which creates one lab for each stack.</summary>
    public static (int Code, string Output) Sequences(params string[] words) =>
        Run(Path.Combine(Root, "deploy/lab/sequences"), ["--prefix", NewPrefix(), .. words]);

    /// <summary>Runs a script of deploy/lab.</summary>
    public static (int Code, string Output) Script(string name, params string[] words) =>
        Run(Path.Combine(Root, "deploy/lab", name), words);

    /// <summary>Boots the hosts, and returns once all of them have joined one cluster.</summary>
    public static Lab Up(int hosts, Engine engine)
    {
        var lab = new Lab(NewPrefix(), hosts);
        try
        {
            lab.Command("down");
            var (code, output) = Run(
                Path.Combine(Root, "deploy/lab/lab"),
                ["--prefix", lab._prefix, "--engine", NameOf(engine), "up", $"{hosts}", "--token", "default"]);
            Assert.True(code == 0, output);
            lab.Until("one coordinator on all hosts", lab.HasOneCoordinator);
            return lab;
        }
        catch
        {
            lab.Dispose();
            throw;
        }
    }

    public string Command(params string[] words) => Run(Path.Combine(Root, "deploy/lab/lab"), ["--prefix", _prefix, .. words]).Output;

    public (int Code, string Output) On(int host, params string[] words) =>
        Run(Path.Combine(Root, "deploy/lab/lab"), ["--prefix", _prefix, "shell", $"{host}", .. words]);

    public (int Code, string Output) Ha(int host, params string[] words) => On(host, [Repository.LabProgram, .. words]);

    /// <summary>The daemon's process ID on a host; empty if none runs.</summary>
    public string DaemonPid(int host) =>
        On(host, "sh", "-c", "ps -eo pid,args | awk '/ha run/ && !/awk/ { print $1; exit }'").Output.Trim();

    /// <summary>The status that a host gives, as `ha status --json` has it; null when it gives none. Asked from
    /// outside: a process for each look would be what the machine does most.</summary>
    public JsonElement? Status(int host)
    {
        using var client = new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = (_, cancel) => Connect(host, cancel),
        })
        {
            Timeout = TimeSpan.FromSeconds(3),
        };
        try
        {
            using var answer = client.Send(new HttpRequestMessage(HttpMethod.Get, "http://ha/v1/status"));
            return answer.IsSuccessStatusCode
                ? JsonSerializer.Deserialize<JsonElement>(answer.Content.ReadAsStream()) : null;
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException or IOException
            or ObjectDisposedException)
        {
            return null;
        }
    }

    /// <summary>Waits for a state; the state is what is waited for, never the clock.</summary>
    public void Until(string what, Func<bool> condition) => Eventually.True(
        condition, what, () => $"lab {_prefix}:\n{Command("status")}", TimeSpan.FromMilliseconds(50));

    /// <summary>Waits until every host sees all hosts online, no transition in progress, and the example's group
    /// running.</summary>
    public void UntilReady() => Until(
        "a ready cluster",
        () => Enumerable.Range(1, _hosts).All(host => IsSettled(host, _hosts) && Where(host).Length == 1));

    public bool IsSettled(int host, int online) =>
        Status(host) is { } status && HasOnline(status, online) && status.GetProperty("transition").GetString() == "settled";

    public bool SeesOnline(int host, int online) => Status(host) is { } status && HasOnline(status, online);

    /// <summary>Makes a file of a cluster from the example of the lab, and applies it.</summary>
    public void Apply(int host, Func<string, string> change)
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, change(File.ReadAllText(Path.Combine(Root, "deploy/lab/web.conf"))));
        var (code, output) = Ha(host, "apply", file);
        File.Delete(file);
        Assert.True(code == 0, output);
    }

    /// <summary>What a host that is off has kept of the past is gone.</summary>
    public void LoseHistory(int host)
    {
        foreach (var file in Directory.EnumerateFiles($"/tmp/ha-lab-{_prefix}/n{host}/state", "history.db*"))
        {
            File.Delete(file);
        }
    }

    /// <summary>What happened, as a host tells it: all but how its own history does.</summary>
    public string Events(int host) => Ha(host, "events", "--json") is (0, var output)
        ? string.Join('\n', JsonElement.Parse(output).GetProperty("events").EnumerateArray()
            .Where(item => item.GetProperty("kind").GetString() != "history")
            .Select(item => $"{item.GetProperty("number")} {item.GetProperty("text")}"))
        : "";

    /// <summary>A state that must last: looked at again and again, for a while.</summary>
    public void Holds(TimeSpan span, string what, Func<bool> condition)
    {
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < span; Thread.Sleep(50))
        {
            Assert.True(condition(), $"after {watch.Elapsed.TotalSeconds:0.0} s no longer true: {what}\n{Command("status")}");
        }
    }

    /// <summary>Whatever a test before this one left broken.</summary>
    public void Mend()
    {
        PowerMode("");
        for (var host = 1; Directory.Exists($"/tmp/ha-lab-{_prefix}/n{host}"); host++)
        {
            Command("heal", $"{host}");
        }
    }

    /// <summary>How the power switch is to behave from now on: slow SECONDS, fail, hang, lie; empty for well.</summary>
    public void PowerMode(string mode)
    {
        var file = $"/tmp/ha-lab-{_prefix}/power.mode";
        if (mode.Length == 0)
        {
            File.Delete(file);
        }
        else
        {
            File.WriteAllText(file, mode);
        }
    }

    /// <summary>How often the power switch ended a host.</summary>
    public int PowerActs() => File.ReadLines($"/tmp/ha-lab-{_prefix}/power.log")
        .Count(line => line.Contains("\"answer\": \"ok\"", StringComparison.Ordinal)
            && !line.Contains("\"action\": \"on\"", StringComparison.Ordinal));

    /// <summary>Starts a look from outside at who has the address and the server; returns when it sees.</summary>
    public Observer Watch()
    {
        var process = Process.Start(new ProcessStartInfo(
            Path.Combine(Root, "deploy/lab/lab"), ["--prefix", _prefix, "witness", "300"]) { RedirectStandardOutput = true })!;
        Assert.NotNull(process.StandardOutput.ReadLine());
        return new Observer(process);
    }

    /// <summary>True where a host's kernel has the web server's socket.</summary>
    public bool HasServer(int host) => KernelOf(host, "tcp").Contains(":0050 00000000:0000 0A", StringComparison.Ordinal);

    /// <summary>Where the group of the example runs, as a host says.</summary>
    public string[] Where(int host) => Status(host) is not { } status ? [] :
        [.. status.GetProperty("resources").EnumerateArray()
            .Where(resource => resource.GetProperty("id").GetString() == "www")
            .SelectMany(resource => resource.GetProperty("on").EnumerateArray().Select(node => node.GetString()!))];

    /// <summary>Hosts that truly have the address, by their kernels.</summary>
    public string[] HaveAddress() =>
        [.. Enumerable.Range(1, 9)
            .Where(host => KernelOf(host, "fib_trie").Contains("|-- 10.77.0.100\n", StringComparison.Ordinal))
            .Select(host => $"n{host}")];

    public void Dispose() => Command("down");

    // The lost-after of a new cluster, and corosync's token. With less, a busy machine looks like a failed host.
    private static int DefaultTokenMs(Engine engine) => engine == Engine.Embedded ? 8000 : 3000;

    private static string NameOf(Engine engine) => engine == Engine.Embedded ? "embedded" : "corosync";

    private static bool HasOnline(JsonElement status, int count) =>
        status.GetProperty("state").GetString() is "HEALTHY" or "DEGRADED"
        && status.GetProperty("nodes").EnumerateArray()
            .Count(node => node.GetProperty("state").GetString() is "online" or "drained") == count;

    private bool HasOneCoordinator() =>
        Enumerable.Range(1, _hosts).Select(host => Status(host)?.GetProperty("coordinator").GetString())
            .Distinct().ToList() is [{ Length: > 0 }];

    private async ValueTask<Stream> Connect(int host, CancellationToken cancel)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            var path = $"/proc/{InitOf(host)}/root/run/ha/api.sock";
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancel);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    // A host that is off has no first process, and its kernel says nothing.
    private string KernelOf(int host, string table) => TextOf($"/proc/{InitOf(host)}/net/{table}");

    private string InitOf(int host) => TextOf($"/tmp/ha-lab-{_prefix}/n{host}/init").Trim() is { Length: > 0 } init ? init : "0";

    private static string TextOf(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (IOException)
        {
            return "";
        }
    }

    public static string NewPrefix() => LabPrefix.Next();

    private static (int Code, string Output) Run(string program, string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
        })!;
        process.StandardInput.Close();
        var errors = process.StandardError.ReadToEndAsync();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, output.Length > 0 && process.ExitCode == 0 ? output : output + errors.Result);
    }
}
