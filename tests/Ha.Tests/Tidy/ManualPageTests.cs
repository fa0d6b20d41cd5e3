using System.Text;
using System.Text.RegularExpressions;
using Ha.Daemon;
using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;

namespace Ha.Tests.Tidy;

/// <summary>Checks the links and the configuration examples of the manual.</summary>
public sealed partial class ManualPageTests
{
    // An example is often a fragment, which omits required settings and refers to items in other examples.
    private static readonly string[] s_fragmentCodes = ["HA2003", "HA2021", "HA2022"];

    private static IEnumerable<string> Pages =>
        SourceTree.Files("docs", "*.md").Concat(Directory.EnumerateFiles(SourceTree.Root, "*.md"));

    [Fact]
    public void Every_example_is_valid_in_cluster_conf_or_in_node_conf()
    {
        var examples = Pages.SelectMany(page => Example().Matches(File.ReadAllText(page))
            .Select(match => (Page: SourceTree.Relative(page), Bytes: Encoding.UTF8.GetBytes(match.Groups[1].Value))))
            .ToList();
        var errors = examples
            .Where(example => NodeFile.Read(example.Page, example.Bytes, new NodeSettings()).Settings is null)
            .SelectMany(one => ClusterFileReader.Read([one], agents: BuiltInAgents.Catalog.Validation).Diagnostics)
            .Where(item => item.Severity == Severity.Error && !s_fragmentCodes.Contains(item.Code))
            .Select(item => $"{item.Code} {item}").ToList();
        Assert.NotEmpty(examples);
        Assert.True(errors.Count == 0, string.Join('\n', errors));
    }

    [Fact]
    public void Every_link_has_a_target()
    {
        var dead = Pages.SelectMany(page => Link().Matches(File.ReadAllText(page))
            .Where(link => !Exists(page, link.Groups["file"].Value, link.Groups["anchor"].Value))
            .Select(link => $"{SourceTree.Relative(page)}: {link.Value}")).ToList();
        Assert.True(dead.Count == 0, string.Join('\n', dead));
    }

    private static bool Exists(string page, string file, string anchor)
    {
        var target = file.Length == 0 ? page : Path.Combine(Path.GetDirectoryName(page)!, file);
        return Path.Exists(target) && (anchor.Length == 0 || File.ReadLines(target).Any(line =>
            line.StartsWith('#')
            && NotInAnchor().Replace(line.TrimStart('#').Trim().ToLowerInvariant(), "").Replace(' ', '-') == anchor));
    }

    [GeneratedRegex(@"^ *```hocon\n(.*?)^ *```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Example();

    [GeneratedRegex(@"\]\((?<file>[\w./-]*)(#(?<anchor>[\w-]+))?\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex NotInAnchor();
}
