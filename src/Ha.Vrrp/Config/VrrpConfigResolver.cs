using System.Buffers.Binary;
using System.Text;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Config;

/// <summary>Builds one host's <see cref="ResolvedVrrpConfig"/> from the <c>vrrp</c> section of a configuration file,
/// and validates it against the host.</summary>
public static class VrrpConfigResolver
{
    /// <summary>Builds the host's VRRP configuration.</summary>
    /// <param name="section">The parsed configuration section.</param>
    /// <param name="node">This host's name in the member lists.</param>
    /// <param name="addressesOf">Returns an interface's addresses, or null if it does not exist. Pass null for this
    /// callback to skip the interface checks, when the configuration is for another host.</param>
    /// <returns>The configuration, or null and the error messages with their source locations.</returns>
    public static (ResolvedVrrpConfig? Plan, IReadOnlyList<string> Mistakes) Of(
        VrrpSection section, string node, Func<string, IReadOnlyList<InterfaceAddress>?>? addressesOf)
    {
        var errors = new List<string>();
        var checks = new OrderedDictionary<string, VrrpCheck>(
            section.Checks.Select(check => KeyValuePair.Create(check.Id, check)));
        var groupsOf = section.SyncGroups.SelectMany(group => group.Routers, (group, router) => (router, group.Id))
            .ToLookup(pair => pair.router, pair => pair.Id);
        var routers = new List<ResolvedRouter>();
        foreach (var router in section.Routers)
        {
            if (router.Members.FirstOrDefault(member => member.Node == node) is { } member)
            {
                var before = errors.Count;
                var resolved = ResolveRouter(
                    router, member, groupsOf[router.Id].FirstOrDefault(""), TrackedOf(router, checks), errors).ToList();
                if (errors.Count == before)
                {
                    if (addressesOf is not null)
                    {
                        CheckInterface(router, member, resolved, addressesOf, errors, errors);
                    }

                    routers.AddRange(resolved);
                }
            }
        }

        if (routers.Count == 0 && errors.Count == 0 && (section.Balancers.IsEmpty || !section.Routers.IsEmpty))
        {
            var known = section.Routers.SelectMany(router => router.Members).Select(member => member.Node)
                .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);
            errors.Add($"this host ('{node}') is not a member of any virtual router; the hosts listed under 'members' are "
                + $"{string.Join(", ", known)}; add this host to 'members', or, if it is listed under another name, give that name with the option --name");
        }

        CheckDuplicateVrids(routers, errors);
        if (errors.Count > 0)
        {
            return (null, errors);
        }

        var (ordered, groups) = GroupsOf(RouteResolver.AssignRulePriorities(routers));
        var plan = new ResolvedVrrpConfig(ordered, [.. checks.Values], groups, section.Alerts)
        {
            Balancers = section.Balancers,
        };
        return (plan, errors);
    }

    /// <summary>Returns true if this host currently has the interfaces, addresses and routing tables that the VRRP
    /// configuration requires.</summary>
    public static bool Fits(ResolvedVrrpConfig config, Func<string, IReadOnlyList<InterfaceAddress>?> addressesOf)
    {
        var errors = new List<string>();
        foreach (var router in config.Routers)
        {
            CheckInterface(router.Source, router.Source.Members[0], [router], addressesOf, errors, errors);
        }

        return errors.Count == 0;
    }

    /// <summary>Finds the routers that must wait for an interface or address that may still appear, as during a boot.
    /// The other routers of a sync group wait with them.</summary>
    /// <param name="config">The configuration, resolved without the host.</param>
    /// <param name="node">This host's name in the member lists.</param>
    /// <param name="addressesOf">Returns an interface's addresses, or null if it does not exist.</param>
    /// <param name="errors">Receives the errors that waiting cannot fix.</param>
    /// <returns>The reason for each such router, by its name in the file.</returns>
    public static ValueMap<string> Waiting(
        ResolvedVrrpConfig config, string node, Func<string, IReadOnlyList<InterfaceAddress>?> addressesOf,
        List<string> errors)
    {
        var waiting = ValueMap<string>.Empty;
        foreach (var group in config.Groups)
        {
            var routers = config.Routers.Skip(group.First).Take(group.Count).ToList();
            var missing = new List<string>();
            foreach (var router in routers)
            {
                var member = router.Source.Members.First(one => one.Node == node);
                CheckInterface(router.Source, member, [router], addressesOf, missing, errors);
                if (router.Settings is { Source.IsNone: false } settings
                    && addressesOf(settings.Interface)?.Any(one => one.Address == settings.Source) is false)
                {
                    missing.Add($"{member.Origin}: {settings.Interface} does not have the address {settings.Source}, which is configured as this host's source address for advertisements");
                }
            }

            waiting = missing.Count == 0 ? waiting
                : routers.Aggregate(waiting, (all, router) => all.SetItem(router.Source.Id, missing[0]));
        }

        return waiting;
    }

    private static IEnumerable<ResolvedRouter> ResolveRouter(
        VrrpRouter router, VrrpMember member, string syncGroup, List<int> tracked, List<string> errors)
    {
        var device = member.Interface.Length > 0 ? member.Interface : router.Interface;
        if (!VirtualAddressText.IsDeviceName(device))
        {
            errors.Add($"{router.PlaceOf("interface")}: '{SafeText.Of(device)}' is not a valid interface name");
        }

        var advertised = AddressesOf(router, router.Addresses, true, errors);
        var others = AddressesOf(router, router.MoreAddresses, false, errors);
        var before = errors.Count;
        var peers = PeersOf(router, member, errors);
        var source = SourceOf(router, member, errors);
        var routes = new RouteResolver(router, errors);
        var families = advertised.Select(address => address.Address.IsIpv6).Distinct().Order().ToList();
        if (router.Addresses.IsEmpty)
        {
            // A router without addresses only elects a host, for its routes and notify programs.
            families.Add(source?.IsIpv6 ?? peers.Exists(peer => peer.Address.IsIpv6));
        }

        if (router.Version == 2 && families.Contains(true))
        {
            errors.Add($"{router.PlaceOf("version")}: router '{router.Id}' has IPv6 addresses, which VRRP version 2 does not support; set version = 3");
        }

        if (advertised.Count > 255)
        {
            errors.Add($"{router.PlaceOf("addresses")}: an advertisement holds at most 255 addresses; keep 255 in 'addresses', and move the rest to the setting 'more-addresses', whose virtual IPs are not advertised");
        }

        foreach (var isIpv6 in families)
        {
            var own = advertised.Where(address => address.Address.IsIpv6 == isIpv6).ToList();
            if (isIpv6 && own is [{ Address.IsLinkLocal: false }, ..])
            {
                errors.Add($"{router.PlaceOf("addresses")}: the first IPv6 address of router '{router.Id}' must be link-local "
                    + "(RFC 9568, section 5.2.9); list a link-local address such as fe80::10/64 as the router's first address. "
                    + "Do so on all hosts at once, including keepalived hosts; hosts whose lists differ ignore each other's advertisements");
            }

            // If the router has only one address family, it also gets the unadvertised addresses of the other family.
            var all = own.Concat(others.Where(address => families.Count == 1 || address.Address.IsIpv6 == isIpv6));
            var settings = SettingsOf(router, member, device, isIpv6) with
            {
                Id = families.Count > 1 && isIpv6 ? $"{router.Id}-ipv6" : router.Id,
                Addresses = [.. all],
                Advertised = [.. own.Select(address => address.Address)],
                Peers = [.. peers.Where(peer => peer.Address.IsIpv6 == isIpv6)],
                Source = source is { } from && from.IsIpv6 == isIpv6 ? from : new VrrpAddress(0, isIpv6),
                SyncGroup = syncGroup,
            };
            if (router.IsUnicast && settings.Peers.Length == 0 && errors.Count == before)
            {
                errors.Add($"{router.PlaceOf("transport")}: router '{router.Id}' uses unicast transport but has no peer for "
                    + $"{(isIpv6 ? "IPv6" : "IPv4")}; in the router's 'members' block, set each host's 'address' to its own IP address, or list the other hosts' addresses in the router's setting 'peers'");
            }

            CheckPreferredAddresses(router, member, settings, errors);
            yield return new ResolvedRouter(
                routes.AddTo(settings, families.Count == 1), router, tracked, RankOf(router, member),
                MembersOf(router, member));
        }
    }

    // Without a configured source, the kernel could send unicast advertisements from a preferred virtual IP.
    private static void CheckPreferredAddresses(
        VrrpRouter router, VrrpMember member, VirtualRouterSettings settings, List<string> errors)
    {
        if (router.IsUnicast && settings.IsIpv6 && member.Address.Length == 0
            && settings.Addresses.Any(address => address.IsPreferred))
        {
            errors.Add($"{member.Origin}: member '{member.Node}' of router '{router.Id}' must set 'address' to that host's own IP address. "
                + "Peers recognize unicast advertisements by their source address, and without 'address' the kernel could choose a virtual IP that has 'preferred_lft forever' as the source");
        }
    }

    // Returns the member's rank: its position by descending priority, with ties ordered by name. Ranks replace VRRP's
    // skew time: after the active router resigns, rank 1 takes over immediately and each further rank slightly later.
    // Returns 0 for a sole member or if there are external routers, which do not support ranks.
    private static int RankOf(VrrpRouter router, VrrpMember self) =>
        router.Members.Count < 2 || !router.Peers.IsEmpty
            ? 0
            : router.Members.OrderByDescending(member => member.Priority)
                .ThenBy(member => member.Node, StringComparer.Ordinal)
                .TakeWhile(member => member != self).Count() + 1;

    private static VrrpAddress[] MembersOf(VrrpRouter router, VrrpMember self) =>
    [
        .. router.Members.Where(member => member != self)
            .Select(member => VrrpAddress.TryParse(member.Address, out var address) ? address : default)
            .Where(address => !address.IsNone),
    ];

    private static VirtualRouterSettings SettingsOf(VrrpRouter router, VrrpMember member, string device, bool isIpv6) =>
        new()
        {
            Id = router.Id,
            Vrid = (byte)router.Vrid,
            Version = (byte)router.Version,
            IsIpv6 = isIpv6,
            Interface = device,
            Addresses = [],
            Priority = (byte)member.Priority,
            IntervalNs = Nanoseconds(router.Interval),
            Preempt = router.Preempt,
            PreemptDelayNs = Nanoseconds(router.PreemptDelay),
            DownTimerAdverts = router.DownAfter,
            StartupDelayNs = Nanoseconds(router.StartupDelay),
            UsesVirtualMac = router.HasVirtualMac,
            Accepts = router.Accepts,
            Transport = router.IsUnicast ? VrrpTransport.Unicast : VrrpTransport.Multicast,
            HasForeignPeers = !router.Peers.IsEmpty,
            Checksum = router.Checksum switch
            {
                "rfc9568" => VrrpChecksumChoice.Rfc9568,
                "rfc5798" => VrrpChecksumChoice.Rfc5798,
                _ => VrrpChecksumChoice.Auto,
            },
            Authentication = router.Password.Length > 0 ? VrrpAuthentication.Password : VrrpAuthentication.None,
            Password = PasswordOf(router.Password),
            TrailerMode = router.Key.Length == 0 ? VrrpTrailerMode.Off : router.KeyMode switch
            {
                "receive" => VrrpTrailerMode.ReceiveOnly,
                "permissive" => VrrpTrailerMode.Permissive,
                _ => VrrpTrailerMode.Enforce,
            },
            TrailerKeys = router.Key.Length == 0 ? [] : [new VrrpTrailerKey(1, Encoding.UTF8.GetBytes(router.Key))],
            Announcements = router.Announcements,
            AnnounceRepeatNs = Nanoseconds(router.AnnounceRepeat),
            AnnounceRefreshNs = Nanoseconds(router.AnnounceRefresh),
        };

    private static List<VirtualAddress> AddressesOf(
        VrrpRouter router, ValueList<VrrpAddressText> texts, bool isAdvertised, List<string> errors)
    {
        var (addresses, seen) = (new List<VirtualAddress>(), new HashSet<VrrpAddress>());
        foreach (var text in texts)
        {
            var (address, error) = VirtualAddressText.Read(text.Text, isAdvertised);
            if (address is null)
            {
                errors.Add($"{text.Origin}: '{SafeText.Of(text.Text)}' {error}");
            }
            else if (!seen.Add(address.Address))
            {
                errors.Add($"{text.Origin}: {address.Address} is listed twice; remove one");
            }
            else
            {
                addresses.Add(address with { KeepsPrefix = router.HasVirtualMac && router.KeepsPrefixes });
            }
        }

        return addresses;
    }

    private static List<VrrpPeer> PeersOf(VrrpRouter router, VrrpMember self, List<string> errors)
    {
        var peers = new List<VrrpPeer>();
        if (!router.IsUnicast)
        {
            return peers;
        }

        var least = (byte)router.MinTtl;
        foreach (var member in router.Members.Where(member => member != self))
        {
            if (VrrpAddress.TryParse(member.Address, out var address))
            {
                peers.Add(new VrrpPeer(address, least, 255, true));
            }
            else
            {
                errors.Add($"{member.Origin}: member '{member.Node}' of router '{router.Id}' must set 'address' (that host's own IP address), because the "
                    + "transport is unicast");
            }
        }

        foreach (var text in router.Peers)
        {
            if (VrrpAddress.TryParse(text.Text, out var address) && !address.IsMulticast)
            {
                peers.Add(new VrrpPeer(address, least, 255, false));
            }
            else
            {
                errors.Add($"{text.Origin}: '{SafeText.Of(text.Text)}' is not a valid peer address; use a unicast address without a prefix length, such as 192.0.2.12");
            }
        }

        return peers;
    }

    private static VrrpAddress? SourceOf(VrrpRouter router, VrrpMember member, List<string> errors)
    {
        if (member.Address.Length == 0)
        {
            // The sole member of a router with explicit peers may omit its address; the interface's address is then
            // used.
            if (router.IsUnicast && (router.Peers.IsEmpty || router.Members.Count > 1))
            {
                errors.Add($"{member.Origin}: member '{member.Node}' of router '{router.Id}' must set 'address' (that host's own IP address), because the "
                    + "transport is unicast");
            }

            return null;
        }

        if (VrrpAddress.TryParse(member.Address, out var address))
        {
            return address;
        }

        errors.Add($"{member.Origin}: '{SafeText.Of(member.Address)}' is not a valid IP address; use an address such as 192.0.2.11");
        return null;
    }

    // Returns the indexes of the router's checks, adding an implicit check for each tracked interface.
    private static List<int> TrackedOf(VrrpRouter router, OrderedDictionary<string, VrrpCheck> checks)
    {
        var tracked = router.TrackedChecks.Select(checks.IndexOf).ToList();
        foreach (var name in router.TrackedInterfaces)
        {
            // A configured check has no space in its name.
            var id = $"interface {name}";
            checks.TryAdd(id, new VrrpCheck { Id = id, Interface = name, Origin = router.Origin });
            tracked.Add(checks.IndexOf(id));
        }

        return tracked;
    }

    // Adds what the host lacks to "missing", and what is wrong regardless to "errors".
    private static void CheckInterface(
        VrrpRouter router, VrrpMember member, IReadOnlyList<ResolvedRouter> resolved,
        Func<string, IReadOnlyList<InterfaceAddress>?> addressesOf, List<string> missing, List<string> errors)
    {
        var place = member.Interface.Length > 0 ? member.Origin : router.PlaceOf("interface");
        foreach (var plan in resolved)
        {
            var device = plan.Settings.Interface;
            RouteResolver.Check(plan, name => addressesOf(name) is not null, missing, errors);
            if (plan.Settings.Addresses.Select(address => address.Interface).Prepend(device)
                .FirstOrDefault(name => name.Length > 0 && addressesOf(name) is null) is { } absent)
            {
                missing.Add($"{place}: interface {absent} does not exist on this host; run 'ip link' to list the interfaces");
                return;
            }

            if (addressesOf(device)?.Any(one => one.Address.IsIpv6 == plan.Settings.IsIpv6) is not true)
            {
                missing.Add($"{place}: {device} has no {(plan.Settings.IsIpv6 ? "IPv6" : "IPv4")} address to use as the source of "
                    + "advertisements; assign a permanent address to the interface");
                return;
            }

            foreach (var address in plan.Settings.Addresses)
            {
                var name = address.Interface.Length > 0 ? address.Interface : device;
                var own = addressesOf(name) ?? [];
                var here = own.FirstOrDefault(one => one.Address == address.Address);
                if (plan.Settings.IsOwner && here == default)
                {
                    missing.Add($"{member.Origin}: priority 255 is reserved for the address owner (the host that has the virtual IP permanently), but {name} does not have "
                        + $"{address.Address} as a permanent address; use a priority of 254 or less");
                }
                else if (!plan.Settings.IsOwner && here.IsHostsOwn)
                {
                    errors.Add($"{router.PlaceOf("addresses")}: {address.Address} is a permanent address of this host on {name} and cannot "
                        + "fail over; use an unused address. With standalone VRRP (no cluster), you can instead set priority = 255 (address owner) for this host under 'members'; "
                        + "a backup then takes over the address while this host is down");
                }
            }
        }
    }

    private static void CheckDuplicateVrids(IReadOnlyList<ResolvedRouter> routers, List<string> errors)
    {
        foreach (var same in routers.GroupBy(plan =>
            (plan.Settings.Interface, plan.Settings.IsIpv6, plan.Settings.Vrid)).Where(group => group.Count() > 1))
        {
            var (first, second) = (same.First(), same.Last());
            errors.Add($"{second.Source.PlaceOf("vrid")}: '{first.Settings.Id}' and '{second.Settings.Id}' both use VRID "
                + $"{same.Key.Vrid} on {same.Key.Interface}; give each router a different vrid");
        }
    }

    // Reorders the routers so that the members of each sync group are adjacent.
    private static (List<ResolvedRouter> Routers, List<RouterGroup> Groups) GroupsOf(
        IReadOnlyList<ResolvedRouter> routers)
    {
        var ordered = new List<ResolvedRouter>();
        var groups = new List<RouterGroup>();
        var (byGroup, seen) = (routers.ToLookup(router => router.Settings.SyncGroup), new HashSet<string>());
        foreach (var router in routers)
        {
            var id = router.Settings.SyncGroup;
            if (id.Length > 0 && !seen.Add(id))
            {
                continue;
            }

            var members = id.Length == 0 ? [router] : byGroup[id].ToList();
            if (members.Count == 1)
            {
                // A router in a sync group waits for the others to promote it, and this one has no others here.
                id = "";
                members = [router with { Settings = router.Settings with { SyncGroup = id } }];
            }

            groups.Add(new RouterGroup(id, ordered.Count, members.Count));
            ordered.AddRange(members);
        }

        return (ordered, groups);
    }

    private static ulong PasswordOf(string password)
    {
        Span<byte> octets = stackalloc byte[8];
        octets.Clear();
        Encoding.UTF8.GetBytes(password).AsSpan(0, Math.Min(8, Encoding.UTF8.GetByteCount(password))).CopyTo(octets);
        return BinaryPrimitives.ReadUInt64BigEndian(octets);
    }

    private static long Nanoseconds(TimeSpan length) => length.Ticks * 100;
}
