using Ha.Cli.Commands.Takeover;
using Ha.Hocon;
using Ha.Resources.Agents;

namespace Ha.Tests.Resources;

/// <summary>The agents' environment file, and what a takeover adds to it.</summary>
public sealed class AgentEnvironmentTests
{
    [Theory]
    [InlineData("a=b c  ", "b c")]
    [InlineData("  export a = b", "b")]
    [InlineData("# a=x\r\n; a=y\r\n\r\na=b\r\n", "b")]
    [InlineData("a=", "")]
    [InlineData("a=$HOME#1", "$HOME#1")]
    [InlineData("a=it's", "it's")]
    [InlineData(@"a=b\ c", "b c")]
    [InlineData(@"a=' b\c ' # why", @" b\c ")]
    [InlineData("""a="\"b\" \$ \n" """, @"""b"" $ \n")]
    public void A_value_is_read_as_systemd_reads_it(string text, string expected)
    {
        var diagnostics = new DiagnosticList();
        Assert.Equal([("a", expected)], AgentEnvironment.Parse("f", text, diagnostics));
        Assert.Equal([("a", expected)], AgentEnvironment.Parse("f", AgentEnvironment.LineOf("a", expected), diagnostics));
        Assert.Empty(diagnostics.Items);
    }

    [Theory]
    [InlineData("https_proxy=http://p:3128  # checked", "http://p:3128", 0)]
    [InlineData("a=b c\t#it's not $a \\", "b c", 0)]
    [InlineData("a= # none", "", 0)]
    [InlineData("a=#b", "#b", 0)]
    [InlineData(@"a=b\ #c # d", "b #c", 0)]
    [InlineData("a='b #c' # d", "b #c", 0)]
    [InlineData("DB_PASSWORD=b #c", "b #c", 1)]
    [InlineData("https_proxy=http://p:port", "http://p:port", 1)]
    public void A_comment_is_dropped_and_a_doubtful_value_is_kept_with_a_warning(
        string line, string value, int warnings)
    {
        var diagnostics = new DiagnosticList();
        Assert.Equal(value, Assert.Single(AgentEnvironment.Parse("f", line, diagnostics)).Value);
        Assert.Equal(warnings, diagnostics.Items.Count);
    }

    [Theory]
    [InlineData("hunter2", 1)]
    [InlineData("1a=hunter2", 1)]
    [InlineData("a=\"hunter2", 3)]
    [InlineData("a='hunter2'x", 3)]
    [InlineData("a=hunter2\\", 3)]
    [InlineData("a=hunter2\0x", 3)]
    [InlineData("PATH=$PATH:/hunter2", 6)]
    [InlineData("PATH=\"/hunter2:${PATH}\"", 6)]
    public void An_invalid_line_is_reported_without_its_text_and_the_others_apply(string line, int column)
    {
        var diagnostics = new DiagnosticList();
        Assert.Equal([("x", "1"), ("y", "2")], AgentEnvironment.Parse("f", $"x=1\n{line}\ny=2", diagnostics));
        var warning = Assert.Single(diagnostics.Items);
        Assert.Equal(new Position("f", 2, column), warning.At);
        Assert.DoesNotContain("hunter2", warning.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Passwords_are_found_by_their_variable_and_inside_URLs() => Assert.Equal(
        ["p@ss", "key"],
        AgentEnvironment.SecretsIn(new()
        {
            ["https_proxy"] = "http://bob:p@ss@proxy:3128/",
            ["http_proxy"] = "http://proxy:3128/",
            ["AWS_SECRET_ACCESS_KEY"] = "key",
        }));

    [Fact]
    public void A_takeover_copies_the_variables_that_are_neither_Pacemakers_own_nor_set_already()
    {
        var host = new FakeHost();
        host.Files["/etc/sysconfig/pacemaker"] = "PCMK_debug=yes\nVALGRIND_OPTS=\"-q\"\nhttps_proxy=http://p:1\nno_proxy=a";
        Assert.Equal("https_proxy=\"http://p:1\"\n", PacemakerEnvironment.MissingLines(host, "no_proxy=b"));
        Assert.EndsWith(": PCMK_debug", Assert.Single(PacemakerEnvironment.Findings(host)).Text.TrimEnd('.'), StringComparison.Ordinal);
    }
}
