using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Resources.Agents.Vip.Provider;

namespace Ha.Resources.Agents.Vip;

/// <summary>The validated parameters of an <c>ha:vip</c> resource.</summary>
/// <param name="Prefix">The prefix length; null for that of the interface's subnet.</param>
/// <param name="Nic">The interface; null for the one whose subnet contains the address.</param>
/// <param name="IsRouted">True if the address is announced by BGP.</param>
internal sealed record VipParameters(IPAddress Address, int? Prefix, string? Nic, bool IsRouted, TimeSpan Lease)
{
    /// <summary>The interface whose addresses the routing daemon is configured to advertise.</summary>
    public const string RoutedDevice = "ha0";

    // IFNAMSIZ, without the terminating NUL.
    private const int MaxNicLength = 15;

    // The kernel expires addresses at whole seconds, and a daemon restart takes about two.
    private static readonly TimeSpan s_shortestLease = TimeSpan.FromSeconds(5);

    /// <summary>The BGP peers that carry client traffic; empty if all do.</summary>
    public IReadOnlyList<string> Peers { get; init; } = [];

    /// <summary>How a provider moves the address; null if none does.</summary>
    public ProviderSettings? Provider { get; init; }

    /// <summary>Returns the parameters, or null if the agent cannot use them; and all errors.</summary>
    public static (VipParameters? Parameters, ValueList<ParameterError> Errors) Read(ValueMap<string> values)
    {
        var from = new ParameterParser(values);
        var address = ReadAddress(from, values);
        var prefix = ReadPrefix(from, values, address ?? IPAddress.IPv6Any);
        var lease = VipAgent.Lease;
        if (values.GetValueOrDefault("lease") is { } leaseText
            && (!IntervalText.TryParse(leaseText, out lease) || lease < s_shortestLease || lease > VipAgent.Lease))
        {
            from.AddError("lease", "", "write a duration from 5s to 120s. The lease is how long the kernel keeps the virtual IP if the ha daemon stops renewing it");
        }

        var nic = values.GetValueOrDefault("nic");
        if (nic is not null && (nic.Length is 0 or > MaxNicLength || nic.Any(one => one is '/' or ':' or <= ' ')))
        {
            from.AddTolerated("nic", "no network interface can have this name", "write a name that 'ip link' shows, such as eth0");
        }

        var peers = values.GetValueOrDefault("peers")?.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries) ?? [];
        var announce = values.GetValueOrDefault("announce")?.ToLowerInvariant() ?? "arp";
        CheckAnnouncement(from, values, announce, hasPeers: peers.Length > 0);
        var provider = announce == "provider" ? ProviderSettings.Read(from, values) : null;
        if (address is null)
        {
            return (null, from.Errors);
        }

        var bits = AddressText.BitsOf(address);
        var parameters = announce switch
        {
            "bgp" => new VipParameters(address, bits, nic ?? RoutedDevice, true, lease) { Peers = peers },
            "provider" => new VipParameters(address, prefix ?? bits, nic, false, lease) { Provider = provider },
            _ => new VipParameters(address, prefix, nic, false, lease),
        };
        if (parameters.IsRouted && prefix < bits)
        {
            from.AddError(
                values.ContainsKey("cidr_netmask") ? "cidr_netmask" : "ip", "announce = bgp advertises a single address",
                "remove the prefix length");
        }

        if (announce == "arp" && prefix is { } length && VipChecks.IsBroadcast(address, length))
        {
            from.AddTolerated("ip", $"this is the broadcast address of its /{length} subnet", "use an unused unicast address");
        }

        if (address.IsIPv6LinkLocal && announce is "bgp" or "provider")
        {
            from.AddError("ip", "a link-local address cannot be routed", "use a global address");
        }
        else if (address.IsIPv6LinkLocal && nic is null && !values["ip"].Contains('%'))
        {
            from.AddError("ip", "a link-local address needs an interface", "set the parameter nic");
        }

        return (from.IsUsable ? parameters : null, from.Errors);
    }

    /// <summary>Returns the address that a start with these parameters can have added; null if there is none. It is
    /// read leniently, because a stored 10.0.0.070 may be running as 10.0.0.56.</summary>
    public static IPAddress? AddressIn(ValueMap<string> values) =>
        AddressText.ParseStored(values.GetValueOrDefault("ip")?.Split('/')[0]);

    /// <summary>Returns only what identifies the address on a host, or null if there is no address. A mistake in
    /// another parameter must not fail a stop, which would get the node fenced.</summary>
    public static VipParameters? ForStop(ValueMap<string> values) => AddressIn(values) is { } address
        ? new VipParameters(address, null, values.GetValueOrDefault("nic"), false, VipAgent.Lease) : null;

    /// <summary>Returns the <c>ha:vip</c> resources of a configuration, with their templates applied.</summary>
    public static IEnumerable<Primitive> PrimitivesOf(Configuration configuration) =>
        configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>().Select(configuration.WithTemplate)
            .Where(primitive => primitive.Agent == VipAgent.Metadata.Agent);

    /// <summary>Returns the resources whose addresses are announced by BGP.</summary>
    public static IEnumerable<(Primitive Resource, VipParameters Parameters)> RoutedOf(Configuration configuration) =>
        from primitive in PrimitivesOf(configuration)
        let parameters = Read(primitive.Parameters.EffectiveValues()).Parameters
        where parameters is { IsRouted: true }
        select (primitive, parameters);

    /// <summary>True if the resource is part of a clone. For a routed address, that is anycast.</summary>
    public static bool IsCloned(Configuration configuration, string resource) =>
        configuration.Resources.OfType<Clone>().SelectMany(ResourceTree.Of).Any(one => one.Id == resource);

    private static IPAddress? ReadAddress(ParameterParser from, ValueMap<string> values)
    {
        const string Fix = "write an address such as 192.0.2.10, 192.0.2.10/24 or 2001:db8::10";
        from.Require("ip", Fix);
        var (address, text) = (AddressIn(values), values.GetValueOrDefault("ip")?.Split('/')[0]);
        if (address is null)
        {
            from.AddError("ip", $"this is not an IP address, because {AddressText.Problem(text)}", Fix);
        }
        else if (AddressText.ParseWithZone(text) is null)
        {
            from.AddTolerated("ip", $"this would be read as {address}, because {AddressText.Problem(text)}", Fix);
        }
        else if (address.AddressFamily == AddressFamily.InterNetwork ? address.GetAddressBytes()[0] is 0 or >= 224
            : address.IsIPv6Multicast || address.IsIPv4MappedToIPv6 || address.Equals(IPAddress.IPv6Any))
        {
            from.AddTolerated("ip", "a host cannot have this address", "use an unused unicast address");
        }

        return address;
    }

    private static int? ReadPrefix(ParameterParser from, ValueMap<string> values, IPAddress address)
    {
        int? LengthOf(string name, string? text)
        {
            var length = AddressText.ParsePrefixLength(text, address);
            if (text is not null && length is null or 0)
            {
                from.AddError(name, "", $"write a prefix length from 1 to {AddressText.BitsOf(address)}");
            }

            return length;
        }

        var inline = LengthOf("ip", values.GetValueOrDefault("ip")?.Split('/', 2).ElementAtOrDefault(1));
        var separate = LengthOf("cidr_netmask", values.GetValueOrDefault("cidr_netmask"));
        if (inline is not null && separate is not null && inline != separate)
        {
            from.AddError("ip", $"its prefix length contradicts cidr_netmask = {separate}", "remove one of the two");
        }

        return inline ?? separate;
    }

    private static void CheckAnnouncement(ParameterParser from, ValueMap<string> values, string announce, bool hasPeers)
    {
        if (announce is not ("arp" or "bgp" or "provider"))
        {
            from.AddError("announce", "", "write arp, bgp or provider");
            return;
        }

        // The value is not shown, because it could contain a token.
        if (announce != "provider" && ProviderSettings.Names.FirstOrDefault(values.ContainsKey) is { } name)
        {
            from.Add(new(name, $"{name} applies only to a provider's floating IP", "remove it, or set announce = provider")
            {
                IsForAnyValue = true,
            });
        }

        if (announce != "bgp" && hasPeers)
        {
            from.AddConflict("peers", "this parameter applies only to a routed address", "remove it, or set announce = bgp");
        }
    }
}
