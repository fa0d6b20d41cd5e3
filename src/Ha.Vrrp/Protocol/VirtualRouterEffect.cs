namespace Ha.Vrrp.Protocol;

/// <summary>The actions that the virtual router state machine asks its caller to perform.</summary>
public enum VirtualRouterEffectKind
{
    /// <summary>Send an advertisement with the given Priority, IntervalCs and checksum form. Copies are sent one
    /// millisecond apart.</summary>
    SendAdvert,

    /// <summary>Announce each address once, with a gratuitous ARP reply or an unsolicited neighbor
    /// advertisement.</summary>
    Announce,

    /// <summary>Add the addresses, each with a limited lifetime (lease).</summary>
    InstallAddresses,

    /// <summary>Remove the addresses.</summary>
    RemoveAddresses,

    /// <summary>Report a role change. The effect's From, To and Cause properties describe the change.</summary>
    Became,

    /// <summary>Report the diagnostic in <see cref="VirtualRouterEffect.Note"/>.</summary>
    Note,
}

/// <summary>Diagnostics from the state machine that do not change the role.</summary>
public enum VirtualRouterNote
{
    /// <summary>No diagnostic.</summary>
    None,

    /// <summary>A router with a lower priority is also active.</summary>
    LowerActive,

    /// <summary>Another router also advertises priority 255.</summary>
    SecondOwner,

    /// <summary>Another router advertises from this host's source address.</summary>
    DuplicateAddress,

    /// <summary>Another router is active while this one holds the grant.</summary>
    ActiveBesideGrant,

    /// <summary>The active router is silent, but this router is not allowed to take over. Fencing may be
    /// needed.</summary>
    SilentWithoutLeave,

    /// <summary>A stale grant was received and ignored.</summary>
    OldGrant,

    /// <summary>The effective priority changed.</summary>
    PriorityChanged,

    /// <summary>The active router's advertisement interval differs from the configured one.</summary>
    IntervalDiffers,
}

/// <summary>One action requested by the virtual router state machine. It is a struct so that the real-time path does
/// not allocate.</summary>
public readonly record struct VirtualRouterEffect
{
    /// <summary>The kind of action, which determines the properties that apply.</summary>
    public required VirtualRouterEffectKind Kind { get; init; }

    /// <summary>The index of the router within its sync group.</summary>
    public int Router { get; init; }

    /// <summary>The priority to advertise.</summary>
    public byte Priority { get; init; }

    /// <summary>The interval to advertise, in centiseconds.</summary>
    public int IntervalCs { get; init; }

    /// <summary>The number of copies to send. A priority 0 advertisement is repeated so that it survives packet
    /// loss.</summary>
    public int Copies { get; init; }

    /// <summary>True if the VRRPv3 IPv4 checksum must include the pseudo-header.</summary>
    public bool WithPseudoHeader { get; init; }

    /// <summary>True if sending must wait briefly until the pending address additions or removals have
    /// completed.</summary>
    public bool WaitsForAddresses { get; init; }

    /// <summary>The number of the grant that this priority 0 advertisement gives up; 0 for none. The grant's addresses
    /// are removed before the advertisement is sent.</summary>
    public ulong ReleasedGrant { get; init; }

    /// <summary>The previous role.</summary>
    public VirtualRouterRole From { get; init; }

    /// <summary>The new role.</summary>
    public VirtualRouterRole To { get; init; }

    /// <summary>The reason for the role change.</summary>
    public RoleCause Cause { get; init; }

    /// <summary>The diagnostic to report.</summary>
    public VirtualRouterNote Note { get; init; }
}

/// <summary>Collects effects in a buffer that the caller provides. The caller must perform them in order.</summary>
/// <param name="buffer">Must have room for <see cref="VirtualRouterMachine.MaxEffects"/> per router.</param>
public ref struct EffectBuffer(Span<VirtualRouterEffect> buffer)
{
    private readonly Span<VirtualRouterEffect> _buffer = buffer;

    /// <summary>The number of effects collected.</summary>
    public int Count { get; private set; }

    /// <summary>The router index that is stamped on each effect added.</summary>
    public int Router { get; set; }

    /// <summary>The effects collected so far.</summary>
    public readonly ReadOnlySpan<VirtualRouterEffect> Effects => _buffer[..Count];

    internal void Add(in VirtualRouterEffect effect)
    {
        Must.Hold(Count < _buffer.Length);
        _buffer[Count++] = effect with { Router = Router };
    }
}
