using Ha.Actors.Replication;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.Tests.Cluster;

/// <summary>n1 is a witness that does not keep to the protocol. It has the lowest ID, so it would win ties.</summary>
public sealed class RestrictedMemberTests
{
    private static readonly CibChange s_forged = new CibChange.SetProperty("forged", "1", "");

    private static readonly Dictionary<string, CibChange> s_changes = new()
    {
        ["configuration"] = new CibChange.SetConfiguration(Cib.Empty.Configuration, "", null, ""),
        ["option"] = s_forged,
        ["operation"] = new CibChange.RecordIntent("T1", [], 0),
        ["confirmation"] = new CibChange.ConfirmOff("n2", "root", "", 0),
        ["another's shutdown"] = new CibChange.LeaveNode("n2", 0),
        ["another's attribute"] = new CibChange.SetAttribute("n2", "shutdown", "1", IsPermanent: false, ""),
        ["permanent attribute"] = new CibChange.SetAttribute("n1", "maintenance", "true", IsPermanent: true, ""),
        ["time zone"] = new CibChange.SetAttribute("n1", AttributeKeys.TimeZone.Name, "UTC", IsPermanent: false, ""),
    };

    private readonly ReplicaWorld _world = new(1, 3, witness: 1);

    public RestrictedMemberTests() => Settle();

    public static TheoryData<string> Changes => [.. s_changes.Keys];

    private ReplicaPhase.Working Working => (ReplicaPhase.Working)_world[2].State.Phase;

    [Theory, MemberData(nameof(Changes))]
    public void The_leader_drops_its_change(string kind)
    {
        _world.Propose(1, "forged", s_changes[kind]);
        Settle();
        AssertNothingForged();
    }

    [Fact]
    public void Its_own_status_is_recorded_under_its_name_and_not_under_anothers_request_id()
    {
        var report = new CibChange.ReportNode("n1", _world[1].Config.Incarnation, [], 0, 0);
        _world.Propose(1, "own", report);
        _world.Propose(1, "epoch-9", report);
        _world.Propose(1, $"{_world[2].Config.Incarnation}-c1", report);
        Settle();
        var last = _world[2].State.Log.Committed().Last();
        Assert.Equal(("own", "n1"), (last.RequestId, last.Principal));
    }

    [Fact]
    public void It_can_neither_append_nor_lead()
    {
        var (before, log) = (Working, _world[2].State.Log);
        _world.Say(1, new ClusterMessage.Append(
            before.View.Key, before.Epoch, log.LastIndex + 1, log.LastHash.Hex, "forged", "root", CibCodec.Encode(s_forged)));
        _world.Say(1, new ClusterMessage.Propose(before.View.Key, 99, log.Meta.ClusterId, [1, 2, 3], [], [], 99));
        Settle();
        AssertNothingForged();
        Assert.Equal((2u, before.Epoch), (Working.Leader, Working.Epoch));
    }

    [Fact]
    public void It_cannot_declare_a_node_fenced()
    {
        _world.ConfirmOff(1, "n3");
        _world.Split([0, 0, 1]);
        Settle();
        Assert.Empty(Working.Start!.FenceBasis);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(45)]
    public void It_passes_on_the_commits_that_the_survivor_missed(int count)
    {
        CommitWithoutN3(count);
        Assert.Equal(count > 1, _world[1].State.Log.SnapshotIndex > 0);
        ReplaceN2WithN3();
        Assert.True(_world[3].IsActive);
        Assert.Equal("1", _world[3].State.Log.Cib.Configuration.Property($"change-{count}"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_log_that_it_has_altered_is_refused_until_the_other_node_returns(bool isSnapshot)
    {
        CommitWithoutN3(45);
        var log = _world[1].State.Log;
        var entry = log.NextEntry(log.Meta.LogEpoch, "forged", log.Entries[^1].Principal, CibCodec.Encode(s_forged));
        _world[1].State = _world[1].State with
        {
            Log = isSnapshot
                ? log with { SnapshotCib = CibChanges.Apply(log.SnapshotCib, s_forged).Cib } : log.Append(entry),
        };
        ReplaceN2WithN3();
        Assert.False(_world[3].IsActive);

        _world.Restart(2);
        Settle();
        Assert.True(_world[2].IsActive && _world[3].IsActive);
        AssertNothingForged();
    }

    [Fact]
    public void It_cannot_take_a_node_back_to_an_older_log()
    {
        var old = _world[1].State.Log;
        _world.Propose(2, "kept");
        Settle();
        _world.Split([1, 0, 0]);
        _world[1].State = _world[1].State with
        {
            Log = old with { Meta = old.Meta with { LogEpoch = 50, Promised = 50 } },
        };
        _world.Split([0, 1, 0]);
        Settle();
        Assert.False(_world[3].IsActive);
        Assert.Contains("kept", _world[3].State.Log.Requests.Keys);
    }

    [Fact]
    public void Both_other_nodes_get_their_lost_logs_back_from_it()
    {
        CommitWithoutN3(45);
        _world.Crash(2);
        _world.RestartDamaged(2);
        _world.RestartDamaged(3);
        Settle();
        Assert.All(_world.Replicas, replica => Assert.Equal("1", replica.State.Log.Cib.Configuration.Property("change-45")));
    }

    [Fact]
    public void An_honest_one_loses_no_commit_in_random_crashes_and_partitions()
    {
        for (var seed = 0; seed < 60; seed++)
        {
            ReplicaSeed.Run(seed, isNasty: true, witness: 1 + ((uint)seed % 3));
        }
    }

    private void Settle() => _world.Tick(TimeSpan.FromSeconds(10));

    private void CommitWithoutN3(int count)
    {
        _world.Crash(3);
        for (var number = 1; number <= count; number++)
        {
            _world.Propose(2, $"change-{number}");
            _world.Tick(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(count, _world.Acknowledged.Count);
    }

    private void ReplaceN2WithN3()
    {
        _world.Crash(2);
        _world.Restart(3);
        Settle();
    }

    private void AssertNothingForged() => Assert.All(_world.Replicas.Skip(1), replica =>
    {
        Assert.DoesNotContain("forged", replica.State.Log.Requests.Keys);
        Assert.Null(replica.State.Log.Cib.Configuration.Property("forged"));
    });
}
