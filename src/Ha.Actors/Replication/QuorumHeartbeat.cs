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

    private readonly SortedDictionary<uint, ClusterMessage.Heartbeat> _unacknowledged = [];
    private HeartbeatState _contact = HeartbeatState.None;
    private IActorRef _requester = ActorRefs.Nobody;

    /// <summary>Returns the direct message, heartbeat or acknowledgments to send for a request.</summary>
    public List<ClusterMessage> MessagesOf(ReplicaState? replica, object request, TimeSpan now, IActorRef asker) =>
        replica is null ? [] : request switch
        {
            ReplicaMessage.SendDirect post => replica.Epoch is EpochState.Active
                ? [new ClusterMessage.DirectMessage(post.To, post.Content)] : [],
            ReplicaMessage.SendHeartbeat => NextHeartbeat(replica, now, asker),
            _ => NextAcks(replica),
        };

    // Without an active epoch, the heartbeats of the last one go on.
    private List<ClusterMessage> NextHeartbeat(ReplicaState replica, TimeSpan now, IActorRef asker)
    {
        _requester = asker;
        var epoch = replica.Epoch is EpochState.Active active ? active.Number : _contact.Epoch;
        if (replica.Local is not { } local || !HeartbeatMachine.IsMemberSince(replica, local.NodeId, epoch))
        {
            return [];
        }

        (_contact, var heartbeat) = HeartbeatMachine.NextHeartbeat(_contact, epoch, now);
        ReportContact(replica);
        return [heartbeat];
    }

    /// <summary>Records a heartbeat from another node.</summary>
    /// <returns>True if the caller must schedule an acknowledgment, because none is scheduled yet.</returns>
    public bool OnHeartbeat(ReplicaState? replica, uint sender, ClusterMessage.Heartbeat heartbeat)
    {
        if (replica is null || replica.Local?.NodeId == sender)
        {
            return false;
        }

        _unacknowledged[sender] = heartbeat;
        return _unacknowledged.Count == 1;
    }

    // Returns one acknowledgment for the recorded heartbeats of each epoch.
    private List<ClusterMessage> NextAcks(ReplicaState replica)
    {
        List<ClusterMessage> acks =
        [
            .. from call in _unacknowledged
               where HeartbeatMachine.IsMemberSince(replica, call.Key, call.Value.Epoch)
               group new AckedHeartbeat(call.Key, call.Value.Number) by call.Value.Epoch into calls
               select new ClusterMessage.HeartbeatAck(calls.Key, calls.ToValueList()),
        ];
        _unacknowledged.Clear();
        return acks;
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
