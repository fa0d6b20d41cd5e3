using Akka.Actor;
using Ha.Actors.Execution;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Fakes;

/// <summary>Simulates the notification that a daemon receives when a resource's process exits. It usually arrives
/// immediately, but may be late, be lost, or name a healthy resource instead.</summary>
internal sealed class SimulatedNews(SimulatedCluster cluster)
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
                Tell(host, resource, s_latest * _random.NextDouble());
                break;
            case 2 when host.Truth.Running.Count > 0:
                Tell(host, host.Truth.Running.ElementAt(_random.Next(host.Truth.Running.Count)), TimeSpan.Zero);
                break;
            default:
                Tell(host, resource, TimeSpan.FromMilliseconds(1 + _random.Next(5)));
                break;
        }
    }

    private void Tell(SimulatedHost host, string resource, TimeSpan delay)
    {
        var program = host.Program;
        cluster.Scheduler.After(delay, () =>
        {
            if (host.Running is not null && host.Program == program)
            {
                host.Node?.Tell(new ExecutorMessage.LookAgain(InstanceId.ResourceOf(resource)));
            }
        });
    }
}
