using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Ha.Tests.Tidy;

/// <summary>Checks the rules of STYLE.md that a program can check. Each failure names the place and the fix.</summary>
public sealed partial class TidyTests
{
    private const int MaxFileLines = 500;
    private const int MaxColumns = 120;

    // A message is not split across lines, because people search the source for the text that they saw.
    private const int MaxColumnsWithText = 220;
    private const int MaxMethodLines = 70;

    private static readonly Dictionary<string, string[]> s_references = new(StringComparer.Ordinal)
    {
        ["Ha.Hocon"] = [],
        ["Ha.Cib"] = ["Ha.Hocon"],
        ["Ha.Policy"] = ["Ha.Cib"],
        ["Ha.Front"] = [],
        ["Ha.Resources"] = ["Ha.Cib"],
        ["Ha.Balancing"] = ["Ha.Resources"],
        ["Ha.Vrrp"] = ["Ha.Balancing"],
        ["Ha.Databases"] = ["Ha.Resources"],
        ["Ha.Postgres"] = ["Ha.Databases"],
        ["Ha.Mariadb"] = ["Ha.Databases"],
        ["Ha.Redis"] = ["Ha.Databases"],
        ["Ha.Actors"] = ["Ha.Cib", "Ha.Policy", "Ha.Resources"],
        ["Ha.Engine"] = ["Ha.Actors"],
        ["Ha.History"] = [],
        ["Ha.Simulation"] = ["Ha.Actors", "Ha.Api", "Ha.Balancing", "Ha.Engine", "Ha.Vrrp"],
        ["Ha.Health"] = ["Ha.Actors", "Ha.Databases"],
        ["Ha.Api"] = ["Ha.Health", "Ha.Vrrp"],
        ["Ha.Daemon"] = ["Ha.Api", "Ha.Engine", "Ha.History", "Ha.Mariadb", "Ha.Postgres", "Ha.Redis", "Ha.Vrrp"],
        ["Ha.Cli"] = ["Ha.Daemon", "Ha.Simulation"],
        ["Ha.Node"] = ["Ha.Cli"],
    };

    [Fact]
    public void Each_project_references_exactly_the_projects_listed_here()
    {
        foreach (var path in SourceTree.Files("src", "*.csproj"))
        {
            var project = Path.GetFileNameWithoutExtension(path);
            Assert.True(s_references.ContainsKey(project), $"{project}: a new project needs a line in ARCHITECTURE.md and in this test");
            var known = XDocument.Load(path).Descendants("ProjectReference")
                .Select(reference => Path.GetFileNameWithoutExtension((string?)reference.Attribute("Include") ?? ""))
                .Order(StringComparer.Ordinal);
            Assert.Equal(s_references[project], known);
        }
    }

    [Fact]
    public void Files_and_lines_keep_their_length()
    {
        var broken = new List<string>();
        foreach (var path in CodeFiles())
        {
            var lines = File.ReadAllLines(path);
            if (lines.Length > MaxFileLines)
            {
                broken.Add($"{SourceTree.Relative(path)}: {lines.Length} lines; split it by noun at {MaxFileLines}");
            }

            broken.AddRange(lines.Index()
                .Where(line => line.Item.Length > (line.Item.Contains('"') ? MaxColumnsWithText : MaxColumns))
                .Select(line => $"{SourceTree.Relative(path)}:{line.Index + 1}: {line.Item.Length} columns; break it at {MaxColumns}"));
        }

        AssertNone(broken);
    }

    [Fact]
    public void The_manual_has_only_pages_and_images()
    {
        var files = SourceTree.Files("docs", "*")
            .Where(path => !ImagePath().IsMatch(SourceTree.Relative(path))).ToList();
        AssertNone([.. files.Where(path => Path.GetExtension(path) != ".md")
            .Select(path => $"{SourceTree.Relative(path)} is not a page; test data belongs in tests/")]);
        Assert.NotEmpty(files);
    }

    [Fact]
    public void Methods_keep_their_length()
    {
        var broken = new List<string>();
        foreach (var path in SourceTree.Files("src", "*.cs"))
        {
            var lines = File.ReadAllLines(path);
            for (var start = 0; start < lines.Length; start++)
            {
                if (!MethodStart().IsMatch(lines[start]) || start + 1 >= lines.Length)
                {
                    continue;
                }

                var open = Array.FindIndex(lines, start, line => line is "    {" || line.EndsWith(';') || line is "    }");
                if (open < 0 || lines[open] is not "    {")
                {
                    continue;
                }

                var end = Array.IndexOf(lines, "    }", open);
                if (end - open - 1 > MaxMethodLines)
                {
                    broken.Add($"{SourceTree.Relative(path)}:{start + 1}: a method of {end - open - 1} lines; "
                        + $"name its steps and split it at {MaxMethodLines}");
                }
            }
        }

        AssertNone(broken);
    }

    [Fact]
    public void Nothing_is_left_to_be_done_later() =>
        AssertNone(Matches(CodeFiles().Where(path => !path.Contains("/Tidy/", StringComparison.Ordinal)), Unfinished(), "do it, or file an issue"));

    [Fact]
    public void Decisions_are_static_and_never_wait()
    {
        var broken = new List<string>();
        foreach (var path in SourceTree.Files("src", "*.cs"))
        {
            var name = Path.GetFileNameWithoutExtension(path);
            if (!DecisionName().IsMatch(name))
            {
                continue;
            }

            var text = File.ReadAllText(path);
            if (!Regex.IsMatch(text, $@"\bstatic (partial )?class {name}\b"))
            {
                broken.Add($"{SourceTree.Relative(path)}: {name} must be a static class: a decision has no state");
            }

            if (Regex.IsMatch(text, @"(?<!"")\basync\b|\bawait\b"))
            {
                broken.Add($"{SourceTree.Relative(path)}: {name} awaits; a decision returns, an actor carries out");
            }
        }

        AssertNone(broken);
    }

    [Fact]
    public void Each_namespace_is_the_path_of_its_directory() => AssertNone(
    [
        .. from path in SourceTree.Files("src", "*.cs")
           let directory = Path.GetDirectoryName(SourceTree.Relative(path))!
           where directory != "src"
           // Ha.Cib as a namespace would hide the type Cib.
           let expected = directory["src/".Length..].Replace('/', '.').Replace("Ha.Cib", "Ha.InformationBase")
           let declared = Namespace().Match(File.ReadAllText(path))
           where declared.Success && declared.Groups[1].Value != expected
           select $"{SourceTree.Relative(path)}: the namespace must be {expected}",
    ]);

    [Fact]
    public void Only_BooleanText_lists_the_words_for_true_and_false_in_the_CIB() => AssertNone(Matches(
        SourceTree.Files("src", "*.cs").Where(path =>
            // HOCON has its own booleans, and MoveApply must keep the rule of the released versions.
            Path.GetFileName(path) is not ("BooleanText.cs" or "HoconUnits.cs" or "MoveApply.cs")),
        BooleanWords(), "call BooleanText"));

    [Fact]
    public void The_architecture_describes_every_project()
    {
        var text = File.ReadAllText(Path.Combine(SourceTree.Root, "ARCHITECTURE.md"));
        AssertNone([.. s_references.Keys.Where(project => !text.Contains($"`{project}`", StringComparison.Ordinal))
            .Select(project => $"ARCHITECTURE.md does not name `{project}`")]);
    }

    [Theory]
    [InlineData("ARCHITECTURE.md")]
    [InlineData("CONTRIBUTING.md")]
    [InlineData("GLOSSARY.md")]
    [InlineData("STYLE.md")]
    public void The_types_members_and_files_that_a_document_names_exist(string document)
    {
        var files = CodeFiles().ToList();
        var known = files.SelectMany(File.ReadLines).Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal))
            .Concat(files.Select(SourceTree.Relative))
            .SelectMany(line => CamelCaseName().Matches(line)).Select(match => match.Value)
            .ToHashSet(StringComparer.Ordinal);
        var named = InlineCode().Matches(File.ReadAllText(Path.Combine(SourceTree.Root, document)))
            .SelectMany(code => CamelCaseName().Matches(code.Value)).Select(match => match.Value);
        AssertNone([.. named.Except(known).Select(name => $"{document} names {name}, which is not in the code")]);
    }

    [Fact]
    public void No_test_is_switched_off() =>
        AssertNone(Matches(SourceTree.Files("tests", "*.cs").Where(path => !path.Contains("/Tidy/", StringComparison.Ordinal)), SwitchedOff(),
            "a test runs, or says at run time why it cannot"));

    private static IEnumerable<string> CodeFiles() =>
        SourceTree.Files("src", "*.cs").Concat(SourceTree.Files("tests", "*.cs"));

    private static List<string> Matches(IEnumerable<string> files, Regex bad, string instead) =>
    [
        .. from path in files
           from line in File.ReadAllLines(path).Index()
           let match = bad.Match(line.Item)
           where match.Success
           select $"{SourceTree.Relative(path)}:{line.Index + 1}: '{match.Value.Trim()}'; {instead}",
    ];

    private static void AssertNone(IReadOnlyCollection<string> broken) =>
        Assert.True(broken.Count == 0, string.Join('\n', broken.Take(40)));

    [GeneratedRegex(@"^    (public|private|internal|protected)(?!.*\b(class|record|struct)\b)[^=;]*\(")]
    private static partial Regex MethodStart();

    [GeneratedRegex(@"\b(TODO|TBD|FIXME|XXX)\b")]
    private static partial Regex Unfinished();

    [GeneratedRegex(@"^\w+(Machine|Stage|Checks|Rules)$")]
    private static partial Regex DecisionName();

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Namespace();

    [GeneratedRegex(@"""(true|false|yes|no|on|off)"" or ""(yes|no|on|y|n)""|""false"" or ""off""|""on"" or ""true""")]
    private static partial Regex BooleanWords();

    [GeneratedRegex(@"^docs/images/[\w-]+\.png$")]
    private static partial Regex ImagePath();

    [GeneratedRegex(@"`[^`\n]+`")]
    private static partial Regex InlineCode();

    [GeneratedRegex(@"\bI?(?:[A-Z][a-z0-9]+){2,}\b")]
    private static partial Regex CamelCaseName();

    [GeneratedRegex(@"\[(Fact|Theory)\(.*Skip *=")]
    private static partial Regex SwitchedOff();
}
