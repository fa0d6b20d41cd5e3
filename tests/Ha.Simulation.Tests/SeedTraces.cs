using Ha.Simulation.Tests.Runs;

namespace Ha.Simulation.Tests;

/// <summary>Prints the trace hash of each seed. Equal output of two builds shows that a change has kept the
/// behavior.</summary>
internal static class SeedTraces
{
    public static int Print(string kind, int first, int count)
    {
        Func<int, SimulatedCluster>? run = kind switch
        {
            "seeds" => seed => new SeedRun(seed).Run().Cluster,
            "incidents" => seed => new AvailabilityRun(seed).Run().Cluster,
            "watchdogs" => seed => WatchdogSeedTests.RunOf(seed).Run().Cluster,
            "storage" => seed => StorageSeedTests.RunOf(seed).Run().Cluster,
            _ => null,
        };
        if (run is null)
        {
            Console.Error.WriteLine("usage: traces seeds|incidents|watchdogs|storage FIRST COUNT");
            return 64;
        }

        foreach (var seed in Enumerable.Range(first, count))
        {
            using var cluster = run(seed);
            Console.WriteLine($"{kind} {seed} {cluster.TraceHash}");
        }

        return 0;
    }
}
