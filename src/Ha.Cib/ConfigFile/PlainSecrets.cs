using System.Text.RegularExpressions;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>A password that a file has as the value of a parameter.</summary>
/// <param name="Owner">The ID of the resource or template.</param>
/// <param name="Pair">The parameter.</param>
public readonly record struct PlainSecret(string Owner, NameValue Pair);

/// <summary>Replaces the passwords in a new configuration with references, so that they stay out of the log.</summary>
/// <remarks>A password that the present configuration has stays: the log has it already, and a reference in its place
/// would restart the resource. Alerts keep theirs, because a witness must send them and holds no secrets.</remarks>
public static class PlainSecrets
{
    /// <summary>Returns the passwords that a configuration would add to the log.</summary>
    public static List<PlainSecret> NewIn(Configuration present, Configuration next) =>
        [.. ParametersOf(next).Where(one => IsPassword(one.Pair)).Except(ParametersOf(present))];

    /// <summary>Replaces the passwords that the cluster already stores for the same parameter.</summary>
    /// <param name="present">The cluster's configuration.</param>
    /// <param name="change">The change.</param>
    /// <param name="valueOf">Returns the value of a reference; null if it cannot be read.</param>
    public static CibChange.SetConfiguration WithStored(
        Configuration present, CibChange.SetConfiguration change, Func<string, string?> valueOf)
    {
        var references = ParametersOf(present)
            .Where(one => one.Pair.Value?.StartsWith("secret://", StringComparison.Ordinal) == true)
            .ToLookup(one => (one.Owner, one.Pair.Name), one => one.Pair.Value!);
        return Replaced(
            present, change,
            one => references[(one.Owner, one.Pair.Name)].FirstOrDefault(known => valueOf(known) == one.Pair.Value));
    }

    /// <summary>Replaces each new password for which there is a reference, in the configuration and in its text.
    /// If the text lacks one, as after a substitution, it is generated from the configuration.</summary>
    public static CibChange.SetConfiguration Replaced(
        Configuration present, CibChange.SetConfiguration change, Func<PlainSecret, string?> referenceOf)
    {
        var found = NewIn(present, change.Configuration).Select(one => (Secret: one, Reference: referenceOf(one)))
            .Where(one => one.Reference is not null).ToDictionary(one => one.Secret, one => one.Reference!);
        if (found.Count == 0)
        {
            return change;
        }

        var (lines, isTextComplete) = (change.SourceText.Split('\n'), true);
        NameValue Converted(string owner, NameValue pair)
        {
            var reference = found.GetValueOrDefault(new PlainSecret(owner, pair));
            isTextComplete &= reference is null || TryReplace(lines, pair, reference);
            return pair with { Value = reference ?? pair.Value };
        }

        Resource Without(Resource resource) => resource with
        {
            Parameters = [.. resource.Parameters.Select(
                set => set with { Values = [.. set.Values.Select(pair => Converted(resource.Id, pair))] })],
        };
        var next = change.Configuration with
        {
            Resources = ResourceTree.Map(change.Configuration.Resources, Without),
            Templates = [.. change.Configuration.Templates.Select(Without).Cast<Template>()],
        };
        return change with
        {
            Configuration = next,
            SourceText = isTextComplete ? string.Join('\n', lines) : ClusterFileWriter.Write(next),
        };
    }

    private static IEnumerable<PlainSecret> ParametersOf(Configuration configuration) =>
        from resource in configuration.Resources.SelectMany(ResourceTree.Of).Concat(configuration.Templates)
        from pair in resource.Parameters.SelectMany(set => set.Values)
        select new PlainSecret(resource.Id, pair);

    // A parameter named key is usually an identifier, such as a SCSI reservation's. A secret loses a final line break.
    private static bool IsPassword(NameValue pair) => pair is { Name: not "key", Value: [.., not '\n'] value }
        && SecretChecks.IsPlain(pair.Name, value);

    private static bool TryReplace(string[] lines, NameValue pair, string reference)
    {
        var at = pair.Origin.Line - 1;
        var match = Regex.Match(
            lines.ElementAtOrDefault(at) ?? "",
            $$"""(?<=(?<![\w-]){{Regex.Escape(pair.Name)}}"?\s*[=:]\s*)(?!"secret://)("(?>[^"\\]|\\.)*"|[^\s,}#"$]+)(?=\s*([,}#]|//|$))""",
            RegexOptions.None, Regex.InfiniteMatchTimeout);
        if (match.Success)
        {
            lines[at] = $"{lines[at][..match.Index]}\"{reference}\"{lines[at][(match.Index + match.Length)..]}";
        }

        return match.Success;
    }
}
