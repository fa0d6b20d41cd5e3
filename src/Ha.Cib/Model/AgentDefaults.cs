using System.Globalization;
using Ha.InformationBase.Readiness;

namespace Ha.InformationBase.Model;

/// <summary>The settings that a resource gets unless it has its own, because the usual default is unsafe or
/// depends on the cluster.</summary>
/// <remarks>They apply in each plan or call of the agent, and are never stored. A new default thus applies to every
/// configuration, whatever wrote it, and changes no digest, so that it restarts nothing.</remarks>
public static class AgentDefaults
{
    /// <summary>The databases' parameter that decides whether a primary without a replica accepts writes.</summary>
    public const string WhenAlone = "when_alone";

    /// <summary>The default of <c>failure-timeout</c>, which applies only where the expiry moves nothing.</summary>
    public const int FailureTimeoutSeconds = 600;

    private static readonly Entry[] s_table =
    [
        // After a failover or the removal of a node, a pair has no replica left, and would accept no write.
        new("ha", ["postgresql", "mariadb", "redis"], WhenAlone, "go-on") { NeedsPair = true },

        // The packages' redis.conf turns it off, so a power failure would lose all writes since the last snapshot.
        new("ha", ["redis"], "appendonly", "true"),

        // With cycle, the agent reports success while the machine may still be running.
        new("stonith", ["fence_gce"], "method", "onoff"),

        // The agent would send the password over plain HTTP.
        new("stonith", ["fence_vmware_rest"], "ssl_secure", "true") { Unless = ["ssl", "ssl_insecure"] },

        // With the agent's 300 s, clients would keep the old address for that long.
        new("ocf", ["dnsupdate"], "ttl", "5"),
    ];

    // What two hosts have used at once may be damaged, and a start checks it.
    private static readonly string[] s_storageAgents =
    [
        "Filesystem", "LVM", "LVM-activate", "drbd", "ZFS", "Raid1", "mdraid", "crypt", "iscsi", "iSCSITarget",
        "iSCSILogicalUnit", "nfsserver", "exportfs", "VirtualDomain",
    ];

    /// <summary>True if <c>multiple-active</c> defaults to <c>stop_unexpected</c>. An address restarts instead, because
    /// only a start tells its clients which host has it.</summary>
    public static bool KeepsSoundCopy(Primitive primitive) => primitive.Agent is { Class: "systemd" or "service" or "lsb" }
        || (primitive.Agent is { Class: "ocf" } agent && !s_storageAgents.Contains(agent.Type)
            && !VirtualAddresses.Of(primitive).Any());

    /// <summary>True if <c>on-fail</c> defaults to <c>ignore</c>. These agents report "not running" while their DNS
    /// server or API does not answer. dnsupdate's stop does nothing, but fails where a parameter is missing.</summary>
    public static bool IgnoresFailure(AgentName? agent, string operation, TimeSpan interval) => agent?.Class == "ocf"
        && (agent.Type, operation, interval.Ticks) is ("dnsupdate", OperationName.Stop, _)
            or ("dnsupdate" or "awsvip" or "awseip", OperationName.Monitor, > 0);

    /// <summary>Returns the default of <c>critical</c>. A DNS server that does not answer must move no
    /// service.</summary>
    public static bool IsCritical(AgentName? agent) => agent is not { Class: "ocf", Type: "dnsupdate" };

    /// <summary>True if a clone's <c>notify</c> defaults to true. These agents refuse to start without it.</summary>
    public static bool NeedsNotifications(Configuration configuration, Clone clone) =>
        ResourceTree.PrimitivesOutsideBundles(clone)
            .Any(one => configuration.WithTemplate(one).Agent is { Class: "ocf", Type: "drbd" or "pgsqlms" });

    /// <summary>Returns the default of <c>resource-stickiness</c> for each resource ID. One point keeps a service from
    /// moving back only to even out the number of resources.</summary>
    /// <remarks>An import, which turns <c>keep-retrying</c> off, keeps Pacemaker's 0. So does what follows a promoted
    /// role, because its point would count toward the choice of that role's node.</remarks>
    public static Func<string, int> StickinessOf(Configuration configuration) =>
        BooleanText.IsFalse(configuration.ResourceDefaults.EffectiveValue("keep-retrying")) ? static _ => 0
        : !configuration.Resources.Any(one => one is Clone { IsPromotable: true }) ? static _ => 1
        : id => ServiceSet.FollowsPromotable(configuration, id) ? 0 : 1;

    /// <summary>True if a <c>migration-threshold</c> in the resource defaults applies. It would keep a database's
    /// replica stopped, which the primary needs.</summary>
    public static bool InheritsThreshold(AgentName? agent) =>
        agent is not { Class: "ha" } || !UnfencedPair.DatabaseTypes.Contains(agent.Type);

    /// <summary>Returns the defaults that apply beside the given parameters.</summary>
    /// <param name="agent">The resource's agent.</param>
    /// <param name="given">The parameters that the configuration sets.</param>
    /// <param name="isPair">Returns true if the resource has one or two instances; null counts as false.</param>
    public static ValueMap<string> Of(AgentName? agent, ValueMap<string> given, Func<bool>? isPair = null) => (
        from entry in s_table
        where entry.Class == agent?.Class && entry.Types.Contains(agent.Type)
            && !entry.Unless.Append(entry.Name).Any(name => IsSet(given, name))
            && (!entry.NeedsPair || isPair?.Invoke() == true)
        select entry).ToValueMap(entry => entry.Name, entry => entry.Value);

    /// <summary>Returns the defaults of a configured primitive.</summary>
    public static ValueMap<string> Of(Configuration configuration, Primitive primitive) =>
        configuration.WithTemplate(primitive) is var whole
            ? Of(whole.Agent, whole.Parameters.EffectiveValues(), () => IsPairOrSingle(configuration, whole.Id))
            : default;

    /// <summary>Returns the given parameters with their defaults.</summary>
    public static ValueMap<string> AddTo(AgentName? agent, ValueMap<string> given, Func<bool>? isPair = null) =>
        Of(agent, given, isPair).Aggregate(given, (all, pair) => all.SetItem(pair.Key, pair.Value));

    /// <summary>True if a cloned resource has one or two instances.</summary>
    public static bool IsPairOrSingle(Configuration configuration, string resourceId) => Math.Min(
        Witnesses.OtherNodes(configuration).Count(node => node.Kind == NodeKind.Member),
        int.TryParse(
            MetaAttributes.Of(configuration, InstanceId.ResourceOf(resourceId), "clone-max"), CultureInfo.InvariantCulture,
            out var most) ? most : int.MaxValue) is 1 or 2;

    // Fence agents accept a dash in place of an underscore.
    private static bool IsSet(ValueMap<string> given, string name) =>
        (given.GetValueOrDefault(name) ?? given.GetValueOrDefault(name.Replace('_', '-'))) is [_, ..];

    private sealed record Entry(string Class, string[] Types, string Name, string Value)
    {
        public bool NeedsPair { get; init; }

        /// <summary>Other parameters that decide the same thing.</summary>
        public string[] Unless { get; init; } = [];
    }
}
