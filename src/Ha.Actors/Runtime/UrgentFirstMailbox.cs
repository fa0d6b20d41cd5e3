using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace Ha.Actors.Runtime;

/// <summary>Marks a message that an actor processes before all non-urgent messages.</summary>
public interface IUrgent;

/// <summary>The mailbox of every actor. It delivers urgent messages first and never blocks a sender. Its capacity
/// covers the largest burst from a large cluster, so an overflow is a bug and kills the actor.</summary>
/// <param name="settings">The actor system's settings.</param>
/// <param name="config">The mailbox's configuration section. <c>mailbox-capacity</c> applies to each of the two
/// queues.</param>
public sealed class UrgentFirstMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<UrgentFirstQueue>
{
    private readonly int _capacity = config.GetInt("mailbox-capacity");

    /// <inheritdoc/>
    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new UrgentFirstQueue(_capacity);
}

/// <summary>Two FIFO queues, one for urgent messages and one for the rest. The queue declares itself unbounded because
/// Akka's system actors require that; it is true in the sense that a sender never blocks.</summary>
/// <param name="capacity">The maximum number of messages in each queue.</param>
public sealed class UrgentFirstQueue(int capacity) : IMessageQueue, IUnboundedMessageQueueSemantics
{
    private readonly ConcurrentQueue<Envelope> _urgent = new();
    private readonly ConcurrentQueue<Envelope> _others = new();
    private int _isFull;

    /// <inheritdoc/>
    public bool HasMessages => !_urgent.IsEmpty || !_others.IsEmpty;

    /// <inheritdoc/>
    public int Count => _urgent.Count + _others.Count;

    /// <inheritdoc/>
    public void Enqueue(IActorRef receiver, Envelope envelope)
    {
        var lane = envelope.Message is IUrgent ? _urgent : _others;
        if (lane.Count < capacity)
        {
            lane.Enqueue(envelope);
        }
        else if (Interlocked.Exchange(ref _isFull, 1) == 0)
        {
            _urgent.Enqueue(new Envelope(Kill.Instance, ActorRefs.NoSender));
        }
    }

    /// <inheritdoc/>
    public bool TryDequeue(out Envelope envelope) =>
        _urgent.TryDequeue(out envelope) || _others.TryDequeue(out envelope);

    /// <inheritdoc/>
    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        while (TryDequeue(out var envelope))
        {
            deadletters.Enqueue(owner, envelope);
        }
    }
}
