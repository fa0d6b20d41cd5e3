using System.Globalization;
using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Health.Records;

/// <summary>Decides which features all members support. Pure functions.</summary>
/// <remarks>
/// <para>Each daemon publishes the level of its release. The coordinator commits the lowest level of all members, and
/// never lowers it. A member that is offline blocks a rise, because it may return with its old release. One that has
/// never joined does not, so that a new cluster is usable before its last host is installed.</para>
/// <para>A cluster below <see cref="Oldest"/> can be upgraded only while it is stopped. It then rises to that level
/// without waiting for offline members, so that a daemon of the old release refuses to return.</para>
/// </remarks>
internal static class FeatureLevels
{
    /// <summary>The level of this release.</summary>
    public const int Current = 5;

    /// <summary>The lowest level that can run beside this release, which is that of 1.1.</summary>
    public const int Oldest = 4;

    /// <summary>The first level at which <c>ha:vip</c> reads a prefix length in its parameter ip, and at which the
    /// built-in agents read every spelling of a duration or a boolean.</summary>
    public const int ParameterForms = 5;

    /// <summary>The cluster option with the committed level.</summary>
    public const string Option = JsonRecords.Prefix + "feature-level";

    // In primitives times nodes. A smaller cluster would gain little.
    private const int MinProbesForBatches = 200;

    private static readonly ResourceCache<int> s_primitives =
        new(configuration => configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles).Count());

    // Remove the rows of level 5 in 1.3.
    private static readonly Feature[] s_features =
    [
        new("a prefix length in the parameter ip (cidr_netmask works with every version)", ParameterForms, Adds(configuration =>
            from variants in ParameterVariants.OfBuiltInAgents(configuration)
            from pair in variants.Pairs
            where pair.Name == "ip" && pair.Value!.Contains('/') && !SecretChecks.IsReference(pair.Value)
                && variants.Primitive.Agent!.Type == "vip"
            select variants.Primitive.Id)),
        new("this spelling of a duration or a boolean in an agent's parameter (10s and true work with every version)", ParameterForms, Adds(configuration =>
            from variants in ParameterVariants.OfBuiltInAgents(configuration)
            from pair in variants.Pairs
            where IsNewSpelling(pair.Name, pair.Value!)
            select $"{variants.Primitive.Id} {pair.Name} {pair.Value}")),
        new("the setting 'clients' of a load balancer", 5, Adds(configuration =>
            from balancer in BalancerReport.Configured(configuration)
            where balancer.Parameters.FindFirst("clients") is not null
            select balancer.Id)),
    ];

    /// <summary>Returns the committed level, or null if there is none.</summary>
    public static int? Of(Cib cib) => Parse(cib.Configuration.Property(Option));

    public static int? Parse(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var level) ? level : null;

    /// <summary>Returns the coordinator's change that raises the cluster's level, or null if none is due.</summary>
    public static CibChange? PendingRise(ReplicaView view)
    {
        if (!view.IsCoordinator || Of(view.Cib) >= Current)
        {
            return null;
        }

        // An unknown level sorts first.
        var lowest = Members(view.Cib).Select(node => node.IsProcessUp == true ? PublishedBy(node)
            : node.IsMember == true ? null : Oldest).Order().FirstOrDefault();
        return lowest > (Of(view.Cib) ?? 0)
            ? new CibChange.SetProperty(Option, $"{lowest}", "", view.Cib.Configuration.Property(Option) ?? "") : null;
    }

    /// <summary>Returns why a change must wait until a member has been upgraded, or null.</summary>
    public static string? Refusal(CibChange change, Cib before, Cib after)
    {
        foreach (var feature in s_features)
        {
            if (Members(before).FirstOrDefault(node => LevelOf(before, node) < feature.Level) is { Name: var name } old
                && feature.IsUsedBy(change, before, after))
            {
                return old.IsProcessUp == true
                    ? $"{name} runs a version of ha that does not support {feature.Name}, or has just joined and not yet reported its version. Upgrade {name} if necessary, and try again."
                    : $"{name} is offline, and is not known to run a version of ha that supports {feature.Name}. Upgrade {name} and start ha there, or remove it from the cluster.";
            }
        }

        return null;
    }

    /// <summary>Returns true if the cluster has enough probes for the compact log entries.</summary>
    public static bool MayBatchProbes(Cib cib) =>
        s_primitives.Of(cib.Configuration) * cib.Configuration.Nodes.Count >= MinProbesForBatches;

    /// <summary>Returns true if a daemon is joining, and has not published its level yet.</summary>
    public static bool AwaitsReport(ReplicaView view) => view.Epoch is EpochState.Active active
        && active.Members.Any(name => view.Cib.Status.Find(name) is not { } node || PublishedBy(node) is null);

    /// <summary>Returns the running nodes that are below the cluster's level.</summary>
    public static IEnumerable<string> OutdatedNodes(Cib cib) =>
        Members(cib).Where(node => node.IsProcessUp == true && PublishedBy(node) < Of(cib)).Select(node => node.Name);

    /// <summary>Returns why this daemon must not stay in the cluster, or null.</summary>
    public static string? WhyIncompatible(ReplicaView view)
    {
        if (Of(view.Cib) is >= Oldest and var level)
        {
            return level <= Current ? null
                : $"the cluster has been upgraded to feature level {level}, but this version of ha supports only level {Current}. Upgrade ha on this host";
        }

        // Until an epoch has started, the CIB still shows the daemons that ran before the cluster was stopped.
        return view.IsActive && Members(view.Cib).FirstOrDefault(node => node.IsProcessUp == true
            && node.Name != view.Self && PublishedBy(node) < Oldest) is { } old
            ? $"{old.Name} runs ha {NodeBuild.Of(old)}, and this version can run only beside 1.1 or later. "
                + "Install 1.1 on every node first, or stop ha on all nodes and then upgrade each"
            : null;
    }

    private static IEnumerable<NodeState> Members(Cib cib) => cib.Status.Nodes.Where(state => !state.IsRemote
        && (state.IsMember == true
            || (state.Expected is not null && cib.Configuration.Nodes.Any(node => node.Name == state.Name))));

    private static int LevelOf(Cib cib, NodeState node) => PublishedBy(node) ?? Of(cib) ?? Oldest;

    /// <summary>Returns the level of a node's daemon, or null if it has not reported yet. A daemon publishes its level
    /// before its version, so one with only a version is older than all levels.</summary>
    public static int? PublishedBy(NodeState node) => Parse(AttributeKeys.FeatureLevel.TextOf(node))
        ?? (node.Attributes.FindFirst(AttributeKeys.Version.Name) is null ? null : 0);

    // 1.1 would fail the resource as misconfigured. Remove this in 1.3.
    private static bool IsNewSpelling(string name, string value) => name switch
    {
        "lease" or "provider_interval" =>
            HoconUnits.Duration(value, "s") is not null && !value.TrimEnd('m', 's', 'h').All(char.IsAsciiDigit),
        "advertise_interval" or "grant_length" or "announce_refresh" or "silence_timeout" or "drain_timeout" or "max_lag" =>
            HoconUnits.PlainDuration(value) != value,
        "virtual_mac" or "preempt" or "foreign" => PlainSpelling.Of(ValueKind.Boolean, value) != value,
        _ => false,
    };

    private static Func<CibChange, Cib, Cib, bool> Adds(Func<Configuration, IEnumerable<string>> uses) =>
        (_, before, after) => uses(after.Configuration).Except(uses(before.Configuration)).Any();

    private sealed record Feature(string Name, int Level, Func<CibChange, Cib, Cib, bool> IsUsedBy);
}
