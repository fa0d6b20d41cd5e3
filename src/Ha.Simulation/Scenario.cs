using Ha.InformationBase.Model;

namespace Ha.Simulation;

/// <summary>Configurations of simulated clusters: what there is in each, and what differs by chance.</summary>
public static class Scenario
{
    private static readonly TimeSpan s_rareMonitor = TimeSpan.FromMinutes(5);

    /// <summary>Names of the hosts: n1, n2, ...</summary>
    public static ValueList<string> Hosts(int count) =>
        Enumerable.Range(1, count).Select(number => $"n{number}").ToValueList();

    /// <summary>A cluster with a group, an ordered pair and fencing; quorum policies, limits and constraints by
    /// chance.</summary>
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

    /// <summary>What there is in a seed's cluster beside that: clones in half of them, virtual routers in a few. It is
    /// there in every configuration that the seed's persons bring.</summary>
    /// <param name="random">The seed's stream for it.</param>
    /// <param name="isQuiet">Nothing that talks many times in a second.</param>
    public static Func<Random, int, Configuration> Of(Random random, bool isQuiet)
    {
        var hasRouters = random.Next(16) == 0 && !isQuiet;
        var hasCache = random.Next(3) == 0;
        var hasStore = random.Next(3) == 0;
        var isTold = random.Next(2) == 0;
        return (shape, nodes) =>
        {
            var all = hasRouters ? WithRouters(shape, nodes) : Configuration(shape, nodes);
            all = hasCache ? all with { Resources = all.Resources.Add(Cache(shape, nodes)) } : all;
            return hasStore ? WithStore(all, shape, nodes, isTold) : all;
        };
    }

    /// <summary>How many instances of a clone shall run in the end.</summary>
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

    // A store with one primary, which may hear of everything that happens to it: who is to be promoted is said by
    // places.
    private static Configuration WithStore(Configuration all, Random random, int nodes, bool isTold)
    {
        var store = (Primitive)Resource("store", TimeSpan.FromSeconds(6));
        var clone = new Clone
        {
            Id = "store-clone",
            Meta = [AttributeSet.Of("store-meta", [
                new NameValue("promotable", "true"), new NameValue("notify", isTold ? "true" : "false")])],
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

    /// <summary>The same without any fencing device: the hosts' watchdogs are all there is, where a majority outlives a
    /// host.</summary>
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

    /// <summary>The same with two virtual routers: a free one and a fenced one.</summary>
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

    /// <summary>The same, with each resource looked at every five minutes.</summary>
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
                // Two of one resource that came at the same interval would be one.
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
