using Akka.Actor.Setup;
using Akka.Remote.Transport;
using Ha.Actors.Messaging;
using Ha.Engine.Views;

namespace Ha.Engine.Membership;

/// <summary>The open Akka associations of one membership actor system. <see cref="MeshTransport"/> gets this object
/// from the system's setup.</summary>
/// <param name="self">The member name of that actor system.</param>
/// <param name="send">Sends a message to a peer. Returns false if there is no connection.</param>
internal sealed class MeshCalls(MemberName self, Func<LinkMember, EngineMessage, bool> send) : Setup
{
    /// <summary>The maximum number of open associations. Akka normally has one or two with each member.</summary>
    private const int MostCalls = 8 * NodeList.MostNodes;

    private readonly Lock _gate = new();
    private readonly Dictionary<Call, MeshAssociation> _open = [];
    private IAssociationEventListener? _listener;
    private long _count;

    public MemberName Self => self;

    /// <summary>Sets the listener for inbound associations. Until then, they are refused.</summary>
    public void Listen(IAssociationEventListener listener) => _listener = listener;

    /// <summary>Opens an association to a member.</summary>
    /// <returns>Null if there is no connection or too many associations are open.</returns>
    public MeshAssociation? Begin(MemberName called)
    {
        var call = new Call(self, called, Interlocked.Increment(ref _count));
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
    public bool Send(Call call, long number, ReadOnlyMemory<byte> bytes) =>
        send((call.Caller == self ? call.Called : call.Caller).Program, new EngineMessage.Carried(call, number, bytes));

    /// <summary>Handles a received association message. A message for an unknown association is answered with a close,
    /// so that the sender closes it too.</summary>
    public void Take(LinkMember from, EngineMessage.Carried carried)
    {
        var call = carried.Call;
        var isCalled = call.Called == self && call.Caller.Program == from;
        if (!isCalled && (call.Caller != self || call.Called.Program != from))
        {
            Refuse(call, carried.Number, from);
            return;
        }

        if (isCalled && carried.Number == 0 && _listener is { } listener)
        {
            var begun = new MeshAssociation(this, call, isCaller: false, MeshTransport.Protocol);
            if (Open(call, begun))
            {
                listener.Notify(new InboundAssociation(begun));
            }
            else
            {
                Refuse(call, carried.Number, from);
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
            Refuse(call, carried.Number, from);
        }
        else if (carried.Number < 0)
        {
            Forget(call)?.Over();
        }
        else if (!association.Take(carried.Number, carried.Bytes))
        {
            End(call);
        }
    }

    /// <summary>Closes an association at both ends.</summary>
    public void End(Call call)
    {
        if (Forget(call) is { } association)
        {
            Send(call, -1, default);
            association.Over();
        }
    }

    /// <summary>Closes all associations with the given daemon, or with every daemon if it is null.</summary>
    public void EndAll(LinkMember? program)
    {
        List<Call> calls;
        lock (_gate)
        {
            calls = [.. _open.Keys.Where(call =>
                program is null || call.Caller.Program == program || call.Called.Program == program)];
        }

        calls.ForEach(End);
    }

    private bool Open(Call call, MeshAssociation association)
    {
        lock (_gate)
        {
            return _open.Count < MostCalls && _open.TryAdd(call, association);
        }
    }

    private MeshAssociation? Forget(Call call)
    {
        lock (_gate)
        {
            _open.Remove(call, out var association);
            return association;
        }
    }

    private void Refuse(Call call, long number, LinkMember from)
    {
        if (number >= 0)
        {
            send(from, new EngineMessage.Carried(call, -1, default));
        }
    }
}
