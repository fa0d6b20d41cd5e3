using Akka.Actor;
using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.Health.Facts;
using Ha.Simulation.Daemons;
using Ha.Simulation.Engine;
using Ha.Simulation.Fakes;
using Ha.Simulation.Invariants;

namespace Ha.Simulation;

/// <summary>One host of a simulated cluster, with its disk and its daemon, if one is running.</summary>
public sealed class SimulatedHost(string name, uint number, SimulatedDisk disk, SimulatedHostTruth truth)
{
    /// <summary>The host's node name.</summary>
    public string Name => name;

    /// <summary>The host's node ID in the cluster engine, starting at 1.</summary>
    public uint Number => number;

    /// <summary>The disk that stores the host's log.</summary>
    public SimulatedDisk Disk => disk;

    /// <summary>The ground truth for this host: its power and the resources that really run on it.</summary>
    public SimulatedHostTruth Truth => truth;

    /// <summary>The number of times that a daemon has started on this host, which identifies the current
    /// incarnation.</summary>
    public int Incarnation { get; internal set; }

    /// <summary>What identifies the machine. A change shows at the next start of the daemon.</summary>
    public SimulatedHardware Hardware { get; set; } = new($"uuid of {name}", [$"card of {name}"]);

    /// <summary>When the host was last powered on.</summary>
    public TimeSpan BootedAt { get; internal set; }

    /// <summary>The running daemon; null if there is none.</summary>
    public SimulatedDaemon? Daemon { get; internal set; }

    /// <summary>The root actor of the running daemon; null if there is none.</summary>
    public IActorRef? Node { get; internal set; }

    /// <summary>The CIB and epoch state that the running daemon's replica last published; null if no daemon is running
    /// or it has published nothing yet.</summary>
    public ReplicaView? View { get; internal set; }

    /// <summary>When the replica last left an active epoch or the daemon last resumed from a pause.</summary>
    public TimeSpan InterruptedAt { get; internal set; }

    /// <summary>When <see cref="View"/> was last updated. At that instant, the daemon's other actors may not have
    /// received the update yet.</summary>
    public TimeSpan ViewUpdatedAt { get; internal set; }

    /// <summary>How long the daemon still runs after its shutdown has finished, for example to send alerts.</summary>
    public TimeSpan ExitTime { get; set; }

    /// <summary>The faults that currently affect this host's resource agents.</summary>
    public AgentFaults AgentFaults { get; set; } = AgentFaults.None;

    /// <summary>Why <c>fence_sbd</c> could not reset this host; empty if it could.</summary>
    public string SbdProblem { get; set; } = "";

    /// <summary>True if the gateway answers this host's pings.</summary>
    public bool ReachesGateway { get; set; } = true;

    /// <summary>False if the host has no route through the gateway, which it can still ping.</summary>
    public bool HasDefaultRoute { get; set; } = true;

    /// <summary>The share of a burst of pings that the gateway does not answer.</summary>
    public int LostPingPercent { get; set; }

    /// <summary>Further facts that this host's next daemon publishes.</summary>
    public IReadOnlyList<ReportSource> Reports { get; set; } = [];

    /// <summary>The total offset by which the host's wall clock has been stepped.</summary>
    public TimeSpan WallClockJump { get; internal set; }

    /// <summary>The cluster time in seconds according to the running daemon; 0 if there is none.</summary>
    public long Seconds => View is { } view && Daemon is { } running
        ? view.Seconds(running.Now, running.WallClock) : 0;

    internal SimulatedLink? Link { get; set; }

    /// <summary>What the running daemon has observed outside the log.</summary>
    internal LocalFacts Local { get; set; } = LocalFacts.None;

    internal SimulatedWatchdog? Watchdog { get; set; }
}
