namespace Ha.Actors.Messaging;

/// <summary>Derives timeouts from the engine's failure detection time. While an engine waits for a failed member, it
/// may deliver nothing, so a fixed timeout would expire on healthy nodes if the detection time is long.</summary>
public static class EngineTiming
{
    /// <summary>The number of nodes up to which no timeout or pause depends on the cluster's size.</summary>
    public const int SmallCluster = 8;

    /// <summary>The longest detection time for which timeouts keep their base value. The base values cover things that
    /// do not get faster with the engine, such as a daemon restart.</summary>
    private static readonly TimeSpan s_baseDetectionTime = TimeSpan.FromSeconds(5);

    /// <summary>Returns the factor for a timeout that covers an exchange between all nodes, which takes longer in a
    /// large cluster.</summary>
    public static double SizeFactor(int nodes) => Math.Max(1, (double)nodes / SmallCluster);

    /// <summary>Returns a timeout that grows in proportion to the detection time, and is never below its base
    /// value.</summary>
    public static TimeSpan Scale(TimeSpan timeout, TimeSpan detectionTime) =>
        detectionTime > s_baseDetectionTime ? timeout * (detectionTime / s_baseDetectionTime) : timeout;
}
