using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace Ha.Actors.Runtime;

/// <summary>A message that is read before all others.</summary>
public interface IUrgent;

/// <summary>The mailbox of every actor: urgent messages first, and room for a burst of everything that a large cluster
/// says at once. More is a bug, and ends the actor. Whoever sends never waits.</summary>
/// <param name="settings">Of the actor system.</param>
/// <param name="config">The mailbox's own section: <c>mailbox-capacity</c>, for each of the two lanes.</param>
public sealed class UrgentFirstMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<UrgentFirstQueue>
{
    private readonly int _capacity = config.GetInt("mailbox-capacity");

    /// <inheritdoc/>
    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new UrgentFirstQueue(_capacity);
}

/// <summary>Two lanes, each in the order of arrival. Akka's own actors take only what it calls unbounded: nobody waits
/// until there is room.</summary>
/// <param name="capacity">Messages in each.</param>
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
