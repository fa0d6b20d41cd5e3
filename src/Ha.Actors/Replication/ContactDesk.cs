using Akka.Actor;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Reports the send time, on the actors' monotonic clock, of this node's latest heartbeat that a quorum has
/// acknowledged.</summary>
public sealed record LastHeard(TimeSpan At);

/// <summary>Sends and acknowledges the quorum heartbeats of one replica, and holds the state for
/// <see cref="ContactMachine"/>.</summary>
internal sealed class ContactDesk
{
    /// <summary>The delay between receiving a heartbeat and acknowledging it, so that one message can acknowledge
    /// several nodes.</summary>
    public static readonly TimeSpan AnswerDelay = TimeSpan.FromMilliseconds(100);

    private readonly SortedDictionary<uint, long> _called = [];
    private ContactState _contact = ContactState.None;
    private IActorRef _asker = ActorRefs.Nobody;

    /// <summary>Returns the direct message, heartbeat or acknowledgment to send for a request, or null if there is
    /// nothing to send.</summary>
    public ClusterMessage? MessageOf(ReplicaState? replica, object asked, TimeSpan now, IActorRef asker) => asked switch
    {
        ReplicaMessage.Post post => replica?.Epoch is EpochState.Active
            ? new ClusterMessage.Letter(post.To, post.Content) : null,
        ReplicaMessage.Call => Ask(replica, now, asker),
        _ => Answer(replica),
    };

    // Returns the next heartbeat, or null outside an active epoch, where no member would acknowledge it.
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

    /// <summary>Records a heartbeat from another member of the active epoch.</summary>
    /// <returns>True if the caller must schedule an acknowledgment, because none is scheduled yet.</returns>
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

    // Returns one acknowledgment for all recorded heartbeats, or null if this node is no longer in an active epoch.
    private ClusterMessage.Heard? Answer(ReplicaState? replica)
    {
        var calls = _called.Select(call => new HeardCall(call.Key, call.Value)).ToValueList();
        _called.Clear();
        return replica?.Epoch is EpochState.Active active && !calls.IsEmpty
            ? new ClusterMessage.Heard(active.Number, calls) : null;
    }

    /// <summary>Records an acknowledgment and reports the resulting time of the last quorum contact.</summary>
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
