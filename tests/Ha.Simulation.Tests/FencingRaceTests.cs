using System.Text;
using Ha.Actors.Replication;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Tests;

/// <summary>Two hosts that lose sight of each other, and both can fence.</summary>
[Collection("one world at a time")]
public sealed class FencingRaceTests
{
    [Theory]
    // option; the host that goes on: n1 runs more, n2 runs what has the higher priority
    [InlineData("", "n1")]
    [InlineData("priority-fencing-delay = 15s", "n2")]
    public void One_of_them_goes_on_and_priorities_say_which(string option, string survivor)
    {
        var text = $$"""
            cluster { name = t, properties { {{option}} } }
            nodes { n1 { id = 1 }, n2 { id = 2 } }
            fencing { power { agent = fence_lab, targets = [n1, n2] } }
            resources {
              database { agent = "ocf:lab:a", meta { priority = 10 } }
              one { agent = "ocf:lab:a", meta { priority = 1 } }
              two { agent = "ocf:lab:a", meta { priority = 1 } }
            }
            constraints {
              location {
                a { rsc = database, node = n2, score = 100 }
                b { rsc = one, node = n1, score = 100 }
                c { rsc = two, node = n1, score = 100 }
                d { rsc = power, node = n1, score = 100 }
              }
            }
            """;
        var read = ClusterFileReader.Read([("cluster.conf", Encoding.UTF8.GetBytes(text))]);
        Assert.True(read.Configuration is not null, string.Join('\n', read.Diagnostics));
        for (var seed = 1; seed <= 20; seed++)
        {
            var cluster = new SimulatedCluster(seed, ["n1", "n2"], Knobs.Default);
            cluster.Boot("n1");
            cluster.Boot("n2");
            Until(cluster, () => cluster.Hosts.All(host =>
                host.View is { Epoch: EpochState.Active { Members.Count: 2 } }));
            cluster.Propose("n1", "file", new CibChange.SetConfiguration(read.Configuration, text, null, ""));
            Until(cluster, () => cluster["n2"].Truth.Running.Contains("database")
                && cluster["n1"].Truth.Running.Count == 2);
            cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
            cluster.Network.Split([0, 1]);
            Until(cluster, () => cluster[survivor].Truth.Running.Count == 3);
            Assert.Equal(1, cluster[survivor].Truth.Boots);
            Assert.Equal("", cluster.World.Violation);
        }
    }

    private static void Until(SimulatedCluster cluster, Func<bool> isSo)
    {
        var limit = cluster.Scheduler.Now + TimeSpan.FromMinutes(2);
        while (!isSo())
        {
            Assert.True(cluster.Scheduler.Now < limit, cluster.Timeline.Render(["n1", "n2"], 60));
            cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(50));
        }
    }
}
