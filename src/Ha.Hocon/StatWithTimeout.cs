using System.Collections.Concurrent;

namespace Ha.Hocon;

/// <summary>Runs a file system read on a separate thread with a timeout. On a network mount whose server is down, the
/// kernel blocks until the server returns and the call cannot be canceled. The thread then stays blocked, and further
/// calls for the same path fail at once.</summary>
public static class StatWithTimeout
{
    /// <summary>The default timeout.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    /// <summary>The error phrase to append to a path that timed out.</summary>
    public const string NoAnswer = "is not responding (it may be on a network mount whose server is down)";

    /// <summary>The maximum number of blocked threads. At this limit, every call fails at once.</summary>
    private const int MaxHungPaths = 1000;

    private static readonly ConcurrentDictionary<string, Task> s_hungPaths = new(StringComparer.Ordinal);

    /// <summary>Runs a file system read with a timeout.</summary>
    /// <param name="path">The path being accessed.</param>
    /// <param name="read">The read. It must have no side effects, because it may complete long after the timeout. An
    /// exception thrown before the timeout is rethrown.</param>
    /// <param name="answer">The result of the read.</param>
    /// <param name="limit">The timeout; null for <see cref="Limit"/>.</param>
    /// <param name="threads">A scheduler that starts tasks immediately; null for a new thread, which has the caller's
    /// credentials.</param>
    /// <returns>False if the read timed out or the path is still blocked.</returns>
    public static bool Try<T>(
        string path, Func<T> read, out T answer, TimeSpan? limit = null, TaskScheduler? threads = null)
    {
        answer = default!;
        if (s_hungPaths.ContainsKey(path) || s_hungPaths.Count >= MaxHungPaths)
        {
            return false;
        }

        var readTask = Task.Factory.StartNew(
            read, CancellationToken.None, TaskCreationOptions.LongRunning, threads ?? TaskScheduler.Default);
        if (Task.WaitAny([readTask], limit ?? Limit) < 0)
        {
            s_hungPaths[path] = readTask;
            _ = readTask.ContinueWith(_ => s_hungPaths.TryRemove(path, out Task? _), TaskScheduler.Default);
            return false;
        }

        answer = readTask.GetAwaiter().GetResult();
        return true;
    }
}
