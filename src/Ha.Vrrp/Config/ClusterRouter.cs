using Ha.InformationBase.Model;

namespace Ha.Vrrp.Config;

/// <summary>A virtual router of a cluster, as the parameters of ha:virtual-router say it.</summary>
public sealed record ClusterRouter
{
    /// <summary>What the protocol and the link must know; its members are not named, since they are the nodes on which
    /// instances run.</summary>
    public required VrrpRouter Router { get; init; }

    /// <summary>free, bound or fenced.</summary>
    public string Class { get; init; } = "free";

    /// <summary>The resource that it is bound to; empty for none.</summary>
    public string BoundTo { get; init; } = "";

    /// <summary>Resources that must run beside it, or that change its worth.</summary>
    public ValueList<RouterTrack> Tracks { get; init; } = [];

    /// <summary>Class free: without quorum it goes on.</summary>
    public bool KeepsWithoutQuorum { get; init; } = true;

    /// <summary>Routers take part that are not of this cluster.</summary>
    public bool HasForeignPeers { get; init; }

    /// <summary>Priority of the first candidate; each next one has 10 less.</summary>
    public int Priority { get; init; } = 240;

    /// <summary>Class fenced: how long a grant holds that nobody renews.</summary>
    public TimeSpan GrantLength { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Unicast addresses of all routers, ours among them; empty for multicast.</summary>
    public ValueList<string> Unicast { get; init; } = [];
}

/// <summary>A resource of the cluster that a virtual router tracks.</summary>
/// <param name="ResourceId">The resource.</param>
/// <param name="Weight">What is added to the worth of a node on which it does not run; null where such a node is
/// unfit.</param>
public sealed record RouterTrack(string ResourceId, int? Weight);

