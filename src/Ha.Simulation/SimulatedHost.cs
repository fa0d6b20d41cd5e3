using Akka.Actor;
using Ha.Actors.Replication;
using Ha.Simulation.Engine;
using Ha.Simulation.Fakes;
using Ha.Simulation.Invariants;
using Ha.Simulation.Programs;

namespace Ha.Simulation;

/// <summary>One host of a simulated cluster: its disk, and the program that runs there, if one does.</summary>
public sealed class SimulatedHost(string name, uint number, SimulatedDisk disk, SimulatedHostTruth truth)
{
    /// <summary>Its name.</summary>
    public string Name => name;

    /// <summary>Its number in the engine.</summary>
    public uint Number => number;

    /// <summary>Its disk.</summary>
    public SimulatedDisk Disk => disk;

    /// <summary>What is truly so on it.</summary>
    public SimulatedHostTruth Truth => truth;

    /// <summary>How many programs ran here.</summary>
    public int Program { get; internal set; }

    /// <summary>The running program; null when none runs.</summary>
    public SimulatedProgram? Running { get; internal set; }

    /// <summary>The running program's actors.</summary>
    public IActorRef? Node { get; internal set; }

    /// <summary>What the running program sees; null when none runs.</summary>
    public ReplicaView? View { get; internal set; }

    /// <summary>When the view last stopped to be active, or a pause ended.</summary>
    public TimeSpan ChangedAt { get; internal set; }

    /// <summary>When the view last moved: in that moment its actors may not have read it yet.</summary>
    public TimeSpan MovedAt { get; internal set; }

    /// <summary>What its agents do wrong now.</summary>
    public AgentFaults AgentFaults { get; set; } = AgentFaults.None;

    /// <summary>What was done to its wall clock.</summary>
    public TimeSpan WallClockJump { get; internal set; }

    /// <summary>The second that it is by what the running program sees; 0 when none runs.</summary>
    public long Seconds => View is { } view && Running is { } running
        ? view.Seconds(running.Now, running.WallClock) : 0;

    internal SimulatedLink? Link { get; set; }

    internal SimulatedWatchdog? Watchdog { get; set; }
}
