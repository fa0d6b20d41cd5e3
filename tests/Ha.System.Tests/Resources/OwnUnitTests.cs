using Ha.Resources.Agents.Systemd;

namespace Ha.Tests.Resources;

/// <summary>What systemd is about to do with our own unit.</summary>
public sealed class OwnUnitTests
{
    [Theory]
    [InlineData("ha.service", 7, "restart", OwnUnitJob.Restart)]
    [InlineData("ha.service", 7, "try-restart", OwnUnitJob.Restart)]
    [InlineData("ha.service", 7, "stop", OwnUnitJob.Stop)]
    [InlineData("ha.service", 7, "reload", OwnUnitJob.None)]
    [InlineData("ha.service", 0, "", OwnUnitJob.None)]
    [InlineData("", 0, "", OwnUnitJob.NoSystemd)]
    public async Task Its_job_is_known(string unit, uint job, string kind, OwnUnitJob expected)
    {
        await using var systemd = new StandInSystemd { OwnUnit = unit, JobKind = kind };
        systemd.Units[unit] = new StandInUnit { Active = "active", Job = job };
        Assert.Equal(expected, await OwnUnit.Job(systemd.Folder, timeout: Eventually.Limit));
    }

    [Fact]
    public async Task A_systemd_that_does_not_answer_is_not_waited_for()
    {
        await using var systemd = new StandInSystemd { OwnUnit = "ha.service", Garbage = _ => [] };
        Assert.Equal(OwnUnitJob.Unknown, await OwnUnit.Job(systemd.Folder, timeout: TimeSpan.FromSeconds(1)));
    }

    [Fact]
    public async Task A_host_without_systemd_has_no_job()
    {
        var folder = Directory.CreateTempSubdirectory("ha-sd-");
        Assert.Equal(OwnUnitJob.NoSystemd, await OwnUnit.Job(folder.FullName));
        folder.Delete();
    }
}
