using System.Diagnostics;
using System.Text;
using Ha.Resources.Agents;
using Ha.Resources.Linux.Cgroups;

namespace Ha.Resources.Linux.Processes;

/// <summary>What a child process left behind.</summary>
/// <param name="ExitCode">0 to 255; −1 where it did not exit by itself.</param>
/// <param name="Signal">What ended it; 0 for none.</param>
/// <param name="TimedOut">It was killed since its time was over.</param>
/// <param name="Output">First part of the standard output.</param>
/// <param name="Errors">First and last part of the standard error.</param>
/// <param name="SpawnError">errno of a child that could not be started; 0 otherwise.</param>
/// <param name="Took">How long it ran.</param>
internal sealed record ChildEnd(
    int ExitCode, int Signal, bool TimedOut, string Output, string Errors, int SpawnError, TimeSpan Took)
{
    /// <summary>It said more than was kept.</summary>
    public bool IsCut { get; init; }

    /// <summary>What was killed at the time-out and has not ended: it hangs in the kernel. Empty for nothing.</summary>
    public string Unending { get; init; } = "";
}

/// <summary>Runs a program in a process group of its own, feeds it, reads what it says up to a limit, and kills it at
/// its time-out, with all that it started. A daemon that it leaves behind, even one that holds its output open, is no
/// reason to wait.</summary>
internal static unsafe class ChildProcess
{
    /// <summary>Bytes of output that are kept; what is more is read and thrown away.</summary>
    public const int KeptBytes = 64 * 1024;

    private const string OrdinaryScore = "0";
    private const int GraceMs = 500;
    private const int PollSliceMs = 1000;

    /// <summary>Runs it on a thread of its own.</summary>
    public static Task<ChildEnd> Run(
        string path, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment, string input,
        TimeSpan timeout, CancellationToken cancel, int keptBytes = KeptBytes) =>
        Run(path, arguments, environment, input, timeout, cancel, keptBytes, null, "");

    /// <summary>The same for an operation on a resource, of which a later program shall know, and whose agent is heard
    /// while it runs.</summary>
    public static Task<ChildEnd> Run(
        string path, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment, string input,
        TimeSpan timeout, CancellationToken cancel, int keptBytes, OperationJournal? journal, string resource,
        AgentSpeech? speech = null, OperationGroup? group = null) =>
        Task.Factory.StartNew(
            () => RunHere(
                path, arguments, environment, input, timeout, cancel, keptBytes, journal, resource, speech, group),
            CancellationToken.None, TaskCreationOptions.LongRunning | TaskCreationOptions.HideScheduler,
            journal is null ? TaskScheduler.Default : KeptThreads.OfAgents);

    private static ChildEnd RunHere(
        string path, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment, string input,
        TimeSpan timeout, CancellationToken cancel, int keptBytes, OperationJournal? journal, string resource,
        AgentSpeech? speech, OperationGroup? group)
    {
#pragma warning disable RS0030 // A child's time is real time.
        var start = Stopwatch.GetTimestamp();
#pragma warning restore RS0030
        if (NativeProcess.GetNice(NativeProcess.OneProcess, 0) < 0)
        {
            // This process may be preferred to others; what it starts is not, and has what this thread has.
            _ = NativeProcess.SetNice(NativeProcess.OneProcess, 0, 0);
        }

        var standardInput = new Pipe(0);
        var output = new Pipe(keptBytes);
        var lines = speech is null ? null : new LineSplitter(speech.Hear);
        var errors = new Pipe(KeptBytes, lines);
        try
        {
            var gate = group is { HasGate: true } ? Gate.For(path, arguments, environment) : null;
            var error = Spawn(
                gate?.Path ?? path, gate?.Arguments ?? arguments, environment, standardInput, output, errors,
                out var pid);
            standardInput.CloseRead();
            output.CloseWrite();
            errors.CloseWrite();
            if (error != 0)
            {
                return new ChildEnd(-1, 0, false, "", "", error, Stopwatch.GetElapsedTime(start));
            }

            journal?.Begin(pid, resource, timeout);
            ExpectNoMercy(pid);
            group?.Enter(pid);
            Feed(standardInput, gate is null ? input : Gate.Word + input);
            var end = Watch(pid, output, errors, start, timeout, cancel, group);
            if (end.Unending.Length == 0)
            {
                // What hangs stays known to the next program.
                journal?.End(pid);
            }

            lines?.End();
            speech?.End();
            return end with { Took = Stopwatch.GetElapsedTime(start) };
        }
        finally
        {
            standardInput.Close();
            output.Close();
            errors.Close();
        }
    }

    // The kernel spares this process when memory runs out (OOMScoreAdjust= of our unit), and a child has what its
    // parent has. A service that leaks would then be spared, too, and sshd or corosync killed for it. What the child
    // itself has started by now is looked for once; all that comes later has its score.
    private static void ExpectNoMercy(int pid)
    {
        _ = KernelFile.TryWrite($"/proc/{pid}/oom_score_adj", OrdinaryScore);
        foreach (var child in KernelFile.Read($"/proc/{pid}/task/{pid}/children")
            .Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            _ = KernelFile.TryWrite($"/proc/{child}/oom_score_adj", OrdinaryScore);
        }
    }

    private static ChildEnd Watch(
        int pid, Pipe output, Pipe errors, long start, TimeSpan timeout, CancellationToken cancel,
        OperationGroup? group)
    {
        var descriptor = (int)NativeProcess.SystemCall(NativeProcess.PidfdOpenCall, pid, 0);
        var entries = stackalloc NativeProcess.PollEntry[3];
        var isKilled = false;
        long terminatedAt = 0;
        var timedOut = false;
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
                    _ = NativeProcess.SendSignal(-pid, NativeProcess.Terminate);
                }
                else if (terminatedAt != 0 && !isKilled
                    && Stopwatch.GetElapsedTime(terminatedAt) >= TimeSpan.FromMilliseconds(GraceMs))
                {
                    isKilled = true;
                    Kill(pid, group);
                }
                else if (isKilled && Stopwatch.GetElapsedTime(terminatedAt) >= ControlGroup.KillLimit)
                {
                    CollectLater(pid);
                    return new ChildEnd(-1, 0, timedOut, output.Text(), errors.Text(), 0, TimeSpan.Zero)
                    {
                        Unending = GroupProcess.Find(pid) is { } process ? GroupChecks.Show([process]) : $"{pid}",
                    };
                }

                entries[0] = new NativeProcess.PollEntry { Descriptor = descriptor, Events = NativeProcess.PollIn };
                entries[1] = new NativeProcess.PollEntry { Descriptor = output.ReadEnd, Events = NativeProcess.PollIn };
                entries[2] = new NativeProcess.PollEntry { Descriptor = errors.ReadEnd, Events = NativeProcess.PollIn };
                var waitMs = terminatedAt != 0 ? 50 : (int)Math.Clamp(left.TotalMilliseconds + 1, 1, PollSliceMs);
                _ = NativeProcess.Poll(entries, 3, waitMs);
                output.Drain(entries[1].Happened != 0);
                errors.Drain(entries[2].Happened != 0);
                if (entries[0].Happened != 0 && TryReap(descriptor, out var exitCode, out var signal))
                {
                    output.Drain(true);
                    errors.Drain(true);
                    if (terminatedAt != 0)
                    {
                        // What the agent started must not go on after its time.
                        Kill(pid, group);
                    }

                    return new ChildEnd(
                        exitCode, signal, timedOut, output.Text(), errors.Text(), 0, TimeSpan.Zero)
                    {
                        IsCut = output.IsCut,
                        Unending = terminatedAt != 0 && group is not null ? GroupChecks.Show(group.Unending()) : "",
                    };
                }
            }
        }
        finally
        {
            _ = NativeProcess.Close(descriptor);
        }
    }

    // When it ends after all, somebody must ask for it.
    private static void CollectLater(int pid) => new Thread(() =>
    {
        var end = default(NativeProcess.ChildEnd);
        _ = NativeProcess.Wait(NativeProcess.ProcessByNumber, (uint)pid, &end, NativeProcess.WaitExited);
    })
    {
        IsBackground = true,
    }.Start();

    private static void Kill(int pid, OperationGroup? group)
    {
        _ = NativeProcess.SendSignal(-pid, NativeProcess.Kill);
        group?.Kill();
    }

    private static bool TryReap(int descriptor, out int exitCode, out int signal)
    {
        var end = default(NativeProcess.ChildEnd);
        var result = NativeProcess.Wait(
            NativeProcess.ProcessByDescriptor, (uint)descriptor, &end,
                NativeProcess.WaitExited | NativeProcess.WaitNoHang);
        var exited = end.Code == 1;
        exitCode = exited ? end.Status : -1;
        signal = exited ? 0 : end.Status;
        return result != 0 || end.ProcessId != 0;
    }

    // A child reads its parameters at once or never: what does not fit into the pipe is not worth waiting for.
    private static void Feed(Pipe pipe, string input)
    {
        _ = NativeProcess.Control(pipe.WriteEnd, NativeProcess.SetFlags, NativeProcess.NonBlocking);
        var bytes = Encoding.UTF8.GetBytes(input);
        fixed (byte* start = bytes)
        {
            if (bytes.Length > 0)
            {
                _ = NativeProcess.Write(pipe.WriteEnd, start, (nuint)bytes.Length);
            }
        }

        pipe.CloseWrite();
    }

    private static int Spawn(
        string path, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment, Pipe input,
        Pipe output, Pipe errors, out int pid)
    {
        var attributes = stackalloc byte[NativeProcess.OpaqueBytes];
        var actions = stackalloc byte[NativeProcess.OpaqueBytes];
        var signals = stackalloc byte[NativeProcess.OpaqueBytes];
        _ = NativeProcess.AttributesInit(attributes);
        _ = NativeProcess.AttributesFlags(
            attributes,
            NativeProcess.SpawnSetGroup | NativeProcess.SpawnSetDefaultSignals | NativeProcess.SpawnSetSignalMask
            | NativeProcess.SpawnSetScheduler);
        _ = NativeProcess.AttributesGroup(attributes, 0);
        _ = NativeProcess.SignalsFill(signals);
        _ = NativeProcess.AttributesDefaults(attributes, signals);
        _ = NativeProcess.SignalsEmpty(signals);
        _ = NativeProcess.AttributesMask(attributes, signals);
        _ = NativeProcess.ActionsInit(actions);
        _ = NativeProcess.ActionsDuplicate(actions, input.ReadEnd, 0);
        _ = NativeProcess.ActionsDuplicate(actions, output.WriteEnd, 1);
        _ = NativeProcess.ActionsDuplicate(actions, errors.WriteEnd, 2);
        var root = stackalloc byte[] { (byte)'/', 0 };
        _ = NativeProcess.ActionsFolder(actions, root);
        using var argumentVector = new NativeStrings(arguments);
        using var environmentVector = new NativeStrings(environment.Select(pair => $"{pair.Key}={pair.Value}"));
        using var pathText = new NativeStrings([path]);
        int child;
        var error = NativeProcess.Spawn(
            &child, pathText.Vector[0], actions, attributes, argumentVector.Vector, environmentVector.Vector);
        pid = child;
        _ = NativeProcess.ActionsDestroy(actions);
        _ = NativeProcess.AttributesDestroy(attributes);
        return error;
    }
}
