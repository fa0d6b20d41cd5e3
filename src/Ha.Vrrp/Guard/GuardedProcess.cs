using System.Globalization;
using Ha.Vrrp.Config;
using Ha.Vrrp.Network;

namespace Ha.Vrrp.Guard;

/// <summary>Starts the process that speaks for the virtual routers, and stands behind it: when it is killed, its
/// addresses stay until a new one is there or somebody else has them, for three seconds at most.</summary>
public sealed class GuardedProcess : IDisposable
{
    // What is told of a process that a signal ended.
    private const int FailedCode = 1;
    private const long LongestWaitNs = 60 * LinkClock.Second;

    // The runtime holds up all threads when it exchanges code for faster code, and does so from a thread of normal
    // priority: on busy processors the adverts would wait for it.
    // Garbage is collected once in 32 MB (the number is hexadecimal), which takes this process most of a day.
    private static readonly Dictionary<string, string> s_settings = new()
    {
        ["DOTNET_TieredCompilation"] = "0", ["DOTNET_GCgen0size"] = "2000000",
    };

    private readonly VrrpPlan _plan;
    private readonly string _program;
    private readonly IReadOnlyList<string> _arguments;
    private readonly string _memory;
    private readonly Action<string> _tell;
    private readonly GuardBoard _board;
    private readonly AddressGuard _guard;
    private readonly LinkSignal _asked = new();
    private readonly List<long> _deaths = [];
    private volatile bool _isEnding;

    /// <summary>Prepares it.</summary>
    /// <param name="plan">The plan of the process.</param>
    /// <param name="program">The program that is started.</param>
    /// <param name="arguments">Its arguments; the guard's name is put behind them.</param>
    /// <param name="memory">The file in which the process keeps what the kernel's settings were.</param>
    /// <param name="tell">Takes a line for the log.</param>
    /// <exception cref="LinkException">The host does not let us.</exception>
    public GuardedProcess(
        VrrpPlan plan, string program, IReadOnlyList<string> arguments, string memory, Action<string> tell)
    {
        (_plan, _program, _arguments, _memory, _tell) = (plan, program, arguments, memory, tell);
        _board = GuardBoard.Create(_plan);
        _guard = new AddressGuard(_plan, _board, tell);
    }

    /// <summary>Ends the process cleanly; called by any thread.</summary>
    public void End()
    {
        _isEnding = true;
        _asked.Raise();
    }

    /// <summary>Runs until the process has ended by itself, or was asked to.</summary>
    /// <returns>What it ended with.</returns>
    public int Run()
    {
        _ = RealTime.EnterAlone(RealTime.GuardPriority);
        var code = FailedCode;
        var child = Start();
        while (child is not null || !_guard.IsIdle)
        {
            Wait(child);
            if (_isEnding && child is not null)
            {
                child.Terminate();
            }

            if (child?.TryEnd(out var exitCode, out var signal) == true)
            {
                var now = LinkClock.Now;
                var isAgain = signal == 0 && exitCode == GuardChecks.StartAgain;
                if (!isAgain)
                {
                    _deaths.Add(now);
                }

                var restarts = !_isEnding && (isAgain || (signal != 0 && GuardChecks.MayRestart(_deaths, now)));
                _guard.Begin(now, restarts);
                child.Dispose();
                code = signal == 0 ? exitCode : FailedCode;
                TellEnd(exitCode, signal, restarts);
                child = restarts ? Start() : null;
                if (child is null)
                {
                    _guard.GiveUp();
                }
            }

            _guard.Look(LinkClock.Now);
        }

        RealTime.Leave();
        CleanUp();
        return code;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _guard.Dispose();
        _board.Dispose();
        _asked.Dispose();
    }

    // A process that ended cleanly has done it already.
    private void CleanUp()
    {
        _guard.RemoveDevices();
        new DeviceMemory($"{_memory}-devices").Forget();
        new AcceptFilter(_plan).Clear();
        var kernel = new KernelSettings(_memory);
        kernel.Recall();
        kernel.Restore();
    }

    private void TellEnd(int exitCode, int signal, bool restarts)
    {
        if (signal != 0)
        {
            _tell(string.Create(
                CultureInfo.InvariantCulture,
                $"the process of the virtual routers was killed by signal {signal}; {(restarts ? "a new one is started" : "no new one is started")}"));
        }
        else if (exitCode is not (0 or GuardChecks.StartAgain))
        {
            _tell(string.Create(
                CultureInfo.InvariantCulture, $"the process of the virtual routers ended with {exitCode}"));
        }
    }

    private SpawnedProcess? Start()
    {
        var spawned = SpawnedProcess.Start(_program, [.. _arguments, "--guarded", _board.Name], s_settings);
        if (spawned is null)
        {
            _tell($"{_program} cannot be started");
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
        var rest = Math.Clamp(_guard.NextDeadline - LinkClock.Now, 0, LongestWaitNs);
        var time = new LinkNative.Time { Seconds = rest / LinkClock.Second, Nanoseconds = rest % LinkClock.Second };
        fixed (LinkNative.PollEntry* first = entries)
        {
            _ = LinkNative.Poll(first, (ulong)entries.Length, &time, null);
        }

        _asked.Clear();
    }
}
