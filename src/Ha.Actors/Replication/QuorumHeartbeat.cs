using Akka.Actor;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Reports the send time, on the actors' monotonic clock, of this node's latest heartbeat that a quorum has
/// acknowledged.</summary>
public sealed record QuorumContact(TimeSpan At);

/// <summary>Sends and acknowledges the quorum heartbeats of one replica, and holds the state for
/// <see cref="HeartbeatMachine"/>.</summary>
internal sealed class QuorumHeartbeat
{
    /// <summary>The delay between receiving a heartbeat and acknowledging it, so that one message can acknowledge
    /// several nodes.</summary>
    public static readonly TimeSpan AckDelay = TimeSpan.FromMilliseconds(100);

    private readonly SortedDictionary<uint, long> _unacknowledged = [];
    private HeartbeatState _contact = HeartbeatState.None;
    private IActorRef _requester = ActorRefs.Nobody;

    /// <summary>Returns the direct message, heartbeat or acknowledgment to send for a request, or null if there is
    /// nothing to send.</summary>
    public ClusterMessage? MessageOf(ReplicaState? replica, object request, TimeSpan now, IActorRef asker) =>
        request switch
    {
        ReplicaMessage.SendDirect post => replica?.Epoch is EpochState.Active
            ? new ClusterMessage.DirectMessage(post.To, post.Content) : null,
        ReplicaMessage.SendHeartbeat => NextHeartbeat(replica, now, asker),
        _ => NextAck(replica),
    };

    // Returns the next heartbeat, or null outside an active epoch, where no member would acknowledge it.
    private ClusterMessage.Heartbeat? NextHeartbeat(ReplicaState? replica, TimeSpan now, IActorRef asker)
    {
        _requester = asker;
        if (replica?.Epoch is not EpochState.Active active)
        {
            return null;
        }

        (_contact, var heartbeat) = HeartbeatMachine.NextHeartbeat(_contact, active.Number, now);
        ReportContact(replica);
        return heartbeat;
    }

    /// <summary>Records a heartbeat from another member of the active epoch.</summary>
    /// <returns>True if the caller must schedule an acknowledgment, because none is scheduled yet.</returns>
    public bool OnHeartbeat(ReplicaState? replica, uint sender, ClusterMessage.Heartbeat heartbeat)
    {
        if (replica?.Epoch is not EpochState.Active active || active.Number != heartbeat.Epoch
            || replica.Local?.NodeId == sender || !active.Members.Contains(replica.NameOf(sender)))
        {
            return false;
        }

        _unacknowledged[sender] = heartbeat.Number;
        return _unacknowledged.Count == 1;
    }

    // Returns one acknowledgment for all recorded heartbeats, or null if this node is no longer in an active epoch.
    private ClusterMessage.HeartbeatAck? NextAck(ReplicaState? replica)
    {
        var calls = _unacknowledged.Select(call => new AckedHeartbeat(call.Key, call.Value)).ToValueList();
        _unacknowledged.Clear();
        return replica?.Epoch is EpochState.Active active && !calls.IsEmpty
            ? new ClusterMessage.HeartbeatAck(active.Number, calls) : null;
    }

    /// <summary>Records an acknowledgment and reports the resulting time of the last quorum contact.</summary>
    public void OnAck(ReplicaState? replica, uint sender, ClusterMessage.HeartbeatAck ack)
    {
        if (replica?.Local is { } local)
        {
            _contact = HeartbeatMachine.OnAck(_contact, local.NodeId, sender, ack);
            ReportContact(replica);
        }
    }

    private void ReportContact(ReplicaState replica)
    {
        if (HeartbeatMachine.LastQuorumContact(replica, _contact) is { } at)
        {
            _requester.Tell(new QuorumContact(at));
        }
    }
}
