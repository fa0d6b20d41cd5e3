namespace Ha.Simulation;

/// <summary>Derives an independent random stream for each purpose from one seed. Draws from one stream do not affect
/// the others, so a fault can be removed from a run without changing the remaining random choices.</summary>
public sealed class SeedStreams(long seed)
{
    /// <summary>Returns a new generator positioned at the start of the named stream.</summary>
    public Random Of(string subject) => new(unchecked((int)Hash(subject)));

    private ulong Hash(string subject)
    {
        var hash = Mix((ulong)seed);
        foreach (var letter in subject)
        {
            hash = Mix(hash ^ letter);
        }

        return hash;
    }

    // Scrambles the bits with the SplitMix64 finalizer, so that adjacent seeds give unrelated streams.
    private static ulong Mix(ulong value)
    {
        value += 0x9E3779B97F4A7C15;
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }
}
