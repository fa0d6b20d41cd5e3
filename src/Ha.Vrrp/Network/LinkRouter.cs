using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Network;

/// <summary>The advertisement thread's runtime objects for one virtual router.</summary>
/// <param name="settings">The router's configuration.</param>
/// <param name="sender">Sends its advertisements.</param>
/// <param name="addresses">Its virtual IPs.</param>
/// <param name="port">Its interface.</param>
/// <param name="place">Its index among the routers on that interface.</param>
/// <param name="members">The addresses of the other members; if empty, every sender counts as a member.</param>
internal sealed class LinkRouter(
    VirtualRouterSettings settings, AdvertSender sender, HeldAddress[] addresses, LinkPort port, int place,
    VrrpAddress[] members)
{
    // HMAC trailers are rejected as stale if the sender's clock differs too much from the local one. A difference of
    // this many seconds is always tolerated.
    private const int MinWindowSeconds = 5;

    public VirtualRouterSettings Settings { get; } = settings;

    public AdvertSender Sender { get; } = sender;

    public HeldAddress[] Addresses { get; } = addresses;

    /// <summary>The routes and rules that are installed together with the addresses.</summary>
    public HeldRoute[] Routes { get; } = HeldRoute.AllOf(settings);

    public RouterCounters Counters { get; } = new();

    /// <summary>The last HMAC sequence number of each sender, for replay protection.</summary>
    public SenderSequences Sequences { get; } = new();

    public LinkPort Port { get; } = port;

    /// <summary>This router's index among the routers on its interface.</summary>
    public int IndexOnPort { get; } = place;

    /// <summary>When the latest advertisement arrived.</summary>
    public long SeenAt { get; set; }

    /// <summary>When an address conflict was last handled.</summary>
    public long ConflictAt { get; set; }

    /// <summary>Returns true if the sender is a configured member, or if no member addresses are configured.</summary>
    public bool IsMember(VrrpAddress sender) => members.Length == 0 || Array.IndexOf(members, sender) >= 0;

    /// <summary>Checks an advertisement's HMAC trailer and, if it is valid, records its sequence number.</summary>
    public VrrpDiscard ValidateTrailer(ReadOnlySpan<byte> payload, in VrrpAdvert advert, VrrpAddress sender)
    {
        if (Settings.TrailerMode == VrrpTrailerMode.Off)
        {
            return VrrpDiscard.None;
        }

        var window = (int)Math.Max(MinWindowSeconds, 3 * Settings.IntervalNs / LinkClock.Second);
        var error = VrrpTrailer.Check(
            payload, advert, sender, Settings.TrailerKeys, Sequences.Of(sender), LinkClock.RealTime, window,
            out var sequence);
        if (error == VrrpTrailerError.None)
        {
            Sequences.Keep(sender, sequence);
        }

        return AdvertChecks.ValidateTrailer(Settings.TrailerMode, error);
    }
}

/// <summary>A network interface with its packet socket and the virtual routers that use it.</summary>
/// <param name="device">The interface.</param>
/// <param name="socket">Its packet socket.</param>
/// <param name="routers">The routers' indexes in this host's VRRP configuration.</param>
/// <param name="settings">The routers' settings, in the same order.</param>
internal sealed class LinkPort(
    LinkDevice device, LinkSocket socket, int[] routers, VirtualRouterSettings[] settings)
{
    public LinkDevice Device { get; } = device;

    public LinkSocket Socket { get; } = socket;

    /// <summary>The indexes, in this host's VRRP configuration, of the routers that use this interface.</summary>
    public int[] Routers { get; } = routers;

    /// <summary>The routers' settings, in the order of <see cref="Routers"/>.</summary>
    public VirtualRouterSettings[] Settings { get; } = settings;

    /// <summary>The routers' source addresses, in the order of <see cref="Routers"/>.</summary>
    public VrrpAddress[] Own { get; } = new VrrpAddress[routers.Length];

    /// <summary>The number of IP protocol 112 packets that matched no router on this interface.</summary>
    public long UnmatchedPackets { get; set; }

    /// <summary>The link state that was last reported to the routers.</summary>
    public bool IsUp { get; set; } = device.IsUp;
}
