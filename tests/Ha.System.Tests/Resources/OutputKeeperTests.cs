using System.Diagnostics;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Ocf;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Processes;

namespace Ha.Tests.Resources;

/// <summary>An agent finishes its operation although the process that reads its output is killed.</summary>
public sealed class OutputKeeperTests
{
    private const string FolderVariable = "HA_TEST_AGENT_FOLDER";

    [Fact]
    public async Task An_agent_writes_200_MB_after_the_daemon_has_died()
    {
        using var folder = new AgentFolder();
        var (parent, go, done) = (folder.File("parent"), folder.File("go"), folder.File("done"));

        // More than a pipe holds, so that the daemon is known to be reading before it is killed.
        folder.Ocf("a", $"""
            set -e
            head -c 2000000 /dev/zero
            echo $PPID > {parent}.new; mv {parent}.new {parent}
            timeout 120 sh -c 'until [ -e {go} ]; do sleep 0.05; done'
            echo a line >&2
            head -c 100000000 /dev/zero
            head -c 100000000 /dev/zero >&2
            touch {done}
            """);
        var test = $"{typeof(OutputKeeperTests).FullName}.{nameof(Inside_the_daemon_runs_a_start)}";
        var start = new ProcessStartInfo(
            Environment.ProcessPath!.EndsWith("dotnet", StringComparison.Ordinal) ? Environment.ProcessPath : "dotnet",
            ["vstest", typeof(OutputKeeperTests).Assembly.Location, $"--TestCaseFilter:FullyQualifiedName={test}"])
        {
            RedirectStandardOutput = true, RedirectStandardError = true,
            Environment = { [FolderVariable] = folder.Path },
        };
        using var daemon = Process.Start(start)!;
        var output = Task.WhenAll(daemon.StandardOutput.ReadToEndAsync(), daemon.StandardError.ReadToEndAsync());
        Eventually.True(() => File.Exists(parent));
        Assert.Equal(0, Libc.kill(int.Parse(await File.ReadAllTextAsync(parent)), NativeProcess.Kill));
        await output;
        await File.WriteAllTextAsync(go, "");
        Eventually.True(() => File.Exists(done));
    }

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_the_daemon_runs_a_start()
    {
        if (Environment.GetEnvironmentVariable(FolderVariable) is not { } folder)
        {
            return;
        }

        var request = new AgentRequest
        {
            Agent = new AgentName("ocf", "test", "a"), ResourceId = "a", Action = "start", Node = "n1",
            Timeout = TimeSpan.FromMinutes(2),
        };
        Assert.Fail($"This process was not killed: {await new OcfAgents(folder, "/none").Run(request, default)}");
    }
}
