using System.Net;

namespace Ha.InformationBase.Model;

/// <summary>Finds the IP addresses that a resource adds to its node.</summary>
public static class VirtualAddresses
{
    /// <summary>Returns the addresses in all parameter sets, including those that a rule selects.</summary>
    public static IEnumerable<IPAddress> Of(Primitive primitive) => Of(
        primitive.Agent,
        primitive.Parameters.SelectMany(set => set.Values).Select(one => KeyValuePair.Create(one.Name, one.Value ?? "")));

    /// <summary>Returns the addresses in the parameters of an agent; none if it is not a known IP agent.</summary>
    public static IEnumerable<IPAddress> Of(AgentName? agent, IEnumerable<KeyValuePair<string, string>> parameters)
    {
        var name = agent?.ToString() switch
        {
            "ha:vip" or "ocf:heartbeat:IPaddr" or "ocf:heartbeat:IPaddr2" => "ip",
            "ocf:heartbeat:IPv6addr" => "ipv6addr",
            "ha:virtual-router" => "addresses",
            _ => null,
        };
        return parameters.Where(pair => pair.Key == name).SelectMany(pair => In(pair.Value));
    }

    /// <summary>True if a hosting provider's API moves the address, in any parameter set.</summary>
    public static bool HasProvider(Primitive primitive) => primitive.Agent is { Class: "ha", Type: "vip" }
        && primitive.Parameters.SelectMany(set => set.Values)
            .Any(one => one.Name == "announce" && "provider".Equals(one.Value, StringComparison.OrdinalIgnoreCase));

    /// <summary>Parses "192.0.2.1", or a comma-separated list of entries like "192.0.2.1/24 dev eth1".</summary>
    public static IEnumerable<IPAddress> In(string text) => text.Split(',')
        .Select(part => part.Trim().Split('/', ' ')[0])
        .Select(AddressText.ParseStored)
        .OfType<IPAddress>();

    /// <summary>Returns the configured resources that have an address.</summary>
    public static IEnumerable<Primitive> HoldersOf(Configuration configuration, IPAddress address) =>
        ResourceIndex.HoldersOf(configuration, address);
}
