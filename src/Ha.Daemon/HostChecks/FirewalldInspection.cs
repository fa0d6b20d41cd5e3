using System.Net;
using System.Net.NetworkInformation;
using System.Xml;
using System.Xml.Linq;
using Ha.Engine;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Linux;
using Ha.Resources.Network;

namespace Ha.Daemon.HostChecks;

/// <summary>Finds the ports that this host's firewalld closes to the other nodes.</summary>
/// <param name="zones">All zones; none if firewalld is not running.</param>
/// <param name="defaultZone">The zone of the interfaces that have no other.</param>
/// <param name="host">Has the definitions of the services.</param>
internal sealed class FirewalldInspection(List<FirewalldZone> zones, string? defaultZone, IHostReader host)
{
    private const string Program = "firewall-cmd";
    private const int MaxIncludeDepth = 4;

    /// <summary>Returns the name of the interface on which a peer's packets arrive, or null if it is unknown.</summary>
    public Func<IPAddress, string?> InterfaceTo { get; set; } = InterfaceOnSubnetOf;

    /// <summary>Reads the rules that are in effect.</summary>
    public static async Task<FirewalldInspection> Read(IHostReader host, CancellationToken cancel)
    {
        var zones = FirewalldZone.ReadAll(await host.Query(Program, ["--list-all-zones"], cancel) ?? "");
        var defaultZone = zones.Count == 0 ? null
            : zones.Find(zone => zone.IsDefault)?.Name ?? await host.Query(Program, ["--get-default-zone"], cancel);
        return new FirewalldInspection(zones, defaultZone?.Trim(), host);
    }

    /// <summary>Returns a warning if the other nodes cannot connect to this node's engine; otherwise empty.</summary>
    public static async Task<string> OfEngine(NodeList list, string self, CancellationToken cancel)
    {
        var peers = list.Nodes.Where(node => node.Name != self).SelectMany(node => node.Addresses);
        return (await Read(new HostReader(), cancel)).ZoneThatBlocks(peers, list.Port) is not { } zone ? ""
            : $"Warning: firewalld blocks TCP port {list.Port} on this host, so the other nodes cannot connect. "
                + $"To open it, {FirewallAdvice.Command(list.Port, zone)}.";
    }

    /// <summary>Returns a zone that refuses one of the peers at a TCP port, or null if there is none.</summary>
    public string? ZoneThatBlocks(IEnumerable<IPAddress> peers, int port)
    {
        bool HasPort(string service) => ServiceHasPort(service, port, MaxIncludeDepth);
        return zones.Count == 0 ? null : (
            from peer in peers
            where !IPAddress.IsLoopback(peer)
            let possible = ZonesOf(peer)
            where !possible.Exists(zone => zone.Accepts(peer, port, HasPort))
            select possible.FirstOrDefault()?.Name).FirstOrDefault(name => name is not null);
    }

    // Returns the zones that may apply, the most likely one first. A source takes precedence over an interface.
    private List<FirewalldZone> ZonesOf(IPAddress peer)
    {
        List<FirewalldZone> WithSource(bool? isMatch) =>
            zones.FindAll(zone => zone.Setting("sources").Any(one => FirewalldZone.Matches(one, peer) == isMatch));

        var likely = WithSource(true) is [_, ..] bySource ? bySource : ZonesOfInterface(InterfaceTo(peer));
        return [.. likely, .. WithSource(null)];
    }

    private List<FirewalldZone> ZonesOfInterface(string? name)
    {
        var ofDefault = zones.FindAll(zone => zone.Name == defaultZone);
        if (name is null)
        {
            return [.. zones.Where(zone => zone.Setting("interfaces").Length > 0), .. ofDefault];
        }

        return zones.FindAll(zone => zone.Setting("interfaces").Contains(name)) is [_, ..] own ? own : ofDefault;
    }

    private bool ServiceHasPort(string name, int port, int depth)
    {
        var text = host.Read($"/etc/firewalld/services/{name}.xml") is [_, ..] own
            ? own : host.Read($"/usr/lib/firewalld/services/{name}.xml");
        try
        {
            var service = XElement.Parse(text);
            return service.Elements("port").Any(one => (string?)one.Attribute("protocol") == "tcp"
                    && FirewalldZone.Includes((string?)one.Attribute("port") ?? "", port))
                || (depth > 0 && service.Elements("include")
                    .Any(one => ServiceHasPort((string?)one.Attribute("service") ?? "", port, depth - 1)));
        }
        catch (XmlException)
        {
            // A service that cannot be read may have the port.
            return true;
        }
    }

    private static string? InterfaceOnSubnetOf(IPAddress peer) => NetworkInterface.GetAllNetworkInterfaces()
        .FirstOrDefault(nic => nic.GetIPProperties().UnicastAddresses
            .Any(own => VipChecks.NetworkOf(own.Address, own.PrefixLength).Contains(peer)))?.Name;
}
