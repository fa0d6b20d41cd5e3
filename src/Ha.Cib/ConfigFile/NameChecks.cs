using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Validates the names of nodes, resources, constraints, virtual routers and other objects. Names end up in
/// commands, files, SQL and email, so the same rules apply to names from configuration files, CIB changes and the
/// command line.</summary>
public static class NameChecks
{
    /// <summary>The maximum length of a name, in characters.</summary>
    public const int MaxLength = 256;

    // Each of these characters is special to a shell, SQL, XML or a file system.
    private const string ForbiddenCharacters = "\"'`\\/$;|&<>";

    /// <summary>The suggested fix for an invalid name.</summary>
    public const string Fix = "start with a letter or digit, and use at most 256 letters, digits, '_', '-', '.' and ':'";

    /// <summary>Returns the reason why a name is invalid, as a clause for an error message; null if it is
    /// valid.</summary>
    public static string? Problem(string name) => name switch
    {
        "" => "it is empty",
        { Length: > MaxLength } => $"it has more than {MaxLength} characters",
        ['-', ..] => "it starts with '-'",
        "." or ".." => "it consists only of one or two dots, which have a special meaning in file paths",
        _ when name.Any(PlainText.IsUnsafe) => "it contains a control character",
        _ when char.IsWhiteSpace(name[0]) || char.IsWhiteSpace(name[^1]) => "it starts or ends with whitespace",
        _ when name.FirstOrDefault(letter => ForbiddenCharacters.Contains(letter)) is not '\0' and var bad => $"it contains the character {bad} (not allowed in names)",
        _ => null,
    };

    /// <summary>Returns the name truncated and sanitized for use in a message.</summary>
    public static string ForDisplay(string name) =>
        PlainText.Line(name.Length > MaxLength ? name[..MaxLength] + "..." : name);

    /// <summary>Returns an error message for the first invalid name in a configuration; null if all names are valid.
    /// This check is for configurations that did not come from a file, because the file reader checks names
    /// itself.</summary>
    public static string? FirstProblem(Configuration configuration) => NamesOf(configuration)
        .Select(name => Problem(name) is { } problem ? $"'{ForDisplay(name)}' cannot be a name: {problem}; {Fix}" : null)
        .FirstOrDefault(problem => problem is not null);

    /// <summary>Reports an error if a name in a configuration file is invalid.</summary>
    internal static void Check(string name, Position at, DiagnosticList diagnostics)
    {
        if (Problem(name) is { } problem)
        {
            diagnostics.Error("HA2046", at, $"'{ForDisplay(name)}' cannot be a name: {problem}", Fix);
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
