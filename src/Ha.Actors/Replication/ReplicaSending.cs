using Akka.Actor;
using Akka.Event;
using Ha.Actors.Messaging;
using Ha.Actors.Runtime;

namespace Ha.Actors.Replication;

// What the replica hands to the link, and whether it comes back.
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

    // A frozen engine says nothing at all; only that our own messages do not come back shows it.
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

    // What is old when it is sent says nothing.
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
