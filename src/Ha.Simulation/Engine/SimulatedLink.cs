using Ha.Actors.Messaging;

namespace Ha.Simulation.Engine;

/// <summary>One daemon's connection to the simulated engine on its host.</summary>
public sealed class SimulatedLink : IClusterLink
{
    private readonly ISimulatedNetwork _network;
    private Action<LinkEvent>? _onEvent;

    internal SimulatedLink(ISimulatedNetwork network, LinkMember self, string name)
    {
        _network = network;
        Self = self;
        Name = name;
    }

    /// <summary>This daemon's node ID and process ID, which identify it to the engine.</summary>
    public LinkMember Self { get; }

    /// <summary>The node's name.</summary>
    public string Name { get; }

    /// <inheritdoc/>
    public TimeSpan DetectionTime => _network.Faults.DetectionTime;

    /// <inheritdoc/>
    public bool IsCorosync => _network is SimulatedNetwork;

    internal bool HasSeenAll { get; private set; }

    internal bool IsOpen => _onEvent is not null;

    /// <inheritdoc/>
    public void AssumeAllSeen() => HasSeenAll = true;

    /// <inheritdoc/>
    public void Start(Action<LinkEvent> onEvent)
    {
        _onEvent = onEvent;
        _network.Opened(this);
    }

    /// <inheritdoc/>
    public void Withdraw() => Stop();

    /// <inheritdoc/>
    public void Stop()
    {
        _onEvent = null;
        _network.Closed(this);
    }

    /// <inheritdoc/>
    public SendOutcome Multicast(ReadOnlyMemory<byte> message) => _network.Send(this, message);

    /// <inheritdoc/>
    public void ReportPoweredOff(string node, long silentAfter, string devices) =>
        _network.ReportPoweredOff(this, node, silentAfter, devices);

    internal void Deliver(LinkEvent happened) => _onEvent?.Invoke(happened);
}
