using Ha.Daemon.Events;
using Microsoft.Extensions.Time.Testing;

namespace Ha.Tests.Node;

public sealed class SignOfLifeTests : IDisposable
{
    private static readonly DateTimeOffset s_start = DateTimeOffset.FromUnixTimeSeconds(1_000_000_000);

    private readonly string _directory = Directory.CreateTempSubdirectory("ha-sign-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("second boot", false, 3600, true)]
    [InlineData("second boot", true, 3600, false)]
    [InlineData("first boot", false, 3600, false)]
    [InlineData("second boot", false, -3600, false)]
    public async Task Only_a_host_that_failed_under_its_daemon_reports_its_last_sign(
        string boot, bool hasExited, int secondsLater, bool isReported)
    {
        var (time, losses) = (new FakeTimeProvider(s_start), new List<DateTimeOffset>());
        using var first = new SignOfLife(_directory, "first boot", time, Assert.Fail);
        await first.Start(losses.Add);
        time.Advance(SignOfLife.Interval);
        var file = Assert.Single(Directory.GetFiles(_directory));
        Eventually.True(() => File.GetLastWriteTimeUtc(file) == time.GetUtcNow().UtcDateTime);
        if (hasExited)
        {
            first.Dispose();
        }

        var later = new FakeTimeProvider(s_start.AddSeconds(secondsLater));
        using var second = new SignOfLife(_directory, boot, later, Assert.Fail);
        await second.Start(losses.Add);
        Assert.Equal(isReported ? [s_start + SignOfLife.Interval] : [], losses);
    }
}
