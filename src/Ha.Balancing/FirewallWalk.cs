using System.Net;
using System.Text.Json.Nodes;
using Ha.InformationBase.Model;

namespace Ha.Balancing;

/// <summary>Follows a new connection to a balancer through a host's firewall, from a client that no rule lists.
/// Source: libnftables-json(5).</summary>
/// <remarks>Where a rule cannot be evaluated, the client is given the benefit of the doubt.</remarks>
/// <param name="ruleset">The objects that <c>nft --json list ruleset</c> prints.</param>
/// <param name="balancer">The balancer.</param>
internal sealed class FirewallWalk(JsonArray ruleset, Balancer balancer)
{
    // The kernel's limit for nested jumps.
    private const int MaxDepth = 16;

    private static readonly string[] s_limits = ["limit", "quota", "meter", "set", "ct count"];

    private readonly ILookup<string, JsonArray> _rules = ruleset.Select(one => one?["rule"]).OfType<JsonObject>()
        .ToLookup(rule => $"{rule["family"]} {rule["table"]} {rule["chain"]}", rule => rule["expr"]!.AsArray());

    private readonly Dictionary<string, Outcome> _known = [];

    private enum Fit
    {
        No,
        Yes,
        Unknown,
        ThisService,

        // A limit, or a port that cannot be read.
        Sometimes,
        ListedClients,
        OtherClients,
    }

    /// <summary>Returns what each filter chain of a hook does with the client, except those of balancers.</summary>
    public IEnumerable<(string Chain, Outcome Outcome)> Through(string hook) =>
        from chain in ruleset.Select(one => one?["chain"]).OfType<JsonObject>()
        where $"{chain["hook"]} {chain["type"]}" == $"{hook} filter"
            && $"{chain["family"]}" is var family && (family == "inet" || family == Family)
            && !$"{chain["table"]}".StartsWith("ha_", StringComparison.Ordinal)
        let table = $"{chain["family"]} {chain["table"]}"
        let outcome = Walk(table, $"{chain["name"]}", 0)
        select ($"{table} {chain["name"]}", outcome with { Verdict = outcome.Verdict ?? $"{chain["policy"]}" });

    private string Family => balancer.IsIpv6 ? "ip6" : "ip";

    private Outcome Walk(string table, string chain, int depth)
    {
        var key = $"{table} {chain}";
        if (!_known.TryGetValue(key, out var outcome) && depth <= MaxDepth)
        {
            _known[key] = outcome = Evaluate(table, _rules[key], depth);
        }

        return outcome;
    }

    private Outcome Evaluate(string table, IEnumerable<JsonArray> rules, int depth)
    {
        var seen = Restriction.None;
        foreach (var rule in rules)
        {
            var fits = rule.Select(FitOf).ToHashSet();
            if (fits.Contains(Fit.No) || rule[^1] is not JsonObject { Count: 1 } last)
            {
                continue;
            }

            var (action, argument) = last.First();
            var outcome = action switch
            {
                "jump" or "goto" => Walk(table, $"{argument!["target"]}", depth + 1),
                "accept" or "drop" => new Outcome(action),
                "reject" => new Outcome("drop"),
                "xt" when $"{argument?["name"]}" == "REJECT" => new Outcome("drop"),
                "vmap" when argument!["key"]?["ct"] is null => new Outcome("accept"),
                _ => default,
            };
            var isNamed = outcome.NamesService || fits.Contains(Fit.ThisService);
            var kind = isNamed ? Restriction.OfService : Restriction.OfHost;
            if (fits.Contains(Fit.ListedClients))
            {
                seen = outcome.Verdict == "accept" && !fits.Contains(Fit.Sometimes) && kind > seen ? kind : seen;
            }
            else if (Applies(outcome with { NamesService = isNamed }, fits))
            {
                var own = fits.Contains(Fit.OtherClients) || (outcome.Restriction > 0 && fits.Contains(Fit.ThisService))
                    ? kind : outcome.Restriction;
                seen = own > seen ? own : seen;
                if (outcome.Verdict is not null || action is "goto" or "return")
                {
                    return new Outcome(outcome.Verdict, isNamed, seen);
                }
            }
        }

        return new Outcome(null, false, seen);
    }

    // Most unknown conditions name an interface. A rule that accepts everything from one is meant for other traffic.
    private static bool Applies(Outcome outcome, HashSet<Fit> fits) => outcome.Verdict switch
    {
        "drop" => !fits.Contains(Fit.Sometimes)
            && (!fits.Contains(Fit.Unknown) || fits.Contains(Fit.OtherClients) || outcome.Restriction > 0),
        "accept" => outcome.NamesService || fits.Contains(Fit.Sometimes) || !fits.Contains(Fit.Unknown),
        _ => true,
    };

    private Fit FitOf(JsonNode? statement)
    {
        if (statement?["xt"] is JsonObject extension && $"{extension["type"]}" == "match")
        {
            return $"{extension["name"]}" switch
            {
                "comment" => Fit.Yes,
                "multiport" or "tcp" or "udp" => Fit.Sometimes,
                "icmp" or "icmp6" => Fit.No,
                _ => Fit.Unknown,
            };
        }

        if (statement?["match"] is not { } match)
        {
            return statement is JsonObject other && s_limits.Any(other.ContainsKey) ? Fit.Sometimes : Fit.Yes;
        }

        var (left, isNegated) = (match["left"] as JsonObject, $"{match["op"]}" == "!=");
        var header = $"{left?["payload"]?["protocol"]}";
        Fit Test(Func<JsonNode, bool> isOurs, Fit yes = Fit.Yes) =>
            Items(match["right"]!).Any(isOurs) == isNegated ? Fit.No : isNegated ? Fit.Yes : yes;
        Fit Is(string text) => Test(item => $"{item}" == text);
        var isSet = match["right"] is JsonValue value && $"{value}".StartsWith('@');
        return $"{left?["payload"]?["field"] ?? left?["meta"]?["key"] ?? left?["ct"]?["key"]}" switch
        {
            _ when header is not ("" or "th" or "ether") && header != Family && header != balancer.Protocol => Fit.No,
            "saddr" when header == Family => isNegated ? Fit.OtherClients : Fit.ListedClients,
            "dport" when isSet || $"{match["op"]}" is not ("==" or "!=") => Fit.Sometimes,
            "dport" => Test(HasPort, Fit.ThisService),
            _ when isSet => Fit.Unknown,
            "daddr" when header == Family => Test(HasAddress, Fit.ThisService),
            "protocol" or "nexthdr" when header == Family => Is(balancer.Protocol),
            "l4proto" => Is(balancer.Protocol),
            "nfproto" => Is(balancer.IsIpv6 ? "ipv6" : "ipv4"),
            "state" => Is("new"),
            "iif" or "iifname" when $"{match["right"]}" == "lo" => isNegated ? Fit.Yes : Fit.No,
            _ => Fit.Unknown,
        };
    }

    private static IEnumerable<JsonNode> Items(JsonNode right) =>
        (right as JsonArray ?? (right as JsonObject)?["set"] as JsonArray)?.OfType<JsonNode>() ?? [right];

    private bool HasPort(JsonNode item) => (item as JsonObject)?["range"] is JsonArray range
        ? (int)range[0]! <= balancer.Listen.Port && balancer.Listen.Port <= (int)range[1]!
        : $"{item}" == $"{balancer.Listen.Port}";

    private bool HasAddress(JsonNode item) => AddressText.ParseNetwork(
        (item as JsonObject)?["prefix"] is { } prefix ? $"{prefix["addr"]}/{prefix["len"]}" : $"{item}")
        is IPNetwork network && network.Contains(balancer.Listen.Address);

    /// <summary>What a chain does with the client.</summary>
    /// <param name="Verdict">"accept" or "drop"; null if the chain returns.</param>
    /// <param name="NamesService">True if the deciding rule has the balancer's address or port.</param>
    /// <param name="Restriction">Whether another client would have fared better.</param>
    internal readonly record struct Outcome(
        string? Verdict, bool NamesService = false, Restriction Restriction = Restriction.None);
}
