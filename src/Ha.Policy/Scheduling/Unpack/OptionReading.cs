using System.Collections.Frozen;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy.Rules;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Reads the cluster options under their current and legacy names. Source: Pacemaker Explained, "Cluster
/// options".</summary>
internal static class OptionReading
{
    private static readonly (string Old, string Name)[] s_oldNames =
    [
        .. from known in PropertyCatalog.Cluster where known.Alias is not null select (known.Alias!, known.Name),
        ("no_quorum_policy", "no-quorum-policy"),
        ("symmetric_cluster", "symmetric-cluster"),
        ("stonith_enabled", "fencing-enabled"),
        ("stonith_action", "fencing-action"),
        ("stop_orphan_resources", "stop-removed-resources"),
        ("stop_orphan_actions", "cancel-removed-actions"),
        ("remove_after_stop", "remove-after-stop"),
        ("is_managed_default", "is-managed-default"),
    ];

    // All option names that the scheduler reads. Agents store their own data as other properties, which do not affect
    // the plan.
    private static readonly FrozenSet<string> s_names = PropertyCatalog.Cluster
        .Select(property => property.Name)
        .Concat(s_oldNames.SelectMany(pair => new[] { pair.Old, pair.Name }))
        .Concat(["cluster-name", ClockCorrection.Option, NewResources.Option])
        .ToFrozenSet(StringComparer.Ordinal);

    /// <summary>Returns true if two lists of properties define the same scheduler options.</summary>
    public static bool HaveSameOptions(ValueList<AttributeSet> one, ValueList<AttributeSet> other) =>
        one == other || Read(one) == Read(other);

    private static ValueList<AttributeSet> Read(ValueList<AttributeSet> sets) => sets
        .Select(set => set with { Values = set.Values.Where(pair => s_names.Contains(pair.Name)).ToValueList() })
        .Where(set => !set.Values.IsEmpty)
        .ToValueList();

    public static void Read(PolicyRun run)
    {
        var table = AttributeSets.Unpack(
            run.Cib.Configuration.Properties, run.RuleInput, out var changesAt,
            AttributeSets.BootstrapId);
        var all = table.ToDictionary(one => one.Key, one => one.Value.Value ?? "", StringComparer.Ordinal);
        foreach (var (old, name) in s_oldNames)
        {
            if (all.TryGetValue(old, out var value))
            {
                all.TryAdd(name, value);
            }
        }

        if (changesAt is { } at)
        {
            run.Recheck(at, "option evaluation");
        }

        run.HasQuorum = run.Cib.Status.HasQuorum ?? false;
        run.Options = new PolicyOptions(all)
        {
            ClusterName = all.GetValueOrDefault("cluster-name") ?? run.Cib.Configuration.ClusterName,
            NoQuorum = QuorumPolicyOf(run, all),
        };

        // A watchdog can fence nodes without a fence device.
        run.HasFencingDevice = run.Options.HasWatchdog;
    }

    // no-quorum-policy=fence applies only if fencing is enabled and the partition has had quorum. Otherwise it falls
    // back to stop.
    private static QuorumPolicy QuorumPolicyOf(PolicyRun run, Dictionary<string, string> all) =>
        OptionKeys.NoQuorumPolicy.In(all).ToLowerInvariant() switch
        {
            "ignore" => QuorumPolicy.Ignore,
            "freeze" => QuorumPolicy.Freeze,
            "demote" => QuorumPolicy.Demote,
            "fence" or "suicide" when OptionKeys.FencingEnabled.In(all) && (run.HasQuorum
                || ValueText.Number(run.Cib.ImportedAttributes.GetValueOrDefault("no-quorum-panic"), 0) != 0) => QuorumPolicy.Fence,
            _ => QuorumPolicy.Stop,
        };
}
