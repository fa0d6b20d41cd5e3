using System.Text;
using Ha.Api;
using Ha.InformationBase.ConfigFile;

namespace Ha.Tests.Node;

/// <summary>Commands accept a node's name without its domain, if only one node can be meant.</summary>
public sealed class ShortNodeNameTests : IAsyncLifetime
{
    private const string More = """

        nodes { "PRD-App-01.example.com".id = 3, "db.east.example.com".id = 4, "db.west.example.com".id = 5 }
        nodes { "a.example.com".id = 6, "n1.example.com".id = 7 }
        """;

    private TestNode _node = null!;

    public async Task InitializeAsync()
    {
        _node = await TestNode.Start();
        var file = ClusterFileReader.ReadText(TestNode.Configuration + More);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        _node.Become(_node.View.Cib with { Configuration = file.Configuration });
    }

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Theory]
    [InlineData("why prd-app-01", "why PRD-App-01.example.com")]
    [InlineData("why db.east", "why db.east.example.com")]
    [InlineData("why a --on a", "why a --on a.example.com")]
    [InlineData("why --on=a a", "why a --on a.example.com")]
    [InlineData("node drain --reason=x PRD-App-01 --dry-run", "node drain PRD-App-01.example.com --dry-run")]
    public async Task A_short_name_has_the_effect_of_the_full_one(string line, string full)
    {
        var expected = await CommandLine.Run(_node, full.Split(' '));
        Assert.Equal(ExitCode.Ok, expected.Code);
        Assert.Equal(expected, await CommandLine.Run(_node, line.Split(' ')));
    }

    [Theory]
    [InlineData("why a", "a.example.com")]
    [InlineData("why n1", "n1.example.com")]
    public async Task An_exact_name_wins(string line, string other) =>
        Assert.DoesNotMatch($"^{other}", (await CommandLine.Run(_node, line.Split(' '))).Out);

    [Theory]
    [InlineData("db", "Did you mean db.east.example.com or db.west.example.com?")]
    [InlineData("PRD-App-0", "There is no node 'PRD-App-0'.")]
    public async Task An_ambiguous_or_partial_name_is_refused(string name, string expected)
    {
        var (code, _, error) = await CommandLine.Run(_node, "node", "confirm-off", name, "--yes");
        Assert.Equal(ExitCode.NoSuchObject, code);
        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.Empty(_node.Proposed);
    }

    [Theory]
    [InlineData("v1/command", "\0why\0prd-app-01")]
    [InlineData("v1/act", """["node","drain","prd-app-01","--dry-run"]""")]
    public async Task The_daemon_expands_short_names_too(string path, string request)
    {
        using var client = ApiPeer.Client(_node.Socket);
        using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(request));
        using var answer = await client.PostAsync(path, body);
        Assert.True(answer.IsSuccessStatusCode);
        Assert.DoesNotContain("There is no", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }
}
