using System.Net;
using System.Text;
using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Config.Routes;

namespace Ha.Vrrp.Network;

/// <summary>Encodes the rtnetlink messages that add and delete routes and policy routing rules. Each entry is tagged
/// with protocol 112, and only entries with that tag are deleted. Sources: rtnetlink(7), linux/rtnetlink.h,
/// linux/fib_rules.h.</summary>
internal static class RouteMessages
{
    /// <summary>The routing protocol tag that <c>ip route</c> shows as "proto 112". It reuses VRRP's IP protocol
    /// number.</summary>
    public const byte ProtocolTag = 112;

    private const ushort NewRoute = 24;
    private const ushort DeleteRoute = 25;
    private const ushort NewRule = 32;
    private const ushort DeleteRule = 33;
    private const ushort RequestWithAck = 5;
    private const ushort Create = 0x400;
    private const ushort Exclusive = 0x200;
    private const ushort Append = 0x800;
    private const byte Ipv4 = 2;
    private const byte Ipv6 = 10;
    private const byte OnLink = 4;
    private const byte LinkScope = 253;
    private const byte HostScope = 254;
    private const int Invert = 2;

    /// <summary>Encodes the message for a route.</summary>
    /// <param name="route">The route.</param>
    /// <param name="isNew">True to add it, false to delete it.</param>
    /// <param name="table">The routing table number.</param>
    /// <param name="deviceOf">Returns an interface's index, or 0 if it does not exist.</param>
    public static byte[] Of(Route route, bool isNew, uint table, Func<string, int> deviceOf)
    {
        var place = route.Place switch
        {
            RoutePlace.Last => Append,
            RoutePlace.Alone => Exclusive,
            _ => (ushort)0,
        };
        var message = new NetlinkWriter(
            isNew ? NewRoute : DeleteRoute, isNew ? (ushort)(RequestWithAck | Create | place) : RequestWithAck);
        var isAlone = route.Hops.Count == 1;
        message.Bytes(
            FamilyOf(route.To.Address), (byte)route.To.Length, 0, route.Tos, table < 256 ? (byte)table : (byte)0,
            ProtocolTag, route.Scope ?? ScopeOf(route), KindOf(route.Kind));
        message.Number(isAlone && route.Hops[0].IsOnLink ? OnLink : 0u);
        if (route.To.Length > 0)
        {
            message.Put(1, route.To.Address.GetAddressBytes());
        }

        message.Put(15, table);
        if (route.Source is { } source)
        {
            message.Put(7, source.GetAddressBytes());
        }

        if (route.Priority > 0)
        {
            message.Put(6, route.Priority);
        }

        if (isAlone)
        {
            PutHop(message, route.Hops[0], deviceOf);
        }
        else if (!route.Hops.IsEmpty)
        {
            var start = message.Open(9);
            foreach (var hop in route.Hops)
            {
                // struct rtnexthop: length, flags, weight minus one, interface index.
                var at = message.Length;
                message.Bytes(0, 0, hop.IsOnLink ? OnLink : (byte)0, (byte)(hop.Weight - 1));
                message.Number(hop.Device.Length > 0 ? (uint)deviceOf(hop.Device) : 0);
                if (hop.Via is { } via)
                {
                    message.Put(5, via.GetAddressBytes());
                }

                message.Close(at);
            }

            message.Close(start);
        }

        PutMetrics(message, route);
        return message.ToArray();
    }

    /// <summary>Encodes the message for a rule.</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="isNew">True to add it, false to delete it.</param>
    /// <param name="priority">The rule's priority.</param>
    /// <param name="table">The routing table number; 0 for none.</param>
    public static byte[] Of(RoutingRule rule, bool isNew, uint priority, uint table)
    {
        var message = new NetlinkWriter(
            isNew ? NewRule : DeleteRule, isNew ? (ushort)(RequestWithAck | Create | Exclusive) : RequestWithAck);
        message.Bytes(
            rule.IsIpv6 ? Ipv6 : Ipv4, (byte)(rule.To?.Length ?? 0), (byte)(rule.From?.Length ?? 0), rule.Tos,
            table < 256 ? (byte)table : (byte)0, 0, 0, ActionOf(rule.Action));
        message.Number(rule.IsNot ? Invert : 0u);
        message.Put(6, priority);
        message.Put(21, [ProtocolTag]);
        PutPrefix(message, 1, rule.To);
        PutPrefix(message, 2, rule.From);
        if (table > 0)
        {
            message.Put(15, table);
        }

        if (rule.Action == "goto")
        {
            message.Put(4, rule.GoTo);
        }

        PutFilters(message, rule);
        return message.ToArray();
    }

    private static void PutFilters(NetlinkWriter message, RoutingRule rule)
    {
        if (rule.Input.Length > 0)
        {
            message.Put(3, Encoding.UTF8.GetBytes(rule.Input + '\0'));
        }

        if (rule.Output.Length > 0)
        {
            message.Put(17, Encoding.UTF8.GetBytes(rule.Output + '\0'));
        }

        if (rule.Mark is { } mark)
        {
            message.Put(10, mark);
            message.Put(16, rule.Mask);
        }

        if (rule.SuppressPrefixLength is { } length)
        {
            message.Put(14, length);
        }

        if (rule.Protocol > 0)
        {
            message.Put(22, [rule.Protocol]);
        }

        if (rule.Users is { } users)
        {
            message.Put(20, [.. BitConverter.GetBytes(users.First), .. BitConverter.GetBytes(users.Last)]);
        }

        PutPorts(message, 23, rule.SourcePorts);
        PutPorts(message, 24, rule.TargetPorts);
    }

    private static void PutPorts(NetlinkWriter message, ushort type, NumberRange? ports)
    {
        if (ports is not null)
        {
            message.Put(
                type, [.. BitConverter.GetBytes((ushort)ports.First), .. BitConverter.GetBytes((ushort)ports.Last)]);
        }
    }

    private static void PutPrefix(NetlinkWriter message, ushort type, NetworkPrefix? prefix)
    {
        if (prefix is { Length: > 0 })
        {
            message.Put(type, prefix.Address.GetAddressBytes());
        }
    }

    private static void PutHop(NetlinkWriter message, RouteHop hop, Func<string, int> deviceOf)
    {
        if (hop.Via is { } via)
        {
            message.Put(5, via.GetAddressBytes());
        }

        if (hop.Device.Length > 0)
        {
            message.Put(4, (uint)deviceOf(hop.Device));
        }
    }

    private static void PutMetrics(NetlinkWriter message, Route route)
    {
        if (route.Metrics.IsEmpty)
        {
            return;
        }

        var start = message.Open(8);
        var locked = route.Metrics.Where(metric => metric.IsLocked)
            .Aggregate(0u, (sum, metric) => sum | (1u << metric.Number));
        if (locked != 0)
        {
            message.Put(1, locked);
        }

        foreach (var metric in route.Metrics)
        {
            message.Put((ushort)metric.Number, metric.Value);
        }

        message.Close(start);
    }

    private static byte FamilyOf(IPAddress address) => address.GetAddressBytes().Length == 16 ? Ipv6 : Ipv4;

    private static byte ScopeOf(Route route) => route.Kind switch
    {
        "local" => HostScope,
        "unicast" when route.Hops.All(hop => hop.Via is null) => LinkScope,
        _ => 0,
    };

    private static byte ActionOf(string action) => action switch
    {
        "goto" => 2,
        "blackhole" => 6,
        "unreachable" => 7,
        "prohibit" => 8,
        _ => 1,
    };

    private static byte KindOf(string kind) => kind switch
    {
        "local" => 2,
        "blackhole" => 6,
        "unreachable" => 7,
        "prohibit" => 8,
        "throw" => 9,
        _ => 1,
    };
}
