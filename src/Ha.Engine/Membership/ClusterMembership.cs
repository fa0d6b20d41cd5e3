using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Actor.Setup;
using Akka.Configuration;
using Ha.Actors.Messaging;
using Ha.Engine.Views;
using Ha.InformationBase.Model;

namespace Ha.Engine.Membership;

/// <summary>This program's membership in Akka.Cluster, in an actor system of its own, which starts anew when it has to
/// join another cluster.</summary>
internal sealed class ClusterMembership : IMemberEvents, IAsyncDisposable
{
    /// <summary>The name of all actor systems that are members.</summary>
    public const string SystemName = "ha";

    private const string Refusing = "Ha.Actors.Runtime.RefusingSerializer, Ha.Actors";

    // Who is lost is told by greetings, so Akka's own signs of life can be few. It downs nobody by itself, and no call
    // of anybody reaches other actors than those of the cluster.
    private static readonly Config s_config = ConfigurationFactory.ParseString(
        $$"""
        akka {
          loggers = []
          loglevel = OFF
          stdout-loglevel = OFF
          log-dead-letters = off
          scheduler.implementation = "Ha.Actors.Runtime.ClockScheduler, Ha.Actors"
          coordinated-shutdown { run-by-clr-shutdown-hook = off, run-by-actor-system-terminate = off, exit-clr = off }
          actor {
            provider = cluster
            serializers {
              json = "{{Refusing}}", proto = "{{Refusing}}", daemon-create = "{{Refusing}}"
              primitive = "{{Refusing}}", reliable-delivery = "{{Refusing}}"
            }
          }
          remote {
            enabled-transports = ["akka.remote.mesh"]
            mesh { transport-class = "Ha.Engine.Membership.MeshTransport, Ha.Engine", applied-adapters = [] }
            retry-gate-closed-for = 100ms
            use-passive-connections = off
            log-remote-lifecycle-events = off
            system-message-ack-piggyback-timeout = 4s
            resend-interval = 4s
            watch-failure-detector { heartbeat-interval = 10s, unreachable-nodes-reaper-interval = 10s }
            transport-failure-detector { heartbeat-interval = 4s, acceptable-heartbeat-pause = 16s }
            untrusted-mode = on
            trusted-selection-paths = ["/system/cluster/core/daemon", "/system/cluster/heartbeatReceiver"]
          }
          cluster {
            downing-provider-class = ""
            run-coordinated-shutdown-when-down = off
            allow-weakly-up-members = 500ms
            retry-unsuccessful-join-after = 1s
            periodic-tasks-initial-delay = 100ms
            gossip-interval = 1s
            leader-actions-interval = 1s
            unreachable-nodes-reaper-interval = 2s
            log-info = off
            failure-detector {
              implementation-class = "Akka.Remote.DeadlineFailureDetector, Akka.Remote"
              heartbeat-interval = 2s, acceptable-heartbeat-pause = 8s
            }
          }
        }
        """);

    private readonly Lock _gate = new();
    private readonly LinkMember _self;
    private readonly Func<LinkMember?, EngineMessage, bool> _send;
    private readonly Action<ValueList<LinkMember>> _onMembers;
    private ValueList<uint> _nodes;
    private Task<Started?> _started = Task.FromResult<Started?>(null);
    private uint _starts;
    private bool _isStopping;

    /// <summary>Begins to join.</summary>
    /// <param name="self">This program.</param>
    /// <param name="nodes">The nodes of the cluster.</param>
    /// <param name="send">Says something to a program, or to all; false when there is no way.</param>
    /// <param name="onMembers">Told the members, this program among them.</param>
    public ClusterMembership(
        LinkMember self, ValueList<uint> nodes, Func<LinkMember?, EngineMessage, bool> send,
        Action<ValueList<LinkMember>> onMembers)
    {
        _self = self;
        _nodes = nodes;
        _send = send;
        _onMembers = onMembers;
        BeginAnew();
    }

    /// <inheritdoc/>
    public void BeginAnew()
    {
        lock (_gate)
        {
            _started = Next(_started, _isStopping ? null : new MemberName(_self, ++_starts));
        }
    }

    /// <summary>Something came for the membership.</summary>
    public void Take(LinkMember from, EngineMessage message)
    {
        if (Current is not { } started)
        {
            return;
        }

        switch (message)
        {
            case EngineMessage.Carried carried:
                started.Calls.Take(from, carried);
                break;
            case EngineMessage.Belongs { Belonging: var belonging } when belonging.Name.Program == from:
                started.Actor.Tell(new MemberMessage.Heard(belonging));
                break;
        }
    }

    /// <summary>A program is gone.</summary>
    public void End(LinkMember program)
    {
        Current?.Calls.EndAll(program);
        Current?.Actor.Tell(new MemberMessage.Ended(program));
    }

    /// <summary>The nodes are others now.</summary>
    public void Know(ValueList<uint> nodes)
    {
        _nodes = nodes;
        Current?.Actor.Tell(new MemberMessage.Nodes(nodes));
    }

    /// <inheritdoc/>
    public void OnMembers(ValueList<LinkMember> members) => _onMembers(members);

    /// <inheritdoc/>
    public void Say(Belonging belonging) => _send(null, new EngineMessage.Belongs(belonging));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isStopping = true;
        }

        BeginAnew();
        await _started.ConfigureAwait(false);
    }

    private Started? Current => _started is { IsCompletedSuccessfully: true, Result: { } started } ? started : null;

    // One after the other: an actor system takes a moment to end, and to begin.
    private async Task<Started?> Next(Task<Started?> before, MemberName? name)
    {
        await Task.Yield();
        if (await before.ConfigureAwait(false) is { } ended)
        {
            await ended.System.Terminate().ConfigureAwait(false);
        }

        if (name is not { } self)
        {
            return null;
        }

        var calls = new MeshCalls(self, (to, message) => _send(to, message));
        // What ActorSystem.Create does, but for its look into an App.config that is never there: the reader of XML that
        // it takes for that stays in memory.
        var system = new ActorSystemImpl(
            SystemName, s_config, ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(s_config), calls));
        system.Start();
        var (nodes, events) = (_nodes, (IMemberEvents)this);
        return new Started(
            system, calls, system.ActorOf(Props.Create(() => new MemberActor(self, nodes, events)), "members"));
    }

    private sealed record Started(ActorSystem System, MeshCalls Calls, IActorRef Actor);
}
