using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Fencing;

namespace Ha.Health.Sources;

/// <summary>A witness store that would not let a node continue alone.</summary>
internal static class StoreConditions
{
    public static readonly ConditionKind Failed = new(
        "witness-store-failed", Severity.Warning, "A node cannot use the witness store.",
        "Follow the text: correct the secret `witness-store`, the URL, the host's clock or the network.");

    public static readonly ConditionKind NotReady = new(
        "witness-store-not-ready", Severity.Warning, "The record in the witness store does not name both nodes yet.",
        "Wait a few seconds.");

    public static IEnumerable<Condition> Of(HealthInput input)
    {
        var (cib, configuration) = (input.Cib, input.Cib.Configuration);
        if (input.View.Epoch is not EpochState.Active epoch || !StoreWitness.IsOn(configuration))
        {
            return [];
        }

        var isInUse = StoreInUse.Of(configuration) is not null;
        var effect = epoch.Members.Count == 1 ? "It could not continue alone after a reboot."
            : isInUse ? "It could not continue if its peer failed now."
            : epoch.Members.All(node => HasDevice(configuration, node)) ? "Until both nodes can, a failover relies on the fence devices."
            : "Until both nodes can, the failure of either node stops the services or blocks their writes, until you run 'ha node confirm-off'.";
        var failures = (
            from node in epoch.Members
            let problem = StoreReport.ProblemOf(cib.Status.Find(node))
            where problem is not null
            select Failed.Of(node, $"{node} cannot use the witness store, because {problem}. {effect}", $"ha check  (on {node})"))
            .ToList();
        var isReady = isInUse && epoch.Members.All(node => StoreReport.HasPassed(cib.Status.Find(node), epoch.Number));
        return failures.Count > 0 || isReady || epoch.Members.Count == 1 ? failures
            : [NotReady.Of("", "The nodes are testing the witness store. Until then, one might not continue without the other.")];
    }

    /// <summary>Returns why a node cannot be fenced if the cause is that the store is out of use; otherwise
    /// null.</summary>
    public static string? WhyNotFenced(Configuration configuration, string node) =>
        StoreWitness.IsOn(configuration) && StoreInUse.Of(configuration) is null && !HasDevice(configuration, node)
            ? $"the witness store was out of use when {node} was lost, and without it one of two nodes cannot rely on the other's watchdog. "
                + $"The store is used again only when {node} is back. Meanwhile nothing fails over, and writes that wait for {node} stay blocked"
            : null;

    private static bool HasDevice(Configuration configuration, string node) =>
        FencingDevices.ConfiguredAttempts(configuration, node).Any(level => !level.Any(FencingDevices.IsWatchdog));
}
