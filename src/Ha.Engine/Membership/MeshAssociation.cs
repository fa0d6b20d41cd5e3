using Akka.Remote.Transport;
using Google.Protobuf;

namespace Ha.Engine.Membership;

/// <summary>Identifies one Akka association between two daemons.</summary>
/// <param name="Caller">The member that opened the association.</param>
/// <param name="Called">The member that accepted it.</param>
/// <param name="Count">The caller's sequence number for the association.</param>
public readonly record struct AssociationId(MemberName Caller, MemberName Called, long Count);

/// <summary>One end of an Akka association that runs over the engine's TLS connections. Messages can be lost when those
/// connections break. The association then closes, and Akka opens a new one.</summary>
internal sealed class MeshAssociation : AssociationHandle
{
    /// <summary>The maximum number of messages buffered until Akka registers its reader, which it normally does at
    /// once.</summary>
    private const int MaxBuffered = 256;

    private readonly Lock _gate = new();
    private readonly Queue<IHandleEvent> _early = new();
    private readonly AssociationTable _calls;
    private readonly AssociationId _call;
    private IHandleEventListener? _reader;
    private long _sent;
    private long _taken;

    public MeshAssociation(AssociationTable calls, AssociationId call, bool isCaller, string protocol)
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

    /// <summary>Passes a received payload to Akka.</summary>
    /// <returns>False if an earlier payload was lost or the buffer is full.</returns>
    public bool Receive(long number, ReadOnlyMemory<byte> bytes)
    {
        lock (_gate)
        {
            if (number != _taken + 1 || _early.Count == MaxBuffered)
            {
                return false;
            }

            _taken = number;
            Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(bytes)));
            return true;
        }
    }

    /// <summary>Notifies Akka that the association has closed.</summary>
    public void NotifyClosed()
    {
        lock (_gate)
        {
            Notify(new Disassociated(DisassociateInfo.Unknown));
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

    private void Notify(IHandleEvent happened)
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
