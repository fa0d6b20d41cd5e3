using System.Text.RegularExpressions;
using Ha.Api.CrmTools;
using Ha.Tests.Tidy;

namespace Ha.Tests.Resources;

/// <summary>Whatever options the installed agents and handlers use of a helper command, ours knows, and the page of
/// helper commands lists.</summary>
public sealed class HelperCallTests
{
    private static readonly string[] s_folders =
        ["/usr/lib/ocf", "/usr/share/resource-agents", "/usr/lib/drbd", "/usr/share/booth", "/usr/share/SAPHanaSR"];

    // A name, and the words after it on its line: in a shell's text, or in a list of another language.
    private static readonly Regex s_call = new(
        $"""\b({string.Join('|', AgentTools.Names)})\b["']?,?((?:\s+(?:"[^"]*",?|'[^']*',?|[^\s|;&<>)`$]+))*)""", RegexOptions.Compiled);

    private static readonly Regex s_word = new("""["'][^"']*["']|\S+""", RegexOptions.Compiled);

    [Fact, Requires(Need.ResourceAgents)]
    public void Every_option_that_agents_use_is_known_and_listed()
    {
        var page = File.ReadAllLines(Path.Combine(SourceTree.Root, "docs/helper-commands.md"));
        var wrong = new SortedSet<string>(StringComparer.Ordinal);
        var count = 0;
        foreach (var (tool, option, file) in s_folders.Where(Directory.Exists).SelectMany(Calls))
        {
            count++;
            if (LongName(tool, option) is not { } name)
            {
                wrong.Add($"{tool} does not know {option}, which {file} uses");
            }
            else if (!Array.Exists(page, line => line.StartsWith($"| {tool} |", StringComparison.Ordinal)
                && line.Contains($"`--{name}`", StringComparison.Ordinal)))
            {
                wrong.Add($"docs/helper-commands.md does not list {tool} --{name}, which {file} uses");
            }
        }

        Assert.NotEqual(0, count);
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Theory]
    [InlineData("crm_attribute -n x -G --quiet -l reboot # -Z", "name query quiet lifetime")]
    [InlineData("x=$(crm_node -n) -Z", "name")]
    [InlineData("[\"crm_resource\", \"--list-operations\", \"-N\", node]", "list-operations node")]
    [InlineData("attrd_updater -n a -U -INFINITY", "name update")]
    [InlineData("the crm_node command", "")]
    public void Calls_are_found_in_texts(string line, string options) => Assert.Equal(
        options, string.Join(' ', CallsIn(line).Select(call => LongName(call.Tool, call.Option))));

    private static IEnumerable<(string Tool, string Option, string File)> Calls(string folder) =>
        Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories)
            .Where(path => new FileInfo(path).Length < 1024 * 1024)
            .SelectMany(path => File.ReadAllText(path).Replace("\\\n", " ", StringComparison.Ordinal).Split('\n')
                .Where(line => !line.TrimStart().StartsWith('#'))
                .SelectMany(CallsIn).Select(call => (call.Tool, call.Option, path)));

    private static IEnumerable<(string Tool, string Option)> CallsIn(string line) =>
        s_call.Matches(line.Split(" # ")[0]).SelectMany(match => s_word.Matches(match.Groups[2].Value)
            .Select(word => word.Value.Trim('"', '\'', ',').Split('=', ' ')[0])
            .Where(word => Regex.IsMatch(word, "^(--[a-z][-a-z]+|-[A-Za-z$])") && word != "-INFINITY")
            .Select(word => (match.Groups[1].Value, word)));

    // Of letters that stand together the first counts: the rest may be its value.
    private static string? LongName(string tool, string option)
    {
        var known = AgentTools.Find(tool).Options;
        return option.StartsWith("--", StringComparison.Ordinal)
            ? (known.FirstOrDefault(one => one.Name == option[2..])
                ?? known.FirstOrDefault(one => one.Name.StartsWith(option[2..], StringComparison.Ordinal)))?.Name
            : known.FirstOrDefault(one => one.Letter == option[1])?.Name;
    }
}
