namespace Ha.Daemon.Events;

/// <summary>Keeps the time at which this daemon last ran, as the modification time of a file. If all hosts lose power,
/// no node sees the outage begin, and the last entry of an idle cluster's log can be days old.</summary>
/// <remarks>The file has the name of the boot, and a daemon that exits removes it. Only its creation is synced, so each
/// later sign costs the disk one inode.</remarks>
/// <param name="directory">The state directory.</param>
/// <param name="boot">The name of the host's current boot.</param>
/// <param name="time">The clock.</param>
/// <param name="warn">Logs a problem with the file.</param>
internal sealed class SignOfLife(string directory, string boot, TimeProvider time, Action<string> warn) : IDisposable
{
    /// <summary>An outage can seem longer by this much.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private const string Name = "sign-of-life.json";

    private readonly string _path = Path.Combine(directory, Name);
    private readonly CancellationTokenSource _end = new();
    private readonly StateFile<List<string>> _file = new(
        Path.Combine(directory, Name), LocalJson.Default.ListString, warn, "time at which this host last ran");

    private Task? _started;

    /// <summary>Begins to give signs, unless it has. Does not block.</summary>
    /// <param name="reportLoss">Gets the last sign of an earlier boot that ended while its daemon ran.</param>
    /// <returns>A task that ends after the first sign.</returns>
    public Task Start(Action<DateTimeOffset> reportLoss) => _started ??= Task.Run(() =>
    {
        // A host that has lost its time with its power has no use for the old one.
        if (_file.Load() is [var earlier] && earlier != boot
            && new DateTimeOffset(File.GetLastWriteTimeUtc(_path)) is var at && at < time.GetUtcNow())
        {
            reportLoss(at);
        }

        _file.Save(() => [boot]);
        _ = KeepGiving();
    });

    /// <summary>Ends the signs, and removes the file unless it is still that of an earlier daemon.</summary>
    public void Dispose()
    {
        _end.Cancel();
        _file.Close();
        if (_started is not null)
        {
            Try(() => File.Delete(_path));
        }
    }

    // One call at a time, so that a disk that hangs takes one thread.
    private async Task KeepGiving()
    {
        using var timer = new PeriodicTimer(Interval, time);
        do
        {
            Try(() => File.SetLastWriteTimeUtc(_path, time.GetUtcNow().UtcDateTime));
        }
        while (await timer.WaitForNextTickAsync(_end.Token));
    }

    private static void Try(Action change)
    {
        try
        {
            change();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The log reports a failed disk, and an older sign only makes an outage seem longer.
        }
    }
}
