using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

public sealed class MoveCommandTests
{
    [Fact]
    public async Task The_primitive_of_a_promotable_clone_stands_for_the_clone()
    {
        await using var node = await TestNode.Start();
        var file = ClusterFileReader.ReadText(TestNode.Configuration + "\nclones.all { of = a, meta.promotable = true }");
        node.Become(node.View.Cib with { Configuration = file.Configuration! });
        var (code, _, error) = await CommandLine.Run(node, "move", "a", "--to", "n2", "--yes");
        Assert.True(code == 0, error);
        Assert.Equal("all", Assert.IsType<CibChange.RequestMove>(Assert.Single(node.Proposed).Change).ResourceId);
    }
}
