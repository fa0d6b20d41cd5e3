using Ha.InformationBase.Model;

namespace Ha.Vrrp.Config;

/// <summary>The settings of a cluster-managed virtual router, read from the parameters of an ha:virtual-router
/// resource.</summary>
public sealed record ClusterRouter
{
    /// <summary>The VRRP and network settings. The member list is empty, because the members are the nodes that run an
    /// instance of the resource.</summary>
    public required VrrpRouter Router { get; init; }

    /// <summary>The router class: free, bound or fenced.</summary>
    public string Class { get; init; } = "free";

    /// <summary>The ID of the resource that the router is bound to; empty for none.</summary>
    public string BoundTo { get; init; } = "";

    /// <summary>The resources that the router tracks. Each must either run on the active node, or lowers the promotion
    /// score of a node that does not run it.</summary>
    public ValueList<RouterTrack> Tracks { get; init; } = [];

    /// <summary>For class free: true if the router keeps running without quorum.</summary>
    public bool KeepsWithoutQuorum { get; init; } = true;

    /// <summary>True if routers outside this cluster take part in the VRRP election.</summary>
    public bool HasForeignPeers { get; init; }

    /// <summary>The VRRP priority of the node that the scheduler prefers most. Each following node gets 10
    /// less.</summary>
    public int Priority { get; init; } = 240;

    /// <summary>For class fenced: how long a grant (the permission to be active) stays valid unless it is
    /// renewed.</summary>
    public TimeSpan GrantLength { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The unicast addresses of all routers, including the local one; empty for multicast.</summary>
    public ValueList<string> Unicast { get; init; } = [];
}

/// <summary>A cluster resource that a virtual router tracks.</summary>
/// <param name="ResourceId">The ID of the resource.</param>
/// <param name="Weight">The negative amount added to the promotion score of a node that does not run the resource; null
/// if such a node must not be promoted.</param>
public sealed record RouterTrack(string ResourceId, int? Weight);

