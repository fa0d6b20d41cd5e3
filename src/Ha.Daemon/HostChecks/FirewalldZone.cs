using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Ha.InformationBase.Model;

namespace Ha.Daemon.HostChecks;

/// <summary>A zone as <c>firewall-cmd --list-all-zones</c> prints it. What it cannot evaluate, such as an ipset, counts
/// as a match, so that no open port is reported as closed. Source: firewalld.zone(5),
/// firewalld.richlanguage(5).</summary>
/// <param name="Name">The zone's name.</param>
/// <param name="Lines">Its heading and its indented lines.</param>
internal sealed partial record FirewalldZone(string Name, IReadOnlyList<string> Lines)
{
    /// <summary>True if the heading marks the default zone, which it does not before firewalld 2.</summary>
    public bool IsDefault => Lines[0].Contains("(default", StringComparison.Ordinal);

    /// <summary>Parses all zones.</summary>
    public static List<FirewalldZone> ReadAll(string text) =>
    [
        .. from block in Heading().Split(text)
           let lines = block.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
           where lines.Length > 0
           select new FirewalldZone(lines[0].Split(' ')[0], lines),
    ];

    /// <summary>Returns the words of a setting, such as "services".</summary>
    public string[] Setting(string name) =>
        Lines.FirstOrDefault(line => line.StartsWith($"{name}:", StringComparison.Ordinal))?[(name.Length + 1)..]
            .Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];

    /// <summary>Returns whether a source matches an address, or null if that is unknown.</summary>
    public static bool? Matches(string source, IPAddress address) =>
        AddressText.ParseNetwork(source)?.Contains(address);

    /// <summary>True if a port or a range of ports, such as 5404-5412, includes the port.</summary>
    public static bool Includes(string ports, int port) => ports.Split('-') is var ends
        && int.TryParse(ends[0], out var first) && int.TryParse(ends[^1], out var last)
        && port >= first && port <= last;

    /// <summary>True if the zone accepts TCP connections from a peer to a port.</summary>
    /// <param name="hasPort">Returns true if a service includes the port.</param>
    public bool Accepts(IPAddress peer, int port, Func<string, bool> hasPort) =>
        Setting("target") is ["ACCEPT"]
        || Setting("protocols").Contains("tcp")
        || Setting("ports").Any(one => one.Split('/') is [var ports, "tcp"] && Includes(ports, port))
        || Setting("services").Any(hasPort)
        || Lines.Any(line => AcceptingRule().IsMatch(line) && IsFor(line, peer) && Covers(line, port, hasPort));

    private static bool IsFor(string rule, IPAddress peer)
    {
        var otherFamily = peer.AddressFamily == AddressFamily.InterNetwork ? "ipv6" : "ipv4";
        return ValueIn(rule, "family") != otherFamily
            && (ValueIn(rule, "source address") is not { } source || Matches(source, peer) != false);
    }

    private static bool Covers(string rule, int port, Func<string, bool> hasPort)
    {
        if (ValueIn(rule, "service name") is { } service)
        {
            return hasPort(service);
        }

        if (ValueIn(rule, "port port") is { } ports)
        {
            return ValueIn(rule, "protocol") == "tcp" && Includes(ports, port);
        }

        return ValueIn(rule, "protocol value") is null or "tcp" && ValueIn(rule, "icmp-type name") is null;
    }

    private static string? ValueIn(string rule, string name) =>
        rule.Split($" {name}=\"") is [_, var rest, ..] ? rest.Split('"')[0] : null;

    [GeneratedRegex(@"\n(?=\S)")]
    private static partial Regex Heading();

    [GeneratedRegex(@"^rule .*\baccept( limit .*)?$")]
    private static partial Regex AcceptingRule();
}
