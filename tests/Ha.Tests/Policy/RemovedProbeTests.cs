using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Policy.Live;
using Ha.Tests.InformationBase;

namespace Ha.Tests.Policy;

public sealed class RemovedProbeTests
{
    private const string Base = """
        cluster.name = t
        nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3 } }
        fencing.power { agent = fence_lab, targets = [n1, n2, n3] }
        resources.app { agent = "ocf:lab:app", op.monitor.interval = 10s }
        constraints.location.home { rsc = app, node = n1, score = 10 }

        """;

    [Theory]
    [InlineData("", 30, false)]
    [InlineData("", 1, true)]
    [InlineData("gone<app", 30, false)]
    [InlineData("app<gone", 30, true)]
    [InlineData("app<other other<gone", 30, true)]
    public void A_stop_waits_only_for_the_probe_of_a_removed_resource_that_may_depend_on_it(
        string formerOrders, int daemonAgeSeconds, bool isHeld)
    {
        var world = new PolicyWorld(0);
        world.Do("cluster", Base);
        Array.ForEach(["join n1 n2 n3", "settle", "attribute n1 standby on"], command => world.Do(command, ""));
        world.Apply(new CibChange.SetAttribute("n1", FormerOrders.Attribute, formerOrders, IsPermanent: false, ""));
        world.Apply(Samples.Intent("n1", "gone", "monitor", "1:99:7:x"));

        var graph = PolicyEngine.Plan(world.Cib, world.Cib.Status.Find("n1")!.ProcessSince + daemonAgeSeconds).Graph;
        Assert.Equal(isHeld, graph.Actions.Single(action => action.Key == "app_stop_0").Hold.Length > 0);
    }
}
