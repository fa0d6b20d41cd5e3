using Akka.Actor.Setup;
using Akka.Remote.Transport;
using Ha.Actors.Messaging;
using Ha.Engine.Views;

namespace Ha.Engine.Membership;

/// <summary>The calls of one start of a program's membership. Akka's transport finds them in the setup of its system.
/// </summary>
/// <param name="self">What the program is called in this start.</param>
/// <param name="send">Says something to another node; false when there is no way to it.</param>
internal sealed class MeshCalls(MemberName self, Func<LinkMember, EngineMessage, bool> send) : Setup
{
    /// <summary>Akka has one or two with each member.</summary>
    private const int MostCalls = 8 * NodeList.MostNodes;

    private readonly Lock _gate = new();
    private readonly Dictionary<Call, MeshAssociation> _open = [];
    private IAssociationEventListener? _listener;
    private long _count;

    public MemberName Self => self;

    /// <summary>Who is told of calls; nobody is called before.</summary>
    public void Listen(IAssociationEventListener listener) => _listener = listener;

    /// <summary>Calls a member.</summary>
    /// <returns>Null when there is no way to it.</returns>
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

    /// <summary>Says something in a call.</summary>
    public bool Send(Call call, long number, ReadOnlyMemory<byte> bytes) =>
        send((call.Caller == self ? call.Called : call.Caller).Program, new EngineMessage.Carried(call, number, bytes));

    /// <summary>Something came. What is of no call that is known here ends it on the other side, too.</summary>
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

    /// <summary>Ends a call, on both sides.</summary>
    public void End(Call call)
    {
        if (Forget(call) is { } association)
        {
            Send(call, -1, default);
            association.Over();
        }
    }

    /// <summary>Ends the calls with a program that is gone; all of them where none is given.</summary>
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
