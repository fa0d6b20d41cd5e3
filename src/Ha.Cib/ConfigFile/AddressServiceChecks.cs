using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Warns about harmful defaults of the OCF agents that move an address through DNS or a cloud's API. The
/// behavior is that of resource-agents 4.12.</summary>
internal static class AddressServiceChecks
{
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        var primitives = configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Select(configuration.WithTemplate)
            .Where(one => one.Agent is { Class: "ocf", Type: "dnsupdate" or "awsvip" or "awseip" });
        foreach (var primitive in primitives)
        {
            var at = new Position(primitive.Origin.File ?? "", primitive.Origin.Line, primitive.Origin.Column);
            var isDns = primitive.Agent!.Type == "dnsupdate";
            if (!IgnoresMonitorFailures(configuration, primitive))
            {
                diagnostics.Warning(
                    "HA2188", at,
                    $"resource '{primitive.Id}': if {(isDns ? "the DNS server that it updates" : "the AWS API")} does not answer, the monitor fails, and the cluster restarts this resource and those that depend on it",
                    "set op.monitor.on-fail = ignore");
            }

            foreach (var (code, text, fix) in isDns ? DnsProblems(configuration, primitive) : [])
            {
                diagnostics.Warning(code, at, $"resource '{primitive.Id}': {text}", fix);
            }
        }
    }

    private static IEnumerable<(string Code, string Text, string Fix)> DnsProblems(
        Configuration configuration, Primitive primitive)
    {
        if (!primitive.Operations.Any(one => one.Name == OperationName.Stop && one.Attributes.ContainsKey("on-fail")))
        {
            yield return ("HA2188", "if a node has no DNS key file, or no IP address to publish, the dnsupdate agent fails to stop there, and that node would be fenced", "set op.stop.on-fail = ignore");
        }

        var group = ResourceIndex.PathTo(configuration, primitive.Id).OfType<Group>()
            .FirstOrDefault(one => one.Members.Count > 1);
        if (group is not null && group.Members[^1].Id != primitive.Id)
        {
            yield return (
                "HA2189",
                $"each restart of the ha daemon also restarts the resources that follow '{primitive.Id}' in group '{group.Id}'. "
                + "The daemon probes all resources when it starts, and the dnsupdate agent always answers a probe with 'stopped'",
                $"make '{primitive.Id}' the group's last member");
        }
        else if (group is not null && !BooleanText.IsFalse(MetaAttributes.Of(configuration, primitive.Id, "critical")))
        {
            yield return ("HA2189", $"if the DNS server that the dnsupdate agent updates does not answer when this resource starts, the cluster moves all of group '{group.Id}' to another node",
                "set meta.critical = false on this resource, so that its failure does not move the group");
        }
    }

    private static bool IgnoresMonitorFailures(Configuration configuration, Primitive primitive) =>
        primitive.Operations.Where(one => one.Name == OperationName.Monitor).Select(one => one.Attributes)
            .DefaultIfEmpty(ValueMap<string>.Empty).All(monitor =>
                BooleanText.IsFalse(monitor.GetValueOrDefault("enabled"))
                || (monitor.GetValueOrDefault("on-fail") ?? configuration.OperationDefaults.FindFirst("on-fail")?.Value)
                    is "ignore" or "block");
}
