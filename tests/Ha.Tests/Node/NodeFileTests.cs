using System.Net;
using System.Text;
using Ha.Api;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.Tests.Tidy;

namespace Ha.Tests.Node;

public sealed class NodeFileTests
{
    [Fact]
    public void What_is_set_is_taken_and_the_rest_keeps_its_default()
    {
        var (settings, diagnostics) = Read(
            """
            name = alpha
            state-folder = "/srv/ha"     # a disk of its own
            allow-plaintext-ring = yes
            log-level = debug
            leave-timeout = 90s
            watchdog = /dev/watchdog
            watchdog-timeout = 20s
            metrics { listen = "[::1]:9664", otlp = "https://collector.example/v1/metrics" }
            metrics.otlp-interval = 15s
            """);
        Assert.Empty(diagnostics);
        Assert.Equal(
            new NodeSettings
            {
                Name = "alpha",
                StateDirectory = "/srv/ha",
                AllowPlaintextRing = true,
                Debug = true,
                LeaveTimeout = TimeSpan.FromSeconds(90),
                Watchdog = "/dev/watchdog",
                WatchdogTimeout = TimeSpan.FromSeconds(20),
                Metrics = new MetricsSettings
                {
                    Listen = new IPEndPoint(IPAddress.IPv6Loopback, 9664),
                    Collector = new Uri("https://collector.example/v1/metrics"),
                    Interval = TimeSpan.FromSeconds(15),
                },
            },
            settings);
    }

    [Theory]
    [InlineData("stat-folder = /x", "node.conf:1:1", "unknown key 'stat-folder'", "did you mean state-folder?")]
    [InlineData("\nresources { a { agent = x } }", "node.conf:2:1", "'resources' is a cluster-wide setting", "ha apply")]
    [InlineData("watchdog = yes", "node.conf:1:12", "'watchdog' is 'yes'", "write a path such as /dev/watchdog, or the value 'none'")]
    [InlineData("leave-timeout = 90", "node.conf:1:17", "'leave-timeout' is '90'", "such as 90s or 2m")]
    [InlineData("leave-timeout = 0s", "node.conf:1:17", "'leave-timeout' is '0s'", "such as 90s or 2m")]
    [InlineData("state-folder = ha", "node.conf:1:16", "'state-folder' is 'ha'", "an absolute path")]
    [InlineData("history-events = all", "node.conf:1:18", "'history-events' is 'all'", "a whole number up to 10000000")]
    [InlineData("history-events = -1", "node.conf:1:18", "'history-events' is '-1'", "a whole number up to 10000000")]
    [InlineData("history-database = \"/var/db\"", "node.conf:1:20", "is not a database URL", "postgresql://USER@HOST/DATABASE")]
    [InlineData("history-database = \"mysql://ha@db/x\"", "node.conf:1:20", "is not a database URL", "mariadb://USER@HOST/DATABASE")]
    [InlineData("history-database = \"postgresql://ha:pw@db/x\"", "node.conf:1:20", "must not contain a password", "ha secret set NAME")]
    [InlineData("history-database = \"postgresql://ha@db/x?a=b\"", "node.conf:1:20", "has the unsupported URL query string '?a=b'", "verify-full")]
    [InlineData("history-password = hunter2", "node.conf:1:20", "must be a reference to a secret", "secret://NAME")]
    [InlineData("engine = heartbeat", "node.conf:1:10", "'engine' is 'heartbeat'", "auto, embedded or corosync")]
    [InlineData("log-level = loud", "node.conf:1:13", "'log-level' is 'loud'", "info or debug")]
    [InlineData("allow-plaintext-ring = perhaps", "node.conf:1:24", "is 'perhaps'", "true or false")]
    [InlineData("name = [a]", "node.conf:1:8", "'name' is a list", "write a value")]
    [InlineData("name = \"a b\"", "node.conf:1:8", "'name' is not a valid node name", "corosync.conf")]
    [InlineData("name = null", "node.conf:1:8", "'name' is null", "write a value")]
    [InlineData("akka.loglevel = DEBUG", "node.conf:1:6", "'akka.loglevel' cannot be changed", "log-level = debug")]
    [InlineData("akka {\n  actor { provider = cluster }\n}", "node.conf:2:11", "'akka.actor.provider' cannot be changed", "built-in value")]
    [InlineData("akka {\n  actor.speed = 3\n}", "node.conf:2:9", "has no setting 'akka.actor.speed'", "list of settings")]
    [InlineData("akka.actor.default-dispatcher.throughput = many", "node.conf:1:44", "throughput' is 'many'", "such as 30")]
    [InlineData("akka.log-dead-letters-during-shutdown = 3", "node.conf:1:41", "shutdown' is '3'", "a value such as o")]
    [InlineData("akka.actor.ask-timeout = soon", "node.conf:1:26", "ask-timeout' is 'soon'", "such as infinite")]
    [InlineData("akka.actor = 3", "node.conf:1:14", "'akka.actor' is a number", "keys and values in braces")]
    [InlineData("akka = on", "node.conf:1:8", "'akka' is text", "keys and values in braces")]
    [InlineData("metrics = on", "node.conf:1:11", "'metrics' is text", "keys and values in braces")]
    [InlineData("metrics {\n  lisen = x\n}", "node.conf:2:3", "unknown key 'metrics.lisen'", "did you mean metrics.listen?")]
    [InlineData("metrics.listen = 9664", "node.conf:1:18", "'metrics.listen' is '9664'", "such as 127.0.0.1:9664")]
    [InlineData("metrics.listen = \"127.0.0.1\"", "node.conf:1:18", "is '127.0.0.1'", "with a port")]
    [InlineData("metrics.listen = \"localhost:1\"", "node.conf:1:18", "is 'localhost:1'", "an IP address of this host")]
    [InlineData("metrics.otlp = \"ftp://x/\"", "node.conf:1:16", "is 'ftp://x/'", "such as http://127.0.0.1:4318/v1/metrics")]
    [InlineData("metrics.otlp = \"http://a:b@x/\"", "node.conf:1:16", "'metrics.otlp' is", "a full URL")]
    [InlineData("metrics.otlp-interval = 1ms", "node.conf:1:25", "is '1ms'", "1s or more")]
    [InlineData("[1]", "node.conf:1:1", "must contain keys and values", "")]
    [InlineData("name = ${HOME}", "node.conf:1:8", "HOME", "")]
    [InlineData("name = \"a", "node.conf:1:8", "", "")]
    public void A_mistake_is_told_with_its_place_and_what_to_write(string text, string at, string message, string fix)
    {
        var (settings, diagnostics) = Read(text);
        Assert.Null(settings);
        var error = diagnostics.First(item => item.Severity == Severity.Error);
        Assert.Equal(at, error.At.ToString());
        Assert.Contains(message, error.Message, StringComparison.Ordinal);
        Assert.Contains(fix, $"{error.Message} {error.Fix}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_is_set_for_the_actors_holds_below_what_the_node_rests_on()
    {
        var (settings, diagnostics) = Read(
            """
            akka {
              actor.default-dispatcher.throughput = 7
              log-dead-letters = on
              coordinated-shutdown.phases.service-unbind.timeout = 20s
            }
            """);
        Assert.Empty(diagnostics);
        var system = ActorSettings.Start(settings!);
        Assert.Equal(7, system.Dispatchers.DefaultGlobalDispatcher.Throughput);
        Assert.Equal(int.MaxValue, system.Settings.LogDeadLetters);
        Assert.IsType<Ha.Actors.Runtime.ClockScheduler>(system.Scheduler);
        await system.Terminate();
    }

    [Fact]
    public void The_reference_file_has_every_key_with_its_default()
    {
        var path = Path.Combine(SourceTree.Root, "hocon/node.conf");
        Assert.Equal(NodeFile.Reference(), File.ReadAllText(path));

        // Each default, taken out of its comment, is what holds without it.
        var lines = File.ReadAllLines(path).Where(line => line.Contains(" = ", StringComparison.Ordinal)
            && !line.Contains("the host's name", StringComparison.Ordinal));
        var (settings, diagnostics) = Read(string.Join('\n', lines.Select(line => line[2..])));
        Assert.Empty(diagnostics);
        Assert.Equal(new NodeSettings(), settings);
    }

    [Fact]
    public async Task A_node_with_a_wrong_file_does_not_start_and_says_why()
    {
        var path = Path.Combine(Path.GetTempPath(), $"ha-node-{Environment.ProcessId}.conf");
        await File.WriteAllTextAsync(path, "nmae = alpha");
        try
        {
            var (code, _, error) = await CommandLine.Run(null, "run", "--config", path);
            Assert.Equal(ExitCode.BadConfiguration, code);
            Assert.Contains(":1:1: unknown key 'nmae'", error, StringComparison.Ordinal);
            Assert.Contains("did you mean name?", error, StringComparison.Ordinal);
            (code, _, _) = await CommandLine.Run(null, "check", "--node", path);
            Assert.Equal(ExitCode.BadConfiguration, code);
            (code, _, error) = await CommandLine.Run(null, "run", "--config", path + ".missing");
            Assert.Equal(ExitCode.BadData, code);
            Assert.Contains("Cannot read", error, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(path);
        }
    }

    private static (NodeSettings? Settings, IReadOnlyList<Diagnostic> Diagnostics) Read(string text) =>
        NodeFile.Read("node.conf", Encoding.UTF8.GetBytes(text), new NodeSettings());
}
