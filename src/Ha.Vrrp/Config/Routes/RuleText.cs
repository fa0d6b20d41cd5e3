namespace Ha.Vrrp.Config.Routes;

/// <summary>Parses a routing policy rule in the syntax of <c>ip rule add</c>. See ip-rule(8) and
/// keepalived.conf(5).</summary>
public static class RuleText
{
    private static readonly Dictionary<string, byte> s_protocols = new(StringComparer.OrdinalIgnoreCase)
    {
        ["icmp"] = 1, ["tcp"] = 6, ["udp"] = 17, ["gre"] = 47, ["esp"] = 50, ["ipv6-icmp"] = 58, ["icmpv6"] = 58, ["sctp"] = 132,
    };

    /// <summary>Parses a rule.</summary>
    /// <returns>The rule and an empty string, or null and an error message.</returns>
    public static (RoutingRule? Rule, string Problem) Read(string text)
    {
        var words = new WordCursor(text);
        var rule = new RoutingRule();
        while (words.TryNext(out var word))
        {
            rule = Take(word, rule, words) ?? TakeFilter(word, rule, words) ?? rule;
        }

        if (words.Problem.Length == 0 && rule.Action == "table" && rule.Table.Length == 0)
        {
            words.Fail("the routing table is missing; write a rule such as from 192.0.2.0/24 table 100");
        }

        return words.Problem.Length > 0 ? (null, words.Problem) : (rule with { IsIpv6 = words.IsIpv6 ?? false }, "");
    }

    // Returns null for a zero-length prefix, because "from all" is the same as no "from".
    private static NetworkPrefix? NullIfAll(NetworkPrefix? prefix) => prefix is { Length: > 0 } ? prefix : null;

    private static RoutingRule? Take(string word, RoutingRule rule, WordCursor words)
    {
        switch (word)
        {
            case "inet" or "inet6":
                words.Family(word);
                return rule;
            case "type":
                return rule;
            case "not":
                return rule with { IsNot = true };
            case "from":
                return rule with { From = NullIfAll(words.Prefix(words.Text(word))) };
            case "to":
                return rule with { To = NullIfAll(words.Prefix(words.Text(word))) };
            case "table" or "lookup":
                return rule with { Table = words.Text(word) };
            case "goto":
                return rule with { Action = word, GoTo = words.Number(word) };
            case "blackhole" or "unreachable" or "prohibit":
                return rule with { Action = word };
            case "preference" or "priority" or "order" or "pref":
                return rule with { Priority = words.Number(word) };
            default:
                return null;
        }
    }

    private static RoutingRule? TakeFilter(string word, RoutingRule rule, WordCursor words)
    {
        switch (word)
        {
            case "iif" or "dev":
                return rule with { Input = words.Device(word) };
            case "oif":
                return rule with { Output = words.Device(word) };
            case "fwmark":
                var (mark, mask) = words.Mark(word);
                return rule with { Mark = mark, Mask = mask };
            case "tos" or "dsfield":
                return rule with { Tos = (byte)words.Number(word, 255, isHexadecimal: true) };
            case "ipproto" or "ip_proto":
                var name = words.Text(word);
                if (!s_protocols.TryGetValue(name, out var number) && !byte.TryParse(name, out number))
                {
                    words.Fail($"'{name}' is not a known protocol name; use the protocol number");
                }

                return rule with { Protocol = number };
            case "sport":
                return rule with { SourcePorts = words.Range(word, ushort.MaxValue) };
            case "dport":
                return rule with { TargetPorts = words.Range(word, ushort.MaxValue) };
            case "uidrange":
                return rule with { Users = words.Range(word) };
            case "suppress_prefixlength" or "suppress_prefixlen" or "sup_prefixlen" or "sup_pl":
                return rule with { SuppressPrefixLength = words.Number(word, 128) };
            default:
                words.Fail($"'{word}' is not a supported keyword");
                return null;
        }
    }
}
