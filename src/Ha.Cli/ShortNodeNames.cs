using System.CommandLine;
using System.CommandLine.Parsing;
using Ha.Api;
using Ha.InformationBase.Model;

namespace Ha.Cli;

/// <summary>Marks an argument or option whose value names something that exists.</summary>
internal interface INameSymbol;

/// <summary>Replaces the short node names in a command line with the full ones, so that no command sees a short
/// name.</summary>
internal static class ShortNodeNames
{
    // Without an answer, the command runs with the names as they are, and reports the problem itself.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns the command line with full node names, or null if it has no short one.</summary>
    /// <param name="cib">The cluster's state; null to ask the daemon.</param>
    public static async Task<string[]?> Expand(ParseResult parsed, string[] args, Cib? cib)
    {
        var values = (
            from result in parsed.CommandResult.Children
            let symbol = (Symbol?)(result as ArgumentResult)?.Argument ?? (result as OptionResult)?.Option
            let mayBeResource = symbol?.Name == "name" && parsed.CommandResult.Command.Name is "status" or "why"
            where symbol is INameSymbol && (mayBeResource || symbol.Name is "node" or "--node" or "--on" or "--to")
            from token in result.Tokens
            select (Token: token, MayBeResource: mayBeResource)).ToList();
        if (values.Count == 0 || (cib ?? await ReadCib(parsed)) is not { } known)
        {
            return null;
        }

        var expanded = args.ToArray();
        foreach (var (token, mayBeResource) in values)
        {
            if ((!mayBeResource || NameLookup.UnknownResource(known, token.Value) is not null)
                && PositionOf(parsed, args, token) is { } at)
            {
                expanded[at] = args[at][..^token.Value.Length] + NameLookup.FullNodeName(known, token.Value);
            }
        }

        return expanded.SequenceEqual(args) ? null : expanded;
    }

    private static async Task<Cib?> ReadCib(ParseResult parsed)
    {
        var call = CommandRoot.InvocationOf(parsed);
        using var client = new NodeClient(call.Socket, call.Timeout < s_timeout ? call.Timeout.Value : s_timeout);
        return (await client.ReadCib(CancellationToken.None)).Cib;
    }

    // A token does not know its position. The parser makes one token of each word, and two of a word like --to=n1.
    private static int? PositionOf(ParseResult parsed, string[] args, Token token)
    {
        var next = 0;
        for (var at = 0; at < args.Length && next < parsed.Tokens.Count; at++)
        {
            next += args[at].TrimEnd('=', ':') == parsed.Tokens[next].Value.TrimEnd('=', ':') ? 1 : 2;
            if (ReferenceEquals(parsed.Tokens.ElementAtOrDefault(next - 1), token))
            {
                return args[at].EndsWith(token.Value, StringComparison.Ordinal) ? at : null;
            }
        }

        return null;
    }
}
