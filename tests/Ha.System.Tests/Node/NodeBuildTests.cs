using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>Each node says which build it runs.</summary>
public sealed class NodeBuildTests
{
    [Fact]
    public async Task It_is_said_once_and_shown_while_builds_differ()
    {
        await using var node = await TestNode.Start();
        var change = Assert.IsType<CibChange.SetAttribute>(ReportRules.Pending(node.View, AttributeKeys.Version.Name, "1.2.3"));
        await node.Propose(change, "n1", TimeSpan.FromSeconds(1), CancellationToken.None);
        Assert.Null(ReportRules.Pending(node.View, AttributeKeys.Version.Name, "1.2.3"));
        Assert.DoesNotContain("runs", (await CommandLine.Run(node, "status")).Out, StringComparison.Ordinal);

        await node.Propose(change with { Node = "n2", Value = "1.3.0" }, "n2", TimeSpan.FromSeconds(1), CancellationToken.None);
        Assert.Contains("runs ha 1.3.0", (await CommandLine.Run(node, "status")).Out, StringComparison.Ordinal);
        Assert.Contains("n1: 1.2.3\nn2: 1.3.0\n", (await CommandLine.Run(node, "version")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Who_is_in_no_epoch_says_nothing()
    {
        await using var node = await TestNode.Start();
        Assert.Null(ReportRules.Pending(
            node.View with { Epoch = new EpochState.Inactive("x", false, TimeSpan.Zero) }, AttributeKeys.Version.Name, "1.2.3"));
    }
}
