using Akka.Actor;
using Ha.Actors.Coordination;
using Ha.Actors.Execution;
using Ha.Actors.Fencing;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Resources.Agents;

namespace Ha.Actors;

/// <summary>What a node's actors work with: real on a host, the world's in a simulation.</summary>
public sealed record NodeHands(
    ReplicaConfig Config, IClusterLink Link, ILogStore Store, IResourceAgents Agents, IFenceAgents FenceAgents)
{
    /// <summary>Told of each <see cref="ReplicaEvent"/>, before the actors are.</summary>
    public required IActorRef Watcher { get; init; }

    /// <summary>Draws the delays of fencing devices.</summary>
    public required Random Random { get; init; }

    /// <summary>Called when an actor failed: the program is to end at once, which fencing makes safe.</summary>
    public required Action<string> Fail { get; init; }

    /// <summary>What restarts the host; null for nothing.</summary>
    public NodeWatchdog? Watchdog { get; init; }

    /// <summary>True while the program is about to tell people of what happened: a node that leaves waits for it, since
    /// others would tell it again. Soon false, whatever the receivers do.</summary>
    public Func<bool> IsTelling { get; init; } = static () => false;

    /// <summary>Cancelled where what is under way ends with the program. On a host it goes on.</summary>
    public CancellationToken End { get; init; }
}

/// <summary>Builds the actors of a node in the order of the flow: read it to see who tells whom. It passes on what the
/// outside wants of them, and none outlives the failure of another.</summary>
public sealed class NodeActor : UntypedActor
{
    private readonly NodeHands _hands;
    private readonly IActorRef _replica;
    private readonly IActorRef _executor;

    /// <summary>All begin at once.</summary>
    public NodeActor(NodeHands hands)
    {
        _hands = hands;

        // Akka reads locals out of the expressions below. For a parameter beside them it would compile code each time.
        var (given, incarnation) = (hands, hands.Config.Incarnation);
        var replica = Context.ActorOf(Props.Create(() => new ReplicaActor(given)), "replica");
        replica.Tell(new ReplicaMessage.Subscribe(), hands.Watcher);
        Context.ActorOf(Props.Create(() => new CoordinatorActor(replica, incarnation)), "coordinator");
        var executor = Context.ActorOf(Props.Create(() => new ExecutorActor(replica, given)), "executor");
        Context.ActorOf(Props.Create(() => new FencerActor(replica, executor, given)), "fencer");
        if (hands.Watchdog is { } watchdog)
        {
            Context.ActorOf(Props.Create(() => new WatchdogActor(replica, given, watchdog)), "watchdog");
        }

        (_replica, _executor) = (replica, executor);
    }

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaMessage:
                _replica.Forward(message);
                break;
            case ExecutorMessage:
                _executor.Forward(message);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    // Their state may be wrong after a bug: nothing is started anew but the program.
    /// <inheritdoc/>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(fault =>
    {
        _hands.Fail($"{Sender.Path.Name} failed: {fault.Message}");
        return Directive.Stop;
    });
}
