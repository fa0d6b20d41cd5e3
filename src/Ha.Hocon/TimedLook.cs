using System.Collections.Concurrent;

namespace Ha.Hocon;

/// <summary>Looks at a place of the file system beside the caller, and only for a while. At a mount whose server is
/// gone the kernel waits until that is back, and nothing ends it: the look stays there, with its thread, and nobody
/// else waits for the same place meanwhile.</summary>
public static class TimedLook
{
    /// <summary>How long a file system has for its answer.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    /// <summary>What is said of a place that gives none, after its name.</summary>
    public const string NoAnswer = "does not answer; it may be on a mount whose server is gone";

    /// <summary>How many places may keep a thread at a time; while there are so many, no place is asked.</summary>
    private const int MaxSilent = 1000;

    private static readonly ConcurrentDictionary<string, Task> s_silent = new(StringComparer.Ordinal);

    /// <summary>Looks.</summary>
    /// <param name="place">The path that is looked at.</param>
    /// <param name="look">Reads what is there, and changes nothing: it may end when nobody expects it any more. What it
    /// throws in time comes back.</param>
    /// <param name="answer">What it found.</param>
    /// <param name="limit">How long to wait; <see cref="Limit"/> for none.</param>
    /// <param name="threads">Gives a thread at once; null for a new one, which has the caller's rights.</param>
    /// <returns>False when no answer came in time.</returns>
    public static bool Try<T>(
        string place, Func<T> look, out T answer, TimeSpan? limit = null, TaskScheduler? threads = null)
    {
        answer = default!;
        if (s_silent.ContainsKey(place) || s_silent.Count >= MaxSilent)
        {
            return false;
        }

        var looking = Task.Factory.StartNew(
            look, CancellationToken.None, TaskCreationOptions.LongRunning, threads ?? TaskScheduler.Default);
        if (Task.WaitAny([looking], limit ?? Limit) < 0)
        {
            s_silent[place] = looking;
            _ = looking.ContinueWith(_ => s_silent.TryRemove(place, out Task? _), TaskScheduler.Default);
            return false;
        }

        answer = looking.GetAwaiter().GetResult();
        return true;
    }
}
