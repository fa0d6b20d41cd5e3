namespace Ha.Vrrp.Network;

/// <summary>A sysctl value that a virtual router needs.</summary>
/// <param name="Path">The path below /proc/sys.</param>
/// <param name="Value">The required value.</param>
/// <param name="Why">The reason, for log messages.</param>
public sealed record KernelSetting(string Path, string Value, string Why);

/// <summary>Lists the sysctl values that virtual routers need. Sources: the kernel's ip-sysctl documentation, and
/// measurements.</summary>
public static class RequiredSysctls
{
    internal const string GlobalFilter = "net/ipv4/conf/all/rp_filter";

    /// <summary>Returns the settings for an interface that carries virtual IPs or is the parent of a macvlan.</summary>
    /// <param name="device">The interface name.</param>
    /// <param name="hasVirtualMac">True if a macvlan with a virtual MAC is attached to it.</param>
    public static IReadOnlyList<KernelSetting> ForInterface(string device, bool hasVirtualMac)
    {
        var v4 = $"net/ipv4/conf/{device}/";
        return
        [
            new(v4 + "arp_ignore", "1", "the interface must not answer ARP requests for addresses of other interfaces"),
            new(v4 + "arp_announce", "2", "ARP requests must not associate the virtual IP with the wrong MAC address"),
            .. hasVirtualMac
                ? Array.Empty<KernelSetting>()
                : [new(v4 + "promote_secondaries", "1", "deleting one address must not delete the others in its subnet")],
        ];
    }

    /// <summary>Returns the settings to apply to a new macvlan before it is brought up.</summary>
    /// <param name="device">The macvlan's name.</param>
    /// <param name="isIpv6">True for an IPv6 router.</param>
    /// <param name="isRouter">True if this host forwards packets.</param>
    public static IReadOnlyList<KernelSetting> ForVirtualDevice(string device, bool isIpv6, bool isRouter)
    {
        var v4 = $"net/ipv4/conf/{device}/";
        var v6 = $"net/ipv6/conf/{device}/";
        var named = $"{device} (the interface that ha created for a virtual MAC address)";
        List<KernelSetting> settings =
        [
            new(v4 + "arp_ignore", "1", $"{named} must answer ARP requests only for its own addresses"),
            new(v4 + "arp_announce", "2", "ARP requests must use an address of the sending interface"),
            new(v4 + "accept_local", "0", $"{named} must ignore ARP packets sent from its own virtual IP; "
                + "a reply to such a packet from the new active router would draw traffic back to this host after a failover"),
            new(v4 + "rp_filter", "0", $"reverse path filtering would drop packets that arrive on {named}, since the replies leave through the underlying interface"),
            new(v4 + "promote_secondaries", "1", "deleting one address must not delete the others in its subnet"),
        ];
        settings.AddRange(isIpv6
            ?
            [
                new(v6 + "addr_gen_mode", "1", "all hosts of the virtual router share the virtual MAC, so the kernel must not generate an IPv6 link-local address from that MAC"),
                new(v6 + "accept_dad", "0", "duplicate address detection must not reject an address that fails over"),
                new(v6 + "dad_transmits", "0", "duplicate address detection must not reject an address that fails over"),
                new(v6 + "accept_ra", "0", $"{named} must not configure itself from router advertisements"),
                new(v6 + "autoconf", "0", $"{named} must not configure itself from router advertisements"),
                new(v6 + "router_solicitations", "0", "a backup router must not send router solicitations from the virtual MAC"),
                new(v6 + "forwarding", isRouter ? "1" : "0", $"the IPv6 neighbor advertisements from {named} must state correctly whether this host forwards packets"),
            ]
            : [new(v6 + "disable_ipv6", "1", $"{named} belongs to an IPv4 router and must not send IPv6 packets")]);
        return settings;
    }

    /// <summary>Returns the settings that allow turning off rp_filter on a single device. The kernel uses the maximum
    /// of conf/all/rp_filter and the device's own value. The settings therefore copy the "all" value to each device and
    /// then set "all" to 0.</summary>
    /// <param name="all">The current value of conf/all/rp_filter.</param>
    /// <param name="own">The current rp_filter value of each device.</param>
    public static IReadOnlyList<KernelSetting> LiftReversePathFilter(int all, IReadOnlyDictionary<string, int> own) =>
        all == 0
            ? []
            :
            [
                .. own.Where(pair => pair.Value < all).OrderBy(pair => pair.Key, StringComparer.Ordinal)
                    .Select(pair => Filter(pair.Key, all)),
                Filter("all", 0),
            ];

    /// <summary>True if a change of the setting can drop all traffic for a virtual MAC.</summary>
    public static bool DisablesFilter(KernelSetting setting) =>
        setting.Value == "0" && setting.Path.EndsWith("/rp_filter", StringComparison.Ordinal);

    /// <summary>Returns the value that a setting needs now. If strict filtering (1) was enabled globally after the
    /// start, only loose filtering (2) on the macvlan overrides it.</summary>
    /// <param name="all">The current value of conf/all/rp_filter.</param>
    public static string ValueOf(KernelSetting setting, int all) =>
        all == 1 && DisablesFilter(setting) && setting.Path != GlobalFilter ? "2" : setting.Value;

    private static KernelSetting Filter(string device, int value) => new(
        $"net/ipv4/conf/{device}/rp_filter", value.ToString(System.Globalization.CultureInfo.InvariantCulture),
        "the interface for the virtual MAC address needs rp_filter off, which the global value would override. "
        + "To keep the other interfaces filtered, ha copies the global value to each of them when it sets up that interface");
}
