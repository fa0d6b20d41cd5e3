using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>The order in which a hash table of GLib gives nodes back, by their ids: Pacemaker takes the first of equal
/// ones in it. For comparisons alone, see <see cref="EarlierRules.NodesByHash"/>.</summary>
internal static class HashOrder
{
    private const int FewestPlaces = 8;

    // By the number of places, a power of two: from 8 on.
    private static readonly uint[] s_primes = [7, 13, 31, 61, 127, 251, 509, 1021, 2039, 4093];

    /// <summary>The nodes that a table has.</summary>
    public static List<PolicyNode> Of(PolicyRun run, NodeTable table)
    {
        var places = new PolicyNode?[FewestPlaces];
        var count = 0;
        foreach (var node in run.Nodes)
        {
            if (!table.Has(node.Index))
            {
                continue;
            }

            Put(places, node);
            count++;
            if (places.Length <= count + (count / 16) && places.Length < FewestPlaces << (s_primes.Length - 1))
            {
                places = Larger(places, count);
            }
        }

        return places.OfType<PolicyNode>().ToList();
    }

    /// <summary>The nodes that a table has, by preference: where that does not order them fully, what comes first rests
    /// on who was compared with whom, from the table's end, one half with the other.</summary>
    public static List<PolicyNode> Sorted(PolicyRun run, NodeTable table, Comparison<PolicyNode> compare)
    {
        var nodes = Of(run, table);
        nodes.Reverse();
        return Sorted(nodes, compare);
    }

    private static List<PolicyNode> Sorted(List<PolicyNode> nodes, Comparison<PolicyNode> compare)
    {
        if (nodes.Count < 2)
        {
            return nodes;
        }

        var half = nodes.Count / 2;
        var (left, right) = (Sorted(nodes[..half], compare), Sorted(nodes[half..], compare));
        var merged = new List<PolicyNode>(nodes.Count);
        var (one, other) = (0, 0);
        while (one < left.Count && other < right.Count)
        {
            merged.Add(compare(left[one], right[other]) <= 0 ? left[one++] : right[other++]);
        }

        merged.AddRange(left[one..]);
        merged.AddRange(right[other..]);
        return merged;
    }

    private static PolicyNode?[] Larger(PolicyNode?[] places, int count)
    {
        var wanted = (int)(count * 1.333);
        var size = FewestPlaces;
        while (size <= wanted)
        {
            size *= 2;
        }

        var larger = new PolicyNode?[size];
        foreach (var node in places)
        {
            if (node is not null)
            {
                Put(larger, node);
            }
        }

        return larger;
    }

    private static void Put(PolicyNode?[] places, PolicyNode node)
    {
        var hash = 0u;
        foreach (var letter in node.Id)
        {
            hash = unchecked((hash * 31) + char.ToLowerInvariant(letter));
        }

        var prime = s_primes[int.Log2(places.Length / FewestPlaces)];
        var at = (int)(unchecked(hash * 11) % prime);
        for (var step = 1; places[at] is not null; step++)
        {
            at = (at + step) & (places.Length - 1);
        }

        places[at] = node;
    }
}
