using System.Text.RegularExpressions;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Accounts;

namespace Ha.Daemon.Api;

/// <summary>Parses the users and @groups of an access option. Commas or spaces separate them, and a name in single
/// quotes may contain both, as the groups of Active Directory do.</summary>
internal static partial class AccessNames
{
    private static readonly TimeSpan s_lookupTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Returns the names, without their quotes.</summary>
    public static string[] Of(string? text) => [.. Name().Matches(text ?? "").Select(match => match.Groups["name"].Value)];

    /// <summary>Warns about each name with a space that lacks its quotes. There are no warnings if this host's
    /// directory service does not answer.</summary>
    public static IReadOnlyList<Diagnostic> CheckOnHost(Configuration configuration) =>
        new SharedLookups().Find("names", () => Check(configuration, Exists), s_lookupTimeout) ?? [];

    /// <summary>Does the same with a function that tells whether a user or @group exists.</summary>
    public static IReadOnlyList<Diagnostic> Check(Configuration configuration, Func<string, bool> exists) =>
    [
        .. from option in AccessRoles.Options.Select(one => one.Option)
           from part in (configuration.Property(option) ?? "").Split(',', StringSplitOptions.TrimEntries)
           where Of(part).Length > 1 && exists(part)
           let origin = configuration.Properties.FindFirst(option)!.Value.Origin
           select new Diagnostic(
               Severity.Warning, "HA2263", new Position(origin.File ?? "", origin.Line, origin.Column),
               $"{option} reads \"{part}\" as {Of(part).Length} names, because spaces separate names",
               $"put it in single quotes, as in \"'{part}'\""),
    ];

    private static bool Exists(string name) =>
        name.StartsWith('@') ? NameService.Group(name[1..]) is not null : NameService.User(name) is not null;

    [GeneratedRegex(@"'(?<name>[^']+)'(?=[, \t]|$)|(?<name>[^, \t]+)")]
    private static partial Regex Name();
}
