using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Simulation.Invariants;

/// <summary>Checks that every start by the cluster respects mandatory ordering and bans (invariants S12 and
/// S13).</summary>
internal sealed class OrderChecker(SimulatedCluster cluster) : Checker(cluster)
{
    // Resources that the cluster stopped on purpose. A resource that crashed is not listed, because starting its
    // dependents is then not a scheduling error.
    private readonly HashSet<string> _stopped = new(StringComparer.Ordinal);
    private readonly HashSet<(string Host, string Resource)> _stopping = [];
    private readonly Dictionary<(string Host, string Resource), ValueList<Constraint>> _known = [];

    public override void AgentBegins(SimulatedHost host, AgentRequest request)
    {
        if (request.Action == OperationName.Stop && host.View is { IsActive: true } && host.Truth.Running.Contains(
            request.ResourceId))
        {
            _stopping.Add((host.Name, request.ResourceId));
        }

        if (request.Agent.IsFencing || host.View is not { IsActive: true } view)
        {
            return;
        }

        var constraints = view.Cib.Configuration.Constraints;
        var key = (host.Name, request.ResourceId);
        var isNew = !_known.TryGetValue(key, out var before) || before != constraints;
        _known[key] = constraints;
        if (request.Action != OperationName.Start || isNew)
        {
            return; // The running plan may predate the current constraints.
        }

        foreach (var constraint in constraints)
        {
            Check(host, request.ResourceId, constraint);
        }

        foreach (var group in view.Cib.Configuration.Resources.OfType<Group>())
        {
            var ids = group.Members.Select(member => member.Id).ToList();
            var at = ids.IndexOf(request.ResourceId);
            Cluster.Evaluated("S12", at > 0);
            if (at > 0 && !host.Truth.Running.Contains(ids[at - 1]) && _stopped.Contains(ids[at - 1]))
            {
                Violate("S12", $"{request.ResourceId} is started on {host.Name} without {ids[at - 1]}, which precedes it in its group");
            }
        }
    }

    public override void AgentEnds(SimulatedHost host, AgentRequest request, AgentResult result)
    {
        if (request.Action == OperationName.Stop && _stopping.Remove((host.Name, request.ResourceId))
            && result is { Status: OperationStatus.Done, ExitCode: 0 })
        {
            _stopped.Add(request.ResourceId);
        }

        // A stop may have falsely reported success. A resource that is later started or found running no longer counts
        // as stopped.
        if (request.Action is OperationName.Start or OperationName.Monitor
            && result is { Status: OperationStatus.Done, ExitCode: 0 })
        {
            _stopped.Remove(request.ResourceId);
        }
    }

    public override void FaultInjected(Ha.Simulation.Faults.Fault fault)
    {
        if (fault.Kind is Ha.Simulation.Faults.FaultKind.ResourceCrash or Ha.Simulation.Faults.FaultKind.PowerLoss)
        {
            _stopped.Clear();
        }
    }

    public override void PowerCut(string by, SimulatedHost target, FenceRequest request) => _stopped.Clear();

    public override void ResourceStarted(SimulatedHost host, string resource) => _stopped.Remove(resource);

    private void Check(SimulatedHost host, string resource, Constraint constraint)
    {
        Cluster.Evaluated(
            "S13", constraint is LocationConstraint { Score: { } any } ban && ban.Resource == resource && IsBan(any));
        switch (constraint)
        {
            case OrderConstraint { First: { } first, Then: { } then, Kind: null or "Mandatory" } when then == resource:
                if (_stopped.Contains(first) && Cluster.World.WhereIs(first).Count == 0)
                {
                    Violate("S12", $"{resource} is started on {host.Name} while {first} is stopped by the cluster");
                }

                break;
            case LocationConstraint { Node: { } node, Score: { } score } location
                when location.Resource == resource && node == host.Name && IsBan(score):
                Violate("S13", $"{resource} is started on {host.Name}, which is banned ({location.Id})");
                break;
            case ColocationConstraint { Score: { } score } colocation
                when colocation.Resource == resource && IsBan(score)
                    && host.Truth.Running.Contains(colocation.WithResource ?? ""):
                Violate("S13", $"{resource} is started on {host.Name} together with {colocation.WithResource} ({colocation.Id})");
                break;
        }
    }

    private static bool IsBan(string score) => score is "-INFINITY" or "-infinity";
}
