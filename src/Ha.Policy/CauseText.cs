namespace Ha.Policy;

/// <summary>Combines the texts of causes. Such a text is a lower-case clause without a final period, in which "it" is
/// the resource. The text of a <see cref="Reason"/> says "the node" instead of a name, so that equal causes on several
/// nodes can be reported together.</summary>
public static class CauseText
{
    /// <summary>The start of each text that describes a node's state.</summary>
    public const string NodeIs = "the node is ";

    /// <summary>Separates a node's state from the reason for that state.</summary>
    public const string Because = " because ";

    /// <summary>A ban names at most this many nodes, and otherwise gives their number.</summary>
    public const int MaxListedNodes = 3;

    /// <summary>Explains the choice between nodes with equal scores.</summary>
    public const string TieBreak = "a tie goes to the node with the fewest resources (if that is also equal, to the node where the resource already runs, or else to the first node by name)";

    /// <summary>Returns the part of a text that stays the same when node names are filled in.</summary>
    public static string Core(string text) => IsNodeState(text) ? text[NodeIs.Length..] : text;

    /// <summary>Fills in the node's name if the text describes a node's state, as in "n1 is drained".</summary>
    public static string OnNode(string node, string text) => IsNodeState(text) ? $"{node} is {Core(text)}" : text;

    /// <summary>Replaces "the node" and "that node" with a name, for a text that is reported for one node.</summary>
    public static string WithNodeName(string node, string text) => text
        .Replace("the node", node, StringComparison.Ordinal).Replace("that node", node, StringComparison.Ordinal);

    /// <summary>Describes a ban from one or more nodes, such as "n1 and n2 are drained".</summary>
    /// <param name="nodes">The names of the nodes; not empty.</param>
    /// <param name="text">The text that the bans have in common.</param>
    /// <param name="nodeCount">The number of nodes in the cluster.</param>
    public static string OfBan(IReadOnlyList<string> nodes, string text, int nodeCount)
    {
        string Names(string all, string word) => nodes.Count <= MaxListedNodes ? Join(nodes, word)
            : nodes.Count == nodeCount ? $"{all} {nodeCount} nodes"
            : $"{nodes[0]} {word} {nodes.Count - 1} other nodes";

        // The reason for a node's state is worded for a single node, so it is omitted for several.
        return !IsNodeState(text) ? $"it cannot run on {Names("any of the", "or")} because {text}"
            : nodes.Count == 1 ? OnNode(nodes[0], text)
            : $"{Names("all", "and")} are {Core(text).Split(Because)[0]}";
    }

    /// <summary>Formats a list such as "n1, n2 and n3".</summary>
    public static string Join(IEnumerable<string> names, string word = "and")
    {
        var all = names.ToList();
        return all.Count < 2 ? string.Concat(all) : $"{string.Join(", ", all[..^1])} {word} {all[^1]}";
    }

    /// <summary>Returns text from an agent in parentheses, for appending to a clause; empty if there is none.</summary>
    public static string Detail(string text) => text.Length == 0 ? "" : $" ({text.TrimEnd('.')})";

    /// <summary>Ends a text with a period, unless it already ends a sentence.</summary>
    public static string Sentence(string text) => text is [.., '.' or '?' or '!'] ? text : $"{text}.";

    private static bool IsNodeState(string text) => text.StartsWith(NodeIs, StringComparison.Ordinal);
}
