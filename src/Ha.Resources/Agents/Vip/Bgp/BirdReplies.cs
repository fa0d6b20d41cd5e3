using System.Net.Sockets;
using System.Text.RegularExpressions;

namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>Parses the replies of BIRD 2 and 3. A line starts with a four-digit code and a minus sign, or with a space
/// if the code is unchanged. The last line has a space after its code. Source: "Remote control" in the BIRD User's
/// Guide.</summary>
internal static partial class BirdReplies
{
    /// <summary>True if the text ends with the last line of a reply. BIRD's greeting, code 0001, is not one.</summary>
    public static bool IsComplete(string text) => LastLine().IsMatch(text);

    /// <summary>Parses the replies to <c>show protocols all</c> and <c>show bfd sessions</c>.</summary>
    public static IReadOnlyList<BgpSession> Sessions(string protocols, string bfd)
    {
        var withBfd = bfd.Split('\n').Select(line => BfdNeighbor().Match(line).Groups[1].Value).ToHashSet();
        return
        [
            .. from protocol in protocols.Split("\n1002-").Skip(1)
               let words = protocol.Split(' ', 3, StringSplitOptions.RemoveEmptyEntries)
               where words is [_, "BGP", _]
               let neighbor = Neighbor().Match(protocol)
               select new BgpSession(
                   words[0],
                   Families(protocol, isUp: true),
                   neighbor.Success && withBfd.Contains(neighbor.Groups[1].Value),
                   protocol.Split("Neighbor capabilities")[0].Contains("Restart time:", StringComparison.Ordinal))
               {
                   Address = neighbor.Groups[1].Value,
                   Configured = Families(protocol, isUp: false),
                   WithoutNextHop =
                   [
                       .. protocol.Split("Channel ").Where(channel => ChannelNextHop().Match(channel) is
                           { Success: true, Groups: [_, var hop] } && !IsUsable(hop.Value, neighbor.Groups[1].Value))
                           .SelectMany(channel => Families($"Channel {channel}", isUp: true)),
                   ],
               },
        ];
    }

    /// <summary>True if a reply to <c>show route</c> lists a route without a gateway, as the host's own is.</summary>
    public static bool HasOwnRoute(string routes) => DeviceRoute().IsMatch(routes);

    /// <summary>True if BIRD would send the route in a reply to <c>show route ... export ... all</c>. A filter's next
    /// hop replaces that of the channel, and must not be the neighbor itself.</summary>
    public static bool HasNextHop(string routes, BgpSession session, AddressFamily family) =>
        NextHopAttribute().Match(routes) is { Success: true, Groups: [_, { Value: var hop }] }
            ? IsUsable(hop, session.Address) : !session.WithoutNextHop.Contains(family);

    /// <summary>True if this version of BIRD does not know the command.</summary>
    public static bool IsSyntaxError(string reply) => reply.Contains("\n9001 ", StringComparison.Ordinal);

    // An IPv6 next hop can be a global and a link-local address, and the second is enough.
    private static bool IsUsable(string nextHop, string neighbor) =>
        nextHop is not ("::" or "0.0.0.0") && nextHop.Split(' ')[0] != neighbor;

    private static List<AddressFamily> Families(string protocol, bool isUp) =>
    [
        .. Channel().Matches(protocol).Where(channel => !isUp || channel.Groups[2].Value == "UP").Select(channel =>
            channel.Groups[1].Value == "4" ? AddressFamily.InterNetwork : AddressFamily.InterNetworkV6),
    ];

    [GeneratedRegex(@"\n(?!0001)\d{4}( [^\n]*)?\n\z")]
    private static partial Regex LastLine();

    [GeneratedRegex(@"^(?:\d{4}-| )([\da-f.:]+)\s+\S+\s+Up\b")]
    private static partial Regex BfdNeighbor();

    [GeneratedRegex(@"Neighbor address: +([\da-f.:]+)")]
    private static partial Regex Neighbor();

    [GeneratedRegex(@"Channel ipv([46])\n +State: +(\w+)")]
    private static partial Regex Channel();

    [GeneratedRegex(@"BGP Next hop: +(.*)")]
    private static partial Regex ChannelNextHop();

    [GeneratedRegex(@"\t(?:BGP\.|bgp_)next_hop: (.*)")]
    private static partial Regex NextHopAttribute();

    [GeneratedRegex(@"\tdev \S")]
    private static partial Regex DeviceRoute();
}
