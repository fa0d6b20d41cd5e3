using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Simulation.Invariants;

/// <summary>Checks that no operation is repeated without a pause (invariant S50).</summary>
internal sealed class RateChecker(SimulatedCluster cluster) : Checker(cluster)
{
    // Dense faults cause a few dozen operations in a minute, and a loop without a pause causes thousands.
    private const int MaxPerMinute = 200;

    private readonly Dictionary<(string Kind, string Node, string Resource), Queue<TimeSpan>> _times = [];

    public override void AgentBegins(SimulatedHost host, AgentRequest request)
    {
        if (request.Interval == TimeSpan.Zero && request.Action != OperationName.Notify)
        {
            Count("operations", host.Name, request.ResourceId);
        }
    }

    public override void ViewChanged(SimulatedHost host, ReplicaView? before, ReplicaEvent.StateChanged moved)
    {
        // Every replica sees an entry, so count it only on the node that it is about.
        foreach (var result in moved.Changes.SelectMany(committed => OperationResults.Of(committed.Change)))
        {
            if (result.Node == host.Name)
            {
                Count(result.Entry.Operation == OperationName.Notify ? $"{result.Entry.OperationKey} results" : "results",
                    host.Name, result.ResourceId);
            }
        }
    }

    private void Count(string kind, string node, string resource)
    {
        if (!_times.TryGetValue((kind, node, resource), out var times))
        {
            _times[(kind, node, resource)] = times = new Queue<TimeSpan>();
        }

        times.Enqueue(Now);
        Cluster.Evaluated("S50");
        if (times.Count > MaxPerMinute && Now - times.Dequeue() < TimeSpan.FromMinutes(1))
        {
            Violate("S50", $"{resource} had more than {MaxPerMinute} {kind} on {node} within a minute");
        }
    }
}
