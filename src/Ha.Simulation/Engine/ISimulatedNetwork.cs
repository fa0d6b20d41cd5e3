using Ha.Actors.Messaging;

namespace Ha.Simulation.Engine;

/// <summary>A simulated cluster engine with the wires between its hosts, and all that can be done to both.</summary>
public interface ISimulatedNetwork
{
    /// <summary>How it misbehaves; replaced when all faults end.</summary>
    EngineFaults Faults { get; set; }

    /// <summary>A host's engine starts.</summary>
    void StartEngine(uint node);

    /// <summary>A host's engine ends, with its host or alone.</summary>
    void EndEngine(uint node, string reason);

    /// <summary>A host's engine stands still; the others notice after their time.</summary>
    void Freeze(uint node);

    /// <summary>It goes on: what it had ordered comes at once, then the view changes.</summary>
    void Thaw(uint node);

    /// <summary>The program of a host stands still, or goes on; its kernel runs.</summary>
    void PauseProgram(uint node, bool isPaused);

    /// <summary>A node does not get the next messages of another one.</summary>
    void Skip(uint node, uint sender, int count);

    /// <summary>Takes no messages of this node for a while.</summary>
    void Clog(uint node, TimeSpan length);

    /// <summary>What a host sends reaches another one.</summary>
    bool Hears(uint listener, uint sender);

    /// <summary>A host stands still.</summary>
    bool IsStill(uint node);

    /// <summary>Puts nodes on sides that do not hear each other; the engine notices after its time.</summary>
    void Split(IReadOnlyList<int> sides);

    /// <summary>The others stop to hear this node, or hear it again.</summary>
    void Mute(uint node, bool isMute);

    /// <summary>The next entry that a node receives is another one than was sent.</summary>
    void Alter(uint node);

    /// <summary>All faults of engines and wires end.</summary>
    void Heal();

    /// <summary>A program that has not opened its connection yet.</summary>
    SimulatedLink Connect(uint node, string name, uint process);

    /// <summary>A program opened its connection.</summary>
    void Opened(SimulatedLink link);

    /// <summary>A program closed its connection, or ended.</summary>
    void Closed(SimulatedLink link);

    /// <summary>A program has a message for all.</summary>
    SendOutcome Send(SimulatedLink link, ReadOnlyMemory<byte> message);
}
