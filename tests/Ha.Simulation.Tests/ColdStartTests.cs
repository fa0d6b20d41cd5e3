using Ha.InformationBase.Model;

namespace Ha.Simulation.Tests;

/// <summary>After a full stop those that are up wait for hosts that boot slowly, as long as dc-deadtime says.</summary>
[Collection("one world at a time")]
public sealed class ColdStartTests
{
    private static readonly TimeSpan s_moment = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData(null, false)]
    [InlineData("2min", true)]
    public void A_slow_host_is_waited_for(string? option, bool waits)
    {
        var hosts = Scenario.Hosts(3);
        using var cluster = new SimulatedCluster(1, hosts, Knobs.Default);
        hosts.ToList().ForEach(cluster.Boot);
        Run(cluster, TimeSpan.FromSeconds(30));
        Assert.All(hosts, host => Assert.True(cluster[host].View!.IsActive));
        var configuration = Scenario.Configuration(new Random(1), 3);
        var isTaken = false;
        cluster.Propose("n1", "file", new CibChange.SetConfiguration(
            configuration with
            {
                Properties = option is null ? configuration.Properties
                    : configuration.Properties.Add(AttributeSet.Of("cold", [new NameValue("dc-deadtime", option)])),
            },
            "", null, ""), _ => isTaken = true);
        Run(cluster, s_moment);
        Assert.True(isTaken);

        hosts.ToList().ForEach(cluster.PowerOff);
        cluster.Boot("n1");
        cluster.Boot("n2");
        Run(cluster, TimeSpan.FromSeconds(40));
        Assert.Equal(!waits, cluster["n1"].View!.IsActive);
        cluster.Boot("n3");
        Run(cluster, TimeSpan.FromSeconds(20));
        Assert.True(cluster["n1"].View!.IsActive);
        Assert.Equal(waits, !cluster["n1"].View!.Cib.Status.Fencing.Any(record => record.Target == "n3"));
    }

    private static void Run(SimulatedCluster cluster, TimeSpan time) => cluster.Scheduler.RunUntil(() => false, time);
}
