using Akka.Actor;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>A majority last heard this node when it sent something at that moment, on the actors' clock.</summary>
public sealed record LastHeard(TimeSpan At);

/// <summary>Calls and answers of one replica: what <see cref="ContactMachine"/> decides, between its messages.</summary>
internal sealed class ContactDesk
{
    /// <summary>Calls of several nodes get one answer, so long after the first.</summary>
    public static readonly TimeSpan AnswerDelay = TimeSpan.FromMilliseconds(100);

    private readonly SortedDictionary<uint, long> _called = [];
    private ContactState _contact = ContactState.None;
    private IActorRef _asker = ActorRefs.Nobody;

    /// <summary>What is to be sent beside the log's own messages; null for nothing.</summary>
    public ClusterMessage? MessageOf(ReplicaState? replica, object asked, TimeSpan now, IActorRef asker) => asked switch
    {
        ReplicaMessage.Post post => replica?.Epoch is EpochState.Active
            ? new ClusterMessage.Letter(post.To, post.Content) : null,
        ReplicaMessage.Call => Ask(replica, now, asker),
        _ => Answer(replica),
    };

    // Nobody answers where no epoch is.
    private ClusterMessage.Call? Ask(ReplicaState? replica, TimeSpan now, IActorRef asker)
    {
        _asker = asker;
        if (replica?.Epoch is not EpochState.Active active)
        {
            return null;
        }

        (_contact, var call) = ContactMachine.Ask(_contact, active.Number, now);
        Tell(replica);
        return call;
    }

    /// <summary>Somebody calls.</summary>
    /// <returns>True where an answer is to be sent soon, and no other one is on its way.</returns>
    public bool Called(ReplicaState? replica, uint sender, ClusterMessage.Call call)
    {
        if (replica?.Epoch is not EpochState.Active active || active.Number != call.Epoch
            || replica.Local?.NodeId == sender || !active.Members.Contains(replica.NameOf(sender)))
        {
            return false;
        }

        _called[sender] = call.Number;
        return _called.Count == 1;
    }

    // To all who have called; nothing where this node has left their epoch meanwhile.
    private ClusterMessage.Heard? Answer(ReplicaState? replica)
    {
        var calls = _called.Select(call => new HeardCall(call.Key, call.Value)).ToValueList();
        _called.Clear();
        return replica?.Epoch is EpochState.Active active && !calls.IsEmpty
            ? new ClusterMessage.Heard(active.Number, calls) : null;
    }

    /// <summary>Somebody answers.</summary>
    public void Heard(ReplicaState? replica, uint sender, ClusterMessage.Heard heard)
    {
        if (replica?.Local is { } local)
        {
            _contact = ContactMachine.Heard(_contact, local.NodeId, sender, heard);
            Tell(replica);
        }
    }

    private void Tell(ReplicaState replica)
    {
        if (ContactMachine.LastAt(replica, _contact) is { } at)
        {
            _asker.Tell(new LastHeard(at));
        }
    }
}
