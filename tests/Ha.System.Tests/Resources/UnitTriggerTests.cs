using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Systemd;

namespace Ha.Tests.Resources;

/// <summary>Sockets, timers and paths of a unit go with it; and a unit is found by each of its names.</summary>
public sealed class UnitTriggerTests
{
    [Theory]
    [InlineData("stop", false, true)]
    [InlineData("monitor", false, true)]        // A probe: nothing runs here, and it is to stay so.
    [InlineData("monitor", true, false)]        // A person has the unit.
    public async Task Where_a_unit_is_to_be_stopped_its_socket_does_not_start_it(
        string action, bool isUnmanaged, bool isStopped)
    {
        await using var systemd = Database();
        using var agent = new SystemdAgent(systemd.Folder) { IsUnmanaged = _ => isUnmanaged };
        Assert.Equal(action == "stop" ? 0 : 7, (await Run(agent, "db", action)).ExitCode);
        Assert.Equal(isStopped ? "inactive" : "active", systemd.Units["db.socket"].Active);
    }

    [Theory]
    [InlineData("enabled", "active")]
    [InlineData("disabled", "inactive")]
    public async Task An_enabled_socket_starts_with_its_unit(string file, string expected)
    {
        await using var systemd = Database();
        systemd.Units["db.socket"].FileState = file;
        systemd.Units["db.socket"].Active = "inactive";
        using var agent = new SystemdAgent(systemd.Folder);
        Assert.Equal(0, (await Run(agent, "db", "start")).ExitCode);
        Assert.Equal(expected, systemd.Units["db.socket"].Active);
    }

    [Fact]
    public async Task A_unit_has_its_permit_only_while_it_runs_here()
    {
        await using var systemd = Database();
        using var agent = new SystemdAgent(systemd.Folder) { IsUnmanaged = _ => false };
        var permit = Path.Combine(systemd.Folder, "ha-allows-db.service");
        var (carryOut, hadPermit) = (systemd.OnJob, false);
        systemd.OnJob = (method, unit, job) =>
        {
            hadPermit |= (method, unit) is ("StartUnit", "db.service") && File.Exists(permit);
            carryOut(method, unit, job);
        };
        await Run(agent, "db", "start");
        Assert.True(hadPermit);

        // As after an upgrade from a release without permits.
        File.Delete(permit);
        await Run(agent, "db", "monitor");
        Assert.True(File.Exists(permit));
        await Run(agent, "db", "stop");
        Assert.False(File.Exists(permit));

        await File.WriteAllTextAsync(permit, "");
        await Run(agent, "db", "monitor");
        Assert.False(File.Exists(permit));
    }

    [Fact]
    public async Task A_socket_that_the_cluster_runs_itself_is_left_alone()
    {
        await using var systemd = Database();
        using var agent = new SystemdAgent(systemd.Folder);
        systemd.Units["db.socket"].Active = "inactive";
        Assert.Equal(0, (await Run(agent, "db.socket", "start")).ExitCode);
        Assert.Equal(0, (await Run(agent, "db", "stop")).ExitCode);
        Assert.Equal("active", systemd.Units["db.socket"].Active);
    }

    [Fact]
    public async Task An_alias_that_went_with_systemctl_disable_still_means_its_unit()
    {
        await using var systemd = Database();
        await File.WriteAllTextAsync(
            Path.Combine(systemd.Folder, "db.service"), "[Service]\nExecStart=/x\n[Install]\nAlias=other.service data.service\n");
        using var agent = new SystemdAgent(systemd.Folder);
        Assert.Equal(0, (await Run(agent, "data", "start")).ExitCode);
        Assert.Equal("active", systemd.Units["db.service"].Active);
        Assert.Equal(5, (await Run(agent, "dat", "start")).ExitCode);
    }

    private static StandInSystemd Database()
    {
        var systemd = new StandInSystemd();
        systemd.Units["db.service"] = new StandInUnit { TriggeredBy = ["db.socket"] };
        systemd.Units["db.socket"] = new StandInUnit { Active = "active", Sub = "listening", FileState = "enabled" };
        systemd.OnJob = (method, unit, job) =>
        {
            systemd.Change(unit, method == "StopUnit" ? "inactive" : "active", "");
            systemd.End(unit, job, "done");
        };
        return systemd;
    }

    private static Task<AgentResult> Run(SystemdAgent agent, string unit, string action) => agent.Run(
        new AgentRequest
        {
            Agent = new AgentName("systemd", null, unit),
            ResourceId = "db",
            Action = action,
            Timeout = TimeSpan.FromSeconds(30),
            Node = "n1",
        },
        CancellationToken.None);
}
