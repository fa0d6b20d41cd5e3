using Ha.InformationBase.Model;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests;

/// <summary>A failed probe must not cause a second instance while the real one cannot be stopped.</summary>
[Collection("one world at a time")]
public sealed class CloneLimitTests : IDisposable
{
    private const string File = """
        fencing.power.agent = fence_lab
        resources.cache { agent = "ocf:lab:a", op.monitor { interval = 60s, timeout = 2s } }
        constraints.location.first { rsc = RSC, node = n3, score = 10 }

        """;

    private const string Clone = "clones.caches { of = cache, meta.clone-max = 1 }";

    private readonly Scene _scene = new(3);

    public void Dispose() => _scene.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_second_instance_starts_while_the_daemon_beside_the_first_is_down(bool isClone)
    {
        StartOnThirdNode(isClone);
        _scene.Cluster.KillDaemon("n3");
        FailProbeOnFirstNode();
        _scene.Stays(() => _scene.Where("cache") == "n3", seconds: 10);
        _scene.Cluster.StartDaemon("n3");
        _scene.Stays(() => _scene.Cluster.World.CountOf("cache") <= 1);
        Assert.Equal(1, _scene.Cluster.World.CountOf("cache"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_second_instance_starts_while_the_node_of_the_first_is_in_maintenance_mode(bool isClone)
    {
        StartOnThirdNode(isClone);
        _scene.Commit(new CibChange.SetAttribute("n3", "maintenance", "true", IsPermanent: true, ""));
        FailProbeOnFirstNode();
        _scene.Stays(() => _scene.Where("cache") == "n3");
    }

    [Fact]
    public void No_second_instance_is_promoted_while_the_node_of_the_first_is_in_maintenance_mode()
    {
        _scene.Apply(File.Replace("RSC", "caches", StringComparison.Ordinal) + """
            clones.caches { of = cache, meta { clone-max = 2, promotable = true } }
            constraints.location {
              second { rsc = caches, node = n2, score = 5 }
              primary { rsc = caches, node = n3, role = Promoted, score = 100 }
              standby { rsc = caches, node = n2, role = Promoted, score = 50 }
            }
            """);
        _scene.Until(() => _scene.Where("cache") == "n2 n3" && IsPromotedOnThirdNodeOnly());
        _scene.Stays(IsPromotedOnThirdNodeOnly, seconds: 5);
        _scene.Commit(new CibChange.SetAttribute("n3", "maintenance", "true", IsPermanent: true, ""));
        FailProbeOnFirstNode();
        _scene.Stays(() => _scene.Where("cache") == "n2 n3" && IsPromotedOnThirdNodeOnly());
    }

    private bool IsPromotedOnThirdNodeOnly() =>
        _scene.Cluster.World.PromotedCountOf("cache") == 1 && _scene.Cluster["n3"].Truth.Promoted.Contains("cache");

    private void StartOnThirdNode(bool isClone)
    {
        _scene.Apply(File.Replace("RSC", isClone ? "caches" : "cache", StringComparison.Ordinal)
            + (isClone ? Clone : ""));
        _scene.Until(() => _scene.Where("cache") == "n3");
        _scene.Stays(() => _scene.Where("cache") == "n3", seconds: 5);
    }

    private void FailProbeOnFirstNode()
    {
        _scene.Cluster["n1"].AgentFaults = new AgentFaults { Hanging = ["monitor cache"] };
        _scene.Commit(new CibChange.Cleanup("cache", "n1", ""));
        _scene.Until(() => _scene.Cib.Status.Find("n1")!.History.SelectMany(history => history.Entries)
            .Any(entry => entry.Status == OperationStatus.Timeout));
        _scene.Cluster["n1"].AgentFaults = AgentFaults.None;
    }
}
