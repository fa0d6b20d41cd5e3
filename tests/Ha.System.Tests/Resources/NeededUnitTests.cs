using Ha.Resources.Agents.Systemd;

namespace Ha.Tests.Resources;

/// <summary>corosync, which nobody starts again when it dies.</summary>
public sealed class NeededUnitTests
{
    private const string Engine = "corosync.service";
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(10);

    [Theory]
    [InlineData("failed")]
    [InlineData("inactive")]
    public async Task One_that_died_is_started_again_as_soon_as_it_is_missed(string state)
    {
        await using var systemd = new StandInSystemd();
        systemd.Units[Engine] = new StandInUnit { Active = state };
        systemd.OnJob = (_, unit, job) =>
        {
            systemd.Change(unit, "active", "running");
            systemd.End(unit, job, "done");
        };
        var said = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var end = new TaskCompletionSource();
        var asked = 0;
        var keeping = new NeededUnit(Engine, systemd.Folder)
            .Supervise(
                () => Interlocked.Increment(ref asked) > 3, s_interval, text => said.TrySetResult(text), end.Task);
        Assert.Equal("corosync.service was not running. Starting it again.", await said.Task.WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.InRange(asked, 4, int.MaxValue);
        Assert.Equal("active", systemd.Units[Engine].Active);
        end.SetResult();
        await keeping;
        Assert.Single(systemd.Calls, $"StartUnit {Engine} replace");
    }

    [Theory]
    [InlineData("active", "")]
    [InlineData("activating", "")]
    [InlineData("failed", "corosync.service is not running, and systemd refused to start it: ")]
    public async Task Only_what_is_down_is_started_and_a_refusal_is_told(string state, string expected)
    {
        await using var systemd = new StandInSystemd
        {
            Refusal = (member, _) => member == "StartUnit" ? "org.freedesktop.systemd1.UnitMasked" : null,
        };
        systemd.Units[Engine] = new StandInUnit { Active = state };
        var said = await new NeededUnit(Engine, systemd.Folder).Ensure();
        Assert.Equal(expected.Length == 0, said.Length == 0);
        Assert.StartsWith(expected, said, StringComparison.Ordinal);
    }
}
