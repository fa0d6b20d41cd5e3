using System.Net;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Rejects a virtual IP that equals a node's own address. The cluster would remove the address from that node
/// and make the node unreachable. Also warns about an address that two resources have.</summary>
public static class AddressChecks
{
    // Maps each standard OCF IP agent to the name of its parameter that holds the IP address.
    private static readonly Dictionary<string, string> s_parameters = new(StringComparer.Ordinal)
    {
        ["ocf:heartbeat:IPaddr"] = "ip",
        ["ocf:heartbeat:IPaddr2"] = "ip",
        ["ocf:heartbeat:IPv6addr"] = "ipv6addr",
    };

    /// <summary>Checks the resources of the standard OCF IP agents against the addresses of all nodes.</summary>
    internal static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        CheckNodeAddresses(configuration, diagnostics);
        CheckSpelling(configuration, diagnostics);
        CheckDuplicates(configuration, diagnostics);
        SharedUnitChecks.Check(configuration, diagnostics);
    }

    /// <summary>Returns the error for a parameter whose virtual IP is a node's own address.</summary>
    internal static ParameterError NodeAddressError(string name, IPAddress address, string node) => new(
        name, $"{address} is the address of node {node}, and would be removed from that node when the resource moves",
        "use an address that is not assigned to any host");

    /// <summary>Returns why a node cannot use one of these addresses, or null if no resource manages any.</summary>
    public static string? WhyNotNodeAddress(Configuration configuration, IEnumerable<IPAddress> addresses) => (
        from primitive in configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Select(configuration.WithTemplate)
        from address in VirtualAddresses.Of(primitive).Intersect(addresses)
        select $"{address} is the virtual IP of the resource {primitive.Id}, so the node would lose this address when that resource moves. Use the host's own address.")
        .FirstOrDefault();

    /// <summary>Returns the virtual IPs that must run with a primitive, or with the clone that contains it.</summary>
    public static IEnumerable<IPAddress> ColocatedWith(Configuration configuration, string primitive) =>
        from top in configuration.Resources
        where ResourceTree.Of(top).Any(part => part.Id == primitive)
        from colocation in configuration.Constraints.OfType<ColocationConstraint>()
        where colocation.WithResource == top.Id && colocation.Score is "INFINITY" or "+INFINITY"
        from dependent in configuration.Resources.SelectMany(ResourceTree.Of)
        where dependent.Id == colocation.Resource
        from part in ResourceTree.Of(dependent).OfType<Primitive>()
        from address in VirtualAddresses.Of(configuration.WithTemplate(part))
        select address;

    // These values may also be host names or have forms of their own, so only what would be misread is refused.
    private static void CheckSpelling(Configuration configuration, DiagnosticList diagnostics)
    {
        var ofAgents =
            from primitive in configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
                .Select(configuration.WithTemplate)
            let name = s_parameters.GetValueOrDefault(primitive.Agent?.ToString() ?? "")
            from pair in primitive.Parameters.SelectMany(set => set.Values)
            where pair.Name == name
            select (Owner: primitive.Id, Text: pair.Value ?? "", pair.Origin);
        var ofNodes = configuration.Nodes
            .SelectMany(node => node.Addresses, (node, text) => (node.Name, text, node.Origin));
        foreach (var (owner, text, at) in ofAgents.Concat(ofNodes))
        {
            if (text.Contains('.') && text.All(letter => char.IsAsciiDigit(letter) || letter == '.')
                && AddressText.Problem(text) is { } problem)
            {
                diagnostics.Error(
                    "HA2011", new Position(at.File ?? "", at.Line, at.Column),
                    $"'{owner}' has the invalid address '{text}': {problem}", "write four numbers from 0 to 255, without leading zeros");
            }
        }
    }

    // A link-local address may repeat on other links, and one that a rule selects at another site.
    internal static void CheckDuplicates(Configuration configuration, DiagnosticList diagnostics)
    {
        var owners = new Dictionary<IPAddress, string>();
        foreach (var primitive in configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Select(configuration.WithTemplate).Where(one => one.Parameters.All(set => set.Rule is null)))
        {
            foreach (var address in VirtualAddresses.Of(primitive).Distinct()
                .Where(one => !one.IsIPv6LinkLocal && !owners.TryAdd(one, primitive.Id)))
            {
                diagnostics.Warning(
                    "HA2215", new Position(primitive.Origin.File ?? "", primitive.Origin.Line, primitive.Origin.Column),
                    $"'{primitive.Id}' and '{owners[address]}' both have the address {address}, so it could be on two nodes at once, and a stop of either resource could fail and get its node fenced",
                    "give each resource its own address; to replace a resource, remove it in the same change that adds the new one");
            }
        }
    }

    private static void CheckNodeAddresses(Configuration configuration, DiagnosticList diagnostics)
    {
        var owners = new Dictionary<IPAddress, string>();
        foreach (var node in configuration.Nodes)
        {
            foreach (var text in node.Addresses)
            {
                if (AddressText.ParseStored(text) is { } address)
                {
                    owners.TryAdd(address, node.Name);
                }
            }
        }

        foreach (var primitive in configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles))
        {
            var name = s_parameters.GetValueOrDefault(primitive.Agent?.ToString() ?? "");
            foreach (var pair in primitive.Parameters.SelectMany(set => set.Values).Where(pair => pair.Name == name))
            {
                foreach (var address in VirtualAddresses.In(pair.Value ?? "").Where(owners.ContainsKey))
                {
                    var error = NodeAddressError(pair.Name, address, owners[address]);
                    diagnostics.Error(
                        "HA2154", new Position(pair.Origin.File ?? "", pair.Origin.Line, pair.Origin.Column),
                        $"'{primitive.Id}': {error.Text}", error.Fix);
                }
            }
        }
    }
}
