namespace Ha.Resources.Linux.Processes;

/// <summary>Threads for work that waits in the kernel. No task waits for another, and a thread that is done stays a
/// while for the next one: to make it costs as much as all else that a monitor takes of this program.</summary>
/// <remarks>Not for work that rests on what its caller's thread has, such as another account's rights.</remarks>
internal sealed class KeptThreads : TaskScheduler
{
    // Longer than the usual time between two monitors.
    private static readonly TimeSpan s_keptIdle = TimeSpan.FromSeconds(35);

    // More are needed for a moment only, when everything starts at once.
    private const int MostIdle = 32;

    private readonly Queue<Task> _waiting = new();
    private int _idle;

    /// <summary>Those of agents.</summary>
    public static KeptThreads OfAgents { get; } = new();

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
            if (_idle >= MostIdle)
            {
                return null;
            }

            _idle++;
            while (_waiting.Count == 0 && Monitor.Wait(_waiting, s_keptIdle))
            {
                // One that was just done has taken it.
            }

            _idle--;
            return _waiting.TryDequeue(out var task) ? task : null;
        }
    }
}
