using Ha.Actors.Fencing;
using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Fencing;
using Ha.Tests.Policy;

namespace Ha.Tests.Node;

/// <summary>A member that only votes.</summary>
public sealed class WitnessTests
{
    private readonly PolicyWorld _world = new(0);

    public WitnessTests()
    {
        Assert.Equal("ok", _world.Do("cluster", """
            cluster { name = t }
            nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3, witness = true } }
            fencing { power { agent = fence_lab } }
            resources { web { agent = "ocf:lab:web" }, cache { agent = "ocf:lab:cache" } }
            clones.caches.of = cache
            constraints.location.there { rsc = web, node = n1, score = 50 }
            """));
        _world.Do("join n1 n2 n3", "");
        _world.Do("settle", "");
    }

    [Fact]
    public void A_witness_is_online_but_is_neither_probed_nor_fenced()
    {
        var status = Status("n1", "n2", "n3");
        Assert.Equal(("HEALTHY", 3, 3), (status.State, status.NodesOnline, status.NodesTotal));
        Assert.Equal(("online", "witness"), (status.Nodes[2].State, status.Nodes[2].Note));
        Assert.Empty(_world.Cib.Status.Find("n3")!.History);
        Assert.Empty(FencingDevices.Attempts(_world.Cib.Configuration, "n3"));
        Assert.Equal("n2", FencingNodes.ChooseExecutor(_world.Cib, "n1", "n3", _world.Now));
    }

    [Fact]
    public void The_loss_of_a_witness_changes_only_the_status()
    {
        var members = _world.Cib.Status.Nodes.Where(state => state.Name != "n3")
            .Select(state => new EpochMember(state.Name, state.Incarnation)).ToValueList();
        _world.Apply(new CibChange.StartEpoch(99, members, ["n1", "n2"], "n1", [], _world.Now));
        Assert.True(PolicyEngine.Plan(_world.Cib, _world.Now).IsSettled);
        Assert.StartsWith("The witness n3 is offline", Assert.Single(Status("n1", "n2").Attention).Text, StringComparison.Ordinal);
        Assert.True(MembershipRules.IsDown(_world.Cib, "n3"));

        _world.Do("move web n2", "");
        Assert.Contains("start web n2", _world.Do("settle", ""), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_becomes_a_witness_only_after_it_is_drained()
    {
        string? Refusal()
        {
            var configuration = _world.Cib.Configuration;
            var nodes = configuration.Nodes.SetItem(0, Witnesses.Mark(configuration.Nodes[0]));
            var next = configuration with { Nodes = nodes };
            return WitnessRules.Refusal(
                _world.Cib, CibChanges.Apply(_world.Cib, new CibChange.SetConfiguration(next, "", null, "")).Cib, _world.Now);
        }

        Assert.Contains("ha node drain n1", Refusal(), StringComparison.Ordinal);
        _world.Do("attribute n1 standby on", "");
        _world.Do("settle", "");
        Assert.Null(Refusal());
    }

    [Theory]
    [InlineData("n3", true)]
    [InlineData("n2", false)]
    public void A_request_to_fence_the_witness_is_refused(string node, bool isRefused)
    {
        var record = new FencingRecord { Id = "f", Target = node, Action = "reboot", Reason = "", RequestedAt = _world.Now };
        Assert.Equal(isRefused, WitnessRules.FencingRefusal(_world.Cib, new CibChange.RequestFencing(record, "")) is not null);
    }

    [Theory]
    [InlineData("n2", "drbd runs on n2, but cannot be promoted there: ", "outdated")]
    [InlineData("n3", "drbd is not running on n3: ", "n3 is a witness")]
    public void Why_explains_the_two_nodes_that_cannot_take_over_DRBD(string node, string start, string cause)
    {
        Assert.Equal("ok", _world.Do("cluster", """
            cluster { name = t }
            nodes { n1 { id = 1 }, n2 { id = 2 }, n3 { id = 3, witness = true } }
            fencing { power { agent = fence_lab } }
            resources.drbd.agent = "ocf:lab:drbd"
            clones.disks { of = drbd, meta.promotable = true }
            constraints.location.outdated { rsc = disks, role = Promoted, node = n2, score = -INFINITY }
            """));
        _world.Do("prefer drbd on n1 1000", "");
        _world.Do("prefer drbd on n2 1000", "");
        _world.Do("settle", "");

        var view = new ReplicaView("n1", _world.Cib, new EpochState.Active(1, ["n1", "n2"], "n1"), 9, ["n1", "n2"]);
        var drbd = PolicyEngine.Plan(_world.Cib, _world.Now).Resources.Single(one => one.Id == "drbd");
        var text = WhyAnswer.OfNode(view, drbd, node).Text;
        Assert.StartsWith(start, text, StringComparison.Ordinal);
        Assert.Contains(cause, text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_member_list_stores_the_mark()
    {
        var list = new MemberList(1, 2, [new(1, "a", 1, ["10.0.0.1"]), new(2, "w", 1, ["10.0.0.2"]) { IsWitness = true }]);
        Assert.Equal("1 2; 1 a 1 - 0 10.0.0.1; 2 w 1 - 0 10.0.0.2 witness", list.ToString());
        Assert.Equal(list, MemberList.Parse(list.ToString()));
    }

    private StatusReply Status(params string[] online) => StatusView.Of(
        new ReplicaView("n1", _world.Cib, new EpochState.Active(1, [.. online], "n1"), 9, [.. online]),
        PolicyEngine.Plan(_world.Cib, _world.Now), _world.Now);
}
