using Akka;
using Akka.Actor;
using Akka.Event;
using Ha.Actors.Execution;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Watchdog;

namespace Ha.Daemon.Hosting;

/// <summary>Shuts the daemon down, or ends it for a restart.</summary>
internal sealed partial class NodeHost
{
    /// <summary>Begins a clean shutdown. If systemd is restarting the daemon, as in an upgrade, resources keep running;
    /// otherwise they are moved or stopped first.</summary>
    public async Task Leave()
    {
        // A second signal exits without waiting for resources to move.
        var keepsResources = Interlocked.Exchange(ref _isLeaveRequested, true);
        if (!keepsResources
            && await OwnUnit.Job(_settings.RunDirectory, _engine is null ? null : EngineUnit) == OwnUnitJob.Restart)
        {
            await HostWatchdog.LoadDriver(NodeFilePath, WatchdogDrivers.OfHost, Warn);
            var obstacle = RestartCheck.Obstacle(NodeFilePath, Local.WasActive ? _settings : null, GivenName);
            keepsResources = obstacle is null;
            if (!keepsResources)
            {
                Warn($"A restart was requested, but the ha daemon would be unable to start again: {obstacle?.TrimEnd('.')}. "
                    + "The daemon shuts down cleanly instead of restarting, so that this host is not fenced. Fix the problem, then start ha.");
            }
            else if (RestartCheck.DropsWatchdog(NodeFilePath, _settings))
            {
                // A watchdog that other nodes rely on may be disarmed only once this node runs nothing.
                keepsResources = _dropsWatchdog = _watchdog?.Record.Read() is null;
            }
        }

        _log.Info(keepsResources
            ? "The ha daemon is restarting. Resources keep running."
            : "The ha daemon is shutting down. Moving resources off this node first.");
        _node.Tell(new ExecutorMessage.Leave(keepsResources, _settings.LeaveTimeout));
    }

    // Registers the shutdown steps whose order matters with Akka's coordinated shutdown, which applies a timeout to
    // each. The actors stop after these steps. The resources that they use, such as the log store, are disposed last.
    private void RegisterShutdownTasks()
    {
        var end = CoordinatedShutdown.Get(_system);
        end.AddTask(CoordinatedShutdown.PhaseServiceUnbind, "interface", async () =>
        {
            if (_api is not null)
            {
                await _api.DisposeAsync();
            }

            return Done.Instance;
        });
        end.AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "watchdog", () =>
        {
            // Disarm the watchdog only if no managed resource can still be running. Otherwise it stays armed, and
            // resets the host unless the next daemon feeds it in time.
            if (_mayDisarm || _dropsWatchdog || !_mayRunResources(View.Cib))
            {
                _watchdog?.Feeder.DisarmOnExit();
            }

            _watchdog?.Feeder.Dispose();
            return Task.FromResult(Done.Instance);
        });
    }

    private static async Task WaitForCancellation(CancellationToken cancel)
    {
        var never = new TaskCompletionSource();
        await using var registration = cancel.Register(() => never.TrySetResult());
        await never.Task;
    }

    private void OnEverythingStopped(EverythingStopped stopped)
    {
        _isAllStopped = stopped.Remaining.IsEmpty;
        _ = EndUnlessFenced();
    }

    private async Task OnEnding(NodeEnding ending)
    {
        _mayDisarm = ending.MayDisarm;
        if (ending.Text.Length > 0)
        {
            _log.Write(ending.IsClean ? LogLevel.InfoLevel : LogLevel.ErrorLevel, ending.Text);
        }

        if (ending.IsClean)
        {
            KeepUnmanagedAddresses();
            await Task.WhenAll(_alerts.Leave(), HostService.Shutdown.WaitForOthers());
        }

        _end.TrySetResult(ending.IsClean ? 0 : 1);
    }

    // Delays the exit while fencing of this node is pending. A restarted daemon would join as a new incarnation, which
    // would cancel the fencing request.
    private async Task EndUnlessFenced()
    {
        using var limit = new CancellationTokenSource(s_fencingWaitTimeout);
        while (!limit.IsCancellationRequested && View.Cib.Status.Fencing.Any(record =>
            record.Target == _settings.Name && record is { State: FencingState.Pending, Action: not "on" }))
        {
            await Task.WhenAny(NextChange(limit.Token), WaitForCancellation(limit.Token));
        }

        _end.TrySetResult(1);
    }
}
