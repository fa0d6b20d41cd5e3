using Akka.Actor;
using Akka.Event;
using Ha.Actors;
using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Simulation.Daemons;
using Ha.Simulation.Engine;
using Ha.Simulation.Fakes;
using Ha.Simulation.Invariants;

namespace Ha.Simulation.Tests.Runs;

/// <summary>A copy of a host that boots beside it with the same name, log and address, like a restored virtual machine.
/// No fence device controls it. The address reaches only one of the two at a time.</summary>
internal sealed class SimulatedCopy : IAgentChecker, IFenceAgents, IDisposable
{
    private readonly SimulatedCluster _cluster;
    private readonly SimulatedHost _original;
    private readonly SimulatedDisk _disk;
    private readonly HostIdentity _identity;
    private readonly TimeSpan _bootedAt;
    private readonly List<SimulatedDaemon> _daemons = [];
    private SimulatedLink? _link;

    /// <summary>Copies the host's disk and boots the copy, without a daemon yet.</summary>
    public SimulatedCopy(SimulatedCluster cluster, string name, SimulatedHardware hardware)
    {
        (_cluster, _original, _bootedAt) = (cluster, cluster[name], cluster.Scheduler.Now);
        Truth = new SimulatedHostTruth($"copy of {name}");
        Truth.PowerOn();
        _identity = HostIdentity.Of(Truth.Name, hardware.Uuid, hardware.Cards);
        _disk = new SimulatedDisk(cluster.Scheduler, cluster.Streams.Of($"disk {Truth.Name}"), Truth.Name);
        _disk.CopyFrom(_original.Disk);
    }

    /// <summary>What really runs on the copy.</summary>
    public SimulatedHostTruth Truth { get; }

    /// <summary>What its daemon last published.</summary>
    public ReplicaView? View { get; private set; }

    /// <summary>The number of agent calls on the copy.</summary>
    public int AgentCalls { get; private set; }

    /// <summary>Starts or restarts the daemon, which takes the address from the original.</summary>
    public void StartDaemon(bool isConfirmed = false)
    {
        StopDaemon();
        var (daemon, name) = (new SimulatedDaemon(_cluster.Scheduler), _original.Name);
        _daemons.Add(daemon);
        var (incarnation, knobs) = ($"copy-{_daemons.Count}", _cluster.Knobs);
        _cluster.Record(name, "a copy takes its address");
        _cluster.Network.EndEngine(_original.Number, "another host has the address");
        _link = _cluster.Network.Connect(_original.Number, name, 9000 + (uint)_daemons.Count);
        var config = new ReplicaConfig(
            name, incarnation, incarnation, knobs.StatusTimeout, knobs.ColdTimeout,
            daemon.WallClock.ToUnixTimeSeconds());
        var agents = new SimulatedAgents(
            _cluster.Scheduler, Truth, _cluster.Streams.Of($"agents {incarnation}"), () => AgentFaults.None, this,
            _cluster.World);
        daemon.Subscribe<LogEvent>(line => _cluster.Record(name, $"copy: {line.Message}"));
        var ports = new NodePorts(config, _link, _disk, agents, this)
        {
            Watcher = new CallbackRef(daemon.System, one => View = (one as ReplicaEvent.StateChanged)?.View ?? View),
            Random = _cluster.Streams.Of($"devices {incarnation}"),
            Fail = reason => _cluster.Violate($"the daemon on the copy of {name} exited: {reason}"),
            End = daemon.End,
            Started = Truth.Definitions,
            Host = new LocalHost(_identity, () => _cluster.Scheduler.Now - _bootedAt, isConfirmed),
        };
        daemon.System.ActorOf(Props.Create(() => new NodeActor(ports)), name);
        _cluster.Scheduler.After(TimeSpan.FromMilliseconds(100), () => _cluster.Network.StartEngine(_original.Number));
    }

    /// <summary>Lets the address reach the original again.</summary>
    public void ReturnAddress()
    {
        _cluster.Record(_original.Name, "has its address again");
        _cluster.Network.EndEngine(_original.Number, "another host has the address");
        if (_original is { Daemon: not null, Link: { IsOpen: true } link })
        {
            _cluster.Network.Opened(link);
            _cluster.Network.StartEngine(_original.Number);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _daemons.ForEach(daemon => daemon.Dispose());

    void IAgentChecker.AgentBegins(string host, AgentRequest request) => AgentCalls++;

    void IAgentChecker.AgentEnds(string host, AgentRequest request, AgentResult result)
    {
    }

    void IAgentChecker.ResourceStarted(string host, string resource) =>
        _cluster.Record(_original.Name, $"copy: {resource} has started");

    Task<FenceResult> IFenceAgents.Run(FenceRequest request, CancellationToken cancel) =>
        Task.FromResult(new FenceResult(false, "the copy cannot reach the device", "", TimeSpan.Zero));

    private void StopDaemon()
    {
        if (_daemons is [.., var last])
        {
            _disk.Crash();
            _link!.Stop();
            last.Kill();
        }
    }
}
