using Akka.Actor;
using Ha.Actors.Execution;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Fakes;

/// <summary>Simulates the notification that a daemon receives when a resource's process exits. The notification usually
/// arrives immediately, but it may be late, get lost, or name a healthy resource instead.</summary>
internal sealed class SimulatedExitNotifier(SimulatedCluster cluster)
{
    private static readonly TimeSpan s_latest = TimeSpan.FromSeconds(10);

    private readonly Random _random = cluster.Streams.Of("news");

    /// <summary>Reports that a resource's process has exited.</summary>
    public void Ended(SimulatedHost host, string resource)
    {
        switch (_random.Next(10))
        {
            case 0:
                break;
            case 1:
                Notify(host, resource, s_latest * _random.NextDouble());
                break;
            case 2 when host.Truth.Running.Count > 0:
                Notify(host, host.Truth.Running.ElementAt(_random.Next(host.Truth.Running.Count)), TimeSpan.Zero);
                break;
            default:
                Notify(host, resource, TimeSpan.FromMilliseconds(1 + _random.Next(5)));
                break;
        }
    }

    private void Notify(SimulatedHost host, string resource, TimeSpan delay)
    {
        var program = host.Incarnation;
        cluster.Scheduler.After(delay, () =>
        {
            if (host.Daemon is not null && host.Incarnation == program)
            {
                host.Node?.Tell(new ExecutorMessage.MonitorNow(InstanceId.ResourceOf(resource)));
            }
        });
    }
}
