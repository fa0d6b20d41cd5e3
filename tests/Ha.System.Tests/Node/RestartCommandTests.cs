using Ha.Api;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>The changes that <c>ha restart</c> submits.</summary>
public sealed class RestartCommandTests : IAsyncLifetime
{
    private TestNode _node = null!;

    public async Task InitializeAsync() => _node = await TestNode.Start();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Theory]
    [InlineData("")]
    [InlineData("start")]
    public async Task A_restart_is_one_change_that_leaves_the_target_role_alone(string before)
    {
        if (before.Length > 0)
        {
            await CommandLine.Run(_node, before, "a");
        }

        var earlier = _node.Proposed.Count;
        Assert.Equal(ExitCode.Ok, (await CommandLine.Run(_node, "restart", "a", "--no-wait")).Item1);
        Assert.Equal(
            new CibChange.SetMeta("a", RestartRequests.Attribute, "true", ""),
            Assert.Single(_node.Proposed.Skip(earlier)).Change);
    }

    [Fact]
    public async Task A_disabled_resource_is_not_restarted()
    {
        await CommandLine.Run(_node, "stop", "a");
        var (code, _, error) = await CommandLine.Run(_node, "restart", "a");
        Assert.Equal(ExitCode.NoSuchObject, code);
        Assert.Contains("ha start a", error, StringComparison.Ordinal);
        Assert.Single(_node.Proposed);
    }
}
