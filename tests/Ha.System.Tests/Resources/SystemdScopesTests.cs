using Ha.InformationBase.Model;
using Ha.Resources.Agents.Systemd;

namespace Ha.Tests.Resources;

/// <summary>The creation of a resource's systemd scope.</summary>
public sealed class SystemdScopesTests
{
    private const string Scope = "ha-web.scope";
    private const string Start = $"StartTransientUnit {Scope} fail";
    private const string Stop = $"StopUnit {Scope} replace";
    private const string UnitExists = "org.freedesktop.systemd1.UnitExists";

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_scope_is_created_once_systemd_has_removed_the_old_one(int refusals)
    {
        await using var systemd = Systemd();
        systemd.Refusal = (method, _) =>
            method == "StartTransientUnit" && systemd.Calls.Count(call => call == Start) <= refusals ? UnitExists : null;
        Assert.Equal("", await Create(systemd, isEmpty: true));
        Assert.Equal(refusals + 1, systemd.Calls.Count(call => call == Start));
        Assert.DoesNotContain(Stop, systemd.Calls);
    }

    [Fact]
    public async Task An_empty_scope_that_systemd_does_not_remove_is_stopped_and_replaced()
    {
        await using var systemd = Systemd();
        systemd.Refusal = (method, _) =>
            method == "StartTransientUnit" && !systemd.Calls.Contains(Stop) ? UnitExists : null;
        Assert.Equal("", await Create(systemd, isEmpty: true));
        Assert.Single(systemd.Calls, call => call == Stop);
    }

    [Fact]
    public async Task A_scope_that_contains_a_process_is_never_stopped()
    {
        await using var systemd = Systemd();
        systemd.Refusal = (method, _) => method == "StartTransientUnit" ? UnitExists : null;
        Assert.Equal("systemd has not removed an older unit of that name", await Create(systemd, isEmpty: false));
        Assert.DoesNotContain(Stop, systemd.Calls);
    }

    [Fact]
    public async Task A_refusal_during_shutdown_is_reported_and_not_retried()
    {
        const string refusal = "org.freedesktop.systemd1.TransactionIsDestructive";
        await using var systemd = Systemd();
        systemd.Refusal = (method, _) => method == "StartTransientUnit" ? refusal : null;
        Assert.Equal($"systemd refused to create it ({refusal} was scripted)", await Create(systemd, isEmpty: true));
        Assert.Single(systemd.Calls, call => call == Start);
    }

    [Fact]
    public async Task A_failed_start_job_is_reported()
    {
        await using var systemd = Systemd();
        systemd.OnJob = (_, unit, job) => systemd.End(unit, job, "failed");
        Assert.Equal("its start job ended with the result 'failed'", await Create(systemd, isEmpty: true));
    }

    private static StandInSystemd Systemd()
    {
        var systemd = new StandInSystemd();
        systemd.Units[Scope] = new StandInUnit();
        systemd.OnJob = (_, unit, job) => systemd.End(unit, job, "done");
        return systemd;
    }

    private static async Task<string> Create(StandInSystemd systemd, bool isEmpty)
    {
        using var scopes = new SystemdScopes(systemd.Folder, _ => isEmpty);
        return await Task.Run(
            () => scopes.Create(Scope, "web", 4242, new ResourceLimits(2_000_000_000, 500), TimeSpan.FromSeconds(20)));
    }
}
