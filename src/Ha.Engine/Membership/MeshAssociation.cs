using Akka.Remote.Transport;
using Google.Protobuf;

namespace Ha.Engine.Membership;

/// <summary>What goes between two programs for Akka: each call is one of these.</summary>
/// <param name="Caller">Who began it.</param>
/// <param name="Called">Whom it is to.</param>
/// <param name="Count">Counts the calls of the caller.</param>
public readonly record struct Call(MemberName Caller, MemberName Called, long Count);

/// <summary>One side of a call. The connections under it lose messages when they break: the call ends then, and Akka
/// makes another.</summary>
internal sealed class MeshAssociation : AssociationHandle
{
    /// <summary>Akka begins to read at once; so much may come before.</summary>
    private const int MostEarly = 256;

    private readonly Lock _gate = new();
    private readonly Queue<IHandleEvent> _early = new();
    private readonly MeshCalls _calls;
    private readonly Call _call;
    private IHandleEventListener? _reader;
    private long _sent;
    private long _taken;

    public MeshAssociation(MeshCalls calls, Call call, bool isCaller, string protocol)
        : base(
            (isCaller ? call.Caller : call.Called).AddressBy(protocol),
            (isCaller ? call.Called : call.Caller).AddressBy(protocol))
    {
        _calls = calls;
        _call = call;
        ReadHandlerSource.Task.ContinueWith(
            task => Begin(task.Result), CancellationToken.None,
            TaskContinuationOptions.OnlyOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    /// <inheritdoc/>
    public override bool Write(ByteString payload)
    {
        lock (_gate)
        {
            return _calls.Send(_call, ++_sent, payload.Memory);
        }
    }

    /// <inheritdoc/>
    [Obsolete("Akka's own word for it.")]
    public override void Disassociate() => _calls.End(_call);

    /// <summary>Something came.</summary>
    /// <returns>False when something before it is lost.</returns>
    public bool Take(long number, ReadOnlyMemory<byte> bytes)
    {
        lock (_gate)
        {
            if (number != _taken + 1 || _early.Count == MostEarly)
            {
                return false;
            }

            _taken = number;
            Tell(new InboundPayload(UnsafeByteOperations.UnsafeWrap(bytes)));
            return true;
        }
    }

    /// <summary>The call has ended.</summary>
    public void Over()
    {
        lock (_gate)
        {
            Tell(new Disassociated(DisassociateInfo.Unknown));
        }
    }

    private void Begin(IHandleEventListener reader)
    {
        lock (_gate)
        {
            _reader = reader;
            while (_early.TryDequeue(out var happened))
            {
                reader.Notify(happened);
            }
        }
    }

    private void Tell(IHandleEvent happened)
    {
        if (_reader is null)
        {
            _early.Enqueue(happened);
        }
        else
        {
            _reader.Notify(happened);
        }
    }
}
