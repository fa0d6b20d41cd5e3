using Ha.InformationBase.Model;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Cluster;

/// <summary>What is known of one virtual router on this node.</summary>
public sealed record RouterScene
{
    /// <summary>What the configuration says.</summary>
    public required ClusterRouter Router { get; init; }

    /// <summary>This node may act: it is in an active epoch, or its partition has quorum and just forms one.</summary>
    public required bool HasQuorum { get; init; }

    /// <summary>What the real-time process is; null where it does not answer.</summary>
    public VirtualRouterRole? Role { get; init; }

    /// <summary>Place among the candidates, in the policy engine's order: 1 for the first, 0 for none.</summary>
    public int Rank { get; init; }

    /// <summary>How many candidates there are.</summary>
    public int Candidates { get; init; }

    /// <summary>The resource that it is bound to is active here.</summary>
    public bool IsBoundHere { get; init; }

    /// <summary>For each tracked resource: it is active here.</summary>
    public ValueList<bool> Tracked { get; init; } = [];

    /// <summary>A router outside of the cluster is active.</summary>
    public bool IsForeignActive { get; init; }

    /// <summary>It is known who is active: foreign routers had the time to be heard.</summary>
    public bool HasListened { get; init; } = true;

    /// <summary>This node has the grant.</summary>
    public bool HasGrant { get; init; }

    /// <summary>The LAN has undone an order just now: it stays where it is for a while.</summary>
    public bool IsHeldHere { get; init; }
}

/// <summary>What follows for the real-time process, and for the policy engine.</summary>
/// <param name="Faults">Tracked resources that are missed.</param>
/// <param name="Weight">What is added to the base priority of 100.</param>
/// <param name="Rank">Place among the candidates.</param>
/// <param name="IsBound">It may be active as far as the resource beside it goes.</param>
/// <param name="HasQuorum">It may be active as far as quorum goes.</param>
/// <param name="RenewsGrant">The grant is renewed.</param>
/// <param name="Score">The promotion score; null for a node that must not be promoted.</param>
public sealed record RouterWish(
    int Faults, int Weight, int Rank, bool IsBound, bool HasQuorum, bool RenewsGrant, int? Score)
{
    /// <summary>Priority that the real-time process is made with.</summary>
    public const int BasePriority = 100;

    /// <summary>Between the priorities of two candidates: their skews are apart, and foreign routers fit in between.
    /// </summary>
    public const int PriorityStep = 10;

    /// <summary>The promotion score of a node that is fit.</summary>
    public const int FitScore = 100;

    /// <summary>What a node is worth more that the LAN wants against the policy engine: more than any preference, less
    /// than a person's move.</summary>
    public const int HoldScore = 100_000;

    /// <summary>Name of the attribute with a node's promotion score.</summary>
    public static string ScoreName(string resource) => $"master-{resource}";

    /// <summary>Decides.</summary>
    public static RouterWish Of(RouterScene scene)
    {
        var router = scene.Router;
        var missed = router.Tracks.Index().Where(pair => !scene.Tracked[pair.Index]).Select(pair => pair.Item).ToList();
        var faults = missed.Count(track => track.Weight is null);
        var rank = scene.Rank > 0 ? scene.Rank : scene.Candidates + 1;
        var priority = Math.Clamp(router.Priority - (PriorityStep * (rank - 1)), 1, 254);
        var isBound = router.Class switch
        {
            "free" => true,
            "bound" => scene.IsBoundHere && scene.HasQuorum,
            _ => router.BoundTo.Length == 0 || scene.IsBoundHere,
        };
        return new RouterWish(
            faults, priority - BasePriority, scene.Rank, isBound, scene.HasQuorum,
            router.Class == "fenced" && scene.HasGrant && scene.HasQuorum,
            ScoreOf(scene, faults, missed.Sum(track => track.Weight ?? 0)));
    }

    private static int? ScoreOf(RouterScene scene, int faults, int weight)
    {
        var isFit = scene.Role is VirtualRouterRole.Active or VirtualRouterRole.Backup && faults == 0;
        var isFree = !scene.IsForeignActive && (scene.HasListened || scene.Role == VirtualRouterRole.Active);
        var isBeside = scene.Router.Class != "bound" || scene.IsBoundHere;
        var score = FitScore + weight + (scene.IsHeldHere ? HoldScore : 0);
        return isFit && isFree && isBeside && score >= 0 ? score : null;
    }
}
