using Ha.Api.Views;
using Ha.InformationBase.Model;
using Ha.Tests.Policy;

namespace Ha.Tests.Node;

public sealed class RemovalPreviewTests
{
    [Fact]
    public void The_preview_of_a_removal_lists_only_the_stop()
    {
        var world = new PolicyWorld(0);
        Assert.Equal("ok", world.Do("cluster", """
            cluster { name = t, properties.fencing-enabled = false }
            nodes { n1 { id = 1 }, n2 { id = 2 } }
            resources.web.agent = "ocf:lab:web"
            """));
        Array.ForEach(["join n1 n2", "settle"], command => world.Do(command, ""));
        var change = new CibChange.SetConfiguration(world.Cib.Configuration with { Resources = [] }, "", null, "");
        var action = Assert.Single(PreviewView.Of(world.Cib, change, world.Now).Reply.Actions);
        Assert.StartsWith("stop web on n1", action, StringComparison.Ordinal);
    }
}
