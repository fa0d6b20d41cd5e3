using Akka.Actor;
using Ha.Actors.Execution;

namespace Ha.Simulation.Fakes;

/// <summary>What a host tells its program when a service ends by itself: as a rule at once, sometimes late or never,
/// and sometimes that another one did, which is well.</summary>
internal sealed class SimulatedNews(SimulatedCluster cluster)
{
    private static readonly TimeSpan s_latest = TimeSpan.FromSeconds(10);

    private readonly Random _random = cluster.Streams.Of("news");

    /// <summary>A service has ended.</summary>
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
                host.Node?.Tell(new ExecutorMessage.LookAgain(resource.Split(':')[0]));
            }
        });
    }
}
