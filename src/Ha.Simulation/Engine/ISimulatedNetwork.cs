using Ha.Actors.Messaging;

namespace Ha.Simulation.Engine;

/// <summary>A simulated cluster engine and the network between its hosts, with methods to inject faults into
/// both.</summary>
public interface ISimulatedNetwork
{
    /// <summary>How the engine misbehaves. Reset by <see cref="Heal"/>.</summary>
    EngineFaults Faults { get; set; }

    /// <summary>Starts the engine on a host.</summary>
    void StartEngine(uint node);

    /// <summary>Stops the engine on a host, after a power loss or an engine crash.</summary>
    void EndEngine(uint node, string reason);

    /// <summary>Suspends the engine on a host. The other nodes notice after the detection time.</summary>
    void Freeze(uint node);

    /// <summary>Resumes a suspended engine. Messages that were queued arrive in a burst, and then the membership
    /// changes.</summary>
    void Thaw(uint node);

    /// <summary>Suspends or resumes a host's daemon while its kernel keeps running.</summary>
    void PauseDaemon(uint node, bool isPaused);

    /// <summary>Makes a node miss the next <paramref name="count"/> messages from one sender.</summary>
    void DropMessages(uint node, uint sender, int count);

    /// <summary>Makes the engine reject a node's outgoing messages with "try again" for the given time.</summary>
    void Congest(uint node, TimeSpan length);

    /// <summary>Returns true if packets from the sender reach the listener.</summary>
    bool CanReceive(uint listener, uint sender);

    /// <summary>Returns true if the host is suspended by <see cref="Freeze"/>.</summary>
    bool IsFrozen(uint node);

    /// <summary>Partitions the network; the list gives each node's partition number. The engine notices after the
    /// detection time.</summary>
    void Split(IReadOnlyList<int> sides);

    /// <summary>Starts or ends a one-way failure in which the other nodes receive nothing from this node.</summary>
    void Mute(uint node, bool isMute);

    /// <summary>Corrupts the next log entry that the node receives.</summary>
    void CorruptNextEntry(uint node);

    /// <summary>Ends all engine and network faults.</summary>
    void Heal();

    /// <summary>Creates a daemon's link to the engine. The link is not open until it is started.</summary>
    SimulatedLink Connect(uint node, string name, uint process);

    /// <summary>Called when a daemon opens its link.</summary>
    void Opened(SimulatedLink link);

    /// <summary>Called when a daemon closes its link or dies.</summary>
    void Closed(SimulatedLink link);

    /// <summary>Passes on a daemon's report that a silent host is off. corosync has no use for it.</summary>
    void ReportPoweredOff(SimulatedLink link, string node, long silentAfter, string devices)
    {
    }

    /// <summary>Multicasts a daemon's message to all members.</summary>
    SendOutcome Send(SimulatedLink link, ReadOnlyMemory<byte> message);
}
