using System.Collections;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Processes;

namespace Ha.Vrrp.Guard;

/// <summary>A child process that inherits the standard streams and whose exit can be polled through a pidfd. Sources:
/// posix_spawn(3), pidfd_open(2), waitid(2).</summary>
internal sealed unsafe class SpawnedProcess : IDisposable
{
    private const int ExitedByItself = 1;

    private readonly int _process;
    private bool _isTerminated;

    private SpawnedProcess(int process) => (_process, Descriptor) = (process, Watch(process));

    /// <summary>The pidfd, which becomes readable when the process exits.</summary>
    public int Descriptor { get; }

    /// <summary>Starts a program with this process's environment.</summary>
    /// <param name="program">The path of the executable.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="settings">Environment variables to add or override.</param>
    /// <returns>Null if it cannot be started.</returns>
    public static SpawnedProcess? Start(
        string program, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> settings)
    {
        var attributes = stackalloc byte[NativeProcess.OpaqueBytes];
        var signals = stackalloc byte[NativeProcess.OpaqueBytes];
        _ = Libc.posix_spawnattr_init(attributes);
        _ = Libc.posix_spawnattr_setflags(
            attributes, NativeProcess.SpawnSetDefaultSignals | NativeProcess.SpawnSetSignalMask);
        _ = Libc.sigfillset(signals);
        _ = Libc.posix_spawnattr_setsigdefault(attributes, signals);
        _ = Libc.sigemptyset(signals);
        _ = Libc.posix_spawnattr_setsigmask(attributes, signals);
        using var path = new NativeStrings([program]);
        using var words = new NativeStrings([program, .. arguments]);
        using var environment = new NativeStrings(
            Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
                .Where(pair => !settings.ContainsKey((string)pair.Key))
                .Select(pair => $"{pair.Key}={pair.Value}")
                .Concat(settings.Select(pair => $"{pair.Key}={pair.Value}")));
        int child;
        var error = Libc.posix_spawn(&child, path.Vector[0], null, attributes, words.Vector, environment.Vector);
        _ = Libc.posix_spawnattr_destroy(attributes);
        return error == 0 ? new SpawnedProcess(child) : null;
    }

    /// <summary>Blocks until a process exits. The process need not be a child.</summary>
    public static void WaitForEnd(int process)
    {
        var descriptor = Watch(process);
        while (descriptor >= 0)
        {
            var entry = new NativeProcess.PollEntry { Descriptor = descriptor, Events = NativeProcess.PollIn };
            if (Libc.poll(&entry, 1, -1) > 0)
            {
                _ = Libc.close(descriptor);
                return;
            }
        }
    }

    /// <summary>Sends SIGTERM, on the first call only.</summary>
    public void Terminate()
    {
        if (!_isTerminated)
        {
            _isTerminated = true;
            _ = Libc.kill(_process, NativeProcess.Terminate);
        }
    }

    /// <summary>Returns true if the process has exited, without reaping it.</summary>
    /// <param name="exitCode">The exit code; -1 if a signal killed the process.</param>
    /// <param name="signal">The signal that killed it; 0 if it exited normally.</param>
    public bool TryEnd(out int exitCode, out int signal)
    {
        var end = default(NativeProcess.SignalInfo);
        var result = Libc.waitid(
            NativeProcess.ProcessByPid, (uint)_process, &end,
            NativeProcess.WaitExited | NativeProcess.WaitNoHang | NativeProcess.WaitNoReap);
        var isOwn = end.Code == ExitedByItself;
        (exitCode, signal) = (isOwn ? end.Status : -1, isOwn ? 0 : end.Status);
        return result == 0 && end.ProcessId != 0;
    }

    /// <summary>Reaps the process once it has exited. This must not happen on a real-time thread; see
    /// <see cref="Network.RealTime"/>.</summary>
    public void Dispose() => new Thread(() =>
    {
        var end = default(NativeProcess.SignalInfo);
        _ = Libc.waitid(
            NativeProcess.ProcessByPid, (uint)_process, &end, NativeProcess.WaitExited);
        _ = Libc.close(Descriptor);
    }) { IsBackground = true, Name = "reaper" }.Start();

    private static int Watch(int process) =>
        (int)Libc.syscall(NativeProcess.PidfdOpenCall, process, 0);
}
