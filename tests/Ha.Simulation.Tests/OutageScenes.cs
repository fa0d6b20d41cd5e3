using System.Text;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Tests;

/// <summary>Outages that last long enough for the invariants R1 and R2 to apply. Each returns the violation, or an
/// empty string.</summary>
internal static class OutageScenes
{
    private const string File = """
        cluster { name = t }
        nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3 } }
        fencing { power { agent = fence_lab, targets = [n1, n2, n3] } }
        resources { web { agent = "ocf:lab:web" } }
        constraints.location.there { rsc = web, node = n3, score = 50 }
        """;

    public static string ServiceWithoutMonitorDies() => Run(cluster => cluster.World["n3"].Stop("web"));

    public static string MajorityIsDestroyed() => Run(cluster =>
    {
        cluster.WithoutPowerSupply.UnionWith(["n1", "n2"]);
        cluster.PowerOff("n1");
        cluster.PowerOff("n2");
    });

    public static string Run(Action<SimulatedCluster> fault)
    {
        using var cluster = new SimulatedCluster(7, ["n1", "n2", "n3"], Knobs.Default);
        cluster.Hosts.ToList().ForEach(host => cluster.Boot(host.Name));
        cluster.Scheduler.RunFor(TimeSpan.FromSeconds(40));
        var file = ClusterFileReader.Read([("cluster.conf", Encoding.UTF8.GetBytes(File))]);
        cluster.Propose("n1", "configuration", new CibChange.SetConfiguration(file.Configuration!, File, null, ""));
        Pass(cluster, minutes: 4);
        Assert.Equal(["n3"], cluster.World.WhereIs("web"));
        fault(cluster);
        Pass(cluster, minutes: 8);
        return cluster.World.Violation;
    }

    private static void Pass(SimulatedCluster cluster, int minutes)
    {
        for (var minute = 0; minute < minutes; minute++)
        {
            cluster.Scheduler.RunFor(TimeSpan.FromMinutes(1));
            cluster.Checkers.OfType<Invariants.ReportingChecker>().Single().AtEnd();
        }
    }
}
