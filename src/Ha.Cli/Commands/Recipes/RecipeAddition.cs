using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Ha.InformationBase.ConfigFile;

namespace Ha.Cli.Commands.Recipes;

/// <summary>Appends a recipe to an existing file, for <c>ha init --add</c>. HOCON merges its sections with the earlier
/// ones.</summary>
internal static partial class RecipeAddition
{
    /// <summary>Returns the whole new file, or else why the recipe cannot be added.</summary>
    public static (string? Text, string Error) To(byte[] file, RecipeRequest request, RecipeDraft draft)
    {
        if (!Utf8.IsValid(file) || file.Contains((byte)0))
        {
            return (null, "it is not UTF-8 text. Save it as UTF-8");
        }

        var (old, name) = (Encoding.UTF8.GetString(file), request.AddedName!);
        var settings = Comment().Replace(old, "").TrimStart('\uFEFF').TrimStart();
        if (settings.StartsWith('{'))
        {
            return (null, "all its settings are inside one pair of braces. Remove those braces");
        }

        // A repeated name would silently merge two services.
        if (NameChecks.Problem(name) is not null || !PlainName().IsMatch(name) || Regex.IsMatch(
            settings, $@"(?<![\w:/-]){name}(-vip|-service|-clone)?""?\s*[{{.=:]", RegexOptions.None, TimeSpan.FromSeconds(5)))
        {
            return (null, $"the name '{NameChecks.ForDisplay(name)}' is in use there, or has characters other than letters, digits, - and _. Choose another with --name");
        }

        var resources = RecipeFile.Resources(request, draft);
        if (Managed(resources).Intersect(Managed(settings)).FirstOrDefault() is { } twice)
        {
            return (null, $"it already has a resource for {twice}, and two could run that on two nodes at once. Change the existing resource instead");
        }

        var newline = old.Contains("\r\n", StringComparison.Ordinal) ? "\r\n" : old.Contains('\r') ? "\r" : "\n";
        var added = $"\n\n# {request.Recipe.Summary}. Added by 'ha init --add'.\n{resources}\n";
        draft.Steps.AddRange(RecipeSteps.Of(request));
        return (old.TrimEnd() + added.ReplaceLineEndings(newline), "");
    }

    private static IEnumerable<string> Managed(string text) =>
        UnitOrAddress().Matches(text).Select(match => match.Groups["name"].Value);

    [GeneratedRegex(@"""systemd:(?<name>[^""]+?)(\.service)?""|""ha:vip""[^}]*?\bip\s*=\s*""?(?<name>[0-9a-fA-F.:]+)")]
    private static partial Regex UnitOrAddress();

    [GeneratedRegex(@"(#|(?<!:)//)[^\r\n]*")]
    private static partial Regex Comment();

    [GeneratedRegex(@"\A[A-Za-z_][A-Za-z0-9_-]*\z")]
    private static partial Regex PlainName();
}
