using Ha.InformationBase.Keys;

namespace Ha.Health.Sources;

/// <summary>Alerts that do not reach their recipients.</summary>
internal static class AlertConditions
{
    public static readonly ConditionKind Undelivered = new(
        "alert-undelivered", Severity.Warning, "The last delivery to a recipient has failed.",
        "Run `ha alerts test` on the node that the text names.");

    // The error is only in the journal, because it can contain a recipient's address.
    public static IEnumerable<Condition> Of(HealthInput input) =>
        from state in input.Cib.Status.Nodes
        where state.IsProcessUp == true
        from alert in AttributeKeys.FailingAlerts.Of(state) ?? []
        where input.Cib.Configuration.Alerts.Any(one => one.Id == alert)
        select Undelivered.Of(
            alert, $"{state.Name} could not deliver the alert {alert}, so its recipients may not learn of an outage.",
            $"ha alerts test {alert}  (on {state.Name})") with { Part = state.Name };
}
