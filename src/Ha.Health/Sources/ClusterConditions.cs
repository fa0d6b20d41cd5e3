using Ha.Actors.Membership;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Health.Sources;

/// <summary>Cluster-wide modes that an administrator has set.</summary>
internal static class ClusterConditions
{
    public static readonly ConditionKind FencingDisabled = new(
        "fencing-disabled", Severity.Warning, "Fencing is off, so a split brain can corrupt data.",
        "Configure and enable fencing. Or acknowledge the risk, which makes the cluster HEALTHY.") { IsChosen = true };

    public static readonly ConditionKind StopAll = new(
        "stop-all-resources", Severity.Warning, "A cluster option or a stop of the cluster lets no resource run.",
        "Remove the option, or cancel the stop.");

    public static readonly ConditionKind Stopping = new(
        "cluster-stopping", Severity.Critical, "A stop of the whole cluster has stopped services.",
        "Let it finish, or run `ha cluster stop --cancel`.");

    public static readonly ConditionKind Maintenance = new(
        "cluster-maintenance", Severity.Warning, "No resource is started, stopped or monitored.",
        "Run `ha resume` when your work is done.");

    public static IEnumerable<Condition> Of(HealthInput input)
    {
        var cib = input.Cib;
        if (!cib.Configuration.IsFencingEnabled)
        {
            yield return WithoutFencing(cib.Configuration);
        }

        if (ShutdownRules.IsClusterStopping(cib))
        {
            var cause = Procedure.RunningStop(cib) is null ? "'ha cluster stop' is running or was interrupted" : "the cluster is stopping";
            yield return (HasStoppedService(input) ? Stopping : StopAll).Of(
                "", $"No resource may run, because {cause}.", "ha cluster stop --cancel");
        }
        else if (cib.Configuration.StopsAllResources)
        {
            yield return StopAll.Of(
                "", "No resource may run, because the cluster option stop-all-resources is set.",
                "Remove stop-all-resources from cluster.conf, and run 'ha apply'.");
        }

        if (HealthRules.IsInMaintenance(cib))
        {
            yield return Maintenance.Of(
                "", "The cluster is in maintenance mode. Resources are not started, stopped or monitored.", "ha resume");
        }
    }

    private static Condition WithoutFencing(Configuration configuration)
    {
        const string text = "Fencing is disabled, so a split brain can corrupt data.";
        return Acknowledgment.AllOf(configuration).Any(one => one.Key == FencingDisabled.Code)
            ? (FencingDisabled with { Severity = Severity.Info }).Of("", text)
            : FencingDisabled.Of(
                "", text, $"Set 'fencing-enabled = true' in cluster.conf, or accept the risk with 'ha conditions ack {FencingDisabled.Code}'.");
    }

    private static bool HasStoppedService(HealthInput input)
    {
        var active = input.Plan.Resources.Where(one => !one.ActiveOn.IsEmpty).Select(one => one.Id).ToHashSet();
        return input.View.IsActive && input.Cib.Configuration.Resources.Any(top =>
            top is not Primitive { IsFencingDevice: true }
                && !ResourceTree.Of(top).Any(one => active.Contains(one.Id)));
    }
}
