using Ha.Api;
using Ha.Cli;

namespace Ha.Tests.Node;

/// <summary>Command lines that make no sense: exit 64, what was meant, how it is called; nothing is asked.
/// </summary>
public sealed class MistakeTests
{
    [Theory]
    [InlineData("sttaus", "Unknown command 'ha sttaus'. Did you mean status?")]
    [InlineData("node drian n1", "Unknown command 'ha node drian'. Did you mean drain?")]
    [InlineData("node", "'ha node' requires a subcommand: drain, undrain, maintenance, patch, fence, confirm-off")]
    [InlineData("balancer", "'ha balancer' requires a subcommand: drain, undrain")]
    [InlineData("balancer drain web", "'ha balancer drain' requires the argument SERVER: the ")]
    [InlineData("vrrp drain web a/b", "'a/b' is not a valid name")]
    [InlineData("xyzzy", "Unknown command 'ha xyzzy'")]
    [InlineData("standby n1", "Unknown command 'ha standby'. Use 'ha node drain NODE' instead.")]
    [InlineData("crm_mon", "Unknown command 'ha crm_mon'. Use 'ha status' instead.")]
    [InlineData("status --jsno", "Unknown option '--jsno' for 'ha status'. Did you mean --json?")]
    [InlineData("move a --too n1", "Unknown option '--too' for 'ha move'. Did you mean --to?")]
    [InlineData("--frobnicate", "Unknown option '--frobnicate' for 'ha'")]
    [InlineData("why", "'ha why' requires the argument NAME: the resource or node whose state you want explained.")]
    [InlineData("why a b", "Unexpected argument 'b'. 'ha why' takes only NAME.")]
    [InlineData("version x y z", "Unexpected argument 'x'. 'ha version' takes no arguments.")]
    [InlineData("why a/b", "'a/b' is not a valid name. Use at most 256 letters, digits, '_', '-', '.' and ':'.")]
    [InlineData("why a --on /", "--on: '/' is not a valid name")]
    [InlineData("status n1 n/2", "'n/2' is not a valid name")]
    [InlineData("status --timeout 5", "--timeout '5' is not a duration. Use a number with a unit, such as 500ms, 30s, 5m or 2h")]
    [InlineData("events --since 999999999d", "--since '999999999d' is not a time in the past")]
    [InlineData("status --timeout 100d", "--timeout '100d' is too long. The limit is 24d")]
    [InlineData("pause --wait soon", "--wait 'soon' is not a duration")]
    [InlineData("events --since tomorrow", "--since 'tomorrow' is not a time in the past")]
    [InlineData("token add ana --role root", "--role must be one of viewer, operator, admin, not 'root'.")]
    [InlineData("apply --expect-rev many", "'many'")]
    [InlineData("completion tcsh", "'tcsh'")]
    [InlineData("help nodd", "Unknown command 'ha nodd'. Did you mean node?")]
    public async Task A_mistake_is_named_and_the_usage_follows(string line, string text)
    {
        var (code, output, error) = await CommandLine.Run(null, line.Split(' '));
        Assert.Equal(ExitCode.Usage, code);
        Assert.Equal("", output);
        Assert.Contains(text, error, StringComparison.Ordinal);
        Assert.Contains("usage: ha", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_keyword_in_capitals_is_no_mistake()
    {
        var (code, output, _) = await CommandLine.Run(null, "completion", "Bash");
        Assert.Equal((ExitCode.Ok, (await CommandLine.Run(null, "completion", "bash")).Item2), (code, output));
    }

    [Fact]
    public async Task Without_a_command_there_is_help()
    {
        var (code, output, _) = await CommandLine.Run(null);
        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains("status", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_huge_argument_is_cut_in_the_answer()
    {
        var (code, _, error) = await CommandLine.Run(null, "why", new string('x', 2_000_000));
        Assert.Equal(ExitCode.Usage, code);
        Assert.InRange(error.Length, 100, 2000);
    }

    [Fact]
    public async Task Only_the_first_of_very_many_arguments_is_named()
    {
        var (code, _, error) = await CommandLine.Run(null, ["why", "a", .. Enumerable.Repeat("b", 50_000)]);
        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains("Unexpected argument 'b'.", error, StringComparison.Ordinal);
        Assert.InRange(error.Length, 50, 200);
    }

    [Fact]
    public async Task Control_characters_never_reach_the_terminal()
    {
        var (_, _, error) = await CommandLine.Run(null, "why", "a\u001b[31mb\u0000");
        Assert.DoesNotContain('\u001b', error);
        Assert.Contains("a\\u001b[31mb", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_word_that_begins_with_at_is_no_file_to_read()
    {
        var path = Path.Combine(Path.GetTempPath(), $"ha-words-{Environment.ProcessId}");
        File.WriteAllText(path, "status");
        try
        {
            var (code, _, error) = await CommandLine.Run(null, $"@{path}");
            Assert.Equal(ExitCode.Usage, code);
            Assert.Contains($"Unknown command 'ha @{path}'", error, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public async Task For_programs_a_mistake_is_JSON_too()
    {
        var (code, output, error) = await CommandLine.Run(null, "sttaus", "--json");
        Assert.Equal((ExitCode.Usage, ""), (code, error));
        Assert.Contains("\"schema\": \"ha/error/1\"", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, false, null, "xterm", true)]
    [InlineData(true, false, null, "xterm", false)]
    [InlineData(false, true, null, "xterm", false)]
    [InlineData(false, false, "1", "xterm", false)]
    [InlineData(false, false, "", "xterm", true)]
    [InlineData(false, false, null, "dumb", false)]
    [InlineData(false, false, null, null, false)]
    public void Colours_are_for_terminals_that_want_them(
        bool isPlain, bool isRedirected, string? noColor, string? terminal, bool expected) =>
        Assert.Equal(expected, CommandRoot.MayColor(isPlain, isRedirected, noColor, terminal));
}
