using Akka.Actor;
using Akka.Event;
using Ha.Actors.Messaging;
using Ha.Actors.Runtime;

namespace Ha.Actors.Replication;

// The sending side of the replica: batching, flow control and detection of a hung engine.
public sealed partial class ReplicaActor
{
    private AppendBatch Batch => field ??= new AppendBatch(Enqueue);

    private void PlanAhead(ReplicaEffect.PlanAhead planAhead)
    {
        if (planAhead.IsWaitedFor)
        {
            Batch.Hold();
            Timers.After("bundle", new ReplicaMessage.Planned(), AppendBatch.MaxDelay);
        }

        var uncommitted = new ReplicaEvent.UncommittedEntry(planAhead.Index, planAhead.Change, planAhead.IsWaitedFor);
        _planAheadSubscribers.ForEach(one => one.Tell(uncommitted));
    }

    // Sends a periodic echo and checks that this node's messages are delivered back. A hung engine reports no error, so
    // missing echoes are the only sign of it.
    private void SendEchoAndCheck()
    {
        if (_state is not { Local: not null, Members.IsEmpty: false } state)
        {
            return;
        }

        if (!state.IsSilent && Context.Now - _selfDeliveredAt >= _config.SilenceTimeout)
        {
            _log.Warning($"Cluster communication has stalled. This node's messages have not been delivered for {_config.SilenceTimeout.TotalSeconds:0} s. Check the network between the nodes.");
            Step(new ReplicaInput.Silence(IsSilent: true));
        }

        // Every echo reaches every node. The silence timeout grows with the cluster by the same factor.
        if (Context.Now - _echoedAt >= _config.EchoInterval * EngineTiming.SizeFactor(state.Nodes.Count))
        {
            _echoedAt = Context.Now;
            _inFlight = state.IsSilent ? 0 : _inFlight;
            if (_unsent.Count == 0)
            {
                Enqueue(new ClusterMessage.Echo((long)Context.Now.TotalMilliseconds));
            }
        }
    }

    /// <summary>Records that one of this node's own messages was delivered back, which frees a slot in the send
    /// window.</summary>
    private void TrackSelfDelivery(LinkMember sender)
    {
        if (_state?.Local != sender)
        {
            return;
        }

        _selfDeliveredAt = Context.Now;
        _inFlight = Math.Max(0, _inFlight - 1);
        if (_state.IsSilent)
        {
            Step(new ReplicaInput.Silence(IsSilent: false));
        }
    }

    // Sends a heartbeat, acknowledgment or direct message. It is dropped if other messages are queued, because it would
    // be stale by the time it was sent.
    private void SendBestEffort(object request)
    {
        if (_heartbeats.MessagesOf(_state, request, Context.Now, Sender) is var messages && _unsent.Count == 0)
        {
            messages.ForEach(message => Enqueue(message));
        }
    }

    private void Enqueue(ClusterMessage message, bool isFollowed = false)
    {
        foreach (var part in MessageParts.Split(ClusterMessageCodec.Encode(message), ++_messageNumber, isFollowed))
        {
            _unsent.Enqueue(part);
        }

        SendUnsent();
    }

    private void SendUnsent()
    {
        while (!_isRetrying && _inFlight < SendWindow && _unsent.TryPeek(out var bytes))
        {
            switch (ports.Link.Multicast(bytes))
            {
                case SendOutcome.TryAgain:
                    _isRetrying = true;
                    _refusedSince ??= Context.Now;
                    Timers.After("retry", new Internal.Retry(), SendBackoff.RetryAfter(Context.Now - _refusedSince.Value));
                    return;
                case SendOutcome.Lost:
                    _refusedSince = null;
                    _unsent.Clear();
                    return;
                default:
                    _refusedSince = null;
                    _inFlight++;
                    _unsent.Dequeue();
                    break;
            }
        }
    }
}
