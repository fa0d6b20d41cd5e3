namespace Ha.Vrrp.Network;

/// <summary>The statistics of one virtual router since the process started. Only the advertisement thread writes them,
/// so other threads may read slightly stale values.</summary>
public sealed class RouterCounters
{
    private readonly long[] _discarded = new long[64];

    /// <summary>The number of advertisements sent.</summary>
    public long Sent { get; internal set; }

    /// <summary>The number of sent advertisements with priority 0.</summary>
    public long ResignsSent { get; internal set; }

    /// <summary>The number of advertisements that the kernel failed to send.</summary>
    public long SendErrors { get; internal set; }

    /// <summary>The number of advertisements accepted.</summary>
    public long Received { get; internal set; }

    /// <summary>The number of accepted advertisements with priority 0.</summary>
    public long ResignsReceived { get; internal set; }

    /// <summary>The number of transitions to Active.</summary>
    public long BecameActive { get; internal set; }

    /// <summary>The number of transitions out of Active.</summary>
    public long LeftActive { get; internal set; }

    /// <summary>The number of times that the addresses were announced.</summary>
    public long Announced { get; internal set; }

    /// <summary>The number of times that another host claimed one of the router's addresses.</summary>
    public long Conflicts { get; internal set; }

    /// <summary>The time of the last role change, on <see cref="LinkClock"/>.</summary>
    public long ChangedAt { get; internal set; }

    /// <summary>The counts of discarded advertisements, indexed by <see cref="Protocol.VrrpDiscard"/> value.</summary>
    public ReadOnlySpan<long> Discarded => _discarded;

    internal void Discard(int reason) => _discarded[reason & (_discarded.Length - 1)]++;
}
