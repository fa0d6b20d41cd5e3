using Ha.InformationBase.Model;

namespace Ha.Simulation.Faults;

/// <summary>Faults that are worst in one order: chance alone would seldom find it. When, how long and who is by chance.
/// </summary>
internal static class FaultScripts
{
    /// <summary>Nodes that take turns: who was away comes back when one of those that know more has lost its disk, and
    /// the others of them are away.</summary>
    public static ValueList<Fault> Relay(Random random, int hosts)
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

    /// <summary>The engine takes no more of a node's messages in the middle of many changes, while another one has
    /// missed some: the others go on, and then all that was held up arrives.</summary>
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
