using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Simulation.Invariants;

namespace Ha.Simulation.Tests.Runs;

/// <summary>Checks that nothing is stopped or fenced without need (invariant S40). The run says what each incident may
/// affect; everything else is healthy and must be left alone.</summary>
internal sealed class AvailabilityChecker(SimulatedCluster cluster, string fencingAction) : Checker(cluster)
{
    private ValueList<string> _affected = [];
    private bool _mayStopEverywhere;
    private int _allowedFencings;

    /// <summary>The time at which a fence agent was last started.</summary>
    public TimeSpan LastFencingAt { get; private set; } = TimeSpan.FromDays(-1);

    /// <summary>Allows stops on the given hosts, and a number of fencings of them, until the next call.</summary>
    public void Allow(ValueList<string> hosts, int fencings, bool mayStopEverywhere = false) =>
        (_affected, _allowedFencings, _mayStopEverywhere) = (hosts, fencings, mayStopEverywhere);

    public override void AgentBegins(SimulatedHost host, AgentRequest request)
    {
        if (request.Action == OperationName.Stop && !request.Agent.IsFencing && !_affected.Contains(host.Name)
            && !_mayStopEverywhere)
        {
            Violate("S40", $"{request.ResourceId} is stopped on the healthy node {host.Name}");
        }
    }

    public override void FencingBegins(SimulatedHost by, FenceRequest request)
    {
        LastFencingAt = Now;
        Cluster.Evaluated("S40");
        if (!_affected.Contains(request.Target) || _allowedFencings-- <= 0)
        {
            Violate("S40", $"{by.Name} fences {request.Target} unnecessarily");
        }
        else if ((request.IsForReboot ? "reboot" : request.Action) != fencingAction
            && (request.Action != "off" || Cluster[request.Target].Truth.IsPowered))
        {
            Violate("S40", $"{request.Target} is fenced with {request.Action}, but fencing-action is {fencingAction}");
        }
    }

    public override void DaemonEnded(SimulatedHost host)
    {
        if (!host.Truth.IsPowered && !_affected.Contains(host.Name))
        {
            Violate("S40", $"the healthy node {host.Name} is reset");
        }
    }
}
