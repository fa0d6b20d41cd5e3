using Ha.Simulation.Engine;

namespace Ha.Simulation;

/// <summary>Per-run settings that vary independently of the fault schedule: very small limits, which make rare code
/// paths common, and persistent misbehavior of the cluster engine.</summary>
public sealed record Knobs
{
    /// <summary>Production settings, with a well-behaved engine.</summary>
    public static Knobs Default { get; } = new();

    /// <summary>How the cluster engine misbehaves throughout the run.</summary>
    public EngineFaults Engine { get; init; } = EngineFaults.None;

    /// <summary>True if the cluster uses the embedded engine, false for corosync.</summary>
    public bool IsEmbedded { get; init; }

    /// <summary>The maximum duration of an fsync on a healthy disk.</summary>
    public TimeSpan LongestSync { get; init; } = TimeSpan.FromMilliseconds(4);

    /// <summary>How long a replica waits for the other members' status messages while an epoch forms.</summary>
    public TimeSpan StatusTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long the first epoch after a cold start waits for all nodes.</summary>
    public TimeSpan ColdTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The number of committed log entries after which a new snapshot is written.</summary>
    public int EntriesBeforeSnapshot { get; init; } = 2000;

    /// <summary>The number of log entries between two comparisons of the replicas' state digests.</summary>
    public int EntriesBetweenDigests { get; init; } = 500;

    /// <summary>True to log probes in batches, as a cluster with many resources does.</summary>
    public bool BatchesProbes { get; init; }

    /// <summary>The maximum bytes of log entries in one message of a log transfer.</summary>
    public int ChunkBytes { get; init; } = 48 * 1024;

    /// <summary>A node checks its engine by sending itself an echo message. This is the interval between echoes and the
    /// timeout for the delivery of one.</summary>
    public (TimeSpan Interval, TimeSpan Timeout) Echo { get; init; } =
        (TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10));

    /// <summary>Returns these settings adapted for a run of several simulated days, in which an hour without faults
    /// must be cheap to simulate.</summary>
    public Knobs ForLongRun() => this with
    {
        Echo = (TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(5)),

        // Embedded engines exchange several heartbeats per second, which is too expensive to simulate for days.
        IsEmbedded = false,
    };

    /// <summary>Draws the settings for a seed. Most settings differ from their default in only a fraction of the
    /// seeds.</summary>
    public static Knobs Of(Random random)
    {
        bool Chance(int percent) => random.Next(100) < percent;
        return new Knobs
        {
            Engine = new EngineFaults
            {
                DetectionTime = TimeSpan.FromMilliseconds(800 + random.Next(3200)),
                LongestSync = TimeSpan.FromMilliseconds(Chance(20) ? 3000 : 50),
                LatestQuorum = TimeSpan.FromMilliseconds(Chance(25) ? 4000 : 20),
                LongestLag = Chance(20) ? TimeSpan.FromMilliseconds(1 + random.Next(60)) : TimeSpan.Zero,
                AbortPercent = Chance(25) ? 10 + random.Next(40) : 0,
                UnknownDropPercent = Chance(25) ? 10 + random.Next(60) : 0,
                GhostPercent = Chance(20) ? 50 : 0,
                LingerPercent = Chance(20) ? 50 : 0,
                IsSameProcessId = Chance(25),
                IsQuorateAlone = Chance(50),
            },
            LongestSync = TimeSpan.FromMilliseconds(Chance(15) ? 400 : 4),
            EntriesBeforeSnapshot = Chance(30) ? 20 + random.Next(100) : 2000,
            EntriesBetweenDigests = Chance(50) ? 5 + random.Next(50) : 500,
            ChunkBytes = Chance(30) ? 300 + random.Next(2000) : 48 * 1024,
            IsEmbedded = Chance(50),
            BatchesProbes = Chance(50),
        };
    }
}
