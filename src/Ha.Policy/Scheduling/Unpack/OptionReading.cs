using System.Collections.Frozen;
using Ha.InformationBase.ConfigFile;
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
        ("stonith-enabled", "fencing-enabled"),
        ("stonith-action", "fencing-action"),
        ("stonith-timeout", "fencing-timeout"),
        ("stonith-watchdog-timeout", "fencing-watchdog-timeout"),
        ("stop-orphan-resources", "stop-removed-resources"),
        ("stop-orphan-actions", "cancel-removed-actions"),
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
        .SelectMany(property => new[] { property.Name, property.Alias ?? property.Name })
        .Concat(s_oldNames.SelectMany(pair => new[] { pair.Old, pair.Name }))
        .Concat(["cluster-name", "have-watchdog", "is-managed-default", ClockCorrection.Option, NewResources.Option])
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
        var options = run.Options;
        var table = AttributeSets.Unpack(
            run.Cib.Configuration.Properties, run.RuleInput, out var changesAt,
            AttributeSets.BootstrapId);
        foreach (var (name, pair) in table)
        {
            options.All[name] = pair.Value ?? "";
        }

        foreach (var (old, name) in s_oldNames)
        {
            if (options.All.TryGetValue(old, out var value))
            {
                options.All.TryAdd(name, value);
            }
        }

        if (changesAt is { } at)
        {
            run.Recheck(at, "option evaluation");
        }

        run.HasQuorum = run.Cib.Status.HasQuorum ?? false;
        options.ClusterName = Option(options, "cluster-name") ?? run.Cib.Configuration.ClusterName;
        options.FeatureSet = run.Cib.ImportedAttributes.GetValueOrDefault("crm_feature_set") ?? "";
        ReadFencing(options);

        // A watchdog can fence nodes without a fence device.
        run.HasFencingDevice = options.HasWatchdog;
        ReadRecovery(run, options);
        ReadPlacement(options);
    }

    private static string? Option(PolicyOptions options, string name)
    {
        Must.Hold(s_names.Contains(name));
        return options.All.GetValueOrDefault(name);
    }

    private static void ReadFencing(PolicyOptions options)
    {
        options.IsFencingEnabled = BooleanText.Parse(Option(options, "fencing-enabled"), true);
        options.FencingAction = Option(options, "fencing-action") is "off" or "poweroff" ? "off" : "reboot";
        options.FencingTimeoutMs = ValueText.Milliseconds(Option(options, "fencing-timeout"), 60_000);
        options.IsStartupFencing = BooleanText.Parse(Option(options, "startup-fencing"), true);
        options.IsConcurrentFencing = BooleanText.Parse(Option(options, "concurrent-fencing"), true);
        options.HasWatchdog = BooleanText.Parse(Option(options, "have-watchdog"), false);
        options.FencingWatchdogTimeoutMs =
            ValueText.Milliseconds(Option(options, "fencing-watchdog-timeout"), 0);
        options.IsFencingRemoteWithoutQuorum =
            BooleanText.Parse(Option(options, "fence-remote-without-quorum"), false);
        options.PriorityFencingDelayMs = ValueText.Milliseconds(Option(options, "priority-fencing-delay"), 0);
        options.NodePendingTimeoutMs = ValueText.Milliseconds(Option(options, "node-pending-timeout"), 0);
    }

    private static void ReadRecovery(PolicyRun run, PolicyOptions options)
    {
        options.NoQuorum = QuorumPolicyOf(run, options);
        options.IsStopAll = BooleanText.Parse(Option(options, "stop-all-resources"), false);
        options.IsStoppingRemoved = BooleanText.Parse(Option(options, "stop-removed-resources"), true);
        options.IsCancellingRemoved = BooleanText.Parse(Option(options, "cancel-removed-actions"), true);
        options.IsRemovingAfterStop = BooleanText.Parse(Option(options, "remove-after-stop"), false);
        options.IsProbing = BooleanText.Parse(Option(options, "enable-startup-probes"), true);
        options.IsStartFailureFatal = BooleanText.Parse(Option(options, "start-failure-is-fatal"), true);
        options.IsInMaintenance = BooleanText.Parse(Option(options, "maintenance-mode"), false);
        options.IsShutdownLock = BooleanText.Parse(Option(options, "shutdown-lock"), false);
        options.ShutdownLockLimit = ValueText.Milliseconds(Option(options, "shutdown-lock-limit"), 0) / 1000;
        options.BatchLimit = ValueText.Number(Option(options, "batch-limit"), 0);
        options.NodeActionLimit = ValueText.Number(Option(options, "node-action-limit"), 0);
        options.MigrationLimit = ValueText.Number(Option(options, "migration-limit"), -1);
        options.ClusterDelayMs = ValueText.Milliseconds(Option(options, "cluster-delay"), 60_000);
    }

    // no-quorum-policy=fence applies only if fencing is enabled and the partition has had quorum. Otherwise it falls
    // back to stop.
    private static QuorumPolicy QuorumPolicyOf(PolicyRun run, PolicyOptions options)
    {
        switch (Option(options, "no-quorum-policy")?.ToLowerInvariant())
        {
            case "ignore":
                return QuorumPolicy.Ignore;
            case "freeze":
                return QuorumPolicy.Freeze;
            case "demote":
                return QuorumPolicy.Demote;
            case "fence" or "suicide":
                var hadQuorum = run.HasQuorum
                    || ValueText.Number(run.Cib.ImportedAttributes.GetValueOrDefault("no-quorum-panic"), 0) != 0;
                return options.IsFencingEnabled && hadQuorum ? QuorumPolicy.Fence : QuorumPolicy.Stop;
            default:
                return QuorumPolicy.Stop;
        }
    }

    private static void ReadPlacement(PolicyOptions options)
    {
        options.IsSymmetric = BooleanText.Parse(Option(options, "symmetric-cluster"), true);
        options.Placement = Option(options, "placement-strategy") is
            "utilization" or "balanced" or "minimal" ? options.All["placement-strategy"] : "default";
        options.HealthStrategy = Option(options, "node-health-strategy") ?? "none";
        options.HealthBase = Scores.Parse(Option(options, "node-health-base"), 0);
        switch (options.HealthStrategy)
        {
            case "migrate-on-red":
                (options.HealthGreen, options.HealthYellow, options.HealthRed) = (0, 0, Scores.MinusInfinity);
                break;
            case "only-green":
                (options.HealthGreen, options.HealthYellow, options.HealthRed) =
                    (0, Scores.MinusInfinity, Scores.MinusInfinity);
                break;
            case "progressive" or "custom":
                options.HealthGreen = Scores.Parse(Option(options, "node-health-green"), 0);
                options.HealthYellow = Scores.Parse(Option(options, "node-health-yellow"), 0);
                options.HealthRed =
                    Scores.Parse(Option(options, "node-health-red"), Scores.MinusInfinity);
                break;
            default:
                (options.HealthGreen, options.HealthYellow, options.HealthRed) = (0, 0, 0);
                break;
        }
    }
}
