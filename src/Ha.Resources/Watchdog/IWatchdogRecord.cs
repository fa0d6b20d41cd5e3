namespace Ha.Resources.Watchdog;

/// <summary>What a program leaves to the next one of the same boot of a host: that others count on the watchdog, and
/// when a majority last heard this node. The next one must keep the promise, though it knows nothing else
/// yet.</summary>
public interface IWatchdogRecord
{
    /// <summary>What an earlier program has left; null for nothing.</summary>
    WatchdogLegacy? Read();

    /// <summary>Keeps it.</summary>
    /// <param name="legacy">Null where nobody counts on the watchdog any more.</param>
    /// <returns>False where it could not be kept: then nothing may be promised.</returns>
    bool Write(WatchdogLegacy? legacy);
}

/// <summary>What is left to the next program.</summary>
/// <param name="Promise">So long after it was last heard the others may count the node as dead.</param>
/// <param name="SinceHeard">How long ago that is.</param>
public sealed record WatchdogLegacy(TimeSpan Promise, TimeSpan SinceHeard);
