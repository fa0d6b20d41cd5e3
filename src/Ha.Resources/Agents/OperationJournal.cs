using System.Diagnostics;
using System.Globalization;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Cgroups;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Agents;

/// <summary>Records the processes of running operations as files in a directory that is cleared at reboot.</summary>
/// <remarks>Agents keep running when the daemon is killed. The restarted daemon finds them here, and runs no operation
/// on their resource until they have exited or have been killed at their timeout. Otherwise its first probe could miss
/// a start that is still in progress.</remarks>
/// <param name="directory">The journal directory, which is created on first use.</param>
/// <param name="groups">The resources' cgroups; null if cgroups are not used.</param>
public sealed class OperationJournal(string directory, ResourceCgroups? groups = null)
{
    private const int PollSliceMs = 500;

    private readonly Lock _gate = new();
    private Dictionary<string, List<Leftover>>? _leftovers;

    /// <summary>Records that an operation's process has started.</summary>
    /// <param name="pid">The process, which leads its own process group.</param>
    /// <param name="timeout">The time from now after which the process must be killed.</param>
    public void Begin(int pid, string resource, TimeSpan timeout)
    {
        // A write failure does not stop the operation, because the journal matters only after a daemon restart.
        try
        {
            _ = Leftovers();
            var path = Path.Combine(directory, $"{pid}");
            var text = string.Create(
                CultureInfo.InvariantCulture, $"{StartOf(pid)} {Now + (long)timeout.TotalMilliseconds} {resource}");
            if (!KernelFile.TryCreate(path, text))
            {
                Directory.CreateDirectory(directory);
                _ = KernelFile.TryCreate(path, text);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Continue without a journal entry.
        }
    }

    /// <summary>Removes the entry of an operation whose process has exited.</summary>
    public void End(int pid)
    {
        try
        {
            File.Delete(Path.Combine(directory, $"{pid}"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A stale entry is harmless, because its process no longer exists.
        }
    }

    /// <summary>Waits until all operations that a previous daemon process started on this resource have
    /// ended.</summary>
    public Task WaitForLeftovers(string resource, CancellationToken cancel)
    {
        List<Leftover>? mine;
        lock (_gate)
        {
            if (!Leftovers().Remove(resource, out mine))
            {
                return Task.CompletedTask;
            }
        }

        return Task.Factory.StartNew(
            () => mine.ForEach(leftover => Await(leftover, cancel)), CancellationToken.None,
            TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private static long Now
    {
        get
        {
#pragma warning disable RS0030 // A child's time is real time, and the same in every program of one boot.
            return Stopwatch.GetTimestamp() / (Stopwatch.Frequency / 1000);
#pragma warning restore RS0030
        }
    }

    // Loaded once, before this daemon writes any entry, so every entry found was left by a previous daemon process.
    private Dictionary<string, List<Leftover>> Leftovers()
    {
        lock (_gate)
        {
            if (_leftovers is not null)
            {
                return _leftovers;
            }

            _leftovers = new Dictionary<string, List<Leftover>>(StringComparer.Ordinal);
            foreach (var path in Directory.Exists(directory) ? Directory.GetFiles(directory) : [])
            {
                if (Read(path) is { } leftover && StartOf(leftover.Pid) == leftover.Start)
                {
                    if (!_leftovers.TryGetValue(leftover.Resource, out var list))
                    {
                        _leftovers.Add(leftover.Resource, list = []);
                    }

                    list.Add(leftover);
                }
                else
                {
                    File.Delete(path);
                }
            }

            return _leftovers;
        }
    }

    private static Leftover? Read(string path)
    {
        try
        {
            return File.ReadAllText(path).Split(' ', 3) is [var start, var until, { Length: > 0 } resource]
                && int.TryParse(Path.GetFileName(path), CultureInfo.InvariantCulture, out var pid) && pid > 1
                && long.TryParse(start, CultureInfo.InvariantCulture, out var startedAt) && startedAt > 0
                && long.TryParse(until, CultureInfo.InvariantCulture, out var untilAt)
                ? new Leftover(pid, startedAt, untilAt, resource)
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private unsafe void Await(Leftover leftover, CancellationToken cancel)
    {
        var descriptor = (int)Libc.syscall(NativeProcess.PidfdOpenCall, leftover.Pid, 0);
        try
        {
            var entry = stackalloc NativeProcess.PollEntry[1];
            while (descriptor >= 0 && StartOf(leftover.Pid) == leftover.Start && !cancel.IsCancellationRequested
                && Now < leftover.UntilAt + (long)Cgroup.KillLimit.TotalMilliseconds)
            {
                if (Now >= leftover.UntilAt)
                {
                    _ = Libc.kill(-leftover.Pid, NativeProcess.Kill);
                    groups?.Kill(leftover.Pid);
                }

                *entry = new NativeProcess.PollEntry { Descriptor = descriptor, Events = NativeProcess.PollIn };
                if (Libc.poll(entry, 1, (int)Math.Clamp(leftover.UntilAt - Now, 10, PollSliceMs)) > 0)
                {
                    break;
                }
            }
        }
        finally
        {
            if (descriptor >= 0)
            {
                _ = Libc.close(descriptor);
            }
        }

        if (!cancel.IsCancellationRequested)
        {
            End(leftover.Pid);
        }
    }

    // Returns a process's start time in ticks since boot (field 22 of /proc/PID/stat), which guards against PID reuse.
    // Returns 0 if the process is gone or is a zombie.
    internal static long StartOf(int pid) => ProcessStat.Find(pid)?.StartedAt ?? 0;

    private sealed record Leftover(int Pid, long Start, long UntilAt, string Resource);
}
