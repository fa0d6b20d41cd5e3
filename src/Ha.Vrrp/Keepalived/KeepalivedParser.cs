namespace Ha.Vrrp.Keepalived;

/// <summary>A statement of keepalived.conf, with its nested block.</summary>
/// <param name="Line">The 1-based line number.</param>
/// <param name="Words">The keyword and its arguments; never empty.</param>
/// <param name="Block">The statements between the braces; null if there is no block.</param>
public sealed record KeepalivedStatement(int Line, IReadOnlyList<string> Words,
    IReadOnlyList<KeepalivedStatement>? Block)
{
    /// <summary>The keyword, which is the first word.</summary>
    public string Name => Words[0];

    /// <summary>The first argument; empty if there is none.</summary>
    public string Value => Words.Count > 1 ? Words[1] : "";
}

/// <summary>Parses the syntax of keepalived.conf into statements, without interpreting them. Based on the
/// keepalived.conf man page.</summary>
public static class KeepalivedParser
{
    private const int MaxDepth = 20;

    /// <summary>Parses a file and returns its top-level statements.</summary>
    /// <param name="text">The file's content.</param>
    /// <param name="source">The context for includes and conditions.</param>
    /// <param name="notes">Receives a "LINE: message" entry for each part that cannot be read.</param>
    /// <param name="problem">The error that makes the whole file unusable, in the same format; empty if there is
    /// none.</param>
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
            foreach (var word in KeepalivedTokenizer.OfLine(line))
            {
                switch (word)
                {
                    case "{" when stack.Count > MaxDepth:
                        problem = $"{number}: blocks are nested too deeply";
                        return [];
                    case "{":
                        // The opening brace may be on the line after the block's name.
                        var owner = statement.Count == 0 ? TakeLast(stack.Peek().Block) : statement;
                        stack.Push((number, owner, []));
                        statement = [];
                        break;
                    case "}":
                        Add(stack.Peek().Block, number, statement);
                        statement = [];
                        if (stack.Count == 1)
                        {
                            notes.Add($"{number}: unexpected closing }} was ignored");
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
            problem = $"{stack.Peek().Line}: the block {string.Join(' ', stack.Peek().Words)} has no closing }}";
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
