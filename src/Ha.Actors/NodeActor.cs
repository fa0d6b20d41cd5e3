using Akka.Actor;
using Ha.Actors.Checks;
using Ha.Actors.Coordination;
using Ha.Actors.Execution;
using Ha.Actors.Fencing;
using Ha.Actors.Fencing.Fencer;
using Ha.Actors.Membership;
using Ha.Actors.Messaging;
using Ha.Actors.Readiness;
using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.Actors.WitnessStore;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Network;
using Ha.Resources.Readiness;

namespace Ha.Actors;

/// <summary>The external dependencies of a node's actors: real implementations on a host, fakes in a
/// simulation.</summary>
public sealed record NodePorts(
    ReplicaConfig Config, IClusterLink Link, ILogStore Store, IResourceAgents Agents, IFenceAgents FenceAgents)
{
    /// <summary>Returns false if all network interfaces that the engine uses are down. Does not block.</summary>
    public Func<bool> HasCarrier { get; init; } = static () => true;

    /// <summary>Receives each <see cref="ReplicaEvent"/> before the node's actors do.</summary>
    public required IActorRef Watcher { get; init; }

    /// <summary>The source of the random delays of fence devices.</summary>
    public required Random Random { get; init; }

    /// <summary>Called when an actor fails. The daemon must then exit immediately; fencing makes that safe.</summary>
    public required Action<string> Fail { get; init; }

    /// <summary>The engine's node list, if it follows the committed member list; null for corosync.</summary>
    public IEngineMembers? Members { get; init; } = Link as IEngineMembers;

    /// <summary>The keys that sign and verify the log; null for corosync.</summary>
    public IMemberKeys? Keys { get; init; } = Link as IMemberKeys;

    /// <summary>The machine and its boot; null if they are unknown, so that no copy of this host is detected.</summary>
    public LocalHost? Host { get; init; } = Link.Host;

    /// <summary>True to keep a record of the machine that each node is.</summary>
    public bool RecordsHosts { get; init; } = Link.Host is not null;

    /// <summary>True if an earlier daemon may have left resources running since the host booted.</summary>
    public bool InheritsResources { get; init; }

    /// <summary>What this daemon and the next one know about the node's last epoch.</summary>
    public EpochMark Mark { get; init; } = new(null, static _ => { });

    /// <summary>The reboot of a peer that this daemon or the next one must finish.</summary>
    public RebootMark Reboot { get; init; } = new(null, static _ => { });

    /// <summary>The definitions that this host's resources run with, including those of an earlier daemon.</summary>
    public StartedDefinitions Started { get; init; } = new();

    /// <summary>The watchdog that resets the host, or null if there is none.</summary>
    public NodeWatchdog? Watchdog { get; init; }

    /// <summary>Returns why these <c>fence_sbd</c> devices could not reset this host, or an empty string.</summary>
    public Func<ValueList<Primitive>, Task<string>> SbdProblem { get; init; } = static _ => Task.FromResult("");

    /// <summary>Runs checks and observes readiness; null to do neither.</summary>
    public IServiceProbes? Probes { get; init; }

    /// <summary>Pings third parties and watches a service's clients; null to do neither.</summary>
    public IHostNetwork? Network { get; init; }

    /// <summary>Reaches the witness store; null if the cluster can have none.</summary>
    public IObjectStore? Objects { get; init; }

    /// <summary>Returns true if probes use the compact log entries.</summary>
    public Func<Cib, bool> MayBatchProbes { get; init; } = static _ => false;

    /// <summary>The number of processor cores that the daemon may use.</summary>
    public int Cores { get; init; } = 8;

    /// <summary>What the node publishes in addition to its grace time and the state of sbd.</summary>
    public IReadOnlyList<ReportSource> Reports { get; init; } = [];

    /// <summary>Returns true while the daemon is about to deliver alerts. A node that is shutting down waits for the
    /// delivery, because the next coordinator would send the alerts again. The wait is short, even if a recipient does
    /// not respond.</summary>
    public Func<bool> IsSendingAlerts { get; init; } = static () => false;

    /// <summary>Cancels running operations when a simulated daemon ends. On a real host, running operations outlive the
    /// daemon.</summary>
    public CancellationToken End { get; init; }
}

/// <summary>The root actor of a node. It creates the other actors in the order of the data flow and forwards external
/// requests to them. If one of them fails, the whole daemon exits.</summary>
public sealed class NodeActor : UntypedActor
{
    private readonly NodePorts _ports;
    private readonly IActorRef _replica;
    private readonly IActorRef _executor;
    private readonly IActorRef _reports;
    private readonly IActorRef? _watchdog;
    private readonly IActorRef? _checks;
    private readonly IActorRef? _readiness;

    /// <summary>Creates and starts all of the node's actors.</summary>
    public NodeActor(NodePorts ports)
    {
        _ports = ports;

        // Use locals in the Props expressions below. Akka reads captured locals directly, but would compile the
        // expression each time if a parameter were captured too.
        var (actorPorts, incarnation) = (ports, ports.Config.Incarnation);
        var replica = Context.ActorOf(Props.Create(() => new ReplicaActor(actorPorts)), "replica");
        replica.Tell(new ReplicaMessage.Subscribe(), ports.Watcher);
        var (usesMemberList, mayBatch) = (ports.Members is not null, ports.MayBatchProbes);
        Context.ActorOf(
            Props.Create(() => new CoordinatorActor(replica, incarnation, usesMemberList, mayBatch)), "coordinator");
        var executor = Context.ActorOf(Props.Create(() => new ExecutorActor(replica, actorPorts)), "executor");
        var power = Context.ActorOf(Props.Create(() => new PowerStatusActor(replica, actorPorts)), "power");
        Context.ActorOf(Props.Create(() => new FencerActor(replica, executor, power, actorPorts)), "fencer");
        ReportSource[] sources =
        [
            .. ports.Reports, HostSources.Grace, HostSources.Sbd(ports.SbdProblem), DoubleRunRules.Source(),
            .. NetworkSources(ports),
        ];
        _reports = Context.ActorOf(Props.Create(() => new ReportActor(replica, incarnation, sources)), "reports");
        if (ports.Watchdog is { } watchdog)
        {
            _watchdog = Context.ActorOf(
                Props.Create(() => new WatchdogActor(replica, actorPorts, watchdog)), "watchdog");
        }

        Context.ActorOf(Props.Create(() => new UnfencingActor(replica, actorPorts)), "unfencing");
        if (ports.Members is { } members)
        {
            Context.ActorOf(Props.Create(() => new MembershipActor(replica, members, incarnation)), "membership");
        }

        if (ports.Objects is not null)
        {
            Context.ActorOf(Props.Create(() => new StoreActor(replica, actorPorts)), "store");
        }

        if (ports.RecordsHosts)
        {
            Context.ActorOf(Props.Create(() => new HostRecordActor(replica, incarnation)), "hosts");
        }

        if (ports.Probes is not null)
        {
            _checks = Context.ActorOf(Props.Create(() => new CheckActor(replica, executor, actorPorts)), "checks");
            Context.ActorOf(Props.Create(() => new RemoteCheckActor(replica, actorPorts)), "remote-checks");
            _readiness = Context.ActorOf(
                Props.Create(() => new ReadinessActor(replica, executor, actorPorts)), "readiness");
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
            case ExecutorMessage.Leave { KeepsResources: false }:
                // An administrator may confirm a stopped node as off.
                _ports.Mark.Close();
                _executor.Forward(message);
                break;
            case ExecutorMessage:
                _executor.Forward(message);
                break;
            case UnconfirmedResult:
                _checks?.Forward(message);
                break;
            case ObserveNow:
                _readiness?.Forward(message);
                break;
            case ReportsChanged:
                _reports.Forward(message);
                break;
            case ExecutorIdle:
                _watchdog?.Forward(message);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static IEnumerable<ReportSource> NetworkSources(NodePorts ports) => ports switch
    {
        { Network: { } network, Probes: { } probes } =>
        [
            ThirdParties.Source(network, !ports.Link.IsCorosync), HolderSource.Of(network, probes),
            HolderSource.OfClaims(network), PeerAddresses.Source(network),
        ],
        { Network: { } network } =>
            [ThirdParties.Source(network, !ports.Link.IsCorosync), PeerAddresses.Source(network)],
        _ => [],
    };

    // Never restart an actor: after a bug, the state of the others may be wrong too. The whole daemon exits instead.
    /// <inheritdoc/>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(fault =>
    {
        _ports.Fail($"its internal component '{Sender.Path.Name}' failed: {fault.Message}");
        return Directive.Stop;
    });
}
