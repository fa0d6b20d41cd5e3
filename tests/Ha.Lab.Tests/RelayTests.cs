namespace Ha.Lab.Tests;

/// <summary>Two nodes that reach each other only through a third.</summary>
[Requires(Need.Lab)]
public sealed class RelayTests
{
    [Fact, Trait("Tier", "full/lab")]
    public void A_daemon_that_restarts_behind_a_broken_link_rejoins_once()
    {
        using var lab = Lab.Up(3, Engine.Embedded);
        lab.Apply(1, text => text);
        lab.UntilReady();
        Assert.Equal(0, lab.On(1, "ip", "route", "add", "blackhole", "10.77.0.13").Code);
        Assert.Equal(0, lab.On(3, "ip", "route", "add", "blackhole", "10.77.0.11").Code);
        lab.Until("the report of the link", () => lab.Ha(2, "status").Output.Contains("n1 and n3 is down", StringComparison.Ordinal));

        long? Epoch() => lab.Status(2)?.GetProperty("epoch").GetInt64();
        var before = Epoch();
        Assert.Equal(0, lab.On(3, "kill", "-9", lab.DaemonPid(3)).Code);
        lab.Until("the return of n3", () => Epoch() > before && lab.IsSettled(2, 3) && lab.IsSettled(3, 3));
        var after = Epoch();
        lab.Holds(TimeSpan.FromSeconds(15), "the membership stays", () => Epoch() == after);
        Assert.Equal(0, lab.PowerActs());
    }
}
