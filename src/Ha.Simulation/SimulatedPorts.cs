using Akka.Event;
using Ha.Actors;
using Ha.Actors.Execution;
using Ha.Actors.Fencing;
using Ha.Actors.Replication;
using Ha.Resources.Agents;
using Ha.Resources.Watchdog;
using Ha.Simulation.Fakes;

namespace Ha.Simulation;

/// <summary>Handles the simulated daemons' calls to the outside world: logging, the watchdog, resource agents and power
/// switches.</summary>
public sealed partial class SimulatedCluster
{
    /// <summary>The driver that the daemons find for their watchdogs.</summary>
    public WatchdogDriver WatchdogDriver { get; set; } = WatchdogDriver.Softdog;

    /// <summary>Returns how long after a feed a watchdog really resets its host, for a timeout. Null stands for the
    /// latest time that the driver allows.</summary>
    public Func<TimeSpan, TimeSpan>? WatchdogDelay { get; set; }

    /// <summary>Why the daemons that start from now on doubt their watchdogs; empty if they do not.</summary>
    public string WatchdogDoubt { get; set; } = "";

    /// <summary>The value of every secret in a simulated configuration. It must never appear in a log.</summary>
    public const string SecretMarker = "tH1s-1s-a-s3cret";

    /// <summary>Replaces some of the ports of each new daemon; null to keep them.</summary>
    internal Func<SimulatedHost, NodePorts, NodePorts>? AdjustPorts { get; set; }

    // Simulates a power switch: the host goes off immediately, and a reboot powers it on again after the boot time.
    private void Cut(string by, FenceRequest request)
    {
        var host = _hosts[request.Target];
        NotifyCheckers(checker => checker.PowerCut(by, host, request));
        PowerOff(request.Target);
        if (request.Action == "reboot")
        {
            BootSoon(host);
        }
    }

    // The boot count guards against powering on a host that has meanwhile booted and been switched off again.
    private void BootSoon(SimulatedHost host)
    {
        var boots = host.Truth.Boots;
        var span = (int)(BootTime.Longest - BootTime.Shortest).TotalSeconds;
        Scheduler.After(BootTime.Shortest + TimeSpan.FromSeconds(_power.Next(span)), () =>
        {
            if (host.Truth.Boots == boots && !host.Truth.IsPowered)
            {
                Boot(host.Name);
            }
        });
    }

    // The watchdog is hardware, so the same instance is reused across daemon restarts.
    private NodeWatchdog WatchdogOf(SimulatedHost host, TimeSpan time)
    {
        var watchdog = host.Watchdog ??= new SimulatedWatchdog(
            Scheduler, time, WatchdogDelay ?? WatchdogDriver.Latest, () => Restart(host));
        return NodeWatchdog.Open(
            watchdog.Open, new FoundWatchdog("/dev/watchdog", WatchdogDriver) { Doubt = WatchdogDoubt }, time, watchdog,
            cib => LeaveMachine.HasUnprobed(cib, host.Name, host.Truth.Definitions)
                || LeaveMachine.Remaining(cib, host.Name).Any(host.Truth.Started.MayRun));
    }

    private void Restart(SimulatedHost host)
    {
        if (host.Truth.IsPowered)
        {
            Record(host.Name, "watchdog resets the host");
            PowerOff(host.Name);
            BootSoon(host);
        }
    }

    private void Log(string name, LogEvent line)
    {
        var text = $"{line.Message}{(line.Cause is { } cause ? $" ({cause})" : "")}";
        if (line.LogLevel() != LogLevel.DebugLevel || text.StartsWith("epoch ", StringComparison.Ordinal))
        {
            Record(name, text);
        }

        Evaluated("S24");
        if (line.LogLevel() == LogLevel.ErrorLevel && !(HasCorruptedEntry && DivergenceErrors.IsReportedBy(text)))
        {
            Violate($"an error was logged: {name}: {text}");
        }
        else if (text.Contains(SecretMarker, StringComparison.Ordinal))
        {
            Violate($"S24: a secret is in the log of {name}");
        }
    }

    // Checks invariant S29: none of this project's messages may go unhandled or be sent to an actor that does not
    // exist.
    private void OnDeadLetter(string name, AllDeadLetters lost)
    {
        if (lost.Message.GetType().Namespace?.StartsWith("Ha.", StringComparison.Ordinal) is true)
        {
            Violate($"S29: a {lost.Message.GetType().Name} for {lost.Recipient.Path} on {name} was not handled");
        }
    }

    private sealed class AgentPort(SimulatedCluster cluster) : IAgentChecker
    {
        public void AgentBegins(string host, AgentRequest request) =>
            cluster.NotifyCheckers(checker => checker.AgentBegins(cluster[host], request));

        public void AgentEnds(string host, AgentRequest request, AgentResult result) =>
            cluster.NotifyCheckers(checker => checker.AgentEnds(cluster[host], request, result));

        public void ResourceStarted(string host, string resource) =>
            cluster.NotifyCheckers(checker => checker.ResourceStarted(cluster[host], resource));
    }

    private sealed class PowerPort(SimulatedCluster cluster, int incarnation) : IPowerSwitch
    {
        public void FencingBegins(string by, FenceRequest request)
        {
            cluster.Record(by, $"fence agent for {request.Target} starts ({request.Action})");
            cluster.NotifyCheckers(checker => checker.FencingBegins(cluster[by], request));
        }

        public void Cut(string by, FenceRequest request) => cluster.Cut(by, request);

        public void UnfencingBegins(string by, FenceRequest request) =>
            cluster.NotifyCheckers(checker => checker.UnfencingBegins(cluster[by], request));

        public FenceResult UseDisks(string by, FenceRequest request, bool isInterrupted)
        {
            var result = cluster.Reservations.Run(by, request, isInterrupted);
            if (request.Action is "on" or "off")
            {
                cluster.Record(by, $"key of {request.Target} {request.Action}: {(result.Succeeded ? "done" : result.Text)}");
                cluster.NotifyCheckers(checker => checker.StorageChanged(cluster[by], request, result));
            }

            return result;
        }

        public void On(string target)
        {
            if (!IsOn(target))
            {
                cluster.BootSoon(cluster[target]);
            }
        }

        public int BootOf(string host) => IsOn(host) ? cluster[host].Truth.Boots : 0;

        public bool IsOn(string target) => cluster[target].Truth.IsPowered;

        public void FencingEnds(string by, FenceRequest request, FenceResult result)
        {
            cluster.Record(by, $"fence agent for {request.Target} exits: {(result.Succeeded ? "done" : result.Text)}");
            cluster.NotifyCheckers(checker => checker.FencingEnds(cluster[by], incarnation, request, result));
        }
    }
}
