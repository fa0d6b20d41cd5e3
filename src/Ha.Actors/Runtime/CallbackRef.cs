using Akka.Actor;

namespace Ha.Actors.Runtime;

/// <summary>Calls a function in the turn of whoever tells it something: for the edges, where no actor wants to know.
/// What is told this way is known there before any actor acts on it.</summary>
/// <param name="system">Whose actors tell.</param>
/// <param name="callback">Must be quick, and throw nothing.</param>
public sealed class CallbackRef(ActorSystem system, Action<object> callback) : MinimalActorRef
{
    /// <inheritdoc/>
    public override ActorPath Path { get; } = ((ExtendedActorSystem)system).Provider.TempPath();

    /// <inheritdoc/>
    public override IActorRefProvider Provider => ((ExtendedActorSystem)system).Provider;

    /// <inheritdoc/>
    protected override void TellInternal(object message, IActorRef sender) => callback(message);
}
