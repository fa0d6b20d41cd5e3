using Akka.Actor;

namespace Ha.Actors.Runtime;

/// <summary>An actor reference that runs a callback synchronously on the sender's thread. It passes events to code
/// outside the actor system, which sees each event before any actor that is notified later.</summary>
/// <param name="system">The actor system of the senders.</param>
/// <param name="callback">Handles a message. It must return quickly and must not throw.</param>
public sealed class CallbackRef(ActorSystem system, Action<object> callback) : MinimalActorRef
{
    /// <inheritdoc/>
    public override ActorPath Path { get; } = ((ExtendedActorSystem)system).Provider.TempPath();

    /// <inheritdoc/>
    public override IActorRefProvider Provider => ((ExtendedActorSystem)system).Provider;

    /// <inheritdoc/>
    protected override void TellInternal(object message, IActorRef sender) => callback(message);
}
