using Ha.Actors.Replication;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests;

/// <summary>The log stays bounded through the incidents of many months, without the idle time between them.</summary>
[Collection("one world at a time")]
public sealed class LongRunTests
{
    private const int Days = 360;

    [Fact, Trait("Tier", "full/sim")]
    public void The_log_is_no_larger_after_a_year_than_after_half_a_year()
    {
        using var scene = new Scene(3, isEmbedded: true);
        var sizes = new List<long>();
        for (var day = 0; day < Days; day++)
        {
            LiveOneDay(scene, day);
            sizes.Add(scene.Cluster.Hosts.Max(BytesOnDisk));
        }

        Assert.True(scene.Cluster["n1"].Disk.LastIndex > 5 * Knobs.Default.EntriesBeforeSnapshot);
        Assert.InRange(sizes.Skip(Days / 2).Max(), 0, sizes.Take(Days / 2).Max() * 1.1);
        Assert.All(scene.Cib.Status.Nodes, node => Assert.InRange(node.History.Count, 1, 4));
    }

    // Each day replaces a resource with one that has a new name and fails to start on one node. Every other day, a
    // host loses power and is fenced.
    private static void LiveOneDay(Scene scene, int day)
    {
        var (name, host) = ($"job{day:000}", scene.Cluster[$"n{(day % 3) + 1}"]);
        host.AgentFaults = new AgentFaults { StartFailPercent = 100, FailingResource = name };
        scene.Apply($$"""
            fencing.power { agent = fence_lab, targets = [n1, n2, n3] }
            resources { one.agent = "ocf:lab:a", two.agent = "ocf:lab:a", {{name}}.agent = "ocf:lab:a" }
            constraints.location.first { rsc = {{name}}, node = {{host.Name}}, score = 100 }
            """);
        scene.Until(() => scene.Where(name) is [_, ..] node && node != host.Name);
        host.AgentFaults = AgentFaults.None;
        if (day % 2 == 0)
        {
            scene.Cluster.PowerOff(host.Name);
        }

        scene.Until(() => host.Truth.IsPowered && scene.Cluster.Hosts.All(one =>
            one.View?.Epoch is EpochState.Active { Members.Count: 3 }));
        scene.Cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
    }

    private static long BytesOnDisk(SimulatedHost host) => host.Disk.Peek() is LogOpening.Opened log
        ? (log.Snapshot?.State.Length ?? 0) + log.Entries.Sum(entry => (long)entry.Change.Length)
        : throw new InvalidOperationException($"The log of {host.Name} is damaged.");
}
