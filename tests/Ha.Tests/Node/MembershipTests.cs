using System.Net;
using System.Text;
using Ha.Actors.Membership;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Api.Views;
using Ha.Daemon.Api;
using Ha.Daemon.Hosting;
using Ha.Engine;
using Ha.Engine.Transport;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Tests.Node;

/// <summary>The committed member list: its changes, the files that it completes, join tokens and recovery.</summary>
public sealed class MembershipTests : IDisposable
{
    private const string Resources = """
        fencing.power { agent = fence_dummy }
        resources.web { agent = "ocf:heartbeat:Dummy" }

        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("ha-members").FullName;
    private Cib _cib = Cib.Empty;
    private MemberList _engine = ListOf("n1", "n2", "n3");
    private ValueList<string> _present = [];
    private long _epoch;

    private MemberList Members => MemberList.Of(_cib.Configuration)!;

    private string Votes => string.Join(' ', _cib.Configuration.Nodes.Select(node => $"{node.Name}={node.Votes}"));

    private ReplicaView View => new("n1", _cib, new EpochState.Active(_epoch, _present, "n1"), 1, _present)
    {
        EngineNodes = _engine.Members.Select(one => new LinkNode(one.Id, one.Name, one.Votes)).ToValueList(),
    };

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_file_without_nodes_gets_the_members_and_is_revision_1()
    {
        Start("n1", "n2", "n3");
        Assert.Equal((1, "n1=1 n2=1 n3=1"), (_cib.Revision, Votes));
        Assert.Empty(ConfigurationDiff.Of(_cib.Configuration, Read(Resources).Configuration!));
    }

    [Theory]
    [InlineData("nodes.alpha { id = 1 }", "cluster.conf:1:", "'alpha' is not a node of this cluster; the nodes are n1, n2, n3")]
    [InlineData("nodes.n2 { votes = 2 }", "cluster.conf:1:", "in the running cluster is 1")]
    [InlineData("constraints.location.there { rsc = web, node = n9, score = 5 }", "cluster.conf:1:", "there is no node 'n9'")]
    public void A_file_cannot_change_the_members(string line, string place, string message)
    {
        Start("n1", "n2", "n3");
        var error = Read($"{line}\n{Resources}").Diagnostics.First(one => one.Severity == Ha.Hocon.Severity.Error).ToString();
        Assert.Contains(place, error, StringComparison.Ordinal);
        Assert.Contains(message, error, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_a_member_list_the_engine_decides_which_names_exist()
    {
        var wrong = ClusterFileReader.ReadText($"nodes.alpha {{ id = 1 }}\n{Resources}").Configuration!;
        Assert.Contains("'alpha' is not a node", NodeCompletion.Of(View, Set(wrong)).Error, StringComparison.Ordinal);
        Commit(NodeCompletion.Of(View, Set(ClusterFileReader.ReadText(Resources).Configuration!)).Change);
        Assert.Equal("n1=1 n2=1 n3=1", Votes);
    }

    [Fact]
    public void A_new_node_gets_its_vote_only_when_it_has_joined()
    {
        Start("n1", "n2", "n3");
        Epoch("n1", "n2");
        Commit(Add("n4"));
        Assert.Equal(("n1=1 n2=1 n3=1", 0), (Votes, _engine.Find("n4")!.Votes));
        var status = StatusView.Of(View, PolicyEngine.Plan(_cib, 100), 100);
        Assert.Contains(status.Nodes, node => node.Name == "n4" && node.Note.StartsWith("has no quorum vote", StringComparison.Ordinal));

        Epoch("n1", "n2", "n4");
        Assert.Equal(("n1=1 n2=1 n3=1 n4=1", 1), (Votes, _engine.Find("n4")!.Votes));
        Assert.Empty(ConfigurationDiff.Of(_cib.Configuration, Read(Resources).Configuration!));
    }

    [Fact]
    public void A_fence_device_can_name_a_node_that_was_added_but_has_not_joined()
    {
        Start("n1", "n2", "n3");
        var text = $"{Resources}\nfencing.new {{ agent = fence_lab, targets = [n4] }}";
        Assert.Null(Read(text).Configuration);
        Commit(Add("n4"));
        Commit(Set(Read(text).Configuration!));
        Epoch("n1", "n2", "n3", "n4");
        Assert.Contains(
            Ha.Resources.Fencing.FencingDevices.Attempts(_cib.Configuration, "n4"), devices => devices[0].Id == "new");
    }

    [Fact]
    public void A_node_that_has_never_joined_is_not_fenced()
    {
        Start("n1", "n2");
        Commit(Add("n4"));
        Commit(Set(Read($"nodes.n4.attributes.site = b\n{Resources}").Configuration!));
        Assert.Equal("n4=0 n1=1 n2=1 n3=1", Votes);
        Assert.DoesNotContain(PolicyEngine.Plan(_cib, 100).Graph.Actions, action => action.Kind == ActionKind.Fence);
    }

    [Fact]
    public void Adding_and_removing_a_node_are_events_with_their_author()
    {
        Start("n1", "n2", "n3");
        Assert.StartsWith("alice added node n4", Ha.Daemon.Events.EventLog.Describe("alice", Add("n4")), StringComparison.Ordinal);
        Commit(Add("n4"));
        Assert.Equal("alice requested the removal of node n4", Ha.Daemon.Events.EventLog.Describe("alice", Remove("n4").Change!));
    }

    [Fact]
    public void Of_two_concurrent_changes_one_is_rejected()
    {
        Start("n1", "n2", "n3");
        var (first, second) = (Add("n4"), Add("n5"));
        Commit(first);
        Assert.True(CibChanges.Apply(_cib, second).IsRefused);
    }

    [Fact]
    public void A_node_is_removed_in_one_step_once_it_is_down_and_its_ID_is_not_reused()
    {
        Start("n1", "n2", "n3");
        var old = _cib.Configuration;
        Assert.Contains("is online", Remove("n3").Refusal, StringComparison.Ordinal);
        Epoch("n1", "n2");
        Assert.Contains("confirm-off n3", Remove("n3").Refusal, StringComparison.Ordinal);
        Commit(new CibChange.ConfirmOff("n3", "root", "", 100));
        Commit(Remove("n3").Change!);
        Assert.Equal(("n1=1 n2=1", 2), (Votes, _engine.Members.Count));

        Commit(ClusterNodes.Complete(_cib.Configuration, Set(old)));
        Commit(Add("n3"));
        Assert.Equal(("n1=1 n2=1", 4u), (Votes, Members.Find("n3")!.Id));
    }

    [Fact]
    public void A_change_of_votes_cannot_take_the_majority_from_the_present_nodes()
    {
        Start("n1", "n2", "n3");
        Epoch("n1", "n2");
        Assert.Null(MemberRequestRules.SetVotes(_cib, Members, Members.Find("n2")!, 0, _present, "").Change);
        Assert.Null(MemberRequestRules.SetVotes(_cib, Members, Members.Find("n3")!, 2, _present, "").Change);
        Commit(MemberRequestRules.SetVotes(_cib, Members, Members.Find("n2")!, 3, _present, "").Change!);
        Assert.Equal("n1=1 n2=3 n3=1", Votes);
    }

    [Fact]
    public void An_edited_nodes_file_changes_addresses_but_adds_only_learners_and_removes_no_running_node()
    {
        Start("n1", "n2", "n3");
        var edited = ListOf("n1", "n2", "n3", "n4");
        _engine = edited.With(edited.Members.Where(one => one.Name != "n3")
            .Select(one => one.Name == "n2" ? one with { Addresses = ["10.9.0.2"] } : one)) with { Revision = 7 };
        Settle();
        Assert.Equal("8 4; 1 n1 1 - 0 10.0.0.1; 2 n2 1 - 0 10.9.0.2; 3 n3 1 - 0 10.0.0.3; 4 n4 0 1 0 10.0.0.4", Members.ToString());
    }

    [Fact]
    public void An_upgraded_cluster_whose_lists_disagree_is_reconciled()
    {
        Commit(Set(ClusterFileReader.ReadText($"nodes {{ n1.id = 1, n2.id = 2, gamma.id = 3 }}\n{Resources}").Configuration!));
        Epoch("n1", "n2");
        Assert.True(Members.Find("n3")!.IsLearner);
        Assert.Contains(
            StatusView.Of(View, PolicyEngine.Plan(_cib, 100), 100).Attention,
            item => item.Text.StartsWith("gamma is in the cluster configuration", StringComparison.Ordinal));
        Commit(NodeCompletion.Of(View, Remove("gamma").Change!).Change);
        Epoch("n1", "n2", "n3");
        Assert.Equal("n1=1 n2=1 n3=1", Votes);
    }

    [Fact]
    public void Nodes_keep_their_present_addresses_through_an_attribute_and_a_rollback()
    {
        Start("n1", "n2", "n3");
        Commit(Set(Read(Resources + "nodes.n1.attributes.site = east").Configuration!));
        var present = _cib.Configuration;
        Assert.Equal(["10.0.0.1", "10.0.0.2", "10.0.0.3"], present.Nodes.SelectMany(node => node.Addresses));

        var old = present with { Nodes = present.Nodes.Select(node => node with { Addresses = ["10.9.9.9"] }).ToValueList() };
        Assert.Equal(present.Nodes, Ha.InformationBase.Xml.Import.EditedConfiguration.RolledBack(present, old).Nodes);
    }

    [Fact]
    public void A_restored_cluster_keeps_its_witness_when_a_file_is_applied()
    {
        Start("n1", "n2", "n3");
        var file = _cib.Configuration;
        var backup = file with { Nodes = file.Nodes.Select(one => one.Name == "n3" ? Witnesses.Mark(one) : one).ToValueList() };
        var (log, _) = RecoveryRules.Restore(
            new ReplicaLog { Meta = new LogMeta("", 0, 0, 0, []), Cib = Cib.Empty },
            new CibChange.SetConfiguration(backup, "", null, ""), _engine, "n1", "new", "root");
        Assert.Equal(["n3"], Witnesses.Of(Ha.InformationBase.ConfigFile.ClusterNodes.Of(log.Cib.Configuration)!.Complete(file)));
    }

    [Fact]
    public void Recovery_leaves_one_voter_in_a_new_cluster()
    {
        Start("n1", "n2", "n3");
        Commit(new CibChange.RequestFencing(new FencingRecord { Id = "f", Target = "alpha", Action = "off" }));
        Commit(new CibChange.RecordFencing("f", FencingState.Failed, "power", "no such host", 90));
        var log = new ReplicaLog { Meta = new LogMeta("old", 5, 5, 0, []), Cib = _cib };
        var (recovered, members) = RecoveryRules.Recover(log, _engine, "n2", "new", "root", 100);
        _cib = recovered.Cib;
        Assert.Equal(("n2=1", "new", 3u, members), (Votes, recovered.Meta.ClusterId, Members.LastId, Members));
        Assert.Equal(FencingState.Succeeded, _cib.Status.Fencing.Last(record => record.Target == "alpha").State);
        Assert.True(members.Revision > _engine.Revision);
        Assert.True(MembershipRules.IsDown(_cib, "n1") && MembershipRules.IsDown(_cib, "n3"));
    }

    [Fact]
    public void A_join_token_works_once_and_only_until_it_is_replaced_or_revoked()
    {
        Start("n1", "n2");
        var list = new NodeList().With(Members);
        var invitations = new Invitations(_directory);
        var files = new EngineFiles("nodes.conf", "cluster.key", "node-n1.key", invitations) { Committed = () => Members };
        using var key = ClusterKey.Of(ClusterKey.Generate())!;
        byte[] Issue() => ClusterKey.PublicKeyOf(
            invitations.Invite(list, list.Nodes[2], list.Nodes[0], key, Members.Find("n3")!.TokenSerial).Token!.Secret)!;

        var (replaced, token) = (Issue(), Issue());
        Assert.False(files.IsInvited(replaced));
        Assert.Equal(1, Enumerable.Range(0, 8).AsParallel().Count(_ => files.TryUse(token, IPAddress.Loopback) == 3));

        var revoked = Issue();
        Commit(MemberRequestRules.RevokeTokens(_cib, Members, Members.Find("n3")!, "revoked", "").Change!);
        var removed = (files.IsInvited(revoked), Token: Issue());
        Assert.Equal((false, true), (removed.Item1, files.IsInvited(removed.Token)));
        Commit(Remove("n3").Change!);
        Assert.False(files.IsInvited(removed.Token));
    }

    private static MemberList ListOf(params string[] names) => new(1, (uint)names.Length, names
        .Select((name, index) => new ClusterMember((uint)index + 1, name, 1, [$"10.0.0.{index + 1}"])).ToValueList());

    private static CibChange.SetConfiguration Set(Configuration configuration) => new(configuration, "", null, "");

    private ClusterFile Read(string text) => ClusterFileReader.Read(
        [("cluster.conf", Encoding.UTF8.GetBytes(text))], cluster: ClusterNodes.Of(_cib.Configuration));

    private CibChange Add(string name) => MemberRequestRules.Add(_cib, Members, name, [$"10.0.1.{name[1..]}"], 1, "").Change!;

    private MemberDecision Remove(string name) => MemberRequestRules.Remove(_cib, Members, name, _present, "");

    private void Start(params string[] present)
    {
        Epoch(present);
        Commit(Set(Read(Resources).Configuration!));
    }

    private void Epoch(params string[] present)
    {
        _present = present.ToValueList();
        Commit(new CibChange.StartEpoch(
            ++_epoch, present.Select(name => new EpochMember(name, name)).ToValueList(), _present, "n1", [], 100));
        Array.ForEach(present, name => Commit(new CibChange.ReportNode(name, name, [], 0, 100)));
    }

    private void Commit(CibChange change)
    {
        var applied = CibChanges.Apply(_cib, change);
        Assert.Equal("", applied.Refusal);
        _cib = applied.Cib;
        Settle();
    }

    // Commits what the coordinator would propose, and passes the list to the engine.
    private void Settle()
    {
        _engine = MemberList.Of(_cib.Configuration) is { } list && list.Revision >= _engine.Revision ? list : _engine;
        if (!_present.IsEmpty && MembershipRules.Next(_cib, _engine, _present) is { } next)
        {
            Commit(next);
        }
    }
}
