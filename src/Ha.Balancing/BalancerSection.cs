using System.Net;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Checks;

namespace Ha.Balancing;

/// <summary>Turns the balancers section of a cluster's file into ordinary resources and constraints, and validates
/// them.</summary>
internal static class BalancerSection
{
    // Finite, so that stopping a balancer does not stop its address and whatever depends on that. The sum for
    // the most balancers that an address can have is finite too.
    private static readonly Score s_addressScore = Score.Of(10_000);

    public static AgentSection InClusterFile => new(BalancerSchema.Key, BalancerSchema.All) { Expand = Expand };

    /// <summary>Checks all ha:balancer resources, including those that were written as such.</summary>
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        var ids = configuration.Resources.SelectMany(ResourceTree.Of).Select(resource => resource.Id).ToList();
        var balancers = new List<Balancer>();
        foreach (var primitive in BalancerReport.Configured(configuration))
        {
            var at = BalancerReader.PlaceOf(primitive.Origin);
            if (BalancerParameters.Read(primitive).Balancer is not { } balancer)
            {
                continue;
            }

            balancers.Add(balancer with { Origin = primitive.Origin });
            if (balancer.ServersOf.Length > 0 && !ids.Contains(balancer.ServersOf))
            {
                diagnostics.Error(
                    "HA2022", at, $"'{primitive.Id}': servers-of refers to '{NameChecks.ForDisplay(balancer.ServersOf)}', but there is no such resource",
                    Suggestion.For(balancer.ServersOf, ids));
            }

            if (configuration.Resources.SelectMany(ResourceTree.Of).Where(one => one.Id == balancer.ServersOf)
                .SelectMany(ResourceTree.PrimitivesOutsideBundles).ToList() is [var other]
                && (other.IsFencingDevice || other.Agent == BalancerReport.Agent))
            {
                diagnostics.Error(
                    "HA2180", at, $"'{primitive.Id}': servers-of refers to '{balancer.ServersOf}', which is a {(other.IsFencingDevice ? "fence device" : "balancer")}",
                    "name the resource or clone that serves the requests");
            }

            if (!VirtualAddresses.HoldersOf(configuration, balancer.Listen.Address).Any())
            {
                diagnostics.Warning(
                    "HA2213", at, $"no resource has the address {balancer.Listen.Address}, on which the balancer '{primitive.Id}' listens",
                    "correct the listen address, or add an ha:vip resource with that address");
            }

            if (primitive.Id.Contains(':', StringComparison.Ordinal))
            {
                diagnostics.Error("HA2180", at, $"the balancer '{primitive.Id}' has a colon in its name, but colons are reserved for clone instance numbers", "rename it");
            }
        }

        CheckStickiness(configuration, balancers, diagnostics);
        BalancerReader.CheckTogether(balancers, diagnostics);
        if (balancers.Exists(balancer => balancer.ServersOf.Length > 0))
        {
            CheckNodeAddresses(configuration, diagnostics);
        }
    }

    /// <summary>Returns whether a resource announces an address by BGP.</summary>
    public static bool IsRouted(Configuration configuration, IPAddress address) =>
        VirtualAddresses.HoldersOf(configuration, address).Any(one => "bgp".Equals(
            configuration.WithTemplate(one).Parameters.EffectiveValue("announce"), StringComparison.OrdinalIgnoreCase));

    private static void CheckStickiness(
        Configuration configuration, List<Balancer> balancers, DiagnosticList diagnostics)
    {
        foreach (var holder in balancers
            .SelectMany(one => VirtualAddresses.HoldersOf(configuration, one.Listen.Address)).Distinct())
        {
            if (Score.TryParse(MetaAttributes.Of(configuration, holder.Id, "resource-stickiness") ?? "", out var score)
                && score >= s_addressScore && !VipParameters.IsCloned(configuration, holder.Id))
            {
                diagnostics.Warning(
                    "HA2218", BalancerReader.PlaceOf(holder.Origin),
                    $"'{holder.Id}' has resource-stickiness = {score}, so it stays on a node where its balancer has stopped",
                    $"set meta.resource-stickiness of '{holder.Id}' to less than {s_addressScore}");
            }
        }
    }

    private static void CheckNodeAddresses(Configuration configuration, DiagnosticList diagnostics)
    {
        foreach (var node in configuration.Nodes)
        {
            if (node.Attributes.EffectiveValue(ClusterServerRules.AddressAttribute) is { } text
                && text.Split(',', StringSplitOptions.TrimEntries).Any(one => EndpointText.Address(one) is null))
            {
                diagnostics.Error(
                    "HA2011", BalancerReader.PlaceOf(node.Origin),
                    $"the attribute {ClusterServerRules.AddressAttribute} of node '{node.Name}' has the invalid value '{NameChecks.ForDisplay(text)}'",
                    "write an IP address, or an IPv4 and an IPv6 address with a comma between them");
            }
        }
    }

    // Each balancer runs on all nodes, so that its rules are in place before its address arrives.
    private static Configuration Expand(FileScope root, Configuration configuration)
    {
        var (clones, constraints) = (new List<Resource>(), new List<Constraint>());
        foreach (var (id, body, _) in root.Objects(BalancerSchema.Key))
        {
            var parameters = AttributeSet.Of($"{id}-params", BalancerParameters.Of(body)) with { Origin = body.At };
            var clone = new Clone
            {
                Id = $"{id}-clone",
                Child = new Primitive
                {
                    Id = id, Agent = BalancerReport.Agent, Parameters = [parameters], Origin = body.At,
                },
                Origin = body.At,
            };
            clones.Add(clone);
            if (BalancerReader.Read(id, body) is { } balancer)
            {
                constraints.AddRange(ConstraintsOf(configuration, clone, balancer.Listen.Address));
            }
        }

        // Fence devices stay last.
        var devices = configuration.Resources.ToLookup(resource => resource is Primitive { IsFencingDevice: true });
        return clones.Count == 0 ? configuration : configuration with
        {
            Resources = [.. devices[false], .. clones, .. devices[true]],
            Constraints = configuration.Constraints.AddRange(constraints),
        };
    }

    private static IEnumerable<Constraint> ConstraintsOf(Configuration configuration, Clone clone, IPAddress address)
    {
        foreach (var top in configuration.Resources)
        {
            if (ResourceTree.PrimitivesOutsideBundles(top).FirstOrDefault(
                one => VirtualAddresses.Of(configuration.WithTemplate(one)).Contains(address)) is not { } holder)
            {
                continue;
            }

            var id = top is Clone ? top.Id : holder.Id;
            yield return new OrderConstraint
            {
                Id = $"{clone.Id}-before-{id}", First = clone.Id, Then = id, Kind = "Optional", Origin = clone.Origin,
            };
            if (top is not Clone)
            {
                yield return new ColocationConstraint
                {
                    Id = $"{id}-with-{clone.Id}", Resource = id, WithResource = clone.Id,
                    Score = s_addressScore.ToString(), Origin = clone.Origin,
                };
            }
        }
    }
}
