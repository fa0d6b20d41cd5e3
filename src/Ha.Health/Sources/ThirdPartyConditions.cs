using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;

namespace Ha.Health.Sources;

/// <summary>Nodes that no longer reach the hosts outside the cluster.</summary>
internal static class ThirdPartyConditions
{
    public static readonly ConditionKind Lost = new(
        "third-party-unreachable", Severity.Warning, "A node has lost its default route, or gets no answer from its third parties.",
        "Check the node's routes, its firewall and its link to the clients' network, or correct `third-parties`.");

    public static IEnumerable<Condition> Of(HealthInput input) =>
        from node in input.Cib.Status.Nodes
        where input.View.IsActive && node is { IsMember: true, IsProcessUp: true }
        from condition in OfNode(input, node)
        select condition;

    private static IEnumerable<Condition> OfNode(HealthInput input, NodeState node)
    {
        var (cib, name) = (input.Cib, node.Name);
        if (ThirdPartyReport.Of(node) is not { } report)
        {
            return [];
        }

        if (report.Answers || (report.Gateway == GatewayStates.NoRoute && !IsCutOffAlone(cib, name, report)))
        {
            return OfGateway(cib, name, report);
        }

        if (ThirdPartyReport.ReachOf(cib, name) != Reach.No)
        {
            return ThirdPartiesOption.Of(cib.Configuration) is [_, ..] named
                ? [Lost.Of(name, $"{name} gets no answer to a ping from {CauseText.Join(named)}, so it cannot tell whether it is cut off.",
                    $"Allow the pings, or correct the cluster option {ThirdPartiesOption.Name}.")]
                : [];
        }

        var (silent, others) = (CauseText.Join(report.Known), ThirdPartyReport.ReachedBy(cib, report).ToList());
        var advice = $"Check the firewall of {name}, and its link to the clients' network.";
        if (others.Count > 0)
        {
            return [Lost.Of(name, $"{name} gets no answer to a ping from {silent}, unlike {CauseText.Join(others)}.", advice)];
        }

        var lost = Lost.Of(name, $"{name} has lost a peer, and gets no answer to a ping from {silent} either.", advice);
        return UnverifiedAddresses(input, name).Select(id => ServiceConditions.Unreachable.Of(
            id, $"{id} runs on {name}, which reaches neither its peer nor {silent}, so clients probably cannot reach it.",
            advice)).Prepend(lost);
    }

    // Its services are then reported as unreachable too.
    private static bool IsCutOffAlone(Cib cib, string node, ThirdPartyReport report) =>
        ThirdPartyReport.ReachOf(cib, node) == Reach.No && !ThirdPartyReport.StillWithGateway(cib, report).Any();

    // A gateway may just have stopped answering pings, but a missing route or address is certain without a peer.
    private static IEnumerable<Condition> OfGateway(Cib cib, string node, ThirdPartyReport report)
    {
        var others = ThirdPartyReport.StillWithGateway(cib, report).ToList();
        var unlike = others is [] ? "" : $", unlike {CauseText.Join(others)}";
        string Advice(string command) =>
            others is [] ? $"Check '{command}' on {node}. If the change is intended, restart ha there." : $"{command}  (on {node})";
        if (Array.Find(report.AllSubnets(), one => one.Gateway == GatewayStates.NoAddress) is { } subnet)
        {
            return [Lost.Of(node, $"{node} has lost its link or its own address in {subnet.Address}/{subnet.Length}{unlike}.", Advice("ip address"))];
        }

        var families = (report.Subnets ?? []).Where(one => one.Gateway == GatewayStates.NoRoute)
            .Select(one => one.IsV6() ? "IPv6 " : "IPv4 ").Distinct().Order(StringComparer.Ordinal).ToList();
        return report.Gateway == GatewayStates.NoRoute
            ? [Lost.Of(
                node, $"{node} has lost its {string.Join("and ", families)}default route{unlike}, so it cannot answer clients in other networks.",
                Advice(families is ["IPv6 "] ? "ip -6 route" : "ip route"))]
            : others is [] ? []
            : [Lost.Of(node, $"{node} gets no answer to a ping from its gateway{unlike}.", $"Check the firewall of {node}, and its link to the clients' network.")];
    }

    private static IEnumerable<string> UnverifiedAddresses(HealthInput input, string node)
    {
        var configuration = input.Cib.Configuration;
        var verified = ServiceEndpoint.AllOf(configuration).Values
            .Where(one => RemoteChecks.Of(input.Cib, one).State == RemoteChecks.Verified)
            .Select(one => one.AddressResource);
        var addresses = configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Where(one => VirtualAddresses.Of(configuration.WithTemplate(one)).Any()).Select(one => one.Id);
        return input.Plan.Resources.Where(one => one.ActiveOn is [var only] && only == node).Select(one => one.Id)
            .Intersect(addresses).Except(verified);
    }
}
