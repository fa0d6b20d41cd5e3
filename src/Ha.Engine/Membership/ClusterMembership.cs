using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Actor.Setup;
using Akka.Configuration;
using Ha.Actors.Messaging;
using Ha.Engine.Views;
using Ha.InformationBase.Model;

namespace Ha.Engine.Membership;

/// <summary>This daemon's membership in Akka.Cluster. It runs in a separate actor system, which is restarted when the
/// daemon must join a different Akka cluster.</summary>
internal sealed class ClusterMembership : IMemberEvents, IAsyncDisposable
{
    /// <summary>The actor system name, which all members share.</summary>
    public const string SystemName = "ha";

    private const string Refusing = "Ha.Actors.Runtime.RefusingSerializer, Ha.Actors";

    // The engine's own heartbeats detect failures, so Akka's heartbeats can be infrequent. Automatic downing is off,
    // and untrusted mode lets remote messages reach only Akka's cluster actors.
    private static readonly Config s_config = ConfigurationFactory.ParseString(
        $$"""
        akka {
          loggers = []
          loglevel = OFF
          stdout-loglevel = OFF
          log-dead-letters = off
          scheduler.implementation = "Ha.Actors.Runtime.ClockScheduler, Ha.Actors"
          scheduler.align-repeats = on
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
            transport-failure-detector { heartbeat-interval = 8s, acceptable-heartbeat-pause = 16s }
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
              heartbeat-interval = 4s, acceptable-heartbeat-pause = 8s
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

    /// <summary>Starts joining the cluster.</summary>
    /// <param name="self">This daemon.</param>
    /// <param name="nodes">The IDs of the configured nodes.</param>
    /// <param name="send">Sends a message to one daemon, or to all if the destination is null. Returns false if there
    /// is no connection.</param>
    /// <param name="onMembers">Receives the member list, including this daemon, whenever it changes.</param>
    public ClusterMembership(
        LinkMember self, ValueList<uint> nodes, Func<LinkMember?, EngineMessage, bool> send,
        Action<ValueList<LinkMember>> onMembers)
    {
        _self = self;
        _nodes = nodes;
        _send = send;
        _onMembers = onMembers;
        Restart();
    }

    /// <inheritdoc/>
    public void Restart()
    {
        lock (_gate)
        {
            _started = Next(_started, _isStopping ? null : new MemberName(_self, ++_starts));
        }
    }

    /// <summary>Handles a membership message from a peer.</summary>
    public void OnMessage(LinkMember from, EngineMessage message)
    {
        if (Current is not { } started)
        {
            return;
        }

        switch (message)
        {
            case EngineMessage.AkkaFrame frame:
                started.Calls.Receive(from, frame);
                break;
            case EngineMessage.JoinAnnouncement { Status: var status } when status.Name.Daemon == from:
                started.Actor.Tell(new MemberMessage.StatusReceived(status));
                break;
        }
    }

    /// <summary>Closes the associations with a daemon that has exited.</summary>
    public void OnPeerExited(LinkMember daemon) => Current?.Calls.EndAll(daemon);

    /// <summary>Forgets a daemon's join status, which each new connection sends again. If the daemon restarted behind a
    /// broken link, the old status would make its successor count as stale, and this node would keep downing
    /// it.</summary>
    public void OnPeerDisconnected(LinkMember daemon) => Current?.Actor.Tell(new MemberMessage.Ended(daemon));

    /// <summary>Updates the IDs of the configured nodes.</summary>
    public void SetNodes(ValueList<uint> nodes)
    {
        _nodes = nodes;
        Current?.Actor.Tell(new MemberMessage.Nodes(nodes));
    }

    /// <inheritdoc/>
    public void OnMembers(ValueList<LinkMember> members) => _onMembers(members);

    /// <inheritdoc/>
    public void Announce(JoinStatus status) => _send(null, new EngineMessage.JoinAnnouncement(status));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isStopping = true;
        }

        Restart();
        await _started;
    }

    private Started? Current => _started is { IsCompletedSuccessfully: true, Result: { } started } ? started : null;

    // Akka's timeouts expire on a starved node, and the reconnects and gossip that follow add to the load. The engine
    // needs none of them to detect a failure, so they grow with the square of a large cluster's size.
    private static Config ConfigFor(int nodes)
    {
        var factor = EngineTiming.SizeFactor(nodes);
        string Scaled(double seconds, double power) =>
            FormattableString.Invariant($"{seconds * Math.Pow(factor, power) * 1000:0}ms");

        return factor == 1 ? s_config : ConfigurationFactory.ParseString(
            $$"""
            akka.remote {
              handshake-timeout = {{Scaled(15, 2)}}
              transport-failure-detector {
                heartbeat-interval = {{Scaled(8, 1)}}, acceptable-heartbeat-pause = {{Scaled(16, 2)}}
              }
            }
            akka.cluster {
              retry-unsuccessful-join-after = {{Scaled(1, 2)}}
              gossip-interval = {{Scaled(1, 0.5)}}
              gossip-time-to-live = {{Scaled(2, 2)}}
              failure-detector {
                heartbeat-interval = {{Scaled(4, 1)}}, acceptable-heartbeat-pause = {{Scaled(8, 2)}}
                expected-response-after = {{Scaled(1, 2)}}, monitored-by-nr-of-members = 3
              }
            }
            """).WithFallback(s_config);
    }

    // Terminates the previous actor system and then starts a new one, unless the name is null. Restarts are chained,
    // because both steps take time.
    private async Task<Started?> Next(Task<Started?> before, MemberName? name)
    {
        await Task.Yield();
        if (await before is { } ended)
        {
            await ended.System.Terminate();
        }

        if (name is not { } self)
        {
            return null;
        }

        var calls = new AssociationTable(self, (to, message) => _send(to, message));
        // Equivalent to ActorSystem.Create, but skips the App.config lookup, which would load an XML reader that stays
        // in memory.
        var config = ConfigFor(_nodes.Count);
        var system = new ActorSystemImpl(
            SystemName, config, ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), calls));
        system.Start();
        var (nodes, events) = (_nodes, (IMemberEvents)this);
        return new Started(
            system, calls, system.ActorOf(Props.Create(() => new MemberActor(self, nodes, events)), "members"));
    }

    private sealed record Started(ActorSystem System, AssociationTable Calls, IActorRef Actor);
}
