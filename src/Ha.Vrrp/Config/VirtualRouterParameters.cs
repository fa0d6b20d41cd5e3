using System.Globalization;
using System.Text;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Vrrp.Config;

/// <summary>Defines and parses the parameters of the ha:virtual-router agent.</summary>
public static class VirtualRouterParameters
{
    private const int MaxAddresses = 255;

    private static readonly TimeSpan s_minInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_maxInterval = TimeSpan.FromMilliseconds(40_950);

    /// <summary>The agent's metadata: its parameters and actions.</summary>
    public static AgentMetadata Metadata { get; } = new()
    {
        Agent = new AgentName("ha", null, "virtual-router"),
        ShortDescription = "A virtual router (VRRP), as a promotable clone",
        Parameters =
        [
            new AgentParameter { Name = "vrid", Type = "integer", IsRequired = true, ShortDescription = "Virtual router ID (VRID), 1 to 255" },
            new AgentParameter { Name = "interface", IsRequired = true, ShortDescription = "Interface on which advertisements are sent and received" },
            new AgentParameter { Name = "addresses", IsRequired = true, ShortDescription = "Virtual IP addresses, comma-separated, such as 192.0.2.1/24 or 192.0.2.1/24 dev eth1" },
            new AgentParameter { Name = "more_addresses", ShortDescription = "Additional virtual IP addresses that are not listed in advertisements" },
            Select("class", "Which node may hold the virtual IPs. free: any node that VRRP elects; bound: only a node that runs the resource named in the parameter 'bound_to'; "
                + "fenced: only the node that the cluster promotes, and if the previous node is unreachable, only after that node has been fenced",
                "free", "free", "bound", "fenced"),
            new AgentParameter { Name = "bound_to", ShortDescription = "Resource that a node must run to hold the virtual IPs; required with this agent's class = bound, optional with fenced, not allowed with free" },
            new AgentParameter
            {
                Name = "track_resources",
                ShortDescription = "Resources that a node must run to hold the virtual IPs. An entry with a weight, such as web:-50, is a preference instead: "
                    + "a node on which web is not running stays eligible, but that node's promotion score for this virtual router drops by 50",
            },
            new AgentParameter { Name = "track_interfaces", ShortDescription = "Interfaces that must be up on the active node" },
            Select("version", "VRRP version", "3", "2", "3"),
            new AgentParameter { Name = "advertise_interval", Type = "second", Default = "1s", ShortDescription = "Time between advertisements, 10ms to 40950ms; whole seconds with VRRP version 2" },
            new AgentParameter { Name = "down_after", Type = "integer", Default = "3", ShortDescription = "Number of missed advertisements after which a backup takes over" },
            new AgentParameter { Name = "virtual_mac", Type = "boolean", Default = "false", ShortDescription = "Use the VRRP virtual MAC address instead of the interface's MAC address" },
            new AgentParameter { Name = "unicast", ShortDescription = "Addresses of all routers, including this host, for unicast advertisements; multicast is used if unset" },
            Select("foreign", "Whether hosts outside the cluster, such as keepalived hosts, take part in this virtual router; if true, no node is promoted while such a host is the VRRP master", "false", "true", "false"),
            new AgentParameter { Name = "preempt", Type = "boolean", Default = "false", ShortDescription = "Take over from a lower-priority VRRP master that is not a cluster node; requires foreign = true" },
            new AgentParameter
            {
                Name = "priority", Type = "integer", Default = "240",
                ShortDescription = "VRRP priority (1 to 254) of the node that the scheduler would promote first; its second choice gets 10 less, and so on. "
                    + "Change it only to rank the nodes against routers outside the cluster",
            },
            Select("checksum", "Checksum of VRRPv3 advertisements over IPv4: rfc5798 includes the IP pseudo-header, rfc9568 omits it, and auto uses the form that the peers use", "auto", "auto", "rfc9568", "rfc5798"),
            new AgentParameter { Name = "password", IsPrivate = true, ShortDescription = "Plain-text authentication password for VRRP version 2" },
            new AgentParameter { Name = "secret", IsPrivate = true, ShortDescription = "Shared key that signs VRRP version 3 advertisements" },
            Select("without_quorum", "Whether an active node that loses quorum keeps the virtual IPs (keep) or releases them (yield). "
                + "Applies only with this agent's default class = free (any node may hold them); with class = bound or fenced, the node always releases them", "keep", "keep", "yield"),
            new AgentParameter
            {
                Name = "grant_length", Type = "second", Default = "30s",
                ShortDescription = "Length (1s to 120s) of the promoted node's lease on the virtual IPs. The node's ha daemon keeps renewing the lease; "
                    + "if the daemon hangs or exits, the node releases the virtual IPs when the lease ends. Applies only with this agent's parameter class = fenced",
            },
            new AgentParameter
            {
                Name = "announcements", Type = "integer", Default = "5",
                ShortDescription = "Number of gratuitous ARPs to send when the router becomes active, 1 to 10",
            },
            new AgentParameter { Name = "announce_refresh", Type = "second", Default = "0", ShortDescription = "Interval at which the active router repeats gratuitous ARPs; 0 for never" },
        ],
        Actions =
        [
            new AgentAction { Name = "start", Timeout = TimeSpan.FromSeconds(20) },
            new AgentAction { Name = "stop", Timeout = TimeSpan.FromSeconds(20) },
            new AgentAction { Name = "promote", Timeout = TimeSpan.FromSeconds(10) },
            new AgentAction { Name = "demote", Timeout = TimeSpan.FromSeconds(10) },
            new AgentAction { Name = "notify", Timeout = TimeSpan.FromSeconds(5) },
            new AgentAction
            {
                Name = "monitor", Timeout = TimeSpan.FromSeconds(5), Interval = TimeSpan.FromSeconds(1), Role = "Promoted",
            },
            new AgentAction
            {
                Name = "monitor", Timeout = TimeSpan.FromSeconds(5), Interval = TimeSpan.FromSeconds(2), Role = "Unpromoted",
            },
            new AgentAction { Name = "validate-all", Timeout = TimeSpan.FromSeconds(5) },
        ],
    };

    /// <summary>Parses and validates the parameters of a virtual router.</summary>
    /// <param name="id">The resource ID.</param>
    /// <param name="parameters">The parameter values by name.</param>
    /// <returns>The router, or null if the agent cannot use the parameters; and all errors.</returns>
    public static (ClusterRouter? Router, ValueList<ParameterError> Mistakes) Read(
        string id, ValueMap<string> parameters)
    {
        var from = new ParameterParser(parameters);
        from.Require("vrid", "set vrid to a number from 1 to 255");
        from.Require("interface", "set 'interface' to an interface name, such as eth0");
        from.Require("addresses", "write addresses = \"192.0.2.1/24\"");
        var isForeign = from.Flag("foreign", fallback: false);
        var unicast = from.Items("unicast").Select(text => Canonical(from, "unicast", text)).ToValueList();
        var router = new VrrpRouter
        {
            Id = id,
            Vrid = from.Number("vrid", 1, 255, 1),
            Version = from.Number("version", 2, 3, 3),
            Interface = from.Text("interface"),
            Addresses = AddressesOf(from, "addresses"),
            MoreAddresses = AddressesOf(from, "more_addresses"),
            Interval = from.Duration("advertise_interval", TimeSpan.FromSeconds(1), s_minInterval, TimeSpan.FromSeconds(255)),
            DownAfter = from.Number("down_after", 2, 255, 3),
            Preempt = from.Flag("preempt", fallback: false),
            HasVirtualMac = from.Flag("virtual_mac", fallback: false),
            IsUnicast = !unicast.IsEmpty,
            MinTtl = 0,
            Checksum = from.Keyword("checksum", "auto", "auto", "rfc9568", "rfc5798"),
            Password = from.Text("password"),
            Key = from.Text("secret"),
            TrackedInterfaces = from.Items("track_interfaces"),
            Announcements = from.Number("announcements", 1, 10, 5),
            AnnounceRefresh = from.Duration("announce_refresh", TimeSpan.Zero, TimeSpan.Zero, TimeSpan.FromDays(1)),
        };
        var cluster = new ClusterRouter
        {
            Router = router,
            Class = from.Keyword("class", "free", "free", "bound", "fenced"),
            BoundTo = from.Text("bound_to"),
            Tracks = TracksOf(from),
            KeepsWithoutQuorum = from.Keyword("without_quorum", "keep", "keep", "yield") == "keep",
            HasForeignPeers = isForeign,
            Priority = from.Number("priority", 1, 254, 240),
            GrantLength = from.Duration(
                "grant_length", TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(120)),
            Unicast = unicast,
        };
        CheckProtocol(from, router);
        CheckClass(from, cluster);
        return (from.IsUsable ? cluster : null, from.Errors);
    }

    private static AgentParameter Select(string name, string meaning, string otherwise, params string[] words) =>
        new() { Name = name, ShortDescription = meaning, Type = "select", Default = otherwise, Words = words.ToValueList() };

    private static void CheckProtocol(ParameterParser from, VrrpRouter router)
    {
        var interval = router.Interval;
        if (router.Version == 2 && interval.Ticks % TimeSpan.TicksPerSecond != 0)
        {
            from.AddError("advertise_interval", "VRRP version 2 supports only whole seconds from 1s to 255s", "change the interval, or set version = 3");
        }
        else if (router.Version == 3 && (interval.Ticks % s_minInterval.Ticks != 0 || interval > s_maxInterval))
        {
            from.AddError("advertise_interval", "VRRP version 3 supports only multiples of 10ms, up to 40950ms", "");
        }

        var families = router.Addresses.Select(address => IsIpv6(address.Text)).ToList();
        if (router.Version == 2 && families.Contains(true))
        {
            from.AddError("version", "VRRP version 2 does not support IPv6 addresses", "set version = 3");
        }

        if (families.Contains(true) && !router.Addresses.First(address => IsIpv6(address.Text)).Text
            .StartsWith("fe80:", StringComparison.OrdinalIgnoreCase))
        {
            from.AddError(
                "addresses", "the first IPv6 address must be link-local (RFC 9568, section 5.2.9)",
                "list a link-local address such as fe80::10/64 as the router's first address. Do so on all hosts at once, including keepalived hosts; hosts whose lists differ ignore each other's advertisements");
        }

        if (router.Password.Length > 0 && router.Version == 3)
        {
            from.AddConflict("password", "VRRP version 3 does not support passwords", "use the parameter 'secret' (a shared key that signs advertisements) instead, or set version = 2");
        }
        else if (!SecretChecks.IsReference(router.Password)
            && Encoding.UTF8.GetByteCount(router.Password) > VrrpReader.MaxPassword)
        {
            from.AddError("password", $"the password may have at most {VrrpReader.MaxPassword} bytes", "shorten the password");
        }

        if (router.Key.Length > 0 && !SecretChecks.IsReference(router.Key)
            && Encoding.UTF8.GetByteCount(router.Key) < VrrpReader.MinKey)
        {
            from.AddError("secret", $"the secret must have at least {VrrpReader.MinKey} bytes", "use a long random string as the secret");
        }
    }

    private static void CheckClass(ParameterParser from, ClusterRouter router)
    {
        if (router.Class == "bound" && router.BoundTo.Length == 0)
        {
            from.AddError("class", "this value of the agent parameter requires bound_to, the parameter that names the resource that a node must run to hold the virtual IPs", "set bound_to = RESOURCE");
        }

        if (router.Class == "free" && router.BoundTo.Length > 0)
        {
            from.AddConflict(
                "bound_to", "this parameter cannot be used with class = free, which lets any node hold the virtual IPs",
                "set the agent parameter class = bound, so that only a node that runs the resource named in bound_to can hold them, or remove bound_to");
        }

        if (router.HasForeignPeers && router.Class != "free")
        {
            from.AddError(
                "foreign", $"routers outside the cluster are supported only with class = free (any node may hold the virtual IPs), but this resource has the agent parameter class = {router.Class} "
                + (router.Class == "bound" ? "(only a node that runs a given resource may hold them)" : "(only the node that the cluster promotes may hold them)"),
                "remove the parameter 'foreign', or set class = free");
        }

        if (router.Router.Preempt && !router.HasForeignPeers)
        {
            from.AddError(
                "preempt", "preemption applies only to routers outside the cluster, but this resource has foreign = false (no such routers); among cluster nodes, the scheduler chooses the active router",
                "remove preempt, and use a location constraint for the Promoted role to prefer a node; or set foreign = true if routers outside the cluster share the VRID");
        }

        foreach (var address in router.Unicast.Where(text => AddressText.ParseStored(text) is null))
        {
            from.AddError("unicast", $"'{address}' is not a valid IP address", "list the addresses of all routers, separated by commas");
        }

        if (router.Unicast.Count == 1)
        {
            from.AddError("unicast", "at least two addresses are required for unicast advertisements", "list the addresses of all routers, including this host");
        }
    }

    private static ValueList<RouterTrack> TracksOf(ParameterParser from)
    {
        var tracks = new List<RouterTrack>();
        foreach (var text in from.Items("track_resources"))
        {
            var parts = text.Split(':');
            if (parts.Length == 1)
            {
                tracks.Add(new RouterTrack(text, null));
            }
            else if (parts.Length == 2 && parts[0].Length > 0
                && int.TryParse(parts[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var weight)
                && weight is < 0 and >= -100_000)
            {
                tracks.Add(new RouterTrack(parts[0], weight));
            }
            else
            {
                from.AddError(
                    "track_resources", $"'{text}' must be a resource name, optionally followed by a colon and a negative weight (-1 to -100000)",
                    "use RESOURCE, or RESOURCE:-50 to subtract 50 from the router's promotion score on a node that does not run the resource");
            }
        }

        return tracks.ToValueList();
    }

    private static ValueList<VrrpAddressText> AddressesOf(ParameterParser from, string name)
    {
        var texts = from.Items(name).Select(text => Canonical(from, name, text)).ToList();
        foreach (var text in texts)
        {
            var words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var isShaped = words.Length == 1 || (words.Length == 3 && words[1] == "dev");
            var parts = words[0].Split('/');
            if (!isShaped || parts.Length > 2 || AddressText.ParseStored(parts[0]) is not { } address)
            {
                from.AddError(name, $"'{text}' is not a valid IP address", "use the form 192.0.2.1/24 or 192.0.2.1/24 dev eth1");
            }
            else if (parts.Length == 2 && AddressText.ParsePrefixLength(parts[1], address) is null or 0)
            {
                from.AddError(name, $"'{text}' has an invalid prefix length", "use 1 to 32 after the /, or 1 to 128 for IPv6");
            }
        }

        if (texts.Count > MaxAddresses)
        {
            from.AddError(name, $"at most {MaxAddresses} addresses are allowed", name == "more_addresses"
                ? "move the extra addresses to another virtual router" : "move the extra addresses to the parameter more_addresses");
        }

        foreach (var twice in texts.GroupBy(text => text.Split(' ', '/')[0], StringComparer.Ordinal)
            .Where(group => group.Count() > 1))
        {
            from.AddError(name, $"'{twice.Key}' is listed twice", "remove one");
        }

        return texts.Select(text => new VrrpAddressText(text, Origin.None)).ToValueList();
    }

    // Returns the entry with its address as it is read, because a stored 10.0.0.070 may be running as 10.0.0.56.
    private static string Canonical(ParameterParser from, string name, string entry)
    {
        var text = entry.Split(' ', '/')[0];
        if (AddressText.ParseWithZone(text) is not null || AddressText.ParseStored(text) is not { } address)
        {
            return entry;
        }

        from.AddTolerated(name, $"'{text}' is not a valid IP address, because {AddressText.Problem(text)}", "write an address such as 192.0.2.1");
        return address + entry[text.Length..];
    }

    private static bool IsIpv6(string text) => text.Split(' ')[0].Contains(':', StringComparison.Ordinal);
}
