using Ha.Api.Views;
using Ha.InformationBase.Model;
using Ha.Tests.Policy;

namespace Ha.Tests.Node;

public sealed class PingPreviewTests
{
    [Fact]
    public void The_preview_of_stopping_ping_includes_the_resources_that_need_its_attribute()
    {
        var world = new PolicyWorld(0);
        Assert.Equal("ok", world.Do("cluster", """
            cluster.name = t
            nodes { n1 { id = 1 }, n2 { id = 2 } }
            fencing.power { agent = fence_lab, targets = [n1, n2] }
            resources { p { agent = "ocf:pacemaker:ping", params.name = gateway }, web.agent = "ocf:lab:web" }
            clones.pc.of = p
            constraints.location.connected {
              rsc = web
              rule { score = -INFINITY, expressions = [{ attribute = gateway, operation = not_defined }] }
            }
            """));
        Array.ForEach(["join n1 n2", "transient n1 gateway 1", "transient n2 gateway 1", "settle"], command => world.Do(command, ""));
        var preview = PreviewView.Of(world.Cib, new CibChange.SetMeta("pc", "target-role", "Stopped", ""), world.Now);
        Assert.Equal(["web"], preview.Disturbed(["pc"]));
    }
}
