namespace Ha.Vrrp.Keepalived;

/// <summary>A statement of keepalived.conf: words, and the statements of its block.</summary>
/// <param name="Line">1 for the first line.</param>
/// <param name="Words">At least one.</param>
/// <param name="Block">What stands between its braces; null where it has none.</param>
public sealed record KeepalivedStatement(int Line, IReadOnlyList<string> Words,
    IReadOnlyList<KeepalivedStatement>? Block)
{
    /// <summary>Its first word.</summary>
    public string Name => Words[0];

    /// <summary>Its second word; empty where there is none.</summary>
    public string Value => Words.Count > 1 ? Words[1] : "";
}

/// <summary>Reads keepalived.conf as far as its form goes. Source: keepalived's own manual page of the file.</summary>
public static class KeepalivedText
{
    private const int MaxDepth = 20;

    /// <summary>Reads it.</summary>
    /// <param name="text">The file.</param>
    /// <param name="source">What it rests on beside its text.</param>
    /// <param name="notes">What cannot be read, each with its line: "LINE: words".</param>
    /// <param name="problem">Why nothing of it can be used, in the same form; empty where it can.</param>
    public static IReadOnlyList<KeepalivedStatement> Read(
        string text, KeepalivedSource source, List<string> notes, out string problem)
    {
        var lines = new KeepalivedLines(source, notes);
        var stack = new Stack<(int Line, List<string> Words, List<KeepalivedStatement> Block)>();
        var top = new List<KeepalivedStatement>();
        stack.Push((0, [], top));
        var expanded = lines.Of(text);
        problem = lines.Problem;
        if (problem.Length > 0)
        {
            return [];
        }

        foreach (var (number, line) in expanded)
        {
            var statement = new List<string>();
            foreach (var word in KeepalivedWords.OfLine(line))
            {
                switch (word)
                {
                    case "{" when stack.Count > MaxDepth:
                        notes.Add($"{number}: blocks are nested too deep");
                        return top;
                    case "{":
                        // A brace may stand on the line after its name.
                        var owner = statement.Count == 0 ? TakeLast(stack.Peek().Block) : statement;
                        stack.Push((number, owner, []));
                        statement = [];
                        break;
                    case "}":
                        Add(stack.Peek().Block, number, statement);
                        statement = [];
                        if (stack.Count == 1)
                        {
                            notes.Add($"{number}: there is a }} too many");
                            break;
                        }

                        var (at, name, block) = stack.Pop();
                        stack.Peek().Block.Add(new KeepalivedStatement(at, name.Count > 0 ? name : ["?"], block));
                        break;
                    default:
                        statement.Add(word);
                        break;
                }
            }

            Add(stack.Peek().Block, number, statement);
        }

        if (stack.Count > 1)
        {
            notes.Add($"{stack.Peek().Line}: the block {string.Join(' ', stack.Peek().Words)} has no }}");
        }

        return top;
    }

    private static void Add(List<KeepalivedStatement> block, int line, List<string> words)
    {
        if (words.Count > 0)
        {
            block.Add(new KeepalivedStatement(line, words, null));
        }
    }

    private static List<string> TakeLast(List<KeepalivedStatement> block)
    {
        if (block.Count == 0 || block[^1].Block is not null)
        {
            return ["?"];
        }

        var words = block[^1].Words;
        block.RemoveAt(block.Count - 1);
        return [.. words];
    }
}
