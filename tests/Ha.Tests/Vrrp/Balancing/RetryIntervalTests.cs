using Ha.Balancing;
using Ha.InformationBase.Checks;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>A check with a long interval and quick retries, as keepalived's defaults give.</summary>
public sealed class RetryIntervalTests
{
    private static readonly ServiceCheck s_check =
        new() { Interval = TimeSpan.FromSeconds(60), RetryInterval = TimeSpan.FromSeconds(1) };

    [Theory]
    [InlineData(true, 0, 60)]
    [InlineData(true, 1, 1)]
    [InlineData(false, 0, 60)]
    public void Only_an_unconfirmed_failure_is_retried_early(bool isGood, int inARow, int seconds) =>
        Assert.Equal(seconds, ServerRules.PauseAfter(s_check, new ServerHealth(isGood, inARow, 0, "")).TotalSeconds);

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void Quick_retries_alone_do_not_make_a_server_unreachable(int silent, bool isSuspect) =>
        Assert.Equal(isSuspect, ServerRules.NeedsPing(s_check, null, new ServerHealth(false, 0, silent, "")));
}
