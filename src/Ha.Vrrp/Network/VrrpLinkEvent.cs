using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Network;

/// <summary>The events that the real-time threads report to the rest of the process. Each member lists the event
/// properties that it uses.</summary>
public enum VrrpLinkEventKind
{
    /// <summary>A router changed its role. The event's From, To and Cause properties describe the change.</summary>
    Became,

    /// <summary>The state machine reported a diagnostic, which is in <see cref="VrrpLinkEvent.Note"/>.</summary>
    Note,

    /// <summary>An advertisement was discarded. <see cref="VrrpLinkEvent.Number"/> is the <see cref="VrrpDiscard"/>
    /// reason.</summary>
    Discarded,

    /// <summary>An accepted advertisement from <see cref="VrrpLinkEvent.Address"/> lists other addresses.</summary>
    ListDiffers,

    /// <summary>Another host claims the virtual IP in <see cref="VrrpLinkEvent.Address"/>.</summary>
    Conflict,

    /// <summary>Another program removed the virtual IP in <see cref="VrrpLinkEvent.Address"/>, and this process added
    /// it again.</summary>
    Restored,

    /// <summary>The kernel refused to add or remove <see cref="VrrpLinkEvent.Address"/>.
    /// <see cref="VrrpLinkEvent.Number"/> is the errno.</summary>
    Refused,

    /// <summary>The kernel refused a route or rule. <see cref="VrrpLinkEvent.Length"/> is its index among the router's
    /// routes and rules, and <see cref="VrrpLinkEvent.Number"/> is the errno.</summary>
    RouteRefused,

    /// <summary>An interface went up or down. <see cref="VrrpLinkEvent.Number"/> is 1 for up and 0 for down.</summary>
    Link,

    /// <summary>An address other than a virtual IP changed on an interface.</summary>
    Addresses,

    /// <summary>An advertisement could not be sent. <see cref="VrrpLinkEvent.Number"/> is the errno.</summary>
    SendFailed,

    /// <summary>The thread woke up late, by <see cref="VrrpLinkEvent.Length"/> nanoseconds.</summary>
    Late,
}

/// <summary>An event from the real-time threads. It is a struct so that reporting it does not allocate.</summary>
public readonly record struct VrrpLinkEvent
{
    /// <summary>The kind of event, which determines the properties that apply.</summary>
    public required VrrpLinkEventKind Kind { get; init; }

    /// <summary>When the event occurred, on <see cref="LinkClock"/>.</summary>
    public long At { get; init; }

    /// <summary>The router's index, or the interface index for interface events.</summary>
    public int Router { get; init; }

    /// <summary>The previous role.</summary>
    public VirtualRouterRole From { get; init; }

    /// <summary>The new role.</summary>
    public VirtualRouterRole To { get; init; }

    /// <summary>The reason for the role change.</summary>
    public RoleCause Cause { get; init; }

    /// <summary>The state machine's diagnostic.</summary>
    public VirtualRouterNote Note { get; init; }

    /// <summary>The virtual IP concerned or the peer's address, depending on the kind.</summary>
    public VrrpAddress Address { get; init; }

    /// <summary>An errno, discard reason, link state or peer priority, depending on the kind.</summary>
    public int Number { get; init; }

    /// <summary>A duration in nanoseconds or the index of a route, depending on the kind.</summary>
    public long Length { get; init; }
}

/// <summary>An input that another thread queues for the advertisement thread.</summary>
/// <param name="Router">The router's index.</param>
/// <param name="Event">The state machine event.</param>
internal readonly record struct LinkCommand(int Router, VirtualRouterEvent Event);
