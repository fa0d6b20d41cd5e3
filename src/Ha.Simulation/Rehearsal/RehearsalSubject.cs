using Ha.Actors.Messaging;
using Ha.Health.Facts;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy;
using Ha.Resources.Fencing;

namespace Ha.Simulation.Rehearsal;

/// <summary>The input of a failure simulation: a configuration, and the hosts, resources and timeouts derived from
/// it.</summary>
public sealed record RehearsalSubject
{
    /// <summary>The maximum number of nodes that can be simulated.</summary>
    public const int MaxHosts = 32;

    private static readonly TimeSpan s_watchdog = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_operationTimeout = TimeSpan.FromSeconds(20);

    // Fence agents for a BMC, which loses power together with its host.
    private static readonly HashSet<string> s_bmcAgents = new(
        [
            "ipmilan", "ipmilanplus", "idrac", "drac", "drac5", "ilo", "ilo2", "ilo3", "ilo3_ssh", "ilo4", "ilo4_ssh",
            "ilo5", "ilo5_ssh", "ilo_mp", "ilo_ssh", "imm", "redfish", "rsa", "rsb",
        ],
        StringComparer.Ordinal);

    private RehearsalSubject(Configuration configuration, ValueList<string> hosts, ValueList<int> votes)
    {
        Configuration = configuration;
        Hosts = hosts;
        Votes = votes;
    }

    /// <summary>The configuration, with the member nodes renumbered from 1. The simulated agents set no promotion
    /// scores, so each node has them as attributes.</summary>
    public Configuration Configuration { get; private init; }

    /// <summary>The names of the member nodes, in configuration order.</summary>
    public ValueList<string> Hosts { get; }

    /// <summary>The votes of each node in <see cref="Hosts"/>.</summary>
    public ValueList<int> Votes { get; }

    /// <summary>The number of votes needed for quorum.</summary>
    public int Quorum => (Votes.Sum() / 2) + 1;

    /// <summary>The resources that should run, excluding fence devices. A promotable clone has a second entry for its
    /// promoted instance.</summary>
    public ValueList<RehearsedResource> Resources { get; private init; }

    /// <summary>The nodes that run no resources, because they are drained or offline.</summary>
    public ValueList<string> Drained { get; private init; }

    /// <summary>The node on which each service runs before the fault; empty to let the scheduler choose.</summary>
    public ValueMap<string> Placement { get; private init; }

    /// <summary>The fence devices.</summary>
    public ValueList<Primitive> Devices { get; private init; }

    /// <summary>The maximum duration of a start, stop or monitor when the agent works normally.</summary>
    public TimeSpan OperationTime { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long a node may be silent before the others form a membership without it (by default, corosync's
    /// token plus consensus timeouts).</summary>
    public TimeSpan DetectionTime { get; init; }

    /// <summary>The longest stop timeout of any resource.</summary>
    public TimeSpan LongestStop => Longest(resource => resource.StopTimeout);

    /// <summary>The worst-case fencing time of any node, when all its devices but the last one fail.</summary>
    public TimeSpan LongestFencing => Hosts.Count == 0 ? TimeSpan.Zero : Hosts.Max(FencingTime);

    /// <summary>How long a run waits for recovery after its last fault. Resources that are still down then count as not
    /// recovered. It is at most 15 minutes.</summary>
    public TimeSpan RecoveryTimeout
    {
        get
        {
            var needed = DetectionTime + LongestStop + LongestFencing + Longest(resource => resource.StartTimeout)
                + TimeSpan.FromSeconds(90);
            return needed > TimeSpan.FromMinutes(15) ? TimeSpan.FromMinutes(15) : needed;
        }
    }

    /// <summary>Derives the simulation input from a configuration.</summary>
    public static RehearsalSubject Of(Configuration configuration)
    {
        var members = configuration.Nodes.Where(node => node.Kind == NodeKind.Member).ToList();
        var others = configuration.Nodes.Where(node => node.Kind != NodeKind.Member);
        var scores = configuration.Resources.Where(one => one is Clone { IsPromotable: true })
            .SelectMany(ResourceTree.PrimitivesOutsideBundles).Select(one => new NameValue($"master-{one.Id}", "1")).ToList();
        var numbered = configuration with
        {
            Nodes = members.Select((node, index) => node with
            {
                Id = $"{index + 1}",
                Attributes = scores.Count == 0 ? node.Attributes
                    : node.Attributes.Add(AttributeSet.Of($"promotion-scores-{index + 1}", scores)),
            }).Concat(others).ToValueList(),
        };
        TimeSpan? Totem(string key) => ParseDuration(configuration.Totem.GetValueOrDefault(key));
        return new RehearsalSubject(
            numbered, members.Select(node => node.Name).ToValueList(), members.Select(node => node.Votes).ToValueList())
        {
            Resources = configuration.Resources.SelectMany(resource => Read(configuration, resource)).ToValueList(),
            Devices = FencingDevices.All(configuration).ToValueList(),
            DetectionTime = LostAfterOption.Of(configuration) ?? EngineTiming.CorosyncDetection(
                Totem("token"), Totem("token_coefficient") ?? Totem("token-coefficient"), Totem("consensus"),
                members.Count),
        };
    }

    /// <summary>Returns this subject with the drains and the placement of a running cluster. A service is banned from
    /// the nodes that could not take it over there.</summary>
    public RehearsalSubject From(Cib cluster, long now)
    {
        var plan = PolicyEngine.Plan(cluster, now);
        var active = plan.Resources.ToLookup(one => one.Id);
        var bans =
            from targets in FailoverTargets.Of(cluster, plan).Values.DistinctBy(one => one.Set)
            let top = targets.Set.Tops[0]
            let holders = !targets.Set.IsClone ? targets.Holders
                : active[targets.Set.Members[0].Id].SelectMany(one => one.PromotedOn)
            where ServiceSet.Of(Configuration, top.Id) is not null && holders.Any()
            from node in Hosts.Except(holders).Except(targets.Nodes)
            select new LocationConstraint
            {
                Id = $"not-ready-{top.Id}-{node}", Resource = top.Id, Node = node, Score = "-INFINITY",
                Role = targets.Set.IsClone ? "Promoted" : null,
            };
        return this with
        {
            Configuration = Configuration with { Constraints = Configuration.Constraints.AddRange(bans) },
            Drained =
            [
                .. plan.Nodes.Where(node => node.IsStandby || !node.IsOnline).Select(one => one.Name).Intersect(Hosts),
            ],
            Placement = ValueMap<string>.Of(
                from set in ServiceSet.AllOf(Configuration)
                from first in active[set.Members[0].Id]
                from node in (set.IsClone ? first.PromotedOn : set.Followed.IsEmpty ? first.ActiveOn : []).Take(1)
                select KeyValuePair.Create(set.Tops[0].Id, node)),
        };
    }

    /// <summary>The timeout of each host's watchdog if the cluster uses watchdog fencing: 10 s, or half of the
    /// configured fencing-watchdog-timeout if that is shorter.</summary>
    public TimeSpan WatchdogTimeout => WatchdogPromise.ConfiguredTimeout(Configuration) is { Ticks: > 0 } asked
        && asked < s_watchdog * 2 ? asked / 2 : s_watchdog;

    /// <summary>Returns true if the fence device is a BMC, which shares the power supply of the host that it
    /// fences.</summary>
    public static bool IsBmc(Primitive device) =>
        device.Agent is { Type: var type } && type.StartsWith("fence_", StringComparison.Ordinal)
        && s_bmcAgents.Contains(type["fence_".Length..]);

    /// <summary>Returns the maximum of a duration over all resources; zero if there are none.</summary>
    public TimeSpan Longest(Func<RehearsedResource, TimeSpan> of) =>
        Resources.IsEmpty ? TimeSpan.Zero : Resources.Max(of);

    /// <summary>Returns the worst-case time to fence one node, when all its devices but the last one fail.</summary>
    public TimeSpan FencingTime(string target) => FencingDevices.Attempts(Configuration, target)
        .SelectMany(devices => devices)
        .Select(device =>
        {
            var parameters = FencingDevices.ParametersOf(device);
            return FencingDevices.DelayOf(parameters, target, 1)
                + (FencingDevices.TimeoutOf("reboot", parameters, FencingDevices.DefaultTimeout)
                    * FencingDevices.RetriesOf("reboot", parameters));
        })
        .Aggregate(TimeSpan.Zero, (sum, time) => sum + time);

    /// <summary>Parses a duration from the configuration file, where a bare number means seconds. Returns null if the
    /// text is not a duration.</summary>
    public static TimeSpan? ParseDuration(string? text) => HoconUnits.Duration(text, "s");

    private static IEnumerable<RehearsedResource> Read(Configuration configuration, Resource resource)
    {
        var (child, isPromotable) = resource is Clone clone
            ? (clone.Child, clone.IsPromotable)
            : (resource, false);
        IEnumerable<Primitive> primitives = child switch
        {
            Primitive primitive => [primitive],
            Group group => group.Members,
            _ => [],
        };
        foreach (var primitive in primitives.Where(primitive => !primitive.IsFencingDevice))
        {
            if (new[] { resource, child, primitive }.Any(owner => HasValue(owner.Meta, "target-role", "Stopped")))
            {
                continue;
            }

            var whole = configuration.WithTemplate(primitive);
            var read = Read(configuration, whole);
            yield return read;
            if (isPromotable)
            {
                yield return read with { IsPromoted = true };
            }
        }
    }

    private static RehearsedResource Read(Configuration configuration, Primitive primitive)
    {
        TimeSpan Timeout(string action) =>
            primitive.Operations.Where(operation => operation.Name == action)
                .Select(operation => ParseDuration(operation.Attributes.GetValueOrDefault("timeout"))).FirstOrDefault()
            ?? configuration.OperationDefaults.SelectMany(set => set.Values)
                .Where(pair => pair.Name == "timeout").Select(pair => ParseDuration(pair.Value)).FirstOrDefault()
            ?? s_operationTimeout;
        var monitored = DefaultMonitors.AddTo(configuration with { Resources = [primitive] }).Resources[0];
        var monitors = ((Primitive)monitored).Operations
            .Where(operation => operation.Name == "monitor" && operation.Interval > TimeSpan.Zero
                && !BooleanText.IsFalse(operation.Attributes.GetValueOrDefault("enabled")))
            .Select(operation => operation.Interval).ToList();
        return new RehearsedResource(primitive.Id, IsPromoted: false)
        {
            StartTimeout = Timeout("start"),
            StopTimeout = Timeout("stop"),
            MonitorTimeout = Timeout("monitor"),
            MonitorInterval = monitors.Count == 0 ? null : monitors.Min(),
        };
    }

    private static bool HasValue(ValueList<AttributeSet> sets, string name, string value) => sets.Any(set =>
        set.Values.Any(pair => pair.Name == name
            && string.Equals(pair.Value, value, StringComparison.OrdinalIgnoreCase)));
}

/// <summary>A resource whose downtime a failure simulation measures.</summary>
/// <param name="Id">The primitive's ID.</param>
/// <param name="IsPromoted">True if this entry stands for the promoted instance.</param>
public sealed record RehearsedResource(string Id, bool IsPromoted)
{
    /// <summary>The timeout of the start operation.</summary>
    public TimeSpan StartTimeout { get; init; }

    /// <summary>The timeout of the stop operation.</summary>
    public TimeSpan StopTimeout { get; init; }

    /// <summary>The timeout of the monitor operation.</summary>
    public TimeSpan MonitorTimeout { get; init; }

    /// <summary>The shortest recurring monitor interval; null if the resource has no recurring monitor.</summary>
    public TimeSpan? MonitorInterval { get; init; }

    /// <summary>The name shown in reports.</summary>
    public string Name => IsPromoted ? $"{Id} (promoted)" : Id;
}
