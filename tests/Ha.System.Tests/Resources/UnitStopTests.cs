using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Systemd;

namespace Ha.Tests.Resources;

/// <summary>When a systemd unit counts as stopped, and how long its stop may take.</summary>
public sealed class UnitStopTests
{
    private const string Web = "web.service";

    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData("failed", "timeout", false)]
    [InlineData("inactive", "success", true)]
    public async Task A_unit_is_stopped_only_when_its_cgroup_is_empty(string active, string result, bool isSignaled)
    {
        await using var systemd = new StandInSystemd();
        systemd.Units[Web] = new StandInUnit { Active = active, Result = result, Processes = [77] };
        using var agent = new SystemdAgent(systemd.Folder);
        var probe = await Run(agent, "monitor", s_long);
        Assert.Equal(OcfExit.Failed, probe.ExitCode);
        Assert.Contains("its process 77 is still running", probe.ExitReason, StringComparison.Ordinal);

        var stop = Run(agent, "stop", s_long);
        Eventually.True(() => systemd.Calls.Count(call => call == $"GetUnitProcesses {Web}") > 3);
        Assert.False(stop.IsCompleted);
        Assert.Equal(isSignaled ? 1 : 0, systemd.Calls.Count(call => call == $"KillUnit {Web} all"));
        systemd.Units[Web].Processes = [];
        Assert.Equal(OcfExit.Ok, (await stop).ExitCode);
    }

    [Theory]
    [InlineData(true, "stop timed out after 5 s")]
    [InlineData(false, "stop timed out after 11 s")]
    [Trait("Tier", "full/integration")]
    public async Task A_stop_gets_the_time_of_its_unit_unless_a_timeout_is_configured(bool isConfigured, string reason)
    {
        await using var systemd = new StandInSystemd();
        systemd.Units[Web] = new StandInUnit { Active = "active", StopTimeoutSeconds = 1 };
        using var agent = new SystemdAgent(systemd.Folder) { HasConfiguredTimeout = (_, _) => isConfigured };
        var stop = await Run(agent, "stop", TimeSpan.FromSeconds(5));
        Assert.StartsWith(reason, stop.ExitReason, StringComparison.Ordinal);
    }

    private static Task<AgentResult> Run(SystemdAgent agent, string action, TimeSpan timeout) => agent.Run(
        new AgentRequest
        {
            Agent = new AgentName("systemd", null, Web),
            ResourceId = "web",
            Action = action,
            Timeout = timeout,
            Node = "n1",
        },
        CancellationToken.None);
}
