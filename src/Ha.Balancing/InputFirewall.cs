using System.Text.Json.Nodes;

namespace Ha.Balancing;

/// <summary>How a firewall chain tells a balancer's clients apart.</summary>
internal enum Restriction
{
    /// <summary>It treats all alike.</summary>
    None,

    /// <summary>It admits some networks to the whole host.</summary>
    OfHost,

    /// <summary>It admits some networks to the balancer's address or port.</summary>
    OfService,
}

/// <summary>Finds the balancers whose clients this host's input chain restricts. That works with IPVS, but here the
/// traffic for other hosts bypasses that chain, so every client would reach the servers.</summary>
/// <param name="ruleset">The objects that <c>nft --json list ruleset</c> prints.</param>
internal sealed class InputFirewall(JsonArray ruleset)
{
    public const string Code = "HA2266";

    /// <summary>Reads this host's rules. A process that may not read them sees none.</summary>
    public static async Task<InputFirewall> OfHost() => new(await Nftables.ListRuleset());

    /// <summary>Returns the problem and its fix, or null if the clients are unrestricted or the restriction
    /// holds.</summary>
    /// <param name="balancer">The balancer.</param>
    /// <param name="least">The weakest restriction that counts.</param>
    public (string Text, string Fix)? Problem(Balancer balancer, Restriction least)
    {
        var walk = new FirewallWalk(ruleset, balancer);
        return balancer.Clients.IsEmpty
            && walk.Through("input").Where(one => one.Outcome.Verdict == "drop" && one.Outcome.Restriction >= least)
                .Select(one => one.Chain).FirstOrDefault() is { } chain
            && walk.Through("prerouting").All(one => one.Outcome.Verdict != "drop")
            ? ($"the firewall chain '{chain}' admits only some clients to {balancer.ListenText}, but a load balancer's traffic bypasses that chain, so every client would reach the servers",
                $"list the clients' networks in the balancer's setting 'clients', or write clients = [\"{(balancer.IsIpv6 ? "::/0" : "0.0.0.0/0")}\"] to admit all")
            : null;
    }

    /// <summary>Returns the errors that keep the balancers of a file from starting. One that already has its rules
    /// continues.</summary>
    public static async Task<List<string>> Errors(IReadOnlyList<Balancer> balancers, Restriction least)
    {
        var tables = Nftables.Tables(out _);
        var added = balancers.Where(one => one.Clients.IsEmpty
            && !tables.Exists(table => table.Name.EndsWith(TableName.Of("_", one.Id), StringComparison.Ordinal))).ToList();
        var firewall = added.Count == 0 ? null : await OfHost();
        return
        [
            .. from balancer in added
               let problem = firewall!.Problem(balancer, least)
               where problem is not null
               select $"{BalancerReader.PlaceOf(balancer.Origin)}: error {Code}: {problem.Value.Text}\n  fix: {problem.Value.Fix}",
        ];
    }
}
