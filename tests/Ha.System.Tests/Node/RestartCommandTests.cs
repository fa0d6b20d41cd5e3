using Ha.Api;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>The changes that <c>ha restart</c> submits.</summary>
public sealed class RestartCommandTests : IAsyncLifetime
{
    private TestNode _node = null!;

    public async Task InitializeAsync() => _node = await TestNode.Start();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Theory]
    [InlineData("", "Stopped, its default")]
    [InlineData("start", "Started, Stopped, Started")]     // what a command had set comes back
    [InlineData("stop", "Stopped")]                        // there is nothing to restart
    public async Task A_restart_stops_and_leaves_all_as_it_was(string before, string roles)
    {
        if (before.Length > 0)
        {
            await CommandLine.Run(_node, before, "a");
        }

        var (code, _, error) = await CommandLine.Run(_node, "restart", "a", "--wait", "100ms");
        Assert.Equal(before == "stop" ? ExitCode.NoSuchObject : ExitCode.TimedOut, code);
        Assert.Contains(before == "stop" ? "ha start a" : "still in progress", error, StringComparison.Ordinal);
        Assert.Equal(
            roles,
            string.Join(", ", _node.Proposed.Select(one => ((CibChange.SetMeta)one.Change).Value ?? "its default")));
    }

    [Fact]
    public async Task A_restart_is_one_change_once_all_nodes_support_it()
    {
        foreach (var node in (string[])["n1", "n2"])
        {
            var support = Ha.Api.Records.NodeBuild.Pending(
                _node.View with { Self = node }, Ha.Api.Records.NodeBuild.RestartAttribute, "true")!;
            _node.Become(CibChanges.Apply(_node.View.Cib, support).Cib);
        }

        Assert.Equal(ExitCode.Ok, (await CommandLine.Run(_node, "restart", "a", "--no-wait")).Item1);
        Assert.Equal(new CibChange.SetMeta("a", RestartRequests.Attribute, "true", ""), Assert.Single(_node.Proposed).Change);
    }
}
