using Akka.Actor;
using Akka.Event;
using Ha.Actors.Messaging;
using Ha.Actors.Runtime;

namespace Ha.Actors.Replication;

// The sending side of the replica: batching, flow control and detection of a hung engine.
public sealed partial class ReplicaActor
{
    private EntryBundle Bundle => field ??= new EntryBundle(Enqueue);

    private void Foresee(ReplicaEffect.Foreseen foreseen)
    {
        if (foreseen.IsWaitedFor)
        {
            Bundle.Hold();
            Timers.After("bundle", new ReplicaMessage.Planned(), EntryBundle.Patience);
        }

        var news = new ReplicaEvent.Foreseen(foreseen.Index, foreseen.Change, foreseen.IsWaitedFor);
        _foreseers.ForEach(one => one.Tell(news));
    }

    // Sends a periodic echo and checks that this node's messages are delivered back. A hung engine reports no error, so
    // missing echoes are the only sign of it.
    private void Echo()
    {
        if (_state is not { Local: not null, Members.IsEmpty: false } state)
        {
            return;
        }

        if (!state.IsSilent && Context.Now - _heardAt >= _config.SilenceTimeout)
        {
            _log.Warning($"corosync has not delivered this node's own messages for {_config.SilenceTimeout.TotalSeconds:0} s");
            Step(new ReplicaInput.Silence(IsSilent: true));
        }

        if (Context.Now - _echoedAt >= _config.EchoInterval)
        {
            _echoedAt = Context.Now;
            _underWay = state.IsSilent ? 0 : _underWay;
            if (_unsent.Count == 0)
            {
                Enqueue(new ClusterMessage.Echo(++_echo));
            }
        }
    }

    /// <summary>Records that one of this node's own messages was delivered back, which frees a slot in the send
    /// window.</summary>
    private void Heard(LinkMember sender)
    {
        if (_state?.Local != sender)
        {
            return;
        }

        _heardAt = Context.Now;
        _underWay = Math.Max(0, _underWay - 1);
        if (_state.IsSilent)
        {
            Step(new ReplicaInput.Silence(IsSilent: false));
        }
    }

    // Sends a heartbeat, acknowledgment or direct message. It is dropped if other messages are queued, because it would
    // be stale by the time it was sent.
    private void EnqueueBesideLog(object asked)
    {
        if (_contacts.MessageOf(_state, asked, Context.Now, Sender) is { } message && _unsent.Count == 0)
        {
            Enqueue(message);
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
        while (!_isRetrying && _underWay < SendWindow && _unsent.TryPeek(out var bytes))
        {
            switch (hands.Link.Multicast(bytes))
            {
                case SendOutcome.TryAgain:
                    _isRetrying = true;
                    _refusedSince ??= Context.Now;
                    Timers.After("retry", new Internal.Retry(), SendPace.RetryAfter(Context.Now - _refusedSince.Value));
                    return;
                case SendOutcome.Lost:
                    _refusedSince = null;
                    _unsent.Clear();
                    return;
                default:
                    _refusedSince = null;
                    _underWay++;
                    _unsent.Dequeue();
                    break;
            }
        }
    }
}
