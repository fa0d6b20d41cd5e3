using Akka.Actor;
using Ha.Actors.Execution;

namespace Ha.Simulation;

/// <summary>The simulated init system of the hosts: it stops daemons cleanly, shuts hosts down, and starts both
/// again.</summary>
public sealed partial class SimulatedCluster
{
    /// <summary>How long a daemon that is shutting down may go without making progress.</summary>
    private static readonly TimeSpan s_leaveTimeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan s_boot = TimeSpan.FromSeconds(4);

    /// <summary>Asks a daemon to shut down cleanly, and starts it again later.</summary>
    /// <param name="name">The daemon's host.</param>
    /// <param name="keepsResources">True for a restart that leaves the resources running in place.</param>
    /// <param name="away">How long the daemon stays down; zero to reboot the host as well.</param>
    public void Leave(string name, bool keepsResources, TimeSpan away)
    {
        var host = _hosts[name];
        if (host is not { Daemon: { } running, Node: { } node })
        {
            return;
        }

        Record(name, keepsResources ? "ha daemon is asked to restart" : away > TimeSpan.Zero ? "ha daemon is asked to stop" : "host is shut down");
        var program = host.Incarnation;
        running.Subscribe<NodeEnding>(ending => Scheduler.After(host.ExitTime, () =>
        {
            if (host.Incarnation != program || host.Daemon is null)
            {
                return;
            }

            Record(name, $"ha daemon exits{(ending.IsClean ? "" : " uncleanly")}: {ending.Text}");
            if (ending.MayDisarm || (host.View is { } view && LeaveMachine.Remaining(view.Cib, name).Count == 0
                && !LeaveMachine.HasUnprobed(view.Cib, name, host.Truth.Definitions)))
            {
                host.Watchdog?.Disarm();
            }

            EndDaemon(name);
            if (away > TimeSpan.Zero)
            {
                Scheduler.After(away, () => StartDaemon(name));
                return;
            }

            PowerOff(name);
            Scheduler.After(s_boot, () => Boot(name));
        }));
        node.Tell(new ExecutorMessage.Leave(keepsResources, s_leaveTimeout));
    }
}
