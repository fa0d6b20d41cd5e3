namespace Ha.Lab.Tests;

/// <summary>The main job, with real daemons.</summary>
[Requires(Need.Lab)]
public sealed class FailoverTests
{
    [Fact]
    public void A_killed_host_fails_over_on_the_embedded_engine() => Play(Engine.Embedded);

    [Fact, Requires(Need.Corosync), Trait("Tier", "full/lab")]
    public void A_killed_host_fails_over_on_corosync() => Play(Engine.Corosync);

    // A killed host is fenced and its group moves, a drain moves it again, and a restart of ha stops nothing.
    private static void Play(Engine engine)
    {
        using var lab = Lab.Up(3, engine);
        lab.Apply(1, text => text);
        lab.UntilReady();
        var first = lab.Where(1)[0];
        Assert.Equal([first], lab.HaveAddress());

        // The power cut of the host that works.
        var number = first[1..];
        var other = number == "1" ? 2 : 1;
        lab.Command("kill", number);
        lab.LoseHistory(int.Parse(number, null));
        lab.Until("the take-over", () => lab.Where(other) is [var now] && now != first);
        Assert.Contains($"fencing of {first} requested", lab.Ha(other, "events").Output, StringComparison.Ordinal);
        lab.Until("the host's return", () => lab.IsSettled(other, 3));
        Assert.Single(lab.HaveAddress());

        // A clean move, and the answer to the question why.
        var second = lab.Where(other)[0];
        Assert.Equal(0, lab.Ha(other, "node", "drain", second, "--wait=60s").Code);
        Assert.NotEqual(second, Assert.Single(lab.HaveAddress()));
        Assert.Contains("node-drained", lab.Ha(other, "why", "www", "--json").Output, StringComparison.Ordinal);
        Assert.Equal(0, lab.Ha(other, "node", "undrain", second, "--wait=60s").Code);

        // The program ends and starts again: what runs goes on.
        var place = lab.Where(other)[0];
        var host = int.Parse(place[1..], null);
        var server = lab.On(host, "cat", "/run/ha-lab-web/nginx.pid").Output;
        var pid = lab.DaemonPid(host);
        Assert.Equal(0, lab.On(host, "kill", "-9", pid).Code);
        lab.Until("the program", () => lab.DaemonPid(host) is { Length: > 0 } now && now != pid);
        lab.Until("its return", () => lab.IsSettled(host, 3));
        Assert.Equal(server, lab.On(host, "cat", "/run/ha-lab-web/nginx.pid").Output);
        Assert.Equal([place], lab.HaveAddress());

        // What the killed host did not see, and what it lost with its disk, it has from the others.
        string[] Stories() => [.. Enumerable.Range(1, 3).Select(lab.Events)];
        Eventually.True(
            () => Stories().Distinct().ToList() is [{ Length: > 0 }], "the same events on all hosts",
            () => string.Join("\n\n", Stories()), TimeSpan.FromSeconds(2));
    }
}
