using System.Collections.Concurrent;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Systemd;

namespace Ha.Tests.Resources;

/// <summary>Units that change their state though the cluster did not ask for it, and scopes for what it starts.
/// </summary>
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

    [Theory]
    [InlineData("", true, 1)]
    [InlineData("org.freedesktop.systemd1.UnitExists", true, 2)]              // the one before is still on its way out
    [InlineData("org.freedesktop.systemd1.TransactionIsDestructive", false, 1)]         // the host shuts down
    public async Task A_process_gets_a_scope_or_goes_on_without_one(string refusal, bool expected, int calls)
    {
        await using var systemd = new StandInSystemd();
        systemd.Units["ha-web.scope"] = new StandInUnit();
        systemd.OnJob = (_, unit, job) => systemd.End(unit, job, "done");
        systemd.Refusal = (method, _) => method == "StartTransientUnit" && refusal.Length > 0
            && (calls == 1 || systemd.Calls.Count(call => call.StartsWith(method, StringComparison.Ordinal)) < calls)
                ? refusal : null;
        using var scopes = new SystemdScopes(systemd.Folder);
        Assert.Equal(expected, await Task.Run(() => scopes.Create("ha-web.scope", "web", 4242, new ResourceLimits(2_000_000_000, 500), s_patience)));
        Assert.Equal(calls, systemd.Calls.Count(call => call == "StartTransientUnit ha-web.scope fail"));
    }

    private static async Task<int> Monitor(SystemdAgent agent) => (await agent.Run(
        new AgentRequest
        {
            Agent = new AgentName("systemd", null, "nginx"), ResourceId = "web", Action = "monitor",
            Interval = TimeSpan.FromSeconds(10), Timeout = s_patience, Node = "alpha",
        },
        default)).ExitCode;
}
