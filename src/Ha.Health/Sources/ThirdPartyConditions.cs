using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;

namespace Ha.Health.Sources;

/// <summary>Nodes that no longer reach the hosts outside the cluster.</summary>
internal static class ThirdPartyConditions
{
    public static readonly ConditionKind Lost = new(
        "third-party-unreachable", Severity.Warning, "A node gets no answer from the gateway or its other third parties.",
        "Check the node's firewall and its link to the clients' network, or correct `third-parties`.");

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

        if (report.Answers || (report.Gateway == GatewayStates.NoRoute && OfGateway(cib, name, report).Any()))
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

    private static IEnumerable<Condition> OfGateway(Cib cib, string node, ThirdPartyReport report) =>
        ThirdPartyReport.StillWithGateway(cib, report).ToList() is not [_, ..] others ? []
        : Array.Find(report.AllSubnets(), one => one.Gateway == GatewayStates.NoAddress) is { } subnet
            ? [Lost.Of(node, $"{node} has lost its link or its own address in {subnet.Address}/{subnet.Length}, unlike {CauseText.Join(others)}.", $"ip address  (on {node})")]
        : report.Gateway == GatewayStates.NoRoute
            ? [Lost.Of(node, $"{node} has lost its default route, unlike {CauseText.Join(others)}, so it cannot answer clients in other networks.", $"{RouteCommand(report)}  (on {node})")]
            : [Lost.Of(node, $"{node} gets no answer to a ping from its gateway, unlike {CauseText.Join(others)}.", $"Check the firewall of {node}, and its link to the clients' network.")];

    private static string RouteCommand(ThirdPartyReport report) =>
        report.AllSubnets().Any(one => one.Gateway == GatewayStates.NoRoute && !one.IsV6()) ? "ip route" : "ip -6 route";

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
