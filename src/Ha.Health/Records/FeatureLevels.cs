using System.Globalization;
using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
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
/// <para>Releases up to level 2 publish no level, and do not read the cluster's. Their levels follow from their other
/// attributes, which every daemon therefore still publishes.</para>
/// </remarks>
internal static class FeatureLevels
{
    /// <summary>The level of this release.</summary>
    public const int Current = 5;

    /// <summary>The first level at which the coordinator records conditions.</summary>
    public const int Conditions = 3;

    /// <summary>The first level at which a daemon drives procedures. One such member suffices.</summary>
    public const int Procedures = 3;

    /// <summary>The first level with checks and readiness.</summary>
    public const int Checks = 3;

    /// <summary>The first level with compact log entries for probes.</summary>
    public const int ProbeBatches = 3;

    /// <summary>The first level at which a daemon follows the cluster's web UI tokens.</summary>
    public const int WebTokens = 3;

    /// <summary>The first level that applies a <see cref="ClockCorrection"/>.</summary>
    public const int CorrectedClock = 3;

    /// <summary>The first level that resolves a secret in a check. A lower one passes the reference as text.</summary>
    public const int CheckSecrets = 4;

    /// <summary>The first level at which a daemon acts on a witness's request to be patched.</summary>
    public const int WitnessPatches = 4;

    /// <summary>The first level with the senders for pagers. A lower one would take them for programs.</summary>
    public const int Pagers = 4;

    /// <summary>The first level that numbers its epochs as a pair without fencing must.</summary>
    public const int UnfencedPairs = 4;

    /// <summary>The first level that adopts an OCF agent's database, and that drives scheduled procedures.</summary>
    public const int DatabaseProcedures = 4;

    /// <summary>The first level at which a daemon takes part in <c>ha test cluster</c>.</summary>
    public const int ClusterTests = 4;

    /// <summary>The first level that obeys a witness store.</summary>
    public const int WitnessStores = 4;

    /// <summary>The first level at which <c>ha:vip</c> has a provider move its address.</summary>
    public const int ProviderAddresses = 4;

    /// <summary>The first level that knows <see cref="LocalState.Accept"/>. A lower one refuses a file with it.</summary>
    public const int AcceptedLocalState = 4;

    /// <summary>The first level at which <c>ha:vip</c> reads a prefix length in its parameter ip, and at which the
    /// built-in agents read every spelling of a duration or a boolean.</summary>
    public const int ParameterForms = 5;

    /// <summary>The transient node attribute with a daemon's level.</summary>
    public const string Attribute = NodeVersions.LevelAttribute;

    /// <summary>The cluster option with the committed level.</summary>
    public const string Option = JsonRecords.Prefix + "feature-level";

    // An upgrade skips no release, so an absent member of a cluster without a level has at least this one.
    private const int LastUnpublished = 2;

    // In primitives times nodes. A smaller cluster would gain little, and keeps a log that level 2 can read.
    private const int MinProbesForBatches = 200;

    private static readonly ResourceCache<int> s_primitives =
        new(configuration => configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles).Count());

    private static readonly Feature[] s_features =
    [
        new("tickets", 1, (change, _, _) => change is CibChange.SetTicket),
        new("witnesses (nodes that only vote)", 2, Adds(configuration => Witnesses.Of(configuration))),
        new("unfencing, which a storage fence device needs", 2, Adds(configuration =>
            DeviceTargets.Enabled(configuration).Where(StorageFencing.IsDevice).Select(one => one.Id))),
        new("load balancers", 2, Adds(configuration => BalancerReport.Configured(configuration).Select(one => one.Id))),
        new("announce = bgp", 2, Adds(configuration =>
            from primitive in configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>()
            let whole = configuration.WithTemplate(primitive)
            where whole.Agent is { Class: "ha", Type: "vip" } && whole.Parameters.EffectiveValue("announce") == "bgp"
            select primitive.Id)),
        new("announce = provider", ProviderAddresses, Adds(configuration =>
            configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>().Select(configuration.WithTemplate)
                .Where(VirtualAddresses.HasProvider).Select(one => one.Id))),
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
        new("'ha cluster stop'", 2, (_, before, after) =>
            Procedure.RunningStop(after) is { State: ProcedureStates.Running }
            && Procedure.RunningStop(before) is null),
        new("correcting the cluster clock", CorrectedClock, (change, _, _) =>
            change is CibChange.SetProperty { Name: ClockCorrection.Option, Value: not null }),
        new("checks of resources", Checks, Adds(configuration => CheckAttributes.Of(configuration).Keys)),
        new("secrets in a check", CheckSecrets, Adds(configuration =>
            configuration.Resources.SelectMany(ResourceTree.Of).Concat(configuration.Templates)
                .Where(one => CommandSecrets.ReferencesOf(one).Any()).Select(one => one.Id))),
        new(LocalState.Accept, AcceptedLocalState, Adds(configuration =>
            configuration.Resources.SelectMany(ResourceTree.Of).Concat(configuration.Templates)
                .Select(one => (one.Id, one.Meta)).Append((Id: "", Meta: configuration.ResourceDefaults))
                .Where(one => one.Meta.FindFirst(LocalState.Accept) is not null).Select(one => one.Id))),
        new("rolling restarts", Checks, Adds(configuration => Procedure.AllOf(configuration)
            .Where(one => one.Kind == ProcedureNames.RollingRestart).Select(one => one.Id))),
        new("alerts to Alertmanager and PagerDuty", Pagers, Adds(configuration => configuration.Alerts
            .Where(one => one.Path is Alert.Alertmanager or Alert.PagerDuty).Select(one => one.Id))),
        new(UnfencedPair.Option, UnfencedPairs, (_, before, after) =>
            UnfencedPair.IsOn(after.Configuration) && !UnfencedPair.IsOn(before.Configuration)),
        new(StoreWitness.Option, WitnessStores, (_, before, after) =>
            StoreWitness.IsOn(after.Configuration) && !StoreWitness.IsOn(before.Configuration)),
        new("adopting the running database of an OCF agent", DatabaseProcedures, (change, _, after) =>
            change is CibChange.SetConfiguration && AgentHandover.Pending(after).Any()),
        new("'ha db schedule'", DatabaseProcedures, Adds(configuration =>
            Procedure.AllOf(configuration).Where(one => one.StartsAt is not null).Select(one => one.Id))),
        new("'ha test cluster'", ClusterTests, Adds(configuration => Procedure.AllOf(configuration)
            .Where(one => one.Kind == ProcedureNames.ClusterTest).Select(one => one.Id))),
        new("alerts about conditions and outages", Conditions, Adds(configuration =>
            configuration.Alerts.Where(alert => alert.Events.Any(Alert.IsOwnEvent)).Select(one => one.Id))),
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
        var lowest = Members(view.Cib).Select(node => node.IsProcessUp == true ? PublishedBy(node) : null).Order()
            .FirstOrDefault();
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

    /// <summary>Returns true if probes use the compact log entries, which an older node could not decode.</summary>
    public static bool MayBatchProbes(Cib cib) =>
        s_primitives.Of(cib.Configuration) * cib.Configuration.Nodes.Count >= MinProbesForBatches
        && Of(cib) >= ProbeBatches && !OutdatedNodes(cib).Any();

    /// <summary>Returns true if a daemon is joining, and has not published its level yet.</summary>
    public static bool AwaitsReport(ReplicaView view) => view.Epoch is EpochState.Active active
        && active.Members.Any(name => view.Cib.Status.Find(name) is not { } node || PublishedBy(node) is null);

    /// <summary>Returns the running nodes that are below the cluster's level.</summary>
    public static IEnumerable<string> OutdatedNodes(Cib cib) =>
        Members(cib).Where(node => node.IsProcessUp == true && PublishedBy(node) < Of(cib)).Select(node => node.Name);

    /// <summary>Returns why this release must not work with a CIB, or null.</summary>
    public static string? WhyTooNew(Cib cib) => Of(cib) is > Current and var level
        ? $"the cluster has been upgraded to feature level {level}, but this version of ha supports only level {Current}. Upgrade ha on this host"
        : null;

    private static IEnumerable<NodeState> Members(Cib cib) => cib.Status.Nodes.Where(state => !state.IsRemote
        && (state.IsMember == true
            || (state.Expected is not null && cib.Configuration.Nodes.Any(node => node.Name == state.Name))));

    private static int LevelOf(Cib cib, NodeState node) =>
        PublishedBy(node) ?? Of(cib) ?? (node is { IsProcessUp: true, Join: "member" } ? 0 : LastUnpublished);

    /// <summary>Returns the level of a node's daemon, or null if it has not published one.</summary>
    public static int? PublishedBy(NodeState node)
    {
        if (Parse(node.Attributes.FindFirst(Attribute)?.Value) is { } level)
        {
            return level;
        }

        if (node.Attributes.FindFirst(NodeRecords.CompletesRestarts) is not null)
        {
            return LastUnpublished;
        }

        return node.Attributes.FindFirst(NodeVersions.Attribute) is null ? null : 1;
    }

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
