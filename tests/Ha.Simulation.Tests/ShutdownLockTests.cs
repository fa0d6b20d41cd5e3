using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Policy.Live;
using Ha.Simulation.Faults;

namespace Ha.Simulation.Tests;

/// <summary>shutdown-lock in a running cluster.</summary>
[Collection("one world at a time")]
public sealed class ShutdownLockTests : IDisposable
{
    // Without the lock, the stopped group would prefer n2.
    private const string File = """
        cluster.properties.shutdown-lock = true
        fencing.power.agent = fence_lab
        rsc-defaults.resource-stickiness = 100
        resources { vip.agent = "ocf:lab:a", server.agent = "ocf:lab:a", cache.agent = "ocf:lab:a" }
        groups.web.members = [vip, server]
        clones.caches { of = cache, meta.clone-max = 1 }

        """;

    private const string Prefer = "constraints.location { a { rsc = web, node = NODE, score = 10 }, b { rsc = caches, node = NODE, score = 10 } }";

    private readonly Scene _scene = new(3);

    private bool IsStored =>
        _scene.Cib.Configuration.Nodes.Any(node => node.Attributes.FindFirst(ShutdownLocks.Attribute) is not null);

    public void Dispose() => _scene.Dispose();

    [Fact]
    public void Resources_wait_for_their_node_and_start_there_again()
    {
        ShutDown("");
        _scene.Until(() => _scene.Where("cache") == "n2");
        _scene.Stays(() => _scene.Where("vip") == "");
        Assert.Equal(Cause.ShutdownLock, _scene.PlanOf("vip").Code);
        Assert.Contains("to run only on n1", _scene.PlanOf("vip").Text, StringComparison.Ordinal);

        _scene.Cluster.Boot("n1");
        _scene.Until(() => _scene.Where("server") == "n1" && !IsStored);
        _scene.Cluster.PowerOff("n1");
        _scene.Until(() => _scene.Where("server") == "n2");
    }

    [Fact]
    public void A_lock_ends_at_its_limit()
    {
        ShutDown("cluster.properties.shutdown-lock-limit = 100s");
        Assert.Contains("; the lock expires at ", _scene.PlanOf("vip").Text, StringComparison.Ordinal);
        _scene.Stays(() => _scene.Where("vip") == "", 90);
        _scene.Until(() => _scene.Where("server") == "n2" && !IsStored, 20);
    }

    [Theory]
    [InlineData("move", "n3")]
    [InlineData("confirm-off", "n2")]
    [InlineData("option", "n2")]
    public void An_administrator_can_release_a_lock(string how, string node)
    {
        ShutDown("");
        _scene.Stays(() => _scene.Where("vip") == "", 10);
        _scene.Commit(how switch
        {
            "move" => new CibChange.RequestMove("vip", "n3", "", _scene.Now),
            "confirm-off" => new CibChange.ConfirmOff("n1", "alice", "", _scene.Now),
            _ => new CibChange.SetProperty("shutdown-lock", "false", ""),
        });
        _scene.Until(() => _scene.Where("server") == node && !IsStored);
        _scene.Stays(() => _scene.Where("server") == node);
    }

    [Fact]
    public void A_lock_survives_a_new_file_and_a_new_coordinator()
    {
        ShutDown("");
        _scene.Apply(File + Prefer.Replace("NODE", "n3", StringComparison.Ordinal));
        _scene.Cluster.Leave("n2", keepsResources: true, TimeSpan.FromSeconds(1));
        _scene.Stays(() => _scene.Where("vip") == "");
        Assert.True(IsStored);
    }

    // The simulator's invariants require fencing, so this test only plans.
    [Fact]
    public void Without_fencing_a_lost_node_holds_no_lock()
    {
        Start("cluster.properties.fencing-enabled = false");
        var members = _scene.Cib.Status.Nodes.Where(state => state.Name != "n1")
            .Select(state => new EpochMember(state.Name, state.Incarnation)).ToValueList();
        var lost = CibChanges.Apply(_scene.Cib, new CibChange.StartEpoch(9, members, ["n2", "n3"], "n2", [], _scene.Now)).Cib;
        Assert.Contains(PolicyEngine.Plan(lost, _scene.Now).Graph.Actions, action => action is { Key: "vip_start_0", Node: "n2" });
    }

    [Fact]
    public void Without_fencing_a_clean_shutdown_still_locks()
    {
        ShutDown("cluster.properties.fencing-enabled = false");
        Assert.Equal(Cause.ShutdownLock, _scene.PlanOf("vip").Code);
    }

    [Fact]
    public void A_node_that_fails_holds_no_lock()
    {
        Start("");
        _scene.Cluster.WithoutPowerSupply.Add("n1");
        _scene.Cluster.PowerOff("n1");
        _scene.Until(() => _scene.Where("server") == "n2");
    }

    [Fact]
    public void All_invariants_hold_in_seeds_with_shutdowns() => CheckSeeds(10_000, 30);

    [Fact, Trait("Tier", "full/sim")]
    public void The_same_holds_for_more_seeds() => CheckSeeds(12_000, 300);

    private static void CheckSeeds(int first, int count)
    {
        foreach (var seed in Enumerable.Range(first, 100_000).Where(FaultSchedule.IsShutdownSeed).Take(count))
        {
            using var run = new SeedRun(seed, null, (random, nodes) =>
            {
                var all = Scenario.Configuration(random, nodes);
                NameValue[] options = [new("shutdown-lock", "true"), new("shutdown-lock-limit", "40s")];
                return all with { Properties = all.Properties.Add(AttributeSet.Of("locks", options)) };
            });
            Assert.True(run.Run().Problem.Length == 0, run.Explain());
        }
    }

    private void Start(string more)
    {
        _scene.Apply($"{File}{Prefer.Replace("NODE", "n1", StringComparison.Ordinal)}\n{more}");
        _scene.Until(() => _scene.Where("server") == "n1" && _scene.Where("cache") == "n1");
        _scene.Apply($"{File}{Prefer.Replace("NODE", "n2", StringComparison.Ordinal)}\n{more}");
        _scene.Stays(() => _scene.Where("server") == "n1", 5);
    }

    private void ShutDown(string more)
    {
        Start(more);
        _scene.Cluster.Leave("n1", keepsResources: false, TimeSpan.FromHours(1));
        _scene.Until(() => _scene.Cluster["n1"].Daemon is null);
        _scene.Cluster.PowerOff("n1");
        _scene.Stays(() => _scene.Where("vip") == "", 5);
    }
}
