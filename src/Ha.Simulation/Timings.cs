namespace Ha.Simulation;

/// <summary>The durations that differ between real installations.</summary>
/// <param name="Detection">How long the engine takes to detect a lost host.</param>
/// <param name="Fencing">How long a fence device takes.</param>
/// <param name="Boot">How long a host takes to boot.</param>
public sealed record Timings(TimeSpan Detection, TimeSpan Fencing, TimeSpan Boot)
{
    /// <summary>The failure detection time of a new cluster.</summary>
    public static TimeSpan DefaultDetection { get; } = TimeSpan.FromSeconds(8);

    /// <summary>Draws the timings from the ranges of real installations.</summary>
    public static Timings Draw(Random random) =>
        new(Between(random, 0.5, 30), Between(random, 0.1, 60), Between(random, 1, 180));

    /// <summary>Draws a time whose logarithm is uniform, so that short and long times are both common.</summary>
    public static TimeSpan Between(Random random, double minSeconds, double maxSeconds) =>
        TimeSpan.FromMilliseconds((long)(1000 * minSeconds * Math.Pow(maxSeconds / minSeconds, random.NextDouble())));

    /// <inheritdoc/>
    public override string ToString() =>
        $"detection {Detection.TotalSeconds:0.0} s, fencing {Fencing.TotalSeconds:0.0} s, boot {Boot.TotalSeconds:0} s";
}
