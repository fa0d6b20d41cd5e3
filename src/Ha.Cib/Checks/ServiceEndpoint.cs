using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.InformationBase.Checks;

/// <summary>Where the clients of a checked resource or a balancer connect.</summary>
/// <param name="Resource">The primitive that serves them.</param>
/// <param name="AddressResource">The primitive that has the virtual IP.</param>
/// <param name="Check">The check, with that address.</param>
/// <param name="IsBalancer">True for a load balancer.</param>
public sealed record ServiceEndpoint(string Resource, string AddressResource, ServiceCheck Check, bool IsBalancer)
{
    private static readonly ResourceCache<ValueMap<ServiceEndpoint>> s_all = new(Collect);

    private static readonly ResourceCache<ILookup<string, ServiceEndpoint>> s_byResource =
        new(configuration => AllOf(configuration).Values.ToLookup(one => one.Resource, StringComparer.Ordinal));

    private static readonly Dictionary<string, string> s_databasePorts = new(StringComparer.Ordinal)
    {
        ["postgresql"] = "5432", ["mariadb"] = "3306", ["redis"] = "6379",
    };

    /// <summary>Its name in the nodes' reports. That of a resource's first endpoint is the resource's ID.</summary>
    public string Key { get; init; } = Resource;

    /// <summary>True for a service's further virtual IPs, and for a built-in database without a check. The file does
    /// not configure such a check, so its failure counts only if it has passed before.</summary>
    public bool IsImplied { get; init; }

    /// <summary>True if other nodes run the check too.</summary>
    public bool IsRemote => Check is { IsRemote: true, Command.IsEmpty: true };

    /// <summary>The address and the port.</summary>
    public string Target => new System.Net.IPEndPoint(Check.Address!, Check.Port ?? 0).ToString();

    /// <summary>Returns the endpoints by key. A cloned address gives none, because every node may have
    /// it.</summary>
    public static ValueMap<ServiceEndpoint> AllOf(Configuration configuration) => s_all.Of(configuration);

    /// <summary>Returns the endpoints of one resource.</summary>
    public static IEnumerable<ServiceEndpoint> Of(Configuration configuration, string resource) =>
        s_byResource.Of(configuration)[resource];

    private static ValueMap<ServiceEndpoint> Collect(Configuration configuration)
    {
        var checks = CheckAttributes.Of(configuration);
        var databases = configuration.Resources.OfType<Clone>().SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .ToLookup(one => one.Id, one => CheckOfDatabase(configuration.WithTemplate(one)));
        var endpoints = (
            from set in ServiceSet.AllOf(configuration)
            where !set.IsClone
            from service in set.Members.Select(one => one.Id).Concat(set.Followed)
                .Select(id => (
                    Id: id, Check: checks.GetValueOrDefault(id) ?? databases[id].FirstOrDefault(), IsBalancer: false))
                .Concat(set.Balancers.Select(one => (one.Id, Check: CheckOf(one), IsBalancer: true)))
            where service.Check is not null
            from holder in set.Members
            let addresses = VirtualAddresses.Of(holder).Distinct().ToList()
            where addresses is [{ IsIPv6LinkLocal: false } only] && only.Equals(service.Check!.Address ?? only)
            select new ServiceEndpoint(
                service.Id, holder.Id, service.Check! with { Address = addresses[0] }, service.IsBalancer)
            {
                IsImplied = service.Check!.IsHalfOpen,
            }).ToList();

        // Another service's own endpoint is not a further one of this service.
        var first = endpoints.DistinctBy(one => one.Resource).ToList();
        var further = endpoints.Where(one => one is { IsRemote: true, IsBalancer: false })
            .ExceptBy(first.Select(one => one.Target), one => one.Target)
            .Select(one => one with { Key = $"{one.Resource}@{one.AddressResource}", IsImplied = true });
        return first.Concat(further).ToValueMap(one => one.Key, one => one);
    }

    // MariaDB would count a connection without a login against max_connect_errors.
    private static ServiceCheck? CheckOfDatabase(Primitive server) =>
        server.Agent is { Class: "ha", Type: var type } && s_databasePorts.GetValueOrDefault(type) is { } usual
        && ushort.TryParse(server.Parameters.EffectiveValue("port") ?? usual, out var port)
            ? CheckReader.ResourceDefaults with { Port = port, IsHalfOpen = true } : null;

    // With plain NAT, replies to a node in the servers' subnet bypass the director. Servers that have a script or no
    // check may not tolerate bare connections.
    private static ServiceCheck? CheckOf(Primitive balancer)
    {
        var values = balancer.Parameters.EffectiveValues();
        if (values.GetValueOrDefault("listen")?.Split('/') is not (([_] or [_, "tcp"]) and [var text, ..])
            || EndpointText.Endpoint(text) is not { } listen
            || "nat".Equals(values.GetValueOrDefault("forward"), StringComparison.OrdinalIgnoreCase)
            || HoconDocument.ParseText(values.GetValueOrDefault("check") ?? "{}").Root is not HoconObject body)
        {
            return null;
        }

        // Six connections in a row are unlikely to reach only the broken ones among working servers.
        return CheckReader.OfServer(new FileScope(body, "", new ReadContext()))
            is { Command.IsEmpty: true, IsRemote: true, Port: null }
            ? new() { Address = listen.Address, Port = listen.Port, Interval = TimeSpan.FromSeconds(2), Fall = 6 }
            : null;
    }
}
