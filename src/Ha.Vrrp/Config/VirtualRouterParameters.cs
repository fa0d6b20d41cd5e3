using System.Globalization;
using System.Net;
using System.Net.Sockets;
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
            new AgentParameter { Name = "vrid", Type = "integer", IsRequired = true, ShortDescription = "Its number on the link, 1 to 255" },
            new AgentParameter { Name = "interface", IsRequired = true, ShortDescription = "Where it speaks" },
            new AgentParameter { Name = "addresses", IsRequired = true, ShortDescription = "192.0.2.1/24, or 192.0.2.1/24 dev eth1; with commas between" },
            new AgentParameter { Name = "more_addresses", ShortDescription = "They go with these, and adverts do not name them" },
            Select("class", "Who may be active without being asked", "free", "free", "bound", "fenced"),
            new AgentParameter { Name = "bound_to", ShortDescription = "Class bound: the resource that it goes with" },
            new AgentParameter
            {
                Name = "track_resources",
                ShortDescription = "Resources that must run on the active node; RESOURCE:-50 makes a node without it worth 50 less",
            },
            new AgentParameter { Name = "track_interfaces", ShortDescription = "Interfaces that must be up" },
            Select("version", "Of the protocol", "3", "2", "3"),
            new AgentParameter { Name = "advertise_interval", Default = "1s", ShortDescription = "10ms to 40950ms; version 2: whole seconds" },
            new AgentParameter { Name = "down_after", Type = "integer", Default = "3", ShortDescription = "Intervals of silence after which another takes over" },
            new AgentParameter { Name = "virtual_mac", Type = "boolean", Default = "false", ShortDescription = "The router's own hardware address" },
            new AgentParameter { Name = "unicast", ShortDescription = "Addresses of all routers, ours among them; without it multicast" },
            Select("foreign", "Routers outside of the cluster take part", "false", "true", "false"),
            new AgentParameter { Name = "preempt", Type = "boolean", Default = "false", ShortDescription = "With foreign routers: a higher priority takes over" },
            new AgentParameter { Name = "priority", Type = "integer", Default = "240", ShortDescription = "With foreign routers: 1 to 254" },
            Select("checksum", "Form of version 3 over IPv4; auto: that of the peers", "auto", "auto", "rfc9568", "rfc5798"),
            new AgentParameter { Name = "password", IsPrivate = true, ShortDescription = "Password of version 2" },
            new AgentParameter { Name = "secret", IsPrivate = true, ShortDescription = "Key that signs version 3" },
            Select("without_quorum", "Class free: what an active node does without quorum", "keep", "keep", "yield"),
            new AgentParameter { Name = "grant_length", Default = "30s", ShortDescription = "Class fenced: how long a grant holds when nobody renews it, 1s to 120s" },
            new AgentParameter
            {
                Name = "announcements", Type = "integer", Default = "5",
                ShortDescription = "How often the addresses are announced when it becomes active, 1 to 10",
            },
            new AgentParameter { Name = "announce_refresh", Default = "0", ShortDescription = "And again at this interval; 0 for never" },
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
    /// <returns>The router, or null if there are errors; and all errors.</returns>
    public static (ClusterRouter? Router, ValueList<ParameterError> Mistakes) Read(
        string id, ValueMap<string> parameters)
    {
        var from = new ParameterParser(parameters);
        from.Require("vrid", "write a number from 1 to 255");
        from.Require("interface", "write the name of an interface");
        from.Require("addresses", "write addresses = \"192.0.2.1/24\"");
        var isForeign = from.Flag("foreign", fallback: false);
        var unicast = from.Items("unicast");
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
        return (from.Errors.Count == 0 ? cluster : null, from.Errors.ToValueList());
    }

    private static AgentParameter Select(string name, string meaning, string otherwise, params string[] words) =>
        new() { Name = name, ShortDescription = meaning, Type = "select", Default = otherwise, Words = words.ToValueList() };

    private static void CheckProtocol(ParameterParser from, VrrpRouter router)
    {
        var interval = router.Interval;
        if (router.Version == 2 && interval.Ticks % TimeSpan.TicksPerSecond != 0)
        {
            from.AddError("advertise_interval", "version 2 can say whole seconds, 1s to 255s", "or write version = 3");
        }
        else if (router.Version == 3 && (interval.Ticks % s_minInterval.Ticks != 0 || interval > s_maxInterval))
        {
            from.AddError("advertise_interval", "version 3 can say whole centiseconds, 10ms to 40950ms", "");
        }

        var families = router.Addresses.Select(address => IsIpv6(address.Text)).ToList();
        if (router.Version == 2 && families.Contains(true))
        {
            from.AddError("version", "version 2 is IPv4's, and there are IPv6 addresses", "write version = 3");
        }

        if (families.Contains(true) && !router.Addresses.First(address => IsIpv6(address.Text)).Text
            .StartsWith("fe80:", StringComparison.OrdinalIgnoreCase))
        {
            from.AddError(
                "addresses", "the first IPv6 address must be a link-local one (RFC 9568, section 5.2.9)",
                "write one such as fe80::10/64 before the others");
        }

        if (router.Password.Length > 0 && router.Version == 3)
        {
            from.AddError("password", "version 3 has none", "use secret, or version = 2");
        }
        else if (Encoding.UTF8.GetByteCount(router.Password) > VrrpReader.MaxPassword)
        {
            from.AddError("password", $"it is longer than {VrrpReader.MaxPassword} octets", "shorten it");
        }

        if (router.Key.Length > 0 && !SecretChecks.IsReference(router.Key)
            && Encoding.UTF8.GetByteCount(router.Key) < VrrpReader.MinKey)
        {
            from.AddError("secret", $"it is shorter than {VrrpReader.MinKey} octets", "take a long random text");
        }
    }

    private static void CheckClass(ParameterParser from, ClusterRouter router)
    {
        if (router.Class == "bound" && router.BoundTo.Length == 0)
        {
            from.AddError("class", "a bound router needs the resource that it is bound to", "write bound_to = RESOURCE");
        }

        if (router.Class == "free" && router.BoundTo.Length > 0)
        {
            from.AddError(
                "bound_to", "a free router is bound to nothing", "write class = bound, or track_resources instead");
        }

        if (router.HasForeignPeers && router.Class != "free")
        {
            from.AddError(
                "foreign", $"routers outside of the cluster take part in class free alone, and this one is {router.Class}",
                "remove it, or write class = free");
        }

        if (router.Router.Preempt && !router.HasForeignPeers)
        {
            from.AddError(
                "preempt", "among nodes of the cluster the policy engine decides",
                "remove it; a location constraint for the role Promoted says which node is preferred");
        }

        foreach (var address in router.Unicast.Where(text => !IPAddress.TryParse(text, out _)))
        {
            from.AddError("unicast", $"'{address}' is no address", "write the addresses of all routers, with commas between");
        }

        if (router.Unicast.Count == 1)
        {
            from.AddError("unicast", "it names one address", "write the addresses of all routers, ours among them");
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
                    "track_resources", $"'{text}' is no resource with a weight",
                    "write RESOURCE, or RESOURCE:-50 for what a node without it is worth less");
            }
        }

        return tracks.ToValueList();
    }

    private static ValueList<VrrpAddressText> AddressesOf(ParameterParser from, string name)
    {
        var texts = from.Items(name);
        foreach (var text in texts)
        {
            var words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var isShaped = words.Length == 1 || (words.Length == 3 && words[1] == "dev");
            var parts = words[0].Split('/');
            if (!isShaped || parts.Length > 2 || !IPAddress.TryParse(parts[0], out var address)
                || !parts[0].Any(letter => letter is '.' or ':'))
            {
                from.AddError(name, $"'{text}' is no address", "write 192.0.2.1/24, or 192.0.2.1/24 dev eth1");
            }
            else if (parts.Length == 2 && !IsPrefix(parts[1], address))
            {
                from.AddError(name, $"'{text}' has no right length of its network", "write 1 to 32 after the /, of IPv6 1 to 128");
            }
        }

        if (texts.Count > MaxAddresses)
        {
            from.AddError(name, $"there are more than {MaxAddresses}", "put the others into more_addresses");
        }

        foreach (var twice in texts.GroupBy(text => text.Split(' ', '/')[0], StringComparer.Ordinal)
            .Where(group => group.Count() > 1))
        {
            from.AddError(name, $"'{twice.Key}' is there twice", "remove one");
        }

        return texts.Select(text => new VrrpAddressText(text, Origin.None)).ToValueList();
    }

    private static bool IsPrefix(string text, IPAddress address) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var bits) && bits >= 1
        && bits <= (address.AddressFamily == AddressFamily.InterNetworkV6 ? 128 : 32);

    private static bool IsIpv6(string text) => text.Split(' ')[0].Contains(':', StringComparison.Ordinal);
}
