using Ha.InformationBase.Model;

namespace Ha.Simulation;

/// <summary>Builds the configurations of simulated clusters: a fixed set of resources, plus options and constraints
/// chosen at random.</summary>
public static class Scenario
{
    /// <summary>The ID of the <c>fence_scsi</c> device of <see cref="WithStorageFencing"/>.</summary>
    public const string StorageDevice = "disks";

    private static readonly TimeSpan s_rareMonitor = TimeSpan.FromMinutes(5);

    /// <summary>Returns the host names n1, n2, and so on.</summary>
    public static ValueList<string> Hosts(int count) =>
        Enumerable.Range(1, count).Select(number => $"n{number}").ToValueList();

    /// <summary>Returns the base configuration: a group, two ordered resources and a fence device. The no-quorum
    /// policy, limits and extra constraints are chosen at random.</summary>
    public static Configuration Configuration(Random random, int nodes)
    {
        var constraints = new List<Constraint>
        {
            new OrderConstraint { Id = "database-first", First = "database", Then = "queue" },
            new ColocationConstraint { Id = "apart", Resource = "queue", WithResource = "web", Score = "-50" },
        };
        if (nodes > 2 && random.Next(3) == 0)
        {
            constraints.Add(new LocationConstraint { Id = "not-there", Resource = "database", Node = "n2", Score = "-INFINITY" });
        }

        if (nodes > 2 && random.Next(3) == 0)
        {
            constraints.Add(new ColocationConstraint { Id = "never", Resource = "database", WithResource = "server", Score = "-INFINITY" });
        }

        var monitor = TimeSpan.FromSeconds(random.Next(3) == 0 ? 2 : 5);
        return new Configuration
        {
            ClusterName = "simulated",
            Properties = [AttributeSet.Of("options", Options(random))],
            Nodes = Hosts(nodes).Select((name, index) => new Node { Name = name, Id = $"{index + 1}" }).ToValueList(),
            ResourceDefaults = [AttributeSet.Of("defaults", [
                new NameValue("resource-stickiness", random.Next(3) == 0 ? "0" : "10"),
                new NameValue("failure-timeout", "20s"),
                new NameValue("migration-threshold", random.Next(3) == 0 ? "1" : "3")])],
            Resources =
            [
                new Group { Id = "web", Members = [Resource("vip", monitor), Resource("server", monitor)] },
                Resource("database", monitor) with
                {
                    Parameters = [AttributeSet.Of("database-parameters", [new NameValue("level", $"{random.Next(4)}")])],
                },
                Resource("queue", monitor),
                new Primitive
                {
                    Id = "power",
                    Agent = new AgentName(AgentName.FencingClass, null, "fence_simulated"),
                    Parameters = [AttributeSet.Of("power-parameters", [new NameValue("password", SimulatedCluster.SecretMarker)])],
                },
            ],
            Constraints = constraints.ToValueList(),
        };
    }

    /// <summary>Returns a function that generates the seed's configurations from a random stream and a node count. The
    /// seed decides once which resources are added to the base configuration: clones for about half of the seeds, and
    /// virtual routers for a few. Every configuration of the run therefore has the same resources.</summary>
    /// <param name="random">The seed's random stream for this decision.</param>
    /// <param name="isQuiet">True to leave out virtual routers, which send many messages per second.</param>
    public static Func<Random, int, Configuration> Of(Random random, bool isQuiet)
    {
        var hasRouters = random.Next(16) == 0 && !isQuiet;
        var hasCache = random.Next(3) == 0;
        var hasStore = random.Next(3) == 0;
        var hasNotify = random.Next(2) == 0;
        return (shape, nodes) =>
        {
            var all = hasRouters ? WithRouters(shape, nodes) : Configuration(shape, nodes);
            all = hasCache ? all with { Resources = all.Resources.Add(Cache(shape, nodes)) } : all;
            return hasStore ? WithStore(all, shape, nodes, hasNotify) : all;
        };
    }

    /// <summary>Returns the number of instances of a clone that must run once the cluster has healed.</summary>
    public static int CountOf(Clone clone, int nodes) =>
        clone.Meta.SelectMany(set => set.Values).FirstOrDefault(pair => pair.Name == "clone-max").Value is { } most
            ? Math.Min(nodes, int.Parse(most, null)) : nodes;

    private static Clone Cache(Random random, int nodes) => new()
    {
        Id = "cache-clone",
        Meta = [AttributeSet.Of("cache-meta", [
            new NameValue("clone-max", $"{1 + random.Next(nodes)}"),
            new NameValue("notify", random.Next(2) == 0 ? "true" : "false")])],
        Child = Resource("cache", TimeSpan.FromSeconds(5)),
    };

    // Adds a promotable clone with one primary, optionally with clone notifications. Location constraints on the
    // promoted role decide which instance is promoted.
    private static Configuration WithStore(Configuration all, Random random, int nodes, bool hasNotify)
    {
        var store = (Primitive)Resource("store", TimeSpan.FromSeconds(6));
        var clone = new Clone
        {
            Id = "store-clone",
            Meta = [AttributeSet.Of("store-meta", [
                new NameValue("promotable", "true"), new NameValue("notify", hasNotify ? "true" : "false")])],
            Child = store with
            {
                Operations = store.Operations.Add(new OperationDefinition
                {
                    Id = "store-promoted",
                    Name = "monitor",
                    Interval = TimeSpan.FromSeconds(4),
                    Attributes = ValueMap<string>.Of([KeyValuePair.Create("role", "Promoted")]),
                }),
            },
        };
        return all with
        {
            Resources = all.Resources.Add(clone),
            Constraints = all.Constraints.AddRange(Hosts(nodes).Select(host => new LocationConstraint
            {
                Id = $"store-{host}",
                Resource = clone.Id,
                Node = host,
                Score = $"{10 + random.Next(90)}",
                Role = "Promoted",
            })),
        };
    }

    /// <summary>Returns the base configuration with watchdog self-fencing instead of a fence device. With fewer than
    /// three nodes no majority survives the loss of a node, so the base configuration is returned unchanged.</summary>
    public static Configuration WithWatchdogs(Random random, int nodes)
    {
        var all = Configuration(random, nodes);
        return nodes < 3 ? all : all with
        {
            Properties = [AttributeSet.Of("options", [
                new NameValue("no-quorum-policy", "stop"),
                new NameValue(WatchdogPromise.Option, random.Next(3) == 0 ? "-1" : "12s")])],
            Resources = all.Resources
                .Where(resource => resource is not Primitive { IsFencingDevice: true }).ToValueList(),
        };
    }

    /// <summary>Returns a configuration whose last node is a witness, with a fence device or with watchdogs
    /// only.</summary>
    public static Configuration WithWitness(Random random, int nodes, bool hasDevice)
    {
        if (nodes < 3)
        {
            return Configuration(random, nodes);
        }

        var others = Configuration(random, nodes - 1);
        var all = hasDevice ? Configuration(random, nodes) : WithWatchdogs(random, nodes);
        return all with
        {
            Nodes = all.Nodes.SetItem(nodes - 1, Witnesses.Mark(all.Nodes[^1])),
            Constraints = others.Constraints,
        };
    }

    /// <summary>Returns a configuration for at least three nodes that is fenced by <c>fence_scsi</c> and watchdogs. The
    /// device's disks are chosen at random, so a new configuration often needs unfencing.</summary>
    public static Configuration WithStorageFencing(Random random, int nodes, bool hasWitness, bool hasStore)
    {
        var all = hasWitness ? WithWitness(random, nodes, hasDevice: false) : WithWatchdogs(random, nodes);
        var disks = ((string[])["/dev/sda", "/dev/sda,/dev/sdb", "/dev/sdb,/dev/sdc"])[random.Next(3)];
        var device = new Primitive
        {
            Id = StorageDevice,
            Agent = new AgentName(AgentName.FencingClass, null, StorageFencing.ScsiAgent),
            Parameters = [AttributeSet.Of("disks-parameters", [new NameValue(StorageFencing.DisksParameter, disks)])],
            Meta = random.Next(2) == 0 ? [] : [AttributeSet.Of("disks-meta", [new NameValue("provides", "unfencing")])],
        };
        all = all with { Resources = all.Resources.Add(device) };
        return hasStore ? WithStore(all, random, nodes, hasNotify: true) : all;
    }

    /// <summary>Returns the base configuration plus two virtual routers, one of class "free" and one of class
    /// "fenced".</summary>
    public static Configuration WithRouters(Random random, int nodes)
    {
        var all = Configuration(random, nodes);
        return all with
        {
            Properties = [AttributeSet.Of("options", [new NameValue("no-quorum-policy", "stop")])],
            Resources = all.Resources.Concat([Router("gateway", "free", 51), Router("data-address", "fenced", 52)])
                .ToValueList(),
        };
    }

    /// <summary>Returns the configuration with every recurring monitor slowed to about five minutes.</summary>
    public static Configuration WithRareMonitors(Configuration configuration) => configuration with
    {
        Resources = configuration.Resources.Select(WithRareMonitors).ToValueList(),
    };

    private static Resource WithRareMonitors(Resource resource) => resource switch
    {
        Primitive primitive => primitive with
        {
            Operations = primitive.Operations.Select((operation, index) => operation with
            {
                // Two monitors of one resource with the same interval would count as one operation, so offset the
                // intervals.
                Interval = operation.Interval > TimeSpan.Zero
                    ? s_rareMonitor + TimeSpan.FromSeconds(index) : TimeSpan.Zero,
            }).ToValueList(),
        },
        Group group => group with
        {
            Members = group.Members.Select(member => (Primitive)WithRareMonitors(member)).ToValueList(),
        },
        Clone clone => clone with { Child = WithRareMonitors(clone.Child) },
        _ => resource,
    };

    private static Clone Router(string id, string vipClass, int vrid) => new()
    {
        Id = $"{id}-clone",
        Meta = [AttributeSet.Of($"{id}-meta", [new NameValue("promotable", "true")])],
        Child = new Primitive
        {
            Id = id,
            Agent = new AgentName("ha", null, "virtual-router"),
            Parameters = [AttributeSet.Of($"{id}-parameters", [
                new NameValue("vrid", $"{vrid}"), new NameValue("interface", "eth0"),
                new NameValue("addresses", $"10.0.0.{vrid + 100}/24"), new NameValue("class", vipClass),
                new NameValue("advertise_interval", "100ms")])],
            Operations =
            [
                new OperationDefinition { Id = $"{id}-m", Name = "monitor", Interval = TimeSpan.FromSeconds(5) },
                new OperationDefinition
                {
                    Id = $"{id}-p",
                    Name = "monitor",
                    Interval = TimeSpan.FromSeconds(4),
                    Attributes = ValueMap<string>.Of([KeyValuePair.Create("role", "Promoted")]),
                },
            ],
        },
    };

    private static ValueList<NameValue> Options(Random random)
    {
        var options = new List<NameValue>
        {
            new("no-quorum-policy", random.Next(4) == 0 ? "freeze" : "stop"),
        };
        if (random.Next(4) == 0)
        {
            options.Add(new NameValue("batch-limit", "2"));
        }

        if (random.Next(4) == 0)
        {
            options.Add(new NameValue("start-failure-is-fatal", "false"));
        }

        return options.ToValueList();
    }

    private static Primitive Resource(string id, TimeSpan monitor) => new()
    {
        Id = id,
        Agent = new AgentName("ocf", "simulated", "state"),
        Operations = [new OperationDefinition { Id = $"{id}-monitor", Name = "monitor", Interval = monitor }],
    };
}
