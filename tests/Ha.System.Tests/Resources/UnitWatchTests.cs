using System.Collections.Concurrent;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Systemd;

namespace Ha.Tests.Resources;

/// <summary>Units that change their state though the cluster did not ask for it.</summary>
public sealed class UnitWatchTests
{
    private const string Web = "nginx.service";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task A_unit_that_fails_is_told_of_once_until_somebody_has_looked()
    {
        await using var systemd = new StandInSystemd();
        systemd.Units[Web] = new StandInUnit { Active = "active", Name = Web };
        using var happened = new BlockingCollection<string>();
        using var agent = new SystemdAgent(systemd.Folder) { OnUnitChanged = happened.Add };
        Assert.Equal(0, await Monitor(agent));
        systemd.Change(Web, "active", "running");
        systemd.Change(Web, "failed", "failed");
        systemd.Change(Web, "inactive", "dead");
        Assert.True(happened.TryTake(out var resource, s_patience));
        Assert.Equal("web", resource);
        Assert.Equal(7, await Monitor(agent));
        Assert.Empty(happened);

        systemd.Change(Web, "active", "running");
        Assert.Equal(0, await Monitor(agent));
        systemd.Change(Web, "failed", "failed");
        Assert.True(happened.TryTake(out _, s_patience));
    }

    [Fact]
    public async Task When_systemd_is_lost_its_units_are_looked_at()
    {
        await using var systemd = new StandInSystemd();
        systemd.Units[Web] = new StandInUnit { Active = "active", Name = Web };
        using var happened = new BlockingCollection<string>();
        using var agent = new SystemdAgent(systemd.Folder) { OnUnitChanged = happened.Add };
        Assert.Equal(0, await Monitor(agent));
        systemd.BreakAll();
        Assert.True(happened.TryTake(out _, s_patience));
        Assert.Equal(0, await Monitor(agent));
        systemd.Change(Web, "failed", "failed");
        Assert.True(happened.TryTake(out _, s_patience));
    }

    private static async Task<int> Monitor(SystemdAgent agent) => (await agent.Run(
        new AgentRequest
        {
            Agent = new AgentName("systemd", null, "nginx"), ResourceId = "web", Action = "monitor",
            Interval = TimeSpan.FromSeconds(10), Timeout = s_patience, Node = "alpha",
        },
        default)).ExitCode;
}
