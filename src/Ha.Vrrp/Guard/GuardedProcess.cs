using System.Globalization;
using Ha.Resources.Linux;
using Ha.Vrrp.Config;
using Ha.Vrrp.Network;

namespace Ha.Vrrp.Guard;

/// <summary>The guard: starts and supervises the VRRP process. If that process is killed, its addresses stay until a
/// restarted process or another host takes over, for at most three seconds.</summary>
public sealed class GuardedProcess : IDisposable
{
    // The exit code that is reported for a process that was killed by a signal.
    private const int FailedCode = 1;
    private const long LongestWaitNs = 60 * LinkClock.Second;

    // How often the guard checks whether the process has switched to a new configuration.
    private const long ReloadPollNs = 100 * LinkClock.Millisecond;

    // Runtime settings for the VRRP process. Tiered compilation is off, because a normal-priority thread suspends all
    // threads to swap in optimized code, which would stall advertisements on a busy host. The GC's generation 0 is 32
    // MB (the value is hexadecimal), which the process takes most of a day to fill.
    private static readonly Dictionary<string, string> s_environment = new()
    {
        ["DOTNET_TieredCompilation"] = "0", ["DOTNET_GCgen0size"] = "2000000",
    };

    private readonly string _program;
    private readonly IReadOnlyList<string> _arguments;
    private readonly string _stateFile;
    private readonly Action<string> _log;
    private readonly LinkSignal _asked = new();
    private readonly List<long> _deaths = [];
    private ResolvedVrrpConfig _config;
    private GuardSharedMemory _sharedMemory;
    private AddressGuard _guard;

    // The configuration that was last requested, and the one that the process has been asked to switch to.
    private Replacement? _requested;
    private Replacement? _offered;
    private volatile bool _isEnding;

    /// <summary>Prepares the guard without starting the VRRP process.</summary>
    /// <param name="config">The VRRP configuration that the process will run.</param>
    /// <param name="source">What the process builds that configuration from.</param>
    /// <param name="program">The path of the VRRP process's executable.</param>
    /// <param name="arguments">The executable's arguments. The guard appends the name of the shared memory.</param>
    /// <param name="stateFile">The file in which the process saves the original sysctl values.</param>
    /// <param name="log">Writes a log message.</param>
    /// <exception cref="LinkException">The shared memory cannot be created.</exception>
    public GuardedProcess(
        ResolvedVrrpConfig config, byte[] source, string program, IReadOnlyList<string> arguments, string stateFile,
        Action<string> log)
    {
        (_config, _program, _arguments, _stateFile, _log) = (config, program, arguments, stateFile, log);
        _sharedMemory = GuardSharedMemory.Create(_config, source);
        _guard = new AddressGuard(_config, _sharedMemory, log);
    }

    /// <summary>Requests a clean shutdown of the process. Safe to call from any thread.</summary>
    public void End()
    {
        _isEnding = true;
        _asked.Raise();
    }

    /// <summary>Makes the process switch to another configuration. Safe to call from any thread.</summary>
    /// <exception cref="LinkException">The shared memory cannot be created.</exception>
    public void Reload(ResolvedVrrpConfig config, byte[] source)
    {
        Interlocked.Exchange(ref _requested, new Replacement(config, GuardSharedMemory.Create(config, source)))
            ?.Memory.Dispose();
        _asked.Raise();
    }

    /// <summary>Supervises the process, restarting it if needed, until it has exited and no addresses are
    /// held.</summary>
    /// <returns>The last exit code.</returns>
    public int Run()
    {
        _ = RealTime.TryEnter(RealTime.GuardPriority);
        var code = FailedCode;
        var child = Start();
        while (child is not null || !_guard.IsIdle)
        {
            Wait(child);
            if (_isEnding && child is not null)
            {
                child.Terminate();
            }

            ContinueReload();
            if (child?.TryEnd(out var exitCode, out var signal) == true)
            {
                // The process may have switched just before it exited.
                ContinueReload();
                var now = LinkClock.Now;
                _deaths.Add(now);
                var restarts = !_isEnding && signal != 0 && GuardChecks.MayRestart(_deaths, now);
                _guard.Begin(now, restarts);
                child.Dispose();
                code = signal == 0 ? exitCode : FailedCode;
                LogExit(exitCode, signal, restarts);
                child = restarts ? Start() : null;
                if (child is null)
                {
                    _guard.GiveUp();
                }
            }

            _guard.Poll(LinkClock.Now);
        }

        RealTime.Leave();
        CleanUp();
        return code;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _guard.Dispose();
        _sharedMemory.Dispose();
        _offered?.Memory.Dispose();
        _requested?.Memory.Dispose();
        _asked.Dispose();
    }

    // The guard acts on the old configuration until the process has adopted the new one. A process that is restarted in
    // between finds the offer again.
    private void ContinueReload()
    {
        if (_offered is { Memory.IsAdopted: true } next)
        {
            _guard.Dispose();
            _sharedMemory.Dispose();
            (_config, _sharedMemory, _offered) = (next.Config, next.Memory, null);
            _guard = new AddressGuard(_config, _sharedMemory, _log);
        }

        if (_offered is null && Interlocked.Exchange(ref _requested, null) is { } requested)
        {
            _offered = requested;
            _sharedMemory.SetSuccessor(requested.Memory);
        }
    }

    // Removes devices and nftables rules, and restores sysctls. After a clean exit the process has already done this.
    private void CleanUp()
    {
        _guard.RemoveDevices();
        new VirtualDeviceRecord($"{_stateFile}-devices").Delete();
        new AcceptFilter(_config).Clear();
        var kernel = new KernelSettings(_stateFile);
        kernel.LoadOriginals();
        kernel.Restore();
    }

    private void LogExit(int exitCode, int signal, bool restarts)
    {
        if (signal != 0)
        {
            _log(string.Create(
                CultureInfo.InvariantCulture,
                $"The VRRP process was killed by signal {signal}. {(restarts ? "Restarting it." : "It will not be restarted, so this host gives up its virtual IPs.")}"));
        }
        else if (exitCode != 0)
        {
            _log(string.Create(
                CultureInfo.InvariantCulture, $"The VRRP process exited with status {exitCode}. The virtual routers on this host have stopped; see the preceding messages for the reason."));
        }
    }

    private SpawnedProcess? Start()
    {
        var spawned = SpawnedProcess.Start(_program, [.. _arguments, "--guarded", _sharedMemory.Name], s_environment);
        if (spawned is null)
        {
            _log($"Cannot start the VRRP process ({_program}). No virtual router is running on this host.");
        }

        return spawned;
    }

    private unsafe void Wait(SpawnedProcess? child)
    {
        int[] descriptors =
        [
            _asked.Descriptor, .. child is null ? Array.Empty<int>() : [child.Descriptor], .. _guard.Descriptors,
        ];
        var entries = descriptors
            .Select(one => new LinkNative.PollEntry { Descriptor = one, Events = LinkNative.PollIn }).ToArray();
        var rest = Math.Clamp(_guard.NextDeadline - LinkClock.Now, 0, _offered is null ? LongestWaitNs : ReloadPollNs);
        var time = new LinkNative.Time { Seconds = rest / LinkClock.Second, Nanoseconds = rest % LinkClock.Second };
        fixed (LinkNative.PollEntry* first = entries)
        {
            _ = Libc.ppoll(first, (ulong)entries.Length, &time, null);
        }

        _asked.Clear();
    }

    private sealed record Replacement(ResolvedVrrpConfig Config, GuardSharedMemory Memory);
}
