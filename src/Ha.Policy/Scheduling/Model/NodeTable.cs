namespace Ha.Policy.Scheduling.Model;

/// <summary>The nodes that a resource is allowed on, with its score for each, keyed by node index. Scores are integers,
/// with ±1,000,000 representing ±INFINITY.</summary>
internal sealed class NodeTable
{
    private const byte Present = 1;

    private readonly int[] _scores;
    private readonly byte[] _present;
    private int[]? _counts;
    private DiscoveryMode[]? _discovery;

    public NodeTable(int nodeCount)
    {
        _scores = new int[nodeCount];
        _present = new byte[nodeCount];
    }

    private NodeTable(NodeTable other)
    {
        _scores = (int[])other._scores.Clone();
        _present = (byte[])other._present.Clone();
        _counts = (int[]?)other._counts?.Clone();
        _discovery = (DiscoveryMode[]?)other._discovery?.Clone();
    }

    /// <summary>The number of nodes in the cluster, including those not in the table. Node indexes are below this
    /// value.</summary>
    public int Length => _scores.Length;

    public bool Has(int node) => _present[node] == Present;

    /// <summary>The node's score; -INFINITY if the node is not in the table.</summary>
    public int this[int node] => Has(node) ? _scores[node] : Scores.MinusInfinity;

    /// <summary>Sets a node's score, adding the node to the table if needed.</summary>
    public void Set(int node, int score)
    {
        _present[node] = Present;
        _scores[node] = score;
    }

    /// <summary>Adds to a node's score. Does nothing if the node is not in the table.</summary>
    public void Add(int node, int score)
    {
        if (Has(node))
        {
            _scores[node] = Scores.Add(_scores[node], score);
        }
    }

    public void Remove(int node) => _present[node] = 0;

    /// <summary>Returns the number of clone instances assigned to the node so far.</summary>
    public int CountOn(int node) => _counts?[node] ?? 0;

    public void SetCount(int node, int count) => (_counts ??= new int[_scores.Length])[node] = count;

    public DiscoveryMode Discovery(int node) => _discovery?[node] ?? DiscoveryMode.Always;

    public void SetDiscovery(int node, DiscoveryMode mode)
    {
        if (_discovery is not null || mode != DiscoveryMode.Always)
        {
            (_discovery ??= new DiscoveryMode[_scores.Length])[node] = mode;
        }
    }

    public NodeTable Copy() => new(this);

    /// <summary>The number of nodes in the table.</summary>
    public int Count
    {
        get
        {
            var count = 0;
            foreach (var present in _present)
            {
                count += present;
            }

            return count;
        }
    }
}

/// <summary>Score arithmetic on plain integers. Source: Pacemaker Explained, "Scores".</summary>
internal static class Scores
{
    public const int Infinity = 1_000_000;
    public const int MinusInfinity = -1_000_000;

    /// <summary>Adds two scores. -INFINITY takes precedence over INFINITY, and finite sums are clamped to the valid
    /// range.</summary>
    public static int Add(int left, int right) =>
        left <= MinusInfinity || right <= MinusInfinity ? MinusInfinity
        : left >= Infinity || right >= Infinity ? Infinity
        : Math.Clamp(left + right, MinusInfinity, Infinity);

    /// <summary>Formats a score as a number, INFINITY or -INFINITY.</summary>
    public static string Text(int score) => score switch
    {
        >= Infinity => "INFINITY",
        <= MinusInfinity => "-INFINITY",
        _ => score.ToString(System.Globalization.CultureInfo.InvariantCulture),
    };

    /// <summary>Parses a score: ±INFINITY, or the integer at the start of the text (so 2.0 is 2).</summary>
    public static int Parse(string? text, int otherwise)
    {
        if (text is null)
        {
            return otherwise;
        }

        if (Ha.InformationBase.Model.Score.TryParse(text, out var score))
        {
            return score.Value;
        }

        var length = text.Length > 0 && text[0] is '-' or '+' ? 1 : 0;
        while (length < text.Length && char.IsAsciiDigit(text[length]))
        {
            length++;
        }

        return Ha.InformationBase.Model.Score.TryParse(text[..length], out score) ? score.Value : otherwise;
    }
}
