using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>What a name may be: of a node, a resource, a constraint, a virtual router or anything else. Names go into
/// commands, files, SQL and mails, so each entrance asks here: cluster files, changes, the command line.</summary>
public static class NameChecks
{
    /// <summary>Longest name.</summary>
    public const int MaxLength = 256;

    // Each means something to a shell, to SQL, to XML or to a file system.
    private const string Refused = "\"'`\\/$;|&<>";

    /// <summary>What to do about a wrong name.</summary>
    public const string Fix = "use letters, digits, '_', '-', '.' and ':'";

    /// <summary>What is wrong with a name, as the end of a sentence; null for a good one.</summary>
    public static string? Problem(string name) => name switch
    {
        "" => "it is empty",
        { Length: > MaxLength } => $"it has more than {MaxLength} characters",
        ['-', ..] => "it begins with '-'",
        "." or ".." => "it is the name of a folder",
        _ when name.Any(PlainText.IsHidden) => "it has a control character in it",
        _ when char.IsWhiteSpace(name[0]) || char.IsWhiteSpace(name[^1]) => "it has a blank at its end",
        _ when name.FirstOrDefault(letter => Refused.Contains(letter)) is not '\0' and var bad => $"it has {bad} in it",
        _ => null,
    };

    /// <summary>A name as messages show it.</summary>
    public static string Shown(string name) =>
        PlainText.Line(name.Length > MaxLength ? name[..MaxLength] + "..." : name);

    /// <summary>The first wrong name of a configuration that came as values, not as a file; null for none.</summary>
    public static string? FirstProblem(Configuration configuration) => NamesOf(configuration)
        .Select(name => Problem(name) is { } problem ? $"'{Shown(name)}' cannot be a name: {problem}; {Fix}" : null)
        .FirstOrDefault(problem => problem is not null);

    /// <summary>Says what is wrong with a name in a file.</summary>
    internal static void Check(string name, Position at, DiagnosticList diagnostics)
    {
        if (Problem(name) is { } problem)
        {
            diagnostics.Error("HA2046", at, $"'{Shown(name)}' cannot be a name: {problem}", Fix);
        }
    }

    private static IEnumerable<string> NamesOf(Configuration configuration) =>
    [
        .. configuration.Nodes.Select(node => node.Name),
        .. configuration.Resources.SelectMany(IdsOf),
        .. configuration.Templates.Select(template => template.Id),
        .. configuration.Constraints.Select(constraint => constraint.Id),
        .. configuration.FencingLevels.Select(level => level.Id),
        .. configuration.Tags.Select(tag => tag.Id),
        .. configuration.Alerts.Select(alert => alert.Id),
    ];

    private static IEnumerable<string> IdsOf(Resource resource) => resource switch
    {
        Group group => group.Members.Select(member => member.Id).Prepend(group.Id),
        Clone clone => IdsOf(clone.Child).Prepend(clone.Id),
        Bundle { Child: { } child } bundle => [bundle.Id, child.Id],
        _ => [resource.Id],
    };
}
