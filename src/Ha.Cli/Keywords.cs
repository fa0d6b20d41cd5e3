using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Parsing;
using Ha.Api;
using Ha.InformationBase.Model;

namespace Ha.Cli;

/// <summary>Restricts an option or argument to a list of words, in any case. Its value is spelled as in the
/// list.</summary>
internal static class Keywords
{
    public static void AcceptKeywords(this Option<string> option, params string[] words)
    {
        option.Validators.Add(result => Validate(result, option.Name, words));
        option.CompletionSources.Add(_ => words.Select(word => new CompletionItem(word)));
        option.CustomParser = result => Parse(result, words).FirstOrDefault();
    }

    public static void AcceptKeywords(this Option<string[]> option, params string[] words)
    {
        option.Validators.Add(result => Validate(result, option.Name, words));
        option.CompletionSources.Add(_ => words.Select(word => new CompletionItem(word)));
        option.CustomParser = result => [.. Parse(result, words)];
    }

    public static void AcceptKeywords(this Argument<string> argument, params string[] words)
    {
        argument.Validators.Add(result => Validate(result, argument.Name.ToUpperInvariant(), words));
        argument.CompletionSources.Add(_ => words.Select(word => new CompletionItem(word)));
        argument.CustomParser = result => Parse(result, words).FirstOrDefault();
    }

    private static IEnumerable<string> Parse(SymbolResult result, string[] words) =>
        result.Tokens.Select(token => KeywordText.Parse(token.Value, words) ?? token.Value);

    private static void Validate(SymbolResult result, string name, string[] words)
    {
        foreach (var token in result.Tokens.Where(token => KeywordText.Parse(token.Value, words) is null))
        {
            result.AddError($"{name} must be one of {string.Join(", ", words)}, not '{UserText.Printable(token.Value)}'.");
        }
    }
}
