using Akka.Actor.Setup;
using Akka.Remote.Transport;
using Ha.Actors.Messaging;
using Ha.Engine.Views;

namespace Ha.Engine.Membership;

/// <summary>The open Akka.Remote associations (logical connections) of the actor system that runs Akka.Cluster.
/// <see cref="MeshTransport"/> gets this object from that system's setup.</summary>
/// <param name="self">The member name of that actor system.</param>
/// <param name="send">Sends a message to a peer. Returns false if there is no connection.</param>
internal sealed class AssociationTable(MemberName self, Func<LinkMember, EngineMessage, bool> send) : Setup
{
    /// <summary>The maximum number of open associations. Akka normally has one or two with each member.</summary>
    private const int MaxAssociations = 8 * NodeList.MaxNodes;

    private readonly Lock _gate = new();
    private readonly Dictionary<AssociationId, MeshAssociation> _open = [];
    private IAssociationEventListener? _listener;
    private long _count;

    public MemberName Self => self;

    /// <summary>Sets the listener for inbound associations. Until then, they are refused.</summary>
    public void Listen(IAssociationEventListener listener) => _listener = listener;

    /// <summary>Opens an association to a member.</summary>
    /// <returns>Null if there is no connection or too many associations are open.</returns>
    public MeshAssociation? Begin(MemberName called)
    {
        var call = new AssociationId(self, called, Interlocked.Increment(ref _count));
        var association = new MeshAssociation(this, call, isCaller: true, MeshTransport.Protocol);
        if (!Open(call, association))
        {
            return null;
        }

        if (Send(call, 0, default))
        {
            return association;
        }

        Forget(call);
        return null;
    }

    /// <summary>Sends a numbered payload to the other end of an association.</summary>
    public bool Send(AssociationId call, long number, ReadOnlyMemory<byte> bytes) =>
        send(
            (call.Caller == self ? call.Called : call.Caller).Daemon, new EngineMessage.AkkaFrame(call, number, bytes));

    /// <summary>Handles a received association message. A message for an unknown association is answered with a close,
    /// so that the sender closes it too.</summary>
    public void Receive(LinkMember from, EngineMessage.AkkaFrame frame)
    {
        var call = frame.Call;
        var isCalled = call.Called == self && call.Caller.Daemon == from;
        if (!isCalled && (call.Caller != self || call.Called.Daemon != from))
        {
            Refuse(call, frame.Number, from);
            return;
        }

        if (isCalled && frame.Number == 0 && _listener is { } listener)
        {
            var begun = new MeshAssociation(this, call, isCaller: false, MeshTransport.Protocol);
            if (Open(call, begun))
            {
                listener.Notify(new InboundAssociation(begun));
            }
            else
            {
                Refuse(call, frame.Number, from);
            }

            return;
        }

        MeshAssociation? association;
        lock (_gate)
        {
            association = _open.GetValueOrDefault(call);
        }

        if (association is null)
        {
            Refuse(call, frame.Number, from);
        }
        else if (frame.Number < 0)
        {
            Forget(call)?.NotifyClosed();
        }
        else if (!association.Receive(frame.Number, frame.Bytes))
        {
            End(call);
        }
    }

    /// <summary>Closes an association at both ends.</summary>
    public void End(AssociationId call)
    {
        if (Forget(call) is { } association)
        {
            Send(call, -1, default);
            association.NotifyClosed();
        }
    }

    /// <summary>Closes all associations with the given daemon, or with every daemon if it is null.</summary>
    public void EndAll(LinkMember? daemon)
    {
        List<AssociationId> calls;
        lock (_gate)
        {
            calls = [.. _open.Keys.Where(call =>
                daemon is null || call.Caller.Daemon == daemon || call.Called.Daemon == daemon)];
        }

        calls.ForEach(End);
    }

    private bool Open(AssociationId call, MeshAssociation association)
    {
        lock (_gate)
        {
            return _open.Count < MaxAssociations && _open.TryAdd(call, association);
        }
    }

    private MeshAssociation? Forget(AssociationId call)
    {
        lock (_gate)
        {
            _open.Remove(call, out var association);
            return association;
        }
    }

    private void Refuse(AssociationId call, long number, LinkMember from)
    {
        if (number >= 0)
        {
            send(from, new EngineMessage.AkkaFrame(call, -1, default));
        }
    }
}
