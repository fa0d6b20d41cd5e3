using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.Policy.Scheduling.Model;

/// <summary>The cluster options, parsed once for each run.</summary>
/// <param name="all">The options by their current names, after rule evaluation.</param>
internal sealed class PolicyOptions(IReadOnlyDictionary<string, string> all)
{
    public static PolicyOptions Defaults { get; } = new(new Dictionary<string, string>());

    public IReadOnlyDictionary<string, string> All { get; } = all;
    public string ClusterName { get; init; } = "";
    public QuorumPolicy NoQuorum { get; init; } = QuorumPolicy.Stop;
    public bool IsFencingEnabled { get; } = OptionKeys.FencingEnabled.In(all);
    public bool IsStartupFencing { get; } = OptionKeys.StartupFencing.In(all);
    public bool IsConcurrentFencing { get; } = OptionKeys.ConcurrentFencing.In(all);
    public bool HasWatchdog { get; } = OptionKeys.HaveWatchdog.In(all);
    public bool IsFencingRemoteWithoutQuorum { get; } = OptionKeys.FenceRemoteWithoutQuorum.In(all);
    public bool IsSymmetric { get; } = OptionKeys.SymmetricCluster.In(all);
    public bool IsStopAll { get; } = OptionKeys.StopAllResources.In(all);
    public bool IsStoppingRemoved { get; } = OptionKeys.StopRemovedResources.In(all);
    public bool IsCancellingRemoved { get; } = OptionKeys.CancelRemovedActions.In(all);
    public bool IsProbing { get; } = OptionKeys.EnableStartupProbes.In(all);
    public bool IsStartFailureFatal { get; } = OptionKeys.StartFailureIsFatal.In(all);
    public bool IsInMaintenance { get; } = OptionKeys.MaintenanceMode.In(all);
    public bool IsShutdownLock { get; } = OptionKeys.ShutdownLock.In(all);
    public int BatchLimit { get; } = OptionKeys.BatchLimit.In(all);
    public int MigrationLimit { get; } = OptionKeys.MigrationLimit.In(all);
    public int NodeActionLimit { get; } = OptionKeys.NodeActionLimit.In(all);
    public string HealthStrategy { get; } = OptionKeys.NodeHealthStrategy.In(all);
    public bool IsRemovingAfterStop { get; } = BooleanText.IsTrue(all.GetValueOrDefault("remove-after-stop"));
    public long FencingTimeoutMs { get; } = (long)OptionKeys.FencingTimeout.In(all).TotalMilliseconds;
    public long PriorityFencingDelayMs { get; } = (long)OptionKeys.PriorityFencingDelay.In(all).TotalMilliseconds;
    public long NodePendingTimeoutMs { get; } = (long)OptionKeys.NodePendingTimeout.In(all).TotalMilliseconds;
    public string FencingAction { get; } = OptionKeys.FencingAction.In(all) is "off" or "poweroff" ? "off" : "reboot";
    public int HealthBase { get; } = Scores.Parse(OptionKeys.NodeHealthBase.In(all), 0);
    public int HealthGreen { get; } = HealthScore(all, OptionKeys.NodeHealthGreen);
    public int HealthYellow { get; } = HealthScore(all, OptionKeys.NodeHealthYellow);
    public int HealthRed { get; } = HealthScore(all, OptionKeys.NodeHealthRed);

    /// <summary>The shutdown-lock-limit in seconds; 0 for no limit.</summary>
    public long ShutdownLockLimit { get; } = (long)OptionKeys.ShutdownLockLimit.In(all).TotalSeconds;

    public string Placement { get; } =
        OptionKeys.PlacementStrategy.In(all) is ("utilization" or "balanced" or "minimal") and var word ? word : "default";

    // The other strategies have fixed scores.
    private static int HealthScore(IReadOnlyDictionary<string, string> all, OptionKey<string> color) =>
        OptionKeys.NodeHealthStrategy.In(all) is "progressive" or "custom"
            ? Scores.Parse(color.In(all), Scores.Parse(color.Default, 0)) : 0;
}
