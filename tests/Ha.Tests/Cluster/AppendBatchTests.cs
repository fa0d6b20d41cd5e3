using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Tests.Cluster;

/// <summary>Entries that travel together are written together, and none waits for ever.</summary>
public sealed class AppendBatchTests
{
    private readonly ReplicaWorld _world = new(2, 3);
    private readonly List<(ClusterMessage Message, bool IsFollowed)> _sent = [];

    public AppendBatchTests() => _world.Tick(TimeSpan.FromSeconds(1));

    private uint Sequencer => ((ReplicaPhase.Working)_world[1].State.Phase).Leader;

    private uint Other => (Sequencer % 3) + 1;

    [Fact]
    public void Held_entries_leave_in_their_order_and_all_but_the_last_say_that_more_follow()
    {
        var bundle = new AppendBatch((message, isFollowed) => _sent.Add((message, isFollowed)));
        var (first, second, third) = (Order("a"), Order("b"), Order("c"));
        bundle.Hold();
        bundle.Send(first);
        bundle.Send(second);
        Assert.Empty(_sent);
        bundle.Release();
        bundle.Send(third);
        Assert.Equal([(first, true), (second, false), (third, false)], _sent);
    }

    [Fact]
    public void Another_message_neither_waits_nor_overtakes()
    {
        var bundle = new AppendBatch((message, isFollowed) => _sent.Add((message, isFollowed)));
        var (entry, other) = (Order("a"), new ClusterMessage.Persisted("v", 1, 1, "h"));
        bundle.Hold();
        bundle.Send(entry);
        bundle.Send(other);
        Assert.Equal([(entry, false), (other, false)], _sent);
    }

    [Theory]
    [InlineData(10, true, true)]
    [InlineData(10, false, false)]
    [InlineData(MessageParts.MaxPartBytes + 1, true, false)]
    public void The_hint_travels_with_a_message_of_one_part_and_changes_nothing_of_it(int size, bool given, bool read)
    {
        var collector = new PartCollector();
        ReadOnlyMemory<byte>? whole = null;
        foreach (var part in MessageParts.Split(new byte[size], 7, given))
        {
            Assert.Equal((read, ""), (MessageParts.IsFollowed(part), collector.Add(default, part, out whole)));
        }

        Assert.Equal(size, whole?.Length);
    }

    [Fact]
    public void A_member_writes_them_at_once()
    {
        Assert.Empty(Hear(Order("a"), isFollowed: true));
        Assert.Equal(["a", "b"], Written(Hear(Order("b"))).Entries.Select(entry => entry.RequestId));
    }

    [Fact]
    public void An_entry_that_nothing_follows_after_all_is_written_when_time_has_passed()
    {
        Assert.Empty(Hear(Order("a"), isFollowed: true));
        Assert.Equal("a", Assert.Single(Written(Step(Other, new ReplicaInput.TimePassed())).Entries).RequestId);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_members_own_disk_counts_once_it_has_the_entry_and_never_alone(bool isOwnFirst)
    {
        var write = Written(Hear(Order("a")));
        var entry = write.Entries[0];
        var own = new ReplicaInput.Stored(write);
        var word = new ReplicaInput.Received(
            _world[Sequencer].State.Local!.Value,
            new ClusterMessage.Persisted(write.View, write.Epoch, entry.Index, entry.Hash.Hex));
        Step(Other, isOwnFirst ? own : word);
        Assert.Equal(entry.Index - 1, _world[Other].State.Log.CommitIndex);
        Step(Other, isOwnFirst ? word : own);
        Assert.Equal(entry.Index, _world[Other].State.Log.CommitIndex);
    }

    private static StoreWrite.AppendEntries Written(IEnumerable<ReplicaEffect> effects) =>
        Assert.IsType<StoreWrite.AppendEntries>(Assert.Single(effects.OfType<ReplicaEffect.Write>()).Target);

    private ClusterMessage Order(string id) => Step(
            Sequencer,
            new ReplicaInput.Propose(id, "test", CibCodec.Encode(new CibChange.SetProperty(id, "1", "")), TimeSpan.MaxValue))
        .OfType<ReplicaEffect.Send>().Single().Message;

    private List<ReplicaEffect> Hear(ClusterMessage message, bool isFollowed = false) =>
        Step(Other, new ReplicaInput.Received(_world[Sequencer].State.Local!.Value, message, isFollowed));

    private List<ReplicaEffect> Step(uint node, ReplicaInput input)
    {
        var replica = _world[node];
        (replica.State, var effects) = ReplicaMachine.Step(replica.Config, replica.State, input, _world.Now);
        return [.. effects];
    }
}
