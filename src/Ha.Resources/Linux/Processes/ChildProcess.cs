using System.Diagnostics;
using System.Text;
using Ha.Resources.Agents;
using Ha.Resources.Linux.Cgroups;

namespace Ha.Resources.Linux.Processes;

/// <summary>The result of running a child process.</summary>
/// <param name="ExitCode">0 to 255, or -1 if the child did not exit normally.</param>
/// <param name="Signal">The signal that terminated the child; 0 for none.</param>
/// <param name="TimedOut">True if the child was killed because its timeout expired.</param>
/// <param name="Output">The standard output, with the middle omitted if it is too long.</param>
/// <param name="Errors">The standard error, with the middle omitted if it is too long.</param>
/// <param name="SpawnError">The errno value if the child could not be started; otherwise 0.</param>
/// <param name="Took">How long the child ran.</param>
internal sealed record ChildResult(
    int ExitCode, int Signal, bool TimedOut, string Output, string Errors, int SpawnError, TimeSpan Took)
{
    /// <summary>True if the standard output was truncated.</summary>
    public bool IsTruncated { get; init; }

    /// <summary>The processes that survived SIGKILL after the timeout because they are stuck in the kernel; empty if
    /// there are none.</summary>
    public string Unkillable { get; init; } = "";
}

/// <summary>Runs a program in its own process group, writes its input, and captures a limited amount of its output. On
/// timeout, the program and everything it started are killed. A background process that the program leaves behind is
/// not waited for, even if it keeps the output pipes open.</summary>
internal static unsafe class ChildProcess
{
    /// <summary>The default number of output bytes to keep. Any excess is read and discarded.</summary>
    public const int KeptBytes = 64 * 1024;

    private const string OrdinaryScore = "0";
    private const int GraceMs = 500;
    private const int PollSliceMs = 1000;
    private const int CancelPollMs = 50;

    /// <summary>Runs a program, waiting for it on a dedicated thread.</summary>
    public static Task<ChildResult> Run(
        string path, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment, string input,
        TimeSpan timeout, CancellationToken cancel, int keptBytes = KeptBytes) =>
        Run(path, arguments, environment, input, timeout, cancel, keptBytes, null, "");

    /// <summary>Runs a program for a resource operation. Optionally records it in the journal for the next daemon
    /// process, logs its standard error while it runs, and places it in a cgroup.</summary>
    public static Task<ChildResult> Run(
        string path, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment, string input,
        TimeSpan timeout, CancellationToken cancel, int keptBytes, OperationJournal? journal, string resource,
        AgentStderr? stderr = null, OperationCgroup? group = null) =>
        Task.Factory.StartNew(
            () => RunBlocking(
                path, arguments, environment, input, timeout, cancel, keptBytes, journal, resource, stderr, group),
            CancellationToken.None, TaskCreationOptions.LongRunning | TaskCreationOptions.HideScheduler,
            journal is null ? TaskScheduler.Default : BlockingThreadPool.OfAgents);

    private static ChildResult RunBlocking(
        string path, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment, string input,
        TimeSpan timeout, CancellationToken cancel, int keptBytes, OperationJournal? journal, string resource,
        AgentStderr? stderr, OperationCgroup? group)
    {
#pragma warning disable RS0030 // A child's time is real time.
        var start = Stopwatch.GetTimestamp();
#pragma warning restore RS0030
        if (Libc.getpriority(NativeProcess.PrioProcess, 0) < 0)
        {
            // The daemon may run at a raised priority. A child inherits the nice value of the spawning thread, so reset
            // it first.
            _ = Libc.setpriority(NativeProcess.PrioProcess, 0, 0);
        }

        var standardInput = new Pipe(0);
        var output = new Pipe(keptBytes);
        var lines = stderr is null ? null : new LineSplitter(stderr.OnLine);
        var errors = new Pipe(KeptBytes, lines);
        try
        {
            var gate = group is { NeedsBarrier: true } ? ExecBarrier.For(path, arguments, environment) : null;
            var error = Spawn(
                gate?.Path ?? path, gate?.Arguments ?? arguments, environment,
                (standardInput.ReadEnd, output.WriteEnd, errors.WriteEnd), out var pid);
            standardInput.CloseRead();
            output.CloseWrite();
            errors.CloseWrite();
            if (error != 0)
            {
                return new ChildResult(-1, 0, false, "", "", error, Stopwatch.GetElapsedTime(start));
            }

            journal?.Begin(pid, resource, timeout);
            ResetOomScore(pid);
            group?.Attach(pid);
            WriteInput(standardInput, gate is null ? input : ExecBarrier.ReleaseLine + input);

            // An interrupted monitor does no harm, and monitors are too frequent for a second process each.
            using var keeper = stderr is { IsOfMonitor: false } ? new OutputKeeper(output, errors) : null;
            var end = Watch(pid, output, errors, start, timeout, cancel, group);
            group?.Leave();
            if (end.Unkillable.Length == 0)
            {
                // A process that could not be killed stays in the journal, so that a restarted daemon finds it.
                journal?.End(pid);
            }

            lines?.Flush();
            stderr?.End();
            return end with { Took = Stopwatch.GetElapsedTime(start) };
        }
        finally
        {
            standardInput.Close();
            output.Close();
            errors.Close();
        }
    }

    // Resets the OOM score that the child inherits from the daemon (OOMScoreAdjust= in ha.service). Otherwise the OOM
    // killer would spare a leaking service and kill sshd or corosync instead. Processes that the child has already
    // forked are reset too; later ones inherit the new score.
    private static void ResetOomScore(int pid)
    {
        _ = KernelFile.TryWrite($"/proc/{pid}/oom_score_adj", OrdinaryScore);
        foreach (var child in KernelFile.Read($"/proc/{pid}/task/{pid}/children")
            .Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            _ = KernelFile.TryWrite($"/proc/{child}/oom_score_adj", OrdinaryScore);
        }
    }

    private static ChildResult Watch(
        int pid, Pipe output, Pipe errors, long start, TimeSpan timeout, CancellationToken cancel,
        OperationCgroup? group)
    {
        var descriptor = (int)Libc.syscall(NativeProcess.PidfdOpenCall, pid, 0);
        var entries = stackalloc NativeProcess.PollEntry[3];
        var (isKilled, timedOut) = (false, false);
        long terminatedAt = 0;
        List<int> leaders = [];
        try
        {
            while (true)
            {
                var left = timeout - Stopwatch.GetElapsedTime(start);
                if ((left <= TimeSpan.Zero || cancel.IsCancellationRequested) && terminatedAt == 0)
                {
                    timedOut = left <= TimeSpan.Zero;
#pragma warning disable RS0030 // A child's time is real time.
                    terminatedAt = Stopwatch.GetTimestamp();
#pragma warning restore RS0030
                    leaders = Terminate(pid, group);
                }
                else if (terminatedAt != 0 && !isKilled
                    && Stopwatch.GetElapsedTime(terminatedAt) >= TimeSpan.FromMilliseconds(GraceMs))
                {
                    isKilled = true;
                    Kill(leaders, group);
                }
                else if (isKilled && Stopwatch.GetElapsedTime(terminatedAt) >= Cgroup.KillLimit)
                {
                    ReapLater(pid);
                    return new ChildResult(-1, 0, timedOut, output.Text(), errors.Text(), 0, TimeSpan.Zero)
                    {
                        Unkillable = ProcessStat.Find(pid) is { } process ? CgroupRules.Show([process]) : $"{pid}",
                    };
                }

                entries[0] = new NativeProcess.PollEntry { Descriptor = descriptor, Events = NativeProcess.PollIn };
                entries[1] = new NativeProcess.PollEntry { Descriptor = output.ReadEnd, Events = NativeProcess.PollIn };
                entries[2] = new NativeProcess.PollEntry { Descriptor = errors.ReadEnd, Events = NativeProcess.PollIn };
                var slice = cancel.CanBeCanceled ? CancelPollMs : PollSliceMs;
                var waitMs = terminatedAt != 0 ? 50 : (int)Math.Clamp(left.TotalMilliseconds + 1, 1, slice);
                _ = Libc.poll(entries, 3, waitMs);
                output.Drain(entries[1].ReturnedEvents != 0);
                errors.Drain(entries[2].ReturnedEvents != 0);
                if (entries[0].ReturnedEvents != 0 && TryReap(pid, out var exitCode, out var signal))
                {
                    output.Drain(true);
                    errors.Drain(true);
                    if (terminatedAt != 0)
                    {
                        // Kill the rest of the process group and cgroup, so that nothing the agent started outlives the
                        // timeout.
                        Kill(leaders, group);
                    }

                    return new ChildResult(
                        exitCode, signal, timedOut, output.Text(), errors.Text(), 0, TimeSpan.Zero)
                    {
                        IsTruncated = output.IsTruncated,
                        Unkillable = terminatedAt != 0 && group is not null ? CgroupRules.Show(group.Unkillable()) : "",
                    };
                }
            }
        }
        finally
        {
            _ = Libc.close(descriptor);
        }
    }

    /// <summary>Reaps a child on a background thread when it exits, so that it does not remain a zombie.</summary>
    internal static void ReapLater(int pid) => new Thread(() =>
    {
        var end = default(NativeProcess.SignalInfo);
        _ = Libc.waitid(NativeProcess.ProcessByPid, (uint)pid, &end, NativeProcess.WaitExited);
    })
    {
        IsBackground = true,
    }.Start();

    // Returns the leaders of the process groups that were signaled.
    private static List<int> Terminate(int pid, OperationCgroup? group)
    {
        var leaders = group is null ? ProcessGroups.Under(pid) : [pid];
        leaders.ForEach(leader => _ = Libc.kill(-leader, NativeProcess.Terminate));
        return leaders;
    }

    private static void Kill(List<int> leaders, OperationCgroup? group)
    {
        leaders.ForEach(leader => _ = Libc.kill(-leader, NativeProcess.Kill));
        group?.Kill();
    }

    private static bool TryReap(int pid, out int exitCode, out int signal)
    {
        var end = default(NativeProcess.SignalInfo);
        var result = Libc.waitid(
            NativeProcess.ProcessByPid, (uint)pid, &end, NativeProcess.WaitExited | NativeProcess.WaitNoHang);
        var exited = end.Code == 1;
        exitCode = exited ? end.Status : -1;
        signal = exited ? 0 : end.Status;
        return result != 0 || end.ProcessId != 0;
    }

    // The write is non-blocking, and input that does not fit into the pipe buffer is dropped: a child reads its
    // parameters immediately or never.
    private static void WriteInput(Pipe pipe, string input)
    {
        _ = Libc.fcntl(pipe.WriteEnd, NativeProcess.SetFlags, NativeProcess.NonBlocking);
        var bytes = Encoding.UTF8.GetBytes(input);
        fixed (byte* start = bytes)
        {
            if (bytes.Length > 0)
            {
                _ = Libc.write(pipe.WriteEnd, start, (nuint)bytes.Length);
            }
        }

        pipe.CloseWrite();
    }

    /// <summary>Starts a program in its own process group, with the given standard streams. Returns errno.</summary>
    internal static int Spawn(
        string path, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment,
        (int Input, int Output, int Errors) streams, out int pid)
    {
        var attributes = stackalloc byte[NativeProcess.OpaqueBytes];
        var actions = stackalloc byte[NativeProcess.OpaqueBytes];
        var signals = stackalloc byte[NativeProcess.OpaqueBytes];
        _ = Libc.posix_spawnattr_init(attributes);
        _ = Libc.posix_spawnattr_setflags(
            attributes,
            NativeProcess.SpawnSetGroup | NativeProcess.SpawnSetDefaultSignals | NativeProcess.SpawnSetSignalMask
            | NativeProcess.SpawnSetScheduler);
        _ = Libc.posix_spawnattr_setpgroup(attributes, 0);
        _ = Libc.sigfillset(signals);
        _ = Libc.posix_spawnattr_setsigdefault(attributes, signals);
        _ = Libc.sigemptyset(signals);
        _ = Libc.posix_spawnattr_setsigmask(attributes, signals);
        _ = Libc.posix_spawn_file_actions_init(actions);
        _ = Libc.posix_spawn_file_actions_adddup2(actions, streams.Input, 0);
        _ = Libc.posix_spawn_file_actions_adddup2(actions, streams.Output, 1);
        _ = Libc.posix_spawn_file_actions_adddup2(actions, streams.Errors, 2);
        NativeProcess.CloseOtherDescriptors(actions);
        if (NativeProcess.CanSetDirectory)
        {
            var root = stackalloc byte[] { (byte)'/', 0 };
            _ = Libc.posix_spawn_file_actions_addchdir_np(actions, root);
        }

        using var argumentVector = new NativeStrings(arguments);
        using var environmentVector = new NativeStrings(environment.Select(pair => $"{pair.Key}={pair.Value}"));
        using var pathText = new NativeStrings([path]);
        int child;
        var error = Libc.posix_spawn(
            &child, pathText.Vector[0], actions, attributes, argumentVector.Vector, environmentVector.Vector);
        pid = child;
        _ = Libc.posix_spawn_file_actions_destroy(actions);
        _ = Libc.posix_spawnattr_destroy(attributes);
        return error;
    }
}
