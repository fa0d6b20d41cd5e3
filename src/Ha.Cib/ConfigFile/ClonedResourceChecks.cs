using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Finds clones of resources that only one node may run.</summary>
internal static class ClonedResourceChecks
{
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        foreach (var primitive in configuration.Resources.OfType<Clone>()
            .Where(clone => clone.Meta.EffectiveValue("clone-max") is not ("0" or "1"))
            .SelectMany(ResourceTree.PrimitivesOutsideBundles).Select(configuration.WithTemplate))
        {
            var at = new Position(primitive.Origin.File ?? "", primitive.Origin.Line, primitive.Origin.Column);
            string Value(string name) => primitive.Parameters.EffectiveValue(name) ?? "";

            // The servers of a balancer with direct routing all need the address on their loopback interface.
            if (primitive.Agent is { Class: "ha", Type: "vip" } && Value("announce").ToLowerInvariant() is "" or "arp"
                && Value("nic") != "lo" && VirtualAddresses.Of(primitive).FirstOrDefault() is { } address)
            {
                diagnostics.Warning(
                    "HA2217", at, $"'{primitive.Id}' is cloned, so several nodes would have {address}, which is an address conflict",
                    "take it out of the clone; to spread traffic over nodes, use a balancer, or announce = bgp for anycast");
            }

            if (primitive.Agent is { Class: "ocf", Type: "Filesystem" }
                && Value("fstype") is "ext2" or "ext3" or "ext4" or "xfs" or "btrfs"
                && !BooleanText.IsTrue(Value("force_clones")) && !Value("options").Split(',').Contains("bind"))
            {
                diagnostics.Warning(
                    "HA2265", at, $"'{primitive.Id}' is cloned, but {Value("fstype")} is destroyed if two nodes mount it",
                    "take the resource out of the clone");
            }
        }
    }
}
