using System.Globalization;
using Ha.Health.Sources;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Health.Alerts;

/// <summary>The alerts for the beginning and the end of a condition.</summary>
internal static class ConditionAlerts
{
    /// <summary>The kind of these alerts and of their events.</summary>
    public const string Kind = "condition";

    private const string Firing = "firing", Resolved = "resolved";

    /// <summary>Returns the alert, whose variables have the whole record.</summary>
    public static AlertEvent Of(ConditionChange change)
    {
        var record = change.Record;
        return new AlertEvent(Kind, record.Node, AlertChecks.Map(
            ("key", record.Key), ("state", change.IsOver ? Resolved : Firing), ("severity", record.Severity),
            ("code", record.Code), ("subject", record.Subject), ("cause", record.Cause),
            ("since", record.Since.ToString(CultureInfo.InvariantCulture)), ("desc", change.Text),
            (OutageEvents.TextDetail, record.Text), ("next", record.Next)));
    }

    /// <summary>Returns the change that an alert of <see cref="Of"/> reports.</summary>
    public static ConditionChange ChangeOf(string node, IReadOnlyDictionary<string, string> details)
    {
        string Detail(string name) => details.GetValueOrDefault(name) ?? "";
        var since = long.TryParse(Detail("since"), CultureInfo.InvariantCulture, out var at) ? at : 0;
        return new ConditionChange(
            new ConditionRecord(
                Detail("key"), Detail("code"), Detail("subject"), node, Detail("severity"), since, Detail("cause"),
                Detail(OutageEvents.TextDetail), Detail("next")),
            IsOver: Detail("state") == Resolved);
    }

    /// <summary>Returns the result of a monitor for a balancer's outage or a running Pacemaker. No operation fails
    /// then, so the recipients of Pacemaker's kinds of alert would otherwise never learn of it.</summary>
    public static IEnumerable<AlertEvent> AsMonitorResult(ConditionChange change)
    {
        if (change.Record is var record
            && (record.Code == BalancerConditions.NoServer.Code || record.Code == BalancerConditions.Bypassed.Code
                || record.Code == NodeConditions.Pacemaker.Code))
        {
            yield return new AlertEvent("resource", record.Node, AlertChecks.Map(
                ("rsc", record.Code == NodeConditions.Pacemaker.Code ? "pacemaker" : record.Subject),
                ("task", OperationName.Monitor), ("interval", "0"),
                ("rc", change.IsOver ? "0" : "1"), ("target_rc", "0"), ("status", "0"), ("exec_time", "0"),
                ("desc", change.IsOver ? "ok" : record.Text)));
        }
    }

    /// <summary>Returns the event and the alert of a node without quorum.</summary>
    public static OutageEvent LocalEventOf(ConditionChange change)
    {
        var resource = Incidents.IsServiceOutage(change.Record.Code) ? change.Record.Subject : "";
        return new(Kind, change.Record.Node, resource, change.Text, Of(change)) { Code = change.Record.Code };
    }

    public static bool IsSubscribed(Alert alert, AlertEvent happened) => alert.Events.Contains(Alert.Conditions)
        || (alert.Events.Contains(Alert.Outages) && happened.Details.GetValueOrDefault("severity") == Verdict.Critical);
}
