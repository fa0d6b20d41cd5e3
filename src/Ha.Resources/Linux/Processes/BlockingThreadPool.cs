namespace Ha.Resources.Linux.Processes;

/// <summary>A thread pool for blocking work. A task never waits for a free thread, and idle threads are kept for reuse,
/// because creating a thread costs the daemon as much as the rest of a monitor operation.</summary>
/// <remarks>Do not use it for work that depends on per-thread state of the caller, such as a switched user
/// ID.</remarks>
internal sealed class BlockingThreadPool : TaskScheduler
{
    // Longer than the usual monitor interval, so that a thread survives until the next monitor.
    private static readonly TimeSpan s_idleTimeout = TimeSpan.FromSeconds(35);

    // More threads than this are needed only briefly, when all resources start at once.
    private const int MaxIdle = 40;

    private readonly Queue<Task> _waiting = new();
    private int _idle;

    /// <summary>The shared pool for running agents.</summary>
    public static BlockingThreadPool OfAgents { get; } = new();

    /// <inheritdoc/>
    protected override void QueueTask(Task task)
    {
        lock (_waiting)
        {
            if (_idle > _waiting.Count)
            {
                _waiting.Enqueue(task);
                Monitor.Pulse(_waiting);
                return;
            }
        }

        new Thread(first => Work((Task?)first)) { IsBackground = true, Name = "agents" }.UnsafeStart(task);
    }

    /// <inheritdoc/>
    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    /// <inheritdoc/>
    protected override IEnumerable<Task> GetScheduledTasks() => throw new NotSupportedException();

    private void Work(Task? task)
    {
        for (; task is not null; task = Next())
        {
            TryExecuteTask(task);
        }
    }

    private Task? Next()
    {
        lock (_waiting)
        {
            if (_idle >= MaxIdle)
            {
                return null;
            }

            _idle++;
            while (_waiting.Count == 0 && Monitor.Wait(_waiting, s_idleTimeout))
            {
                // Another thread that had just finished took the task first, so keep waiting.
            }

            _idle--;
            return _waiting.TryDequeue(out var task) ? task : null;
        }
    }
}
