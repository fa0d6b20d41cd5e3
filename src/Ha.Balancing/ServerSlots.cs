using System.Net;

namespace Ha.Balancing;

/// <summary>Distributes the slots of a table among servers, in proportion to their weights.</summary>
internal static class ServerSlots
{
    /// <summary>The number of hash buckets. A server's share is within about 3 percentage points of its
    /// weight.</summary>
    public const int Buckets = 1024;

    /// <summary>Returns the server of each hash bucket, by weighted rendezvous hashing. When a server leaves, only its
    /// own buckets change.</summary>
    /// <remarks>The result is a format: connections survive a failover only if both directors compute the same
    /// table, also if they run different releases. It depends on neither the names nor the order of the
    /// servers.</remarks>
    public static IReadOnlyList<Server> Hashed(IReadOnlyList<Server> servers)
    {
        var seeded = servers.Select(server => (Server: server, Seed: SeedOf(server.Target!))).ToList();
        return
        [
            .. Enumerable.Range(0, Buckets).Select(bucket =>
                seeded.MaxBy(one => (ScoreOf(one.Seed, bucket, one.Server.Weight), one.Seed)).Server),
        ];
    }

    /// <summary>Returns one cycle of weighted round robin, in which each server's turns are spread evenly.</summary>
    public static IReadOnlyList<Server> Cycle(IReadOnlyList<Server> servers)
    {
        var divisor = servers.Select(server => server.Weight).Aggregate(GreatestCommonDivisor);
        var scale = Math.Min(1.0 / divisor, (double)Buckets / servers.Sum(server => server.Weight));
        return
        [
            .. from item in servers.Index()
               let turns = Math.Max(1, (int)Math.Round(item.Item.Weight * scale))
               from turn in Enumerable.Range(0, turns)
               orderby (turn + 0.5) / turns, item.Index
               select item.Item,
        ];
    }

    private static int GreatestCommonDivisor(int first, int second) =>
        second == 0 ? first : GreatestCommonDivisor(second, first % second);

    private static ulong SeedOf(IPEndPoint target) =>
        target.Address.GetAddressBytes().Aggregate(Mix((ulong)target.Port), (seed, octet) => Mix(seed ^ octet));

    // The server with the highest weight / -ln(u) wins, for a hash u between 0 and 1.
    private static double ScoreOf(ulong seed, int bucket, int weight) =>
        weight / -Math.Log(((Mix(seed ^ Mix((ulong)bucket)) >> 12) + 0.5) / (1UL << 52));

    // The step function of the generator SplitMix64.
    private static ulong Mix(ulong value)
    {
        value += 0x9e3779b97f4a7c15;
        value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9;
        value = (value ^ (value >> 27)) * 0x94d049bb133111eb;
        return value ^ (value >> 31);
    }
}
