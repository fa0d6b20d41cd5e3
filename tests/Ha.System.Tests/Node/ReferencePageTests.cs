using System.CommandLine;
using System.Text.RegularExpressions;
using Ha.Api;
using Ha.Cli;
using Ha.Cli.Commands.Help;
using Ha.InformationBase.ConfigFile;
using Ha.Tests.Tidy;

namespace Ha.Tests.Node;

/// <summary>The help, the man pages and the generated pages of the manual. HA_WRITE_SCRIPTS=1 rewrites those
/// pages.</summary>
public sealed class ReferencePageTests
{
    [Theory]
    [InlineData("commands.md")]
    [InlineData("configuration-reference.md")]
    public void A_generated_page_is_current(string name)
    {
        var text = name == "commands.md"
            ? ReferencePages.Commands(CommandTree.Build())
            : ReferencePages.Configuration(Read("hocon/reference.conf"), Read("hocon/node.conf"));
        if (Environment.GetEnvironmentVariable("HA_WRITE_SCRIPTS") == "1")
        {
            File.WriteAllText(Path.Combine(SourceTree.Root, "docs", name), text);
        }

        Assert.True(text == Read($"docs/{name}"), $"docs/{name} is out of date; run this test with HA_WRITE_SCRIPTS=1");
    }

    [Fact]
    public void Each_top_level_command_has_a_description_and_valid_examples()
    {
        var root = CommandTree.Build();
        Assert.All(root.Subcommands.Where(command => !command.Hidden).Append<Command>(root), command =>
        {
            Assert.True(CommandManual.Of(command) is { Examples.Length: > 0 }, $"add {command.Name} to CommandManual");
            Assert.Matches(@"(?s)\.SH DESCRIPTION\n\S.*\.SH EXAMPLES\n\S", ManualPage.Of(command));
            Assert.All(CommandManual.ExamplesOf(command), example =>
            {
                string[] words = [.. Regex.Matches(example.Line, @"'[^']*'|\S+").Skip(1).Select(word => word.Value.Trim('\''))];
                Assert.Empty(CommandRunner.Parse(root, words).Errors);
            });
        });
    }

    [Theory]
    [InlineData("cluster.conf", "hocon/reference.conf")]
    [InlineData("node.conf", "hocon/node.conf")]
    public async Task The_man_page_of_a_file_has_every_setting(string file, string source)
    {
        var page = (await CommandLine.Run(null, "help", "--man", file)).Out;
        Assert.StartsWith($".TH {file.ToUpperInvariant()} 5", page, StringComparison.Ordinal);
        Assert.Equal(Regex.Count(Read(source), @"(?m)^ *(# )?[\w.-]+ (= |\{ \.\.\.)"), Regex.Count(page, @"(?m)^\.TP$"));
    }

    [Fact]
    public void The_example_of_the_configuration_reference_is_valid() =>
        Assert.False(ClusterFileReader.ReadText(CommandManual.OfFile("cluster.conf").Example).HasErrors);

    [Fact]
    public async Task Help_groups_commands_and_shows_which_options_take_a_value()
    {
        Assert.Matches(@"\nSet up a cluster:\n  cluster .*\n  init ", (await CommandLine.Run(null, "--help")).Out);
        var (code, move, _) = await CommandLine.Run(null, "move", "--help");
        Assert.Equal(0, code);
        Assert.All(["--to NODE ", "--wait [DURATION] ", "--dry-run  "], text => Assert.Contains(text, move, StringComparison.Ordinal));
        Assert.DoesNotMatch(@"/h\b|/\?", move + (await CommandLine.Run(null, "help", "--man")).Out);
    }

    [Theory]
    [InlineData("cluster init", "ha cluster make")]
    [InlineData("cluster create", "ha cluster make")]
    [InlineData("cluster setup", "ha cluster make")]
    [InlineData("node list", "ha status")]
    public async Task A_familiar_command_leads_to_ours(string typed, string ours)
    {
        var (code, _, error) = await CommandLine.Run(null, typed.Split(' '));
        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains($"Use '{ours}", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Each_diagnostic_code_is_explained()
    {
        var codes = SourceTree.Files("src", "*.cs").SelectMany(path => Regex.Matches(File.ReadAllText(path), "\"(HA[0-9]{4})\""))
            .Select(match => match.Groups[1].Value).Distinct().ToList();
        Assert.NotEmpty(codes);
        Assert.Equal("", string.Join(' ', codes.Where(code => HelpTopics.Explanation(code)?.Contains("\n\n") is not true)));
    }

    [Fact]
    public async Task A_diagnostic_shows_a_code_that_help_explains()
    {
        var path = Path.GetTempFileName();
        var (_, _, error) = await CommandLine.Run(null, "check", path, "--socket", "/nonexistent");
        File.Delete(path);
        Assert.StartsWith("error HA2109 ", error, StringComparison.Ordinal);
        Assert.StartsWith("HA2109: ", (await CommandLine.Run(null, "help", "ha2109")).Out, StringComparison.Ordinal);
        Assert.Equal(ExitCode.NoSuchObject, (await CommandLine.Run(null, "help", "HA0000")).Code);
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(SourceTree.Root, path));
}
