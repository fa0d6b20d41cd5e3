using System.Net;
using Ha.Api.Replies;
using Ha.Cli.Commands.Clusters;
using Ha.Engine;
using Ha.Engine.Transport;

namespace Ha.Tests.Engine;

/// <summary>Which node list a node uses, and what its list means to <c>ha cluster join</c>.</summary>
public sealed class NodeListRulesTests
{
    private static readonly NodeList s_plain = new() { Revision = 5, Nodes = [Node(1), Node(2), Node(3)] };

    private static readonly NodeList s_keyed = s_plain with
    {
        Nodes = [.. s_plain.Nodes.Select(node => node with { Key = $"key{node.Id}", IsRestricted = node.Id == 3 })],
    };

    [Theory]
    [InlineData(4, 1u, true, "older revision")]
    [InlineData(5, 1u, false, "was not increased")]
    [InlineData(6, 3u, true, "is a witness")]
    public void A_refused_edit_keeps_the_list(long revision, uint self, bool rewritesFile, string warning)
    {
        var edited = s_keyed with { Revision = revision, LastId = 9 };
        var outcome = NodeListRules.AfterEdit(s_keyed, edited, self, hasPeers: true);
        Assert.Equal((s_keyed, rewritesFile), (outcome.List, outcome.RewritesFile));
        Assert.Contains(warning, outcome.Warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1u, true)]
    [InlineData(3u, false)]
    public void An_accepted_edit_gets_its_missing_keys_back(uint self, bool hasPeers) => Assert.Equal(
        new EditOutcome(s_keyed with { Revision = 6 }, RewritesFile: true),
        NodeListRules.AfterEdit(s_keyed, s_plain with { Revision = 6 }, self, hasPeers));

    [Fact]
    public void A_peer_list_of_the_same_revision_can_only_add_keys()
    {
        Assert.Equal(s_keyed, NodeListRules.AfterListOfPeer(s_plain, s_keyed, 1, "n1"));
        Assert.Null(NodeListRules.AfterListOfPeer(s_keyed, s_plain, 1, "n1"));
    }

    [Fact]
    public void A_replaced_node_does_not_take_the_ID_of_its_replacement()
    {
        var received = s_plain with { Revision = 7, Nodes = [Node(2), Node(3), Node(4) with { Name = "n1" }] };
        Assert.Equal([2u, 3u], NodeListRules.AfterListOfPeer(s_plain, received, 1, "n1")!.Nodes.Select(one => one.Id));
    }

    [Fact]
    public void A_list_is_recovered_only_if_it_is_newer_and_has_no_other_former_member()
    {
        Assert.True(NodeListRules.IsRecovered(s_plain, new() { Revision = 6, Nodes = [Node(3), Node(4)] }, 3));
        Assert.False(NodeListRules.IsRecovered(s_plain, new() { Revision = 6, Nodes = [Node(2), Node(3)] }, 3));
        Assert.False(NodeListRules.IsRecovered(s_plain, new() { Revision = 5, Nodes = [Node(3)] }, 3));
    }

    [Fact]
    public void A_witness_that_has_listed_a_node_cannot_halt_it_with_a_forged_report()
    {
        var list = s_plain with { Nodes = [Node(1), Node(2), Node(3) with { IsRestricted = true }] };
        Assert.False(NodeListRules.MayReportRemoval(list, 3, new HashSet<uint> { 3 }));
        Assert.True(NodeListRules.MayReportRemoval(list, 3, new HashSet<uint>()));
        Assert.True(NodeListRules.MayReportRemoval(list, 2, new HashSet<uint> { 2 }));
        Assert.False(NodeListRules.MayReportRemoval(list, 9, new HashSet<uint>()));
    }

    [Theory]
    [InlineData(1, HostAnswer.Ok, true, false)]
    [InlineData(1, HostAnswer.NotMember, false, false)]
    [InlineData(2, HostAnswer.KeyRefused, false, true)]
    [InlineData(2, HostAnswer.Ok, false, false)]
    public void A_host_has_joined_only_if_the_cluster_of_the_token_accepts_it(
        byte key, string answer, bool hasJoined, bool needsKeys)
    {
        var token = new JoinToken("n1", [], JoinToken.FingerprintOf([1]), [IPEndPoint.Parse("10.0.0.2:5490")]);
        var standing = JoinStanding.Judge(s_plain, token, [key], [answer]);
        Assert.Equal((hasJoined, needsKeys), (standing.JoinedList is not null, standing.NeedsKeys));
    }

    private static EngineNode Node(uint id) => new(id, $"n{id}", 1, [IPAddress.Parse($"10.0.0.{id}")]);
}
