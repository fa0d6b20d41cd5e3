using Ha.Actors.Replication;
using Ha.Health;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Simulation.Fakes;
using Ha.Simulation.Tests.Runs;

namespace Ha.Simulation.Tests;

/// <summary>A node is a machine: a copy of its host is kept out, and the host itself gets back in.</summary>
[Collection("one world at a time")]
public sealed class CopiedHostTests : IDisposable
{
    private const string Fenced = "fencing.power.agent = fence_lab";
    private const string Unfenced = "cluster.properties.fencing-enabled = false";

    private static readonly SimulatedHardware s_newCard = new("uuid of n1", ["another card"]);
    private static readonly SimulatedHardware s_otherMachine = new("another uuid", ["another card"]);

    private Scene _scene = null!;
    private SimulatedCopy? _copy;

    private SimulatedCluster Cluster => _scene.Cluster;

    public static TheoryData<int, bool, string> Copies { get; } = CopiesOfEachKind();

    public void Dispose()
    {
        _copy?.Dispose();
        _scene.Dispose();
    }

    [Theory]
    [MemberData(nameof(Copies))]
    public void A_copy_runs_nothing_and_the_original_is_fenced_before_its_resource_starts_elsewhere(
        int nodes, bool isEmbedded, string kind)
    {
        Begin(nodes, isEmbedded, Fenced);
        var copy = BootCopy(kind switch { "clone" => Cluster["n1"].Hardware, "card" => s_newCard, _ => s_otherMachine });
        Cluster.WithoutPowerSupply.Add("n1");
        copy.StartDaemon();
        _scene.Until(() => copy.View is { IsKeptOut: true });
        Assert.Contains("duplicate of n1", ((EpochState.Inactive)copy.View!.Epoch).Reason, StringComparison.Ordinal);
        _scene.Until(() => _scene.Where("server") is "n2" or "n3");
        Assert.Contains("duplicate-host/n1", ConditionsOn("n2"));

        // The fencing has not hit the copy, so it is no way in.
        copy.StartDaemon();
        _scene.Stays(() => copy.AgentCalls == 0);
        Assert.True(copy.View.IsKeptOut);

        Cluster.WithoutPowerSupply.Clear();
        Cluster.Boot("n1");
        _scene.Until(() => _scene.Where("server") == "n1");
    }

    [Theory]
    [InlineData(Fenced)]
    [InlineData(Unfenced)]
    public void The_original_is_the_member_again_once_the_copy_has_disconnected(string fencing)
    {
        Begin(3, isEmbedded: true, fencing);
        var copy = BootCopy(s_newCard);
        copy.StartDaemon();
        _scene.Until(() => copy.View is { IsKeptOut: true });
        copy.ReturnAddress();
        _scene.Until(() => IsMember("n1") && _scene.Where("server") == "n1");
        _scene.Stays(() => IsMember("n1") && copy.AgentCalls == 0);
        Assert.Equal(1, Cluster["n1"].Truth.Boots);
        Assert.NotNull(HostRecord.Of(_scene.Cib.Configuration, "n1", 1)!.Duplicate);
    }

    [Fact]
    public void A_copy_does_not_cancel_fencing_that_keeps_failing()
    {
        Begin(3, isEmbedded: true, Fenced);
        Cluster.FencingFaults = new FencingFaults { IsDead = true };
        var copy = BootCopy(s_newCard);
        Cluster.Network.EndEngine(1, "cut off");
        _scene.Until(() => Cluster["n2"].View!.Cib.Status.Fencing.Count > 0);
        copy.StartDaemon();
        _scene.Stays(() => copy.AgentCalls == 0 && _scene.Where("server") is "n1" or "", 300);
    }

    [Fact]
    public void A_boot_that_returns_after_a_clone_took_its_place_stops_and_is_critical()
    {
        Begin(3, isEmbedded: true, Fenced, copyJoins: true);
        var copy = _copy = new SimulatedCopy(Cluster, "n1", Cluster["n1"].Hardware);
        copy.StartDaemon();
        _scene.Until(() => copy.Truth.Running.Contains("server"));
        _scene.Stays(() => true, 5);
        copy.ReturnAddress();
        _scene.Until(() => Cluster["n1"].View!.IsKeptOut && Cluster["n1"].Truth.Running.Count == 0, 10);
        Assert.Contains("node-ran-twice/n1", ConditionsOn("n2"));
    }

    [Theory]
    [InlineData(2, Fenced, 3)]
    [InlineData(3, Fenced, 3)]
    [InlineData(2, Unfenced, 2)]
    [InlineData(3, Unfenced, 2)]
    public void A_host_that_returns_from_a_crash_with_a_new_card_joins_by_itself(int nodes, string fencing, int boots)
    {
        Begin(nodes, isEmbedded: true, fencing);
        Cluster["n1"].Hardware = s_newCard;
        Reboot("n1");
        _scene.Until(() => IsMember("n1") && _scene.Where("server") == "n1");
        _scene.Stays(() => IsMember("n1"));
        Assert.Equal(boots, Cluster["n1"].Truth.Boots);
        Assert.DoesNotContain("duplicate-host/n1", ConditionsOn("n2"));
    }

    [Fact]
    public void A_new_card_needs_no_step_at_a_cold_start()
    {
        Begin(3, isEmbedded: true, Fenced);
        Cluster["n1"].Hardware = s_newCard;
        Cluster.Hosts.ToList().ForEach(host => Cluster.PowerOff(host.Name));
        Cluster.Hosts.ToList().ForEach(host => Cluster.Boot(host.Name));
        _scene.Until(() => IsMember("n1") && _scene.Where("server") == "n1");
        Assert.Equal([3, 2, 2], Cluster.Hosts.Select(host => host.Truth.Boots));
    }

    [Fact]
    public void Two_hosts_that_return_from_a_crash_with_new_cards_each_ask_for_a_confirmation()
    {
        Begin(2, isEmbedded: true, Fenced);
        Cluster["n1"].Hardware = s_newCard;
        Cluster["n2"].Hardware = new SimulatedHardware("uuid of n2", ["a third card"]);
        Cluster.Hosts.ToList().ForEach(host => Cluster.PowerOff(host.Name));
        Cluster.Hosts.ToList().ForEach(host => Cluster.Boot(host.Name));
        _scene.Until(() => Cluster.Hosts.All(host => host.View is { IsKeptOut: true }));
        Assert.All(Cluster.Hosts, host => Assert.Contains(
            "run 'ha node confirm-host' here", ((EpochState.Inactive)host.View!.Epoch).Reason, StringComparison.Ordinal));
    }

    [Fact]
    public void Another_machine_joins_only_after_a_confirmation()
    {
        Begin(3, isEmbedded: true, Fenced, copyJoins: true);
        Cluster.WithoutPowerSupply.Add("n1");
        Cluster.PowerOff("n1");
        _scene.Until(() => _scene.Where("server") is "n2" or "n3");
        var successor = BootCopy(s_otherMachine);
        successor.StartDaemon();
        _scene.Until(() => successor.View is { IsKeptOut: true });
        successor.StartDaemon(isConfirmed: true);
        _scene.Until(() => successor.Truth.Running.Contains("server") && _scene.Where("server") == "");
        Assert.DoesNotContain("duplicate-host/n1", ConditionsOn("n2"));
    }

    [Fact]
    public void A_host_that_keeps_crashing_is_reported_until_it_has_stayed_up()
    {
        Begin(3, isEmbedded: true, Fenced);
        for (var crashes = 1; crashes <= 3; crashes++)
        {
            Reboot("n3");
            _scene.Until(() => IsMember("n3"));
            _scene.Stays(() => IsMember("n3"), 10);
            Assert.Equal(crashes == 3, ConditionsOn("n2").Contains("host-restarting/n3"));
        }

        _scene.Stays(() => IsMember("n3"), 300);
        Assert.DoesNotContain("host-restarting/n3", ConditionsOn("n2"));
    }

    private static TheoryData<int, bool, string> CopiesOfEachKind()
    {
        var all = new TheoryData<int, bool, string>();
        foreach (var kind in (string[])["clone", "card", "machine"])
        {
            all.Add(2, true, kind);
            all.Add(3, true, kind);
            all.Add(3, false, kind);
        }

        return all;
    }

    // The checkers of the log do not know the copy's agents, so only those of placement apply if it joins.
    private void Begin(int nodes, bool isEmbedded, string fencing, bool copyJoins = false)
    {
        _scene = new Scene(
            nodes, isEmbedded, lostAfter: TimeSpan.FromSeconds(8), recordsHosts: true, isQuick: copyJoins);
        _scene.Apply($$"""
            {{fencing}}
            resources.server.agent = "ocf:lab:a"
            constraints.location.first { rsc = server, node = n1, score = 1000 }
            """);
        _scene.Until(() => _scene.Where("server") == "n1");
        _scene.Stays(() => true, 5);
    }

    private SimulatedCopy BootCopy(SimulatedHardware hardware)
    {
        _copy = new SimulatedCopy(Cluster, "n1", hardware);
        _scene.Stays(() => true, 15);
        return _copy;
    }

    private void Reboot(string node)
    {
        Cluster.PowerOff(node);
        Cluster.Boot(node);
    }

    private bool IsMember(string node) =>
        Cluster[node].View is { IsActive: true } view && view.Cib.Status.Find(node) is { IsProcessUp: true };

    private List<string> ConditionsOn(string node)
    {
        var (view, now) = (Cluster[node].View!, Cluster[node].Seconds);
        var input = new HealthInput(view, PolicyEngine.Plan(view.Cib, now), now, Cluster[node].Local);
        return [.. Conditions.Of(input).Select(condition => condition.Key)];
    }
}
