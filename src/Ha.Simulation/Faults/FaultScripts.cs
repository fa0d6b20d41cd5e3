using Ha.InformationBase.Model;

namespace Ha.Simulation.Faults;

/// <summary>Builds fault sequences that are harmful only in one specific order, which random schedules rarely produce.
/// The timing and the affected nodes are random.</summary>
internal static class FaultScripts
{
    /// <summary>Returns a schedule in which a minority of the nodes is down and misses some changes. The minority comes
    /// back when one up-to-date node has lost its disk and the other up-to-date nodes are down.</summary>
    public static ValueList<Fault> StaleMinority(Random random, int hosts)
    {
        var faults = new List<Fault>();
        var at = TimeSpan.FromSeconds(random.Next(3));
        for (var count = 1 + random.Next(3); count > 0; count--)
        {
            var nodes = Enumerable.Range(1, hosts).ToArray();
            random.Shuffle(nodes);
            var absent = nodes[..((hosts - 1) / 2)];
            var length = 6000 + random.Next(12_000);
            Kill(absent, length);
            at += TimeSpan.FromMilliseconds(500 + random.Next(3000));
            Add(FaultKind.AddEverywhere, nodes[^1], 1 + random.Next(6));
            at += TimeSpan.FromMilliseconds(500 + random.Next(length / 2));
            Add(FaultKind.BitRot, nodes[^1], 0);
            Kill(nodes[absent.Length..^1], 10_000 + random.Next(30_000));
            at += TimeSpan.FromSeconds(10 + random.Next(40));
        }

        return faults.ToValueList();

        void Kill(int[] who, int length)
        {
            foreach (var node in who)
            {
                Add(FaultKind.ProgramKill, node, length);
            }
        }

        void Add(FaultKind kind, int node, int amount) =>
            faults.Add(new Fault(at, kind, node, amount, random.Next(1_000_000)));
    }

    /// <summary>Returns a schedule in which the engine blocks one node's messages during a burst of changes, while a
    /// second node misses some messages. The rest of the cluster continues, and the blocked messages all arrive
    /// later.</summary>
    public static ValueList<Fault> Stall(Random random, int hosts)
    {
        var faults = new List<Fault>();
        var at = TimeSpan.FromSeconds(random.Next(3));
        for (var count = 2 + random.Next(5); count > 0; count--)
        {
            var node = random.Next(3) > 0 ? 1 : 1 + random.Next(hosts);
            var other = 1 + ((node + random.Next(hosts - 1)) % hosts);
            Add(FaultKind.Skip, other, 1 + random.Next(20));
            Add(FaultKind.AddProperty, node, random.Next(4) == 0 ? 1 : 20 + random.Next(80));
            at += TimeSpan.FromMicroseconds(random.Next(15_000));
            Add(FaultKind.Clog, node, 500 + random.Next(9000));
            at += TimeSpan.FromMilliseconds(random.Next(20_000));
        }

        return faults.ToValueList();

        void Add(FaultKind kind, int node, int amount) =>
            faults.Add(new Fault(at, kind, node, amount, random.Next(1_000_000)));
    }
}
