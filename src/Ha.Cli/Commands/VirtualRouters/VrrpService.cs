using System.Runtime.InteropServices;
using Akka.Event;
using Ha.Api;
using Ha.Balancing;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux;
using Ha.Vrrp.Balancers;
using Ha.Vrrp.Config;
using Ha.Vrrp.Daemon;
using Ha.Vrrp.Guard;
using Ha.Vrrp.Network;
using Ha.Vrrp.Track;

namespace Ha.Cli.Commands.VirtualRouters;

/// <summary>The two processes of <c>ha vrrp run</c>. The first is the guard: it reads the file, waits for interfaces
/// and addresses, runs the load balancers, and supervises a second copy of this executable, which runs the VRRP
/// protocol.</summary>
/// <param name="call">The command's output streams.</param>
/// <param name="path">The configuration file.</param>
/// <param name="host">This host's name in the member lists.</param>
/// <param name="control">The path of the control socket.</param>
/// <param name="log">The log.</param>
internal sealed class VrrpService(Invocation call, string path, string host, string control, ConsoleLog log)
{
    // A process without a guard exits with EX_TEMPFAIL after its interface was re-created, and the cluster restarts it.
    private const int OutdatedExitCode = 75;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(500);

    private readonly SemaphoreSlim _signaled = new(0);
    private readonly HashSet<string> _reported = new(StringComparer.Ordinal);
    private readonly StandaloneBalancers _balancers = new(host, control, log);
    private volatile GuardedProcess? _guarded;
    private volatile bool _isEnding;
    private bool _isReloadRequested;

    /// <summary>True if the command line has the host's name.</summary>
    public bool IsNamed { get; init; }

    /// <summary>Runs the VRRP process until SIGTERM or SIGINT.</summary>
    /// <remarks>The handlers stay registered until the shutdown completes, because Ctrl-C arrives twice: directly, and
    /// again from the guard process. An unhandled second signal would abort the clean shutdown.</remarks>
    /// <param name="call">Receives errors.</param>
    /// <param name="begin">Creates the process object.</param>
    /// <param name="reload">Replaces it when the guard offers another configuration; null if there is no guard.</param>
    /// <param name="stop">Requests a shutdown, as the signals do; null for none.</param>
    public static async Task<int> RunUntilSignaled(
        Invocation call, Func<VrrpProcess> begin, Func<VrrpProcess, Task<VrrpProcess>>? reload = null,
        TaskCompletionSource? stop = null)
    {
        var asked = stop ?? new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var terminate = OnSignal(PosixSignal.SIGTERM, () => asked.TrySetResult());
        using var interrupt = OnSignal(PosixSignal.SIGINT, () => asked.TrySetResult());
        VrrpProcess? process = null;
        try
        {
            process = begin();
            await process.Start();
            while (await Task.WhenAny(asked.Task, process.Ended, process.ReloadRequested) == process.ReloadRequested)
            {
                process = await reload!(process);
            }

            return process.IsOutdated ? OutdatedExitCode : ExitCode.Ok;
        }
        catch (LinkException e)
        {
            return call.Fail(ExitCode.Failed, e.Message);
        }
        finally
        {
            await (process?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
    }

    /// <summary>Runs the guard.</summary>
    public int RunGuard()
    {
        using var terminate = OnSignal(PosixSignal.SIGTERM, End);
        using var interrupt = OnSignal(PosixSignal.SIGINT, End);
        using var hangUp = OnSignal(PosixSignal.SIGHUP, RequestReload);
        if (Read(InterfaceAddresses.Of, out var code) is not { } file)
        {
            // Stopping a failed unit runs nothing, so the rules would stay without their health checks.
            _balancers.RemoveLeftRules().GetAwaiter().GetResult();
            return code;
        }

        try
        {
            // The balancers come first, so that their rules are in place before an address arrives.
            if (_balancers.Configure(file.All.Balancers).GetAwaiter().GetResult() is [_, ..] errors)
            {
                return call.Fail(ExitCode.Failed, string.Join("\nha: ", errors));
            }

            VrrpMemberName.Remember(path, host);
            ReportWaiting(file);
            while (file.Runnable.Routers.Count == 0 && !_isEnding)
            {
                file = NextChange(file);
            }

            return _isEnding ? ExitCode.Ok : Supervise(file);
        }
        catch (LinkException e)
        {
            return call.Fail(ExitCode.Failed, e.Message);
        }
        finally
        {
            var isRestarting = _balancers.IsInUse && OwnUnit.Job().GetAwaiter().GetResult() == OwnUnitJob.Restart;
            _balancers.Stop(keepsRules: isRestarting).GetAwaiter().GetResult();
        }
    }

    /// <summary>Runs the VRRP process for the guard with the given shared memory.</summary>
    public async Task<int> RunGuarded(string guard)
    {
        // The guard handles SIGHUP, which a terminal sends to both processes.
        using var hangUp = OnSignal(PosixSignal.SIGHUP, static () => { });
        var stop = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        GuardSharedMemory? memory = null;
        try
        {
            return await RunUntilSignaled(call, Begin, Reload, stop);
        }
        finally
        {
            memory?.Dispose();
        }

        VrrpProcess Begin()
        {
            (memory, var config) = GuardSharedMemory.Open(guard, Resolve);
            memory.WhenGuardEnds(() => stop.TrySetResult());
            return new VrrpProcess(host, config, control, log, memory);
        }

        async Task<VrrpProcess> Reload(VrrpProcess process)
        {
            var (next, config) = GuardSharedMemory.Open(memory!.Successor!, Resolve);
            var reloaded = await process.Reload(config, control, next);
            memory.Dispose();
            memory = next;
            return reloaded;
        }
    }

    private static PosixSignalRegistration OnSignal(PosixSignal signal, Action handle) =>
        PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            handle();
        });

    private ResolvedVrrpConfig? Resolve(byte[] source) => RouterFile.Resolve(source, Path.GetFileName(path), host);

    private void End()
    {
        _isEnding = true;
        _guarded?.End();
        _signaled.Release();
    }

    private void RequestReload()
    {
        Volatile.Write(ref _isReloadRequested, true);
        _signaled.Release();
    }

    private int Supervise(RouterFile first)
    {
        // The second process must be the same member, also if it restarts after a change of the host name.
        string[] words = [.. Environment.GetCommandLineArgs(), .. IsNamed ? [] : new[] { "--name", host }];
        var program = Environment.ProcessPath!;
        var isHost = Path.GetFileNameWithoutExtension(program) == "dotnet";
        using var guarded = new GuardedProcess(
            first.Runnable, first.Source, program, isHost ? words : words[1..], VrrpProcess.SavedSettingsPath(control),
            text => log.Write(LogLevel.WarningLevel, "vrrp", text));
        _guarded = guarded;
        if (_isEnding)
        {
            return ExitCode.Ok;
        }

        // The guard's own thread has real-time priority, so another one reads files and interfaces.
        var watcher = new Thread(() => Watch(first, guarded)) { IsBackground = true, Name = "reload" };
        watcher.Start();
        var code = guarded.Run();
        End();
        _guarded = null;
        watcher.Join();
        return code;
    }

    private void Watch(RouterFile file, GuardedProcess guarded)
    {
        while ((file = NextChange(file)) is var next && !_isEnding)
        {
            try
            {
                guarded.Reload(next.Runnable, next.Source);
            }
            catch (LinkException e)
            {
                log.Write(LogLevel.ErrorLevel, "vrrp", $"The reload failed, so the virtual routers keep their previous configuration. Cause: {e.Message}");
            }
        }
    }

    // Waits until the file has been reloaded, a waiting router can run, an interface has been re-created, or the
    // service is stopping.
    private RouterFile NextChange(RouterFile file)
    {
        var watch = new InterfaceWatch(file.Runnable);
        while (!_isEnding)
        {
            _ = _signaled.Wait(s_pollInterval);
            if (Interlocked.Exchange(ref _isReloadRequested, false))
            {
                if (Read(watch.AddressesOf, out _) is { } reloaded && KeepsRunning(file, reloaded)
                    && !ScriptChecks.AddsProblem(file.All, reloaded.All) && ReloadBalancers(reloaded))
                {
                    log.Write(LogLevel.InfoLevel, "vrrp", $"Reloading {path}");
                    ReportWaiting(reloaded);
                    return reloaded;
                }

                log.Write(LogLevel.ErrorLevel, "vrrp", $"{path} was not reloaded, because it has errors. The virtual routers keep their previous configuration.");
            }

            // The sockets still refer to the old interface. A reload reopens them, and moves no other router's address.
            var outdated = watch.OutdatedRouters();
            if (outdated.Count == 0 && file.Waiting.IsEmpty)
            {
                continue;
            }

            // A running router that has lost its interface is in the fault state. It starts to wait at the next reload.
            var errors = new List<string>();
            var waiting = VrrpConfigResolver.Waiting(file.All, host, watch.AddressesOf, errors);
            var repaired = outdated.Find(id => !waiting.ContainsKey(id));
            if (errors.Count == 0 && (repaired is not null || file.Waiting.Keys.Except(waiting.Keys).Any()))
            {
                if (repaired is not null)
                {
                    log.Write(LogLevel.WarningLevel, "vrrp", $"A network interface of router '{repaired}' was deleted or re-created. The virtual routers are being reloaded automatically to use the current interfaces.");
                }

                return file with { Waiting = waiting };
            }

            ReportOnce(errors);
        }

        return file;
    }

    // A running router that had to wait would release its addresses. That is harmless only if it, or a router of its
    // sync group, has already lost its own interface.
    private bool KeepsRunning(RouterFile file, RouterFile reloaded)
    {
        var running = file.Runnable;
        var lost = running.Groups.Select(group => running.Routers.Skip(group.First).Take(group.Count).ToList())
            .Where(routers => routers.TrueForAll(HasInterface)).SelectMany(routers => routers)
            .Select(router => router.Source.Id).Where(reloaded.Waiting.ContainsKey).Distinct().ToList();
        lost.ForEach(id => log.Write(
            LogLevel.ErrorLevel, "vrrp", $"The configuration was not reloaded, because the new one would stop router '{id}'. Fix this problem and reload again: {reloaded.Waiting[id]}"));
        return lost.Count == 0;

        static bool HasInterface(ResolvedRouter router) => InterfaceAddresses.Of(router.Settings.Interface)
            ?.Any(one => one.Address.IsIpv6 == router.Settings.IsIpv6) is true;
    }

    // Returns false if nothing was changed. Rules that nft rejects are logged and retried by their balancer.
    private bool ReloadBalancers(RouterFile file)
    {
        try
        {
            ReportOnce(_balancers.Configure(file.All.Balancers).GetAwaiter().GetResult());
            return true;
        }
        catch (LinkException e)
        {
            log.Write(LogLevel.ErrorLevel, "vrrp", e.Message);
            return false;
        }
    }

    private void ReportOnce(List<string> errors)
    {
        foreach (var error in errors.Where(_reported.Add))
        {
            log.Write(LogLevel.ErrorLevel, "vrrp", error);
        }
    }

    private RouterFile? Read(Func<string, IReadOnlyList<InterfaceAddress>?> addressesOf, out int code)
    {
        (code, var config, var bytes) = VrrpRunCommands.Load(call, path, host, addressesOf: null);
        if (config is null)
        {
            return null;
        }

        List<string> errors = config.Balancers.Count > 0 && Nftables.Program is null ? [$"{path}: {Nftables.Missing}"] : [];

        // A host that only trusts some networks may have served all clients for years, and must do so after a reboot.
        errors.AddRange(InputFirewall.Errors(config.Balancers, Restriction.OfService).GetAwaiter().GetResult());
        var waiting = VrrpConfigResolver.Waiting(config, host, addressesOf, errors);
        if (errors.Count > 0)
        {
            code = call.Fail(ExitCode.BadConfiguration, string.Join("\nha: ", errors));
            return null;
        }

        _reported.Clear();
        ReportOnce([.. ScriptChecks.Of(config)]);
        return new RouterFile(bytes, config, waiting);
    }

    // Only for a file that takes effect: after a refused reload, the routers keep running.
    private void ReportWaiting(RouterFile file)
    {
        foreach (var (router, reason) in file.Waiting)
        {
            log.Write(LogLevel.WarningLevel, "vrrp", $"Router '{router}' is waiting to start. It starts automatically once this problem is fixed: {reason}");
        }
    }
}
