using Ha.Resources.Agents.Vip;

namespace Ha.Vrrp.Protocol;

/// <summary>The inputs of the virtual router state machine. Each member lists the properties of
/// <see cref="VirtualRouterEvent"/> that it uses.</summary>
public enum VirtualRouterEventKind
{
    /// <summary>Start the router. <see cref="VirtualRouterEvent.Address"/> is the source address and IsOn is the link
    /// state. IsKept means that the previous process was killed while active, its addresses are still installed, and no
    /// other router has advertised since.</summary>
    Start,

    /// <summary>Stop the router. IsOn sends a priority 0 advertisement; IsKept leaves the addresses
    /// installed.</summary>
    Stop,

    /// <summary>An advertisement passed <see cref="AdvertChecks"/>.</summary>
    AdvertReceived,

    /// <summary>A deadline has passed. Advertisements that arrived before the deadline must be delivered first, even if
    /// the thread woke late.</summary>
    TimerExpired,

    /// <summary>The check results changed. Number is the count of failed checks; Weight is the sum of their priority
    /// adjustments.</summary>
    TrackerChanged,

    /// <summary>The link state changed. IsOn is true if the link has carrier.</summary>
    LinkChanged,

    /// <summary>The source address changed. Address is the new one, or none.</summary>
    OwnAddressChanged,

    /// <summary>The cluster issued or renewed a grant. Epoch is its number, At its expiry time, and Awaited the grant
    /// that must be released first, or 0.</summary>
    Granted,

    /// <summary>The cluster revoked the grant.</summary>
    GrantCalledBack,

    /// <summary>The holder of grant number Epoch has released it or has been fenced.</summary>
    Released,

    /// <summary>The bound resource started or stopped. IsOn is true if it is active on this node.</summary>
    BoundChanged,

    /// <summary>Quorum changed. IsOn is true if this partition has quorum.</summary>
    QuorumChanged,

    /// <summary>The rank changed. Number is this node's position among the takeover candidates, or 0 if
    /// unknown.</summary>
    RankChanged,

    /// <summary>The interval floor changed. At is the shortest advertisement interval that this host can sustain, in
    /// nanoseconds.</summary>
    FloorChanged,

    /// <summary>Give up the addresses for a planned move.</summary>
    Yield,

    /// <summary>Become active immediately for a planned move.</summary>
    TakeOver,

    /// <summary>Another host announced one of this router's addresses, or a partition healed, so the addresses must be
    /// announced again.</summary>
    ConflictSeen,

    /// <summary>The router's settings changed.</summary>
    SettingsChanged,

    /// <summary>IsOn is true if another router in the sync group has a fault.</summary>
    GroupFaultChanged,

    /// <summary>The sync group becomes active.</summary>
    GroupPromoted,

    /// <summary>The sync group stops being active, for the reason in Cause.</summary>
    GroupDemoted,
}

/// <summary>One input of the virtual router state machine. It is a struct so that the real-time path does not allocate.
/// <see cref="VirtualRouterEventKind"/> documents which properties each kind uses.</summary>
public readonly record struct VirtualRouterEvent
{
    /// <summary>The kind of event.</summary>
    public required VirtualRouterEventKind Kind { get; init; }

    /// <summary>The received advertisement.</summary>
    public VrrpAdvert Advert { get; init; }

    /// <summary>The sender of an advertisement, or this host's source address, depending on the kind.</summary>
    public VrrpAddress Address { get; init; }

    /// <summary>True if the advertisement came from a cluster node.</summary>
    public bool IsFromMember { get; init; }

    /// <summary>In nanoseconds: the kernel's receive time, a grant's expiry time or an interval, depending on the
    /// kind.</summary>
    public long At { get; init; }

    /// <summary>The count of failed checks or the rank, depending on the kind.</summary>
    public int Number { get; init; }

    /// <summary>The sum of the checks' priority adjustments.</summary>
    public int Weight { get; init; }

    /// <summary>A flag whose meaning depends on the kind.</summary>
    public bool IsOn { get; init; }

    /// <summary>True if the addresses stay installed across a start or stop.</summary>
    public bool IsKept { get; init; }

    /// <summary>The number of a grant.</summary>
    public ulong Epoch { get; init; }

    /// <summary>The number of the grant that must be released first; 0 for none.</summary>
    public ulong Awaited { get; init; }

    /// <summary>The reason for a sync group's demotion.</summary>
    public RoleCause Cause { get; init; }

    /// <summary>Creates the event that starts a router.</summary>
    public static VirtualRouterEvent Start(VrrpAddress own, bool isLinkUp, bool isKept = false) =>
        new() { Kind = VirtualRouterEventKind.Start, Address = own, IsOn = isLinkUp, IsKept = isKept };

    /// <summary>Creates the event that stops a router.</summary>
    public static VirtualRouterEvent Stop(bool resigns, bool keepsAddresses = false) =>
        new() { Kind = VirtualRouterEventKind.Stop, IsOn = resigns, IsKept = keepsAddresses };

    /// <summary>Creates the event for an advertisement that passed validation.</summary>
    public static VirtualRouterEvent AdvertReceived(
        in VrrpAdvert advert, VrrpAddress source, long receivedAt, bool isFromMember = false) => new()
        {
            Kind = VirtualRouterEventKind.AdvertReceived,
            Advert = advert,
            Address = source,
            At = receivedAt,
            IsFromMember = isFromMember,
        };

    /// <summary>The event for a deadline that has passed.</summary>
    public static VirtualRouterEvent TimerExpired { get; } = new() { Kind = VirtualRouterEventKind.TimerExpired };

    /// <summary>Creates the event for new check results.</summary>
    public static VirtualRouterEvent TrackerChanged(int faults, int weight) =>
        new() { Kind = VirtualRouterEventKind.TrackerChanged, Number = faults, Weight = weight };

    /// <summary>Creates the event for a link that gained or lost carrier.</summary>
    public static VirtualRouterEvent LinkChanged(bool isUp) =>
        new() { Kind = VirtualRouterEventKind.LinkChanged, IsOn = isUp };

    /// <summary>Creates the event for a new or renewed grant.</summary>
    public static VirtualRouterEvent Granted(ulong epoch, long endsAt, ulong awaitedRelease = 0) => new()
    {
        Kind = VirtualRouterEventKind.Granted,
        Epoch = epoch,
        At = endsAt,
        Awaited = awaitedRelease,
    };

    /// <summary>Creates the event for an earlier grant that has been released.</summary>
    public static VirtualRouterEvent Released(ulong epoch) =>
        new() { Kind = VirtualRouterEventKind.Released, Epoch = epoch };

    /// <summary>Creates an event that carries at most a boolean.</summary>
    public static VirtualRouterEvent Of(VirtualRouterEventKind kind, bool isOn = true) =>
        new() { Kind = kind, IsOn = isOn };
}
