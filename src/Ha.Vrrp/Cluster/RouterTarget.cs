using Ha.InformationBase.Model;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Cluster;

/// <summary>The facts about one virtual router on this node from which its target state is computed.</summary>
public sealed record RouterInputs
{
    /// <summary>The router's configuration.</summary>
    public required ClusterRouter Router { get; init; }

    /// <summary>True if this node is in an active epoch, or if its partition has quorum and is forming one.</summary>
    public required bool HasQuorum { get; init; }

    /// <summary>The VRRP process's role; null if it does not respond.</summary>
    public VirtualRouterRole? Role { get; init; }

    /// <summary>This node's position, starting at 1, in the scheduler's list of nodes that could be promoted; 0 if the
    /// node is not in the list.</summary>
    public int Rank { get; init; }

    /// <summary>The number of nodes in the scheduler's list of nodes that could be promoted.</summary>
    public int Candidates { get; init; }

    /// <summary>True if the resource that the router is bound to is active on this node.</summary>
    public bool IsBoundHere { get; init; }

    /// <summary>For each tracked resource, whether it is active on this node.</summary>
    public ValueList<bool> Tracked { get; init; } = [];

    /// <summary>True if a router outside the cluster is active.</summary>
    public bool IsForeignActive { get; init; }

    /// <summary>True once the router has listened long enough to detect an active router outside the cluster. Always
    /// true if no such routers are configured.</summary>
    public bool HasListened { get; init; } = true;

    /// <summary>True if this node holds the grant.</summary>
    public bool HasGrant { get; init; }

    /// <summary>True while the role is pinned to this node because the election reversed a demote. See
    /// <see cref="RouterHold"/>.</summary>
    public bool IsHeldHere { get; init; }
}

/// <summary>The settings that a VRRP process should have, and this node's promotion score for the scheduler.</summary>
/// <param name="Faults">The number of required tracked resources that are not running on this node.</param>
/// <param name="Weight">The amount added to the base VRRP priority of 100.</param>
/// <param name="Rank">This node's position in the order in which nodes take over, starting at 1; 0 if it has
/// none.</param>
/// <param name="IsBound">True if the router is not bound to a resource, or if that resource allows it to be active
/// here.</param>
/// <param name="HasQuorum">True if the node has quorum.</param>
/// <param name="RenewsGrant">True if the grant should be renewed.</param>
/// <param name="Score">The promotion score; null if this node must not be promoted.</param>
public sealed record RouterTarget(
    int Faults, int Weight, int Rank, bool IsBound, bool HasQuorum, bool RenewsGrant, int? Score)
{
    /// <summary>The priority with which the VRRP process is started.</summary>
    public const int BasePriority = 100;

    /// <summary>The difference in VRRP priority between consecutive nodes in the takeover order. It gives the nodes
    /// clearly different skew times and leaves room for external routers in between.</summary>
    public const int PriorityStep = 10;

    /// <summary>The promotion score of an eligible node.</summary>
    public const int FitScore = 100;

    /// <summary>The promotion score added while <see cref="RouterHold"/> pins the active role to this node. It
    /// outweighs ordinary location preferences, but not an administrator's move.</summary>
    public const int HoldScore = 100_000;

    /// <summary>Returns the name of the node attribute that holds a resource's promotion score.</summary>
    public static string ScoreName(string resource) => $"master-{resource}";

    /// <summary>Computes the target state from the inputs.</summary>
    public static RouterTarget Of(RouterInputs inputs)
    {
        var router = inputs.Router;
        var missed = router.Tracks.Index().Where(pair => !inputs.Tracked[pair.Index]).Select(
            pair => pair.Item).ToList();
        var faults = missed.Count(track => track.Weight is null);
        var rank = inputs.Rank > 0 ? inputs.Rank : inputs.Candidates + 1;
        var priority = Math.Clamp(router.Priority - (PriorityStep * (rank - 1)), 1, 254);
        var isBound = router.Class switch
        {
            "free" => true,
            "bound" => inputs.IsBoundHere && inputs.HasQuorum,
            _ => router.BoundTo.Length == 0 || inputs.IsBoundHere,
        };
        return new RouterTarget(
            faults, priority - BasePriority, inputs.Rank, isBound, inputs.HasQuorum,
            router.Class == "fenced" && inputs.HasGrant && inputs.HasQuorum,
            ScoreOf(inputs, faults, missed.Sum(track => track.Weight ?? 0)));
    }

    private static int? ScoreOf(RouterInputs inputs, int faults, int weight)
    {
        var isFit = inputs.Role is VirtualRouterRole.Active or VirtualRouterRole.Backup && faults == 0;
        var isFree = !inputs.IsForeignActive && (inputs.HasListened || inputs.Role == VirtualRouterRole.Active);
        var isBeside = inputs.Router.Class != "bound" || inputs.IsBoundHere;
        var score = FitScore + weight + (inputs.IsHeldHere ? HoldScore : 0);
        return isFit && isFree && isBeside && score >= 0 ? score : null;
    }
}
