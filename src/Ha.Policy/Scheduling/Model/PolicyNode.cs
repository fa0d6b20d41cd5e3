using Ha.InformationBase.Model;

namespace Ha.Policy.Scheduling.Model;

/// <summary>A node's state during a scheduler run.</summary>
internal sealed class PolicyNode
{
    /// <summary>The node's index in <see cref="PolicyRun.Nodes"/> and in every score table.</summary>
    public required int Index { get; init; }

    public required string Id { get; init; }

    public required string Name { get; init; }

    /// <summary>True for a remote or guest node, which is managed through a connection resource.</summary>
    public bool IsRemoteKind { get; set; }

    /// <summary>The connection resource of a remote or guest node; otherwise null.</summary>
    public PolicyResource? RemoteResource { get; set; }

    /// <summary>The node's entry in the configuration; null for a remote or guest node that is defined only by a
    /// resource.</summary>
    public Node? Configured { get; set; }

    /// <summary>The node's entry in the status; null if the node has never reported.</summary>
    public NodeState? State { get; set; }

    public bool IsOnline { get; set; }

    public bool IsUnclean { get; set; }

    /// <summary>True if nothing is known about the node's state.</summary>
    public bool IsUnseen { get; set; } = true;

    public bool IsStandby { get; set; }

    /// <summary>True if the node is in standby because an operation with on-fail=standby failed.</summary>
    public bool IsStandbyByFailure { get; set; }

    public bool IsPending { get; set; }

    public bool IsShuttingDown { get; set; }

    public bool IsExpectedUp { get; set; }

    public bool IsInMaintenance { get; set; }

    public bool IsCoordinator { get; set; }

    /// <summary>True if resources may be probed on the node (resource-discovery-enabled).</summary>
    public bool IsDiscoveryEnabled { get; set; } = true;

    /// <summary>True if this remote node's connection failed, so the node must be fenced before it is used
    /// again.</summary>
    public bool NeedsRemoteReset { get; set; }

    /// <summary>True if this remote node has been fenced since it was last connected.</summary>
    public bool WasRemoteFenced { get; set; }

    /// <summary>Why the node must be fenced; null if no fencing was requested. If there are several reasons, this is
    /// the first.</summary>
    public string? FencingReason { get; set; }

    /// <summary>True if priority-fencing-delay applies, because the node is fenced for being unreachable.</summary>
    public bool IsFencingDelayed { get; set; }

    /// <summary>True once the node's operation history has been read.</summary>
    public bool IsHistoryRead { get; set; }

    /// <summary>True if this plan fences the node.</summary>
    public bool IsToBeFenced { get; set; }

    /// <summary>The score computed from the node's health attributes.</summary>
    public int HealthScore { get; set; }

    /// <summary>The sum of the priorities of the resources active on the node, for priority-fencing-delay.</summary>
    public int Priority { get; set; }

    /// <summary>The permanent, transient and built-in (#uname, #id and so on) attributes. Transient values override
    /// permanent ones.</summary>
    public Dictionary<string, string> Attributes { get; } = new(StringComparer.Ordinal);

    /// <summary>A cache of the node's fail counts, by resource ID without the instance number; null until first used.
    /// Maintained by <see cref="Unpack.FailCounts"/>.</summary>
    public Dictionary<string, List<(string Instance, int Count, long Last)>>? FailCounts { get; set; }

    /// <summary>The remaining capacity by utilization attribute; null if the node defines none.</summary>
    public Dictionary<string, int>? Utilization { get; set; }

    /// <summary>The primitives that are active on the node, in the order in which they were found.</summary>
    public List<PolicyResource> Running { get; } = [];

    /// <summary>The number of resources assigned to the node so far.</summary>
    public int AssignedCount { get; set; }

    public bool IsGuest => IsRemoteKind && RemoteResource?.Launcher is not null;

    public bool IsRemote => IsRemoteKind && !IsGuest;

    /// <summary>True if resources may be assigned to the node.</summary>
    public bool IsAvailable => IsOnline && !IsUnclean && !IsStandby && !IsShuttingDown && !IsInMaintenance;

    /// <summary>The score that every resource starts with on this node. It is -INFINITY for a cluster node that is
    /// offline or shutting down. That also bans the resources that exist only in the operation history, such as a
    /// surplus clone instance.</summary>
    public int InitialScore => State is not null && !IsRemoteKind && (!IsOnline || IsShuttingDown)
        ? Scores.MinusInfinity
        : Configured?.Score.Value ?? 0;

    public string? Attribute(string name) => Attributes.GetValueOrDefault(name);

    public override string ToString() => Name;
}
