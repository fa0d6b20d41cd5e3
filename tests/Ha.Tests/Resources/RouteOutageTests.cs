using Ha.Resources.Agents.Vip.Bgp;

namespace Ha.Tests.Resources;

/// <summary>How repeated losses of an advertisement add up to a failover.</summary>
public sealed class RouteOutageTests
{
    // Each letter is one second: x is a loss on the holder only, r one on all nodes, and s a stop. M is a quiet minute.
    [Theory]
    [InlineData("xxxxxxxxxxx", true)]
    [InlineData("xxxxxxxx...xxxx", true)]
    [InlineData("xxxx......xxxx......xxxx......xxx", true)]
    [InlineData("xxxxxxxx.Mxxxxxxxx.Mxxxxxxxx", false)]
    [InlineData("xxrrrrrrrrrrrr...........xxxxxxxx", false)]
    [InlineData("xxxxxxxxxx...xxrrrrrrrrrrrr", false)]
    [InlineData("xxxxxxxxxxs...xxxxxxxx", false)]
    public void Only_recent_losses_of_the_holder_alone_add_up(string seconds, bool fails)
    {
        var (outages, now, failures) = (default(RouteOutages), TimeSpan.Zero, new List<int>());
        foreach (var (index, letter) in seconds.Index())
        {
            now += TimeSpan.FromSeconds(letter == 'M' ? 60 : 1);
            outages = letter is 'x' or 'r' ? outages.Lost(now, letter == 'x') : outages.Ended(letter != 's');
            if (letter == 'x' && outages.Duration >= RoutedAddressRules.Grace)
            {
                failures.Add(index);
            }
        }

        Assert.Equal(fails ? [seconds.Length - 1] : [], failures);
    }
}
